// A baseline may cover only committed records, because a later owner looks for uncommitted ones only after its baseline.
import { holdersOf, inSyncMembers } from '../../../../runtime/cluster/state/replicas/replica-set.ts'
import { within } from '../../../../runtime/time/timeout.ts'
import type { CommitStatus } from './commit-status.ts'
import type { ReplicationContext } from '../replication-context.ts'

/** Short, because the writes in flight may be waiting for the catch-up that has made the comparison. */
const commitWaitMs = 250

export interface CommittedShardsDeps extends ReplicationContext {
  readonly commitStatus: CommitStatus
}

/**
 * Call once the tips of both logs are noted.
 * @returns a function to call after the comparison. It returns the shards whose records before those tips are committed.
 */
export function watchCommits(
  deps: CommittedShardsDeps,
  keys: readonly string[],
  peer: number,
): () => Promise<ReadonlySet<string>> {
  const { appends, clock, commitStatus, ownership } = deps
  const inFlight = Map.groupBy(appends?.uncommitted.ids() ?? [], (id) => ownership.keyOf(id))
  // The comparison itself gives the peer this node's inherited records.
  const shared = new Set(keys.filter((key) => hasThirdCopy(deps, key, peer)))
  // A comparison is no reason to drop a mirror that is down.
  const reachable = new Set(shared.values().filter((key) => !hasAbsentCopy(deps, key)))
  const inheriting =
    reachable.size === 0 ? undefined : commitStatus.commitShards(reachable).catch(() => undefined)
  const committed = new Set(keys.filter((key) => !inFlight.has(key)))
  const writing = keys.map(async (key) => {
    const ids = inFlight.get(key)
    if (ids !== undefined && (await appends?.settled(ids)) === true) committed.add(key)
  })
  return async () => {
    await within(clock, { ms: commitWaitMs }, Promise.all([inheriting, ...writing]))
    if (shared.size === 0) return committed
    return committed.difference(
      shared.intersection(await commitStatus.uncommittedShards().catch(() => shared)),
    )
  }
}

/** Whether the shard could be taken over without either of the two nodes. */
function hasThirdCopy({ facts, member }: ReplicationContext, key: string, peer: number): boolean {
  const set = facts().replicas(key)
  const names = new Set([member(), peer].map((number) => facts().member(number)?.name))
  const isThird = (node: string): boolean => !names.has(node)
  const { split } = set
  return (
    holdersOf(set).some(isThird) || (split !== undefined && [split.former, split.substitute].every(isThird))
  )
}

function hasAbsentCopy({ facts }: ReplicationContext, key: string): boolean {
  const set = facts().replicas(key)
  const lacksSubstitute = set.split !== undefined && facts().replicaMember(set.split.substitute) === undefined
  return lacksSubstitute || inSyncMembers(facts(), set).length < holdersOf(set).length
}
