// Sends local records to a node that has asked for them: the owner of their units, or the next holder of a stopped root.
import { actorPages } from '../list-records.ts'
import { notOwnerFault } from '../ownership.ts'
import { transferAll } from '../transfer-records.ts'
import { noReplicas } from '../../../../runtime/cluster/state/replicas/replica-set.ts'
import { stoppedEpochOf } from '../../../../runtime/cluster/state/replicas/stopped-roots.ts'
import { prefixesOf } from '../../../../runtime/contracts/path.ts'
import { streamsWithin } from '../../../journal/end-subtree.ts'
import type { ReplicationContext } from '../replication-context.ts'
import type { ReplicatorPool } from '../replicator-pool.ts'
import type { ReplicaSets } from '../in-sync/replica-sets.ts'

export interface SendRecordsDeps extends ReplicationContext {
  readonly pool: ReplicatorPool
  readonly sets: ReplicaSets
}

/**
 * An in-sync mirror makes the owner's copy equal to its own. Any other node sends only what is newer.
 * @throws {Fault} `copies-refused` `node-lost` · `journal-fenced` the member is not the owner
 */
export async function sendRecords(
  deps: SendRecordsDeps,
  keys: readonly string[],
  owner: number,
): Promise<void> {
  const { clock, member, ownership, pool, sets } = deps
  const [first = ''] = keys
  if (keys.length === 1 && isStopped(deps, first)) return await sendStopped(deps, first, owner)
  const foreign = keys.find((key) => ownership.ofKey(key, owner) === undefined)
  if (foreign !== undefined) throw notOwnerFault(foreign)
  const replicator = pool.open(owner, {
    ownerOf(id) {
      const unit = ownership.ofActor(id, owner)
      // Just below the owner's own epochs, so that its first claim fences this transfer.
      return unit === undefined ? undefined : unit.firstEpoch - 1
    },
    keepsNewer: (id) => !sets.has(ownership.keyOf(id) ?? '', member()) || sets.hasStopped(id, owner),
  })
  try {
    for await (const ids of actorPages(deps, keys)) await transferAll(replicator, ids, clock)
  } finally {
    pool.close(replicator)
  }
}

function isStopped({ facts }: SendRecordsDeps, key: string): boolean {
  return stoppedEpochOf(key, facts().home(key)) !== undefined && facts().replicas(key) !== noReplicas
}

/** The lowest epoch. A copy is opened with its own or the local one if that is higher, and any later home fences it. */
const stoppedEpoch = 1

async function sendStopped(deps: SendRecordsDeps, key: string, to: number): Promise<void> {
  const { clock, facts, journal, member, ownership, pool, sets } = deps
  const { version } = facts().replicas(key)
  const isOwn = (id: string): boolean => ownership.isPartOfStopped(id, key)
  // A root shares its streams with a root or an entity above it, and either may have written last.
  const isShared = (id: string): boolean =>
    (ownership.keyOf(id) ?? key) !== key ||
    [id, ...prefixesOf(id)].some((path) => path !== key && facts().replicas(path) !== noReplicas)
  const replicator = pool.open(to, {
    ownerOf: (id) =>
      isStopped(deps, key) && facts().replicas(key).version === version && isOwn(id)
        ? stoppedEpoch
        : undefined,
    keepsNewer: (id) => !sets.has(key, member()) || isShared(id),
  })
  try {
    await transferAll(replicator, (await streamsWithin(journal, key)).filter(isOwn), clock)
  } finally {
    pool.close(replicator)
  }
}
