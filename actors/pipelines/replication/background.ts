// Copies tables to staging in the background, while the other tables of a replica stream.
import { lsnNumber } from '../connectors/postgres/pgoutput.ts'
import { forTable, TableFailure } from './failures.ts'
import { scanTable } from './polling.ts'
import type { Socket } from 'node:net'
import type { Scan } from './polling.ts'
import type { SourceTable } from './source-tables.ts'
import type { Source } from './source.ts'
import type { Staged, Target } from './target.ts'

export const statusIntervalMs = 5000

/** A promise whose result can be polled. */
export class Background<T> {
  readonly settled: Promise<void>
  #result: PromiseSettledResult<T> | undefined

  constructor(work: Promise<T>) {
    this.settled = Promise.allSettled([work]).then(([result]) => void (this.#result = result))
  }

  get isDone(): boolean {
    return this.#result !== undefined
  }

  /** Undefined while the work runs. Throws its error. */
  result(): T | undefined {
    if (this.#result?.status === 'rejected') throw this.#result.reason
    return this.#result?.value
  }
}

export interface Copy extends Staged {
  readonly table: SourceTable
  /** The position of the snapshot, for a streamed table. */
  readonly lsn: bigint | undefined
  readonly scan: Scan | undefined
}

/** Copies from one snapshot. A table that changes its shape at that moment is left out. */
export async function stageTables(
  source: Source,
  target: Target,
  wanted: readonly SourceTable[],
  log: (line: string) => void,
): Promise<(Copy | TableFailure)[]> {
  const results = []
  for (let rest = wanted; rest.length > 0;) {
    await using snapshot = await source.snapshot(rest)
    const { client, tables } = snapshot
    const socket = client.connection.stream as Socket
    try {
      for (const [index, table] of tables.entries()) {
        const { name, isStreamed } = table
        const { bytesRead } = socket
        using _ = setInterval(() => {
          log(`${name}: Copying, ${Math.round((socket.bytesRead - bytesRead) / 2 ** 20)} MiB read`)
        }, statusIntervalMs)
        rest = tables.slice(index + 1)
        const staged = await forTable(name, 'retry', target.stage(table, client))
        const scan = isStreamed ? undefined : await scanTable(client, table)
        results.push({ ...staged, table, scan, lsn: isStreamed ? lsnNumber(snapshot.lsn) : undefined })
        log(
          `${name}: Copied ${staged.rows} ${staged.rows === 1 ? 'row' : 'rows'} (table ${index + 1} of ${tables.length})`,
        )
      }
      break
    } catch (error) {
      // A failed COPY leaves its session unusable, so the other tables get a new snapshot.
      socket.destroy()
      if (!(error instanceof TableFailure)) throw error
      results.push(error)
    }
  }
  return results
}
