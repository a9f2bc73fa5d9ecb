// Which members a backup includes, and whether data has moved between them.
import { isTrusted } from '../../../runtime/cluster/state/member.ts'
import { voterIdOf } from '../../cluster/consensus/voter-id.ts'
import { findMissingData } from './missing-data.ts'
import type { ClusterChange } from '../../../runtime/cluster/state/change.ts'
import type { Member } from '../../../runtime/cluster/state/member.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { MissingData } from './missing-data.ts'

/** The response to `placement`. */
export interface Placement {
  /** Changes whenever members change or data is assigned to another node. */
  readonly version: number
  readonly trusted: readonly Pick<Member, 'name' | 'peer' | 'addresses'>[]
  /** Names of untrusted members, and of voters that are down. */
  readonly others: readonly string[]
  readonly missing?: readonly MissingData[]
}

export function watchPlacement({ councilClient }: Cluster): () => Promise<Placement> {
  const { directory } = councilClient
  let version = directory.index
  const changed = (): void => void (version = directory.index)
  directory.watch((change) => {
    if (affectsPlacement(change)) changed()
  }, changed)
  return async () => {
    await councilClient.council.read()
    const { facts, council } = councilClient
    const members = [...facts.members()]
    const down = facts
      .ended()
      .filter(
        ({ peer }) => council.voters.includes(voterIdOf(peer)) && facts.memberByPeer(peer) === undefined,
      )
    const others = [...members.filter((member) => !isTrusted(member)), ...down]
    return {
      version,
      trusted: members.filter(isTrusted).map(({ name, peer, addresses }) => ({ name, peer, addresses })),
      others: [...new Set(others.map(({ name }) => name))],
      missing: findMissingData(facts),
    }
  }
}

const unrelatedChanges: ReadonlySet<string> = new Set([
  // A restored cluster compares its replicas.
  'replicas-changed',
  'load-changed',
  'setting-changed',
  'lease-changed',
  'home-settled',
])

/** Spawning and stopping roots moves no data, and never pauses in a busy cluster. */
function affectsPlacement(change: ClusterChange): boolean {
  if (change.type === 'home-changed') return change.cause !== 'claimed' && change.to !== 0
  return !unrelatedChanges.has(change.type)
}
