// Iterates lazily over one actor's records.
import type { Journal, JournalRecord } from '../../contracts/journal.ts'

/** Records that are read at once. */
const pageMax = 64

/** In sequence order, each snapshot after its commit. @param lastSeq saves the read that would find the end */
export async function* recordsOf(
  journal: Journal,
  id: string,
  from: number,
  lastSeq = Infinity,
): AsyncGenerator<JournalRecord, void, void> {
  for (let next = from; next <= lastSeq;) {
    const page = await journal.read(id, next, pageMax)
    const last = page.at(-1)
    if (last === undefined) return
    // Records with the last sequence number may continue on the next page.
    const isCut = page.length === pageMax && page[0]?.seq !== last.seq
    yield* isCut ? page.filter(({ seq }) => seq < last.seq) : page
    next = isCut ? last.seq : last.seq + 1
  }
}
