// Copies a stream's records to a client without starving the event loop.
import { setImmediate } from 'node:timers/promises'
import { unlessAborted } from '../../../../runtime/time/timeout.ts'

/** A generator that never waits would otherwise block heartbeats. */
const recordsPerTurn = 256

/** Stops at once on abort, even if the source ignores its signal. @throws the source's error or the abort reason */
export async function pump(
  records: AsyncIterable<unknown>,
  signal: AbortSignal,
  write: (record: unknown) => Promise<unknown>,
): Promise<void> {
  const iterator = records[Symbol.asyncIterator]()
  try {
    for (let count = 1; !signal.aborted; count++) {
      const next = await unlessAborted(signal, iterator.next())
      if (next.done === true) break
      await unlessAborted(signal, write(next.value))
      if (count % recordsPerTurn === 0) await setImmediate()
    }
  } catch (error) {
    if (!signal.aborted) throw error
  } finally {
    iterator.return?.().catch(() => undefined)
  }
  signal.throwIfAborted()
}
