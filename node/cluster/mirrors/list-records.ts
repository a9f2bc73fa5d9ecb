// Lists the actors of a root or shard that have records in the local journal.
import { headsBelow } from '../../journal/heads-below.ts'
import { shardIn } from '../../../runtime/cluster/state/replicas/replica-set.ts'
import type { ReplicationContext } from './replication-context.ts'

const pageIdsMax = 1_024
const fullScansMax = 6
const recordsPerFullScan = 5_000

type ListDeps = Pick<ReplicationContext, 'journal' | 'ownership'>

/** Shards need a scan of the whole index, so list them together. */
export async function* actorPages(
  { journal, ownership }: ListDeps,
  keys: readonly string[],
): AsyncGenerator<string[]> {
  const roots = keys.filter((key) => shardIn(key) === undefined)
  const prefixes = roots.length < keys.length ? [''] : roots.map((key) => `${key}/`)
  const wanted = new Set(keys)
  const page = [...roots]
  for (const prefix of prefixes)
    for await (const { id } of headsBelow(journal, prefix)) {
      if (wanted.has(ownership.keyOf(id) ?? '') && !wanted.has(id)) page.push(id)
      if (page.length >= pageIdsMax) yield page.splice(0)
    }
  yield page
}

/** Splits the shards of a long log into groups that take one scan each, so that a failure repeats only a part of the work. */
export function scanGroups({ journal }: Pick<ListDeps, 'journal'>, keys: readonly string[]): string[][] {
  const count = Math.min(fullScansMax, Math.ceil(journal.tip / recordsPerFullScan))
  return [...Map.groupBy(keys, (_, index) => index % count).values()]
}

/** All pages at once. A shard can be too large for this. */
export async function listActors(deps: ListDeps, keys: readonly string[]): Promise<string[]> {
  return (await Array.fromAsync(actorPages(deps, keys))).flat()
}
