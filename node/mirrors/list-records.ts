// Lists the actors of a root or shard that have records in the local journal.
import { shardIn } from '../../runtime/cluster/state/replica-set.ts'
import type { Journal, JournalHead } from '../../runtime/contracts/journal.ts'
import type { ReplicationContext } from './replication-context.ts'

/** Page size for listing actors. It starts small, since most roots have no descendants. */
const idsAtOnceMax = 1_000
const idsFirst = 8

/** Yields the heads whose id extends the prefix. */
export async function* headsBelow(journal: Journal, prefix = ''): AsyncGenerator<JournalHead> {
  let after = prefix === '' ? undefined : prefix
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

/** Actor ids by unit. Shards need a scan of the whole index, so list them together. */
export async function listActors(
  { journal, ownership }: Pick<ReplicationContext, 'journal' | 'ownership'>,
  keys: readonly string[],
): Promise<ReadonlyMap<string, readonly string[]>> {
  const shards = new Map<string, string[]>()
  const roots = new Map<string, string[]>()
  for (const key of keys) {
    if (shardIn(key) === undefined) roots.set(key, [key])
    else shards.set(key, [])
  }
  for (const [key, ids] of roots)
    for await (const { id } of headsBelow(journal, `${key}/`)) if (ownership.keyOf(id) === key) ids.push(id)
  if (shards.size > 0)
    for await (const { id } of headsBelow(journal)) shards.get(ownership.keyOf(id) ?? '')?.push(id)
  return new Map([...roots, ...shards])
}
