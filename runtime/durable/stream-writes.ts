// Writes to a journal stream that no running actor owns.
import type { Append, Journal } from '../contracts/journal.ts'
import type { Durability } from './durable-context.ts'
import type { CommitCause } from '../contracts/commit.ts'

/**
 * Claims a stream, which fences its writer, and appends a tombstone.
 * @returns the tombstone's epoch
 * @throws {Fault} those of `Journal.recover` and `Journal.append`
 */
export async function endStream(
  { journal, codec }: Durability,
  id: string,
  atMs: number,
  cause?: CommitCause,
): Promise<number> {
  const { epoch, seq } = await journal.recover(id, undefined, () => {})
  try {
    const body = codec.encode({ ...(cause && { cause }) }, `delete the records of "${id}"`)
    if (seq > 0)
      await appendTo(journal, {
        id,
        epoch,
        seq: seq + 1,
        kind: 'end',
        atMs,
        body,
        tags: [],
        keepFrom: seq + 1,
      })
    return epoch
  } finally {
    journal.release(id, epoch)
  }
}

/** @throws {Fault} those of `Journal.append` */
export function appendTo(journal: Journal, append: Append): Promise<void> {
  return new Promise((resolve, reject) =>
    journal.append(append, (fault) => (fault === undefined ? resolve() : reject(fault))),
  )
}
