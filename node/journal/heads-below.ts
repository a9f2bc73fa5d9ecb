// Lists the heads with a common prefix.
import type { Journal, JournalHead } from '../../runtime/contracts/journal.ts'

/** Page size for listing actors. It starts small, since most roots have no descendants. */
const idsAtOnceMax = 1_000
const idsFirst = 8

/** Yields the heads whose id extends the prefix. @param after the id after which to start */
export async function* headsBelow(
  journal: Journal,
  prefix = '',
  after: string | undefined = prefix || undefined,
): AsyncGenerator<JournalHead> {
  for (let count = idsFirst; ; count = Math.min(idsAtOnceMax, count * idsFirst)) {
    const heads = await journal.heads(after, count)
    for (const head of heads) {
      if (!head.id.startsWith(prefix)) return
      yield head
    }
    after = heads.at(-1)?.id
    if (after === undefined) return
  }
}
