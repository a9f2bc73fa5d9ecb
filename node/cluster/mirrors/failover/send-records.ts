// Sends local records to the owner of their units, which has asked for them.
import { actorPages } from '../list-records.ts'
import { notOwnerFault } from '../ownership.ts'
import { transferAll } from '../transfer-records.ts'
import type { ReplicationContext } from '../replication-context.ts'
import type { ReplicatorPool } from '../replicator-pool.ts'
import type { ReplicaSets } from '../in-sync/replica-sets.ts'

export interface SendRecordsDeps extends ReplicationContext {
  readonly pool: ReplicatorPool
  readonly sets: ReplicaSets
}

/**
 * An in-sync replica makes the owner's copy equal to its own. Any other node sends only what is newer.
 * @throws {Fault} `copies-refused` `node-lost` · `journal-fenced` the member is not the owner
 */
export async function sendRecords(
  deps: SendRecordsDeps,
  keys: readonly string[],
  owner: number,
): Promise<void> {
  const { clock, member, ownership, pool, sets } = deps
  const foreign = keys.find((key) => ownership.ofKey(key, owner) === undefined)
  if (foreign !== undefined) throw notOwnerFault(foreign)
  const replicator = pool.open(owner, {
    ownerOf(id) {
      const unit = ownership.ofActor(id, owner)
      // Just below the owner's own epochs, so that its first claim fences this transfer.
      return unit === undefined ? undefined : unit.firstEpoch - 1
    },
    keepsNewer: (id) => !sets.has(ownership.keyOf(id) ?? '', member()),
  })
  try {
    for await (const ids of actorPages(deps, keys)) await transferAll(replicator, ids, clock)
  } finally {
    pool.close(replicator)
  }
}
