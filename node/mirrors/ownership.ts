// Derives an actor's ownership and epoch range from the cluster state.
import { shardOf } from '../../runtime/cluster/placement/shard-of.ts'
import { threadEpochs } from '../threads/directory/cluster-directory.ts'
import type { ClusterFacts } from '../../runtime/cluster/state/cluster-facts.ts'

export interface Ownership {
  /** Path of the enclosing root or entity. */
  readonly top: string
  /** The highest record epoch under this ownership. */
  readonly owner: number
  /** Whether its records must be replicated. */
  readonly isShared: boolean
}

/** @returns undefined if the member does not own the actor */
export function ownershipOf(
  facts: ClusterFacts,
  id: string,
  { member, isEntity }: { readonly member: number; isEntity(path: string): boolean },
): Ownership | undefined {
  const home = facts.under(id)
  if (home !== undefined) {
    const owner = (home.epoch + 1) * threadEpochs - 1
    return home.member === member ? { top: home.top, owner, isShared: home.onLoss === 'follow' } : undefined
  }
  const shard = isEntity(id) ? facts.shards()[shardOf(id)] : undefined
  if (shard === undefined || (shard.from === 0 ? shard.owner : shard.from) !== member) return undefined
  // During a handoff, the shard's epoch already belongs to the next owner.
  const next = shard.from === 0 ? shard.epoch + 1 : shard.epoch
  return { top: id, owner: next * threadEpochs - 1, isShared: true }
}
