// Waits for a DuckDB statement by polling. The library's own wait occupies one of the four threads of libuv, so four
// long statements would stall the journal and every other file operation of the process.
import { createRequire } from 'node:module'
import { setTimeout } from 'node:timers/promises'
import type { DuckDBPendingResult, DuckDBResult } from '@duckdb/node-api'
import type * as Bindings from '@duckdb/node-bindings'

let bindings: typeof Bindings | undefined

/** The instance must have threads of its own: `external_threads = 0`. */
export async function resultOf(pending: DuckDBPendingResult): Promise<DuckDBResult> {
  // The API wraps only a variant of this check that also computes on the calling thread.
  bindings ??= createRequire(createRequire(import.meta.url).resolve('@duckdb/node-api'))(
    '@duckdb/node-bindings',
  ) as typeof Bindings
  const { pending_result: handle } = pending as unknown as { pending_result: Bindings.PendingResult }
  try {
    for (let delayMs = 1; ; delayMs = Math.min(delayMs * 1.2, 25)) {
      const state = bindings.pending_execute_check_state(handle)
      if (state === bindings.PendingState.RESULT_READY) break
      if (state === bindings.PendingState.ERROR) {
        // A finished statement may be reported as an error without a message.
        const message = bindings.pending_error(handle)
        if (message) throw new Error(message)
        break
      }
      await setTimeout(delayMs)
    }
    return await pending.getResult()
  } finally {
    pending.closeSync()
  }
}
