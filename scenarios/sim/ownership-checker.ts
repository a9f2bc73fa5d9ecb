// Checks that a node has given up its work at the moment when the council assigns that work to another node.
//
// C-SINGLE sees two incarnations only if both handle a message during the overlap, and an overlap may be very short.
// These checks need no message: they inspect the former owner whenever a node applies the decision.
import { ended } from '../../runtime/cell/cell-flags.ts'
import { activeEntities } from '../../node/hosting/entities/active-entities.ts'
import type { Cluster } from '../../node/cluster/cluster.ts'
import type { ClusterChange } from '../../runtime/cluster/state/change.ts'
import type { ClusterNode, TestCluster } from '../testing/test-cluster.ts'

export class OwnershipChecker {
  readonly #cluster: TestCluster
  readonly #flaw: (what: string) => void
  /** Every node applies each decision, but a violation is reported once. */
  readonly #reported = new Set<string>()

  constructor(cluster: TestCluster, flaw: (what: string) => void) {
    this.#cluster = cluster
    this.#flaw = flaw
  }

  /** Checks each change that this node applies. */
  follow({ cluster: observer }: ClusterNode): void {
    observer.councilClient.directory.watch(
      (change) => this.#check(change, observer),
      () => undefined,
    )
  }

  #check(change: ClusterChange, observer: Cluster): void {
    if (change.type !== 'member-ended' && change.type !== 'shard-changed') return
    const { index } = observer.councilClient.directory
    for (const node of this.#cluster.running) {
      // A node that has applied later entries may have been given the work again.
      if (!node.cluster.mayAct || node.cluster.councilClient.directory.index > index) continue
      const violation =
        change.type === 'member-ended' ? leaseKept(node, change) : entityKept(node, change, observer)
      if (violation === undefined || this.#reported.has(violation)) continue
      this.#reported.add(violation)
      this.#flaw(`${violation}, at ${Math.round(this.#cluster.clock.now())} ms`)
    }
  }
}

/** Guarantee N2. A member that leaves has stopped its actors, and `StaleLeases` covers the other ends. */
function leaseKept(
  { label, cluster }: ClusterNode,
  { member, end }: Extract<ClusterChange, { type: 'member-ended' }>,
): string | undefined {
  if (end !== 'removed' || cluster.member !== member.number) return undefined
  return `C-LEASE: ${label} still has a lease after the removal of member ${member.number}`
}

/** Guarantee M1. The new owner may activate the shard's entities as soon as no handoff is pending. */
function entityKept(
  node: ClusterNode,
  { shard, from, to, epoch }: Extract<ClusterChange, { type: 'shard-changed' }>,
  { facts }: Cluster,
): string | undefined {
  const { member } = node.cluster
  // A member that has ended hands nothing off: its lease stops its entities.
  if (from !== 0 || to === member || facts.member(member) === undefined) return undefined
  const path = activeEntitiesOf(node).find((one) => facts.shardOf(one)?.shard === shard)
  if (path === undefined) return undefined
  return `C-HANDOFF: "${path}" is still active on ${node.label} after shard ${shard} has gone to member ${to} in epoch ${epoch}`
}

function activeEntitiesOf({ node, threads }: ClusterNode): string[] {
  const hosts = [node.runtime.host, ...threads.alive.map((id) => threads.hostOf(id))]
  return hosts
    .flatMap((host) => Array.from((host && activeEntities.get(host)?.cells()) ?? []))
    .flatMap(({ flags, path }) => ((flags & ended) === 0 ? [path] : []))
}
