// A read lease is an owner's promise that a mirror stays in the sets of its shards for a short time. The mirror can then
// read its copy without asking whether it is still in sync.
//
// Invariant: no write is acknowledged without a holder's copy until the holder's lease has ended. Writes always wait for the
// whole set, so it is enough that nobody drops a holder early:
//
// - An owner that wants to drop a node stops granting it leases, and proposes the change only after the last has ended.
// - A new owner does not know the leases of the previous one, so it assumes that each node got one as the shard moved.
// - The council itself drops a retired node. Writes then wait for that node's lease, also one that a previous owner gave.
import { driftMax } from '../../../../runtime/cluster/failure/timing.ts'
import { isRetired } from '../../../../runtime/cluster/state/kept-drain.ts'
import type { ClusterChange } from '../../../../runtime/cluster/state/change.ts'
import type { Unit } from '../ownership.ts'
import type { ReplicationContext } from '../replication-context.ts'

/** By the holder's clock, from the moment at which it sent its request. */
export const readLeaseMs = 200
/** By the owner's clock, which may run faster. */
const promisedMs = readLeaseMs * (1 + 2 * driftMax)

interface Lease {
  readonly untilMs: number
  readonly keys: ReadonlySet<string>
}

/** The nodes that a shard's owner is about to drop. */
interface Drop {
  readonly epoch: number
  readonly nodes: readonly string[]
  readonly fromMs: number
}

type ReadLeasesDeps = Pick<ReplicationContext, 'clock' | 'facts'>

export class ReadLeases {
  readonly #deps: ReadLeasesDeps
  /** By node. A node's leases of different times may cover different shards. */
  readonly #leases = new Map<string, Lease[]>()
  /** By shard key. */
  readonly #drops = new Map<string, Drop>()
  /** Nodes that cannot read, because their membership lease has ended or they have left. */
  readonly #stopped = new Set<string>()
  /** When the leases of all previous owners have ended. */
  #inheritedUntilMs = 0

  constructor(deps: ReadLeasesDeps) {
    this.#deps = deps
  }

  /** @param keys shards of this node whose sets have the node @returns false if it is about to be dropped from one */
  grant(node: string, keys: ReadonlySet<string>): boolean {
    for (const { nodes } of this.#drops.values()) if (nodes.includes(node)) return false
    const nowMs = this.#deps.clock.now()
    const others =
      this.#leases.get(node)?.filter((lease) => lease.keys !== keys && lease.untilMs > nowMs) ?? []
    this.#leases.set(node, [...others, { untilMs: nowMs + promisedMs, keys }])
    return true
  }

  /** Grants these nodes no lease until `keepAll` is called. @returns the time from which they may be dropped */
  prepareDrop({ key, epoch }: Unit, nodes: readonly string[]): number {
    const known = this.#drops.get(key)
    if (known?.epoch === epoch && nodes.every((node) => known.nodes.includes(node))) return known.fromMs
    const ends = nodes.flatMap((node) =>
      this.#stopped.has(node) ? [] : [this.#inheritedUntilMs, this.#endOf(node, key)],
    )
    const fromMs = Math.max(0, ...ends)
    this.#drops.set(key, { epoch, nodes, fromMs })
    return fromMs
  }

  /** Call when no change of the shard's set is planned or pending. */
  keepAll(key: string): void {
    this.#drops.delete(key)
  }

  /** When the leases of a shard end whose holders are no longer in its set; 0 if there are none. */
  droppedUntilMs(key: string, inSync: readonly string[]): number {
    let untilMs = this.#mayHaveRetiredHolder() ? this.#inheritedUntilMs : 0
    for (const node of this.#leases.keys())
      if (!inSync.includes(node) && !this.#stopped.has(node))
        untilMs = Math.max(untilMs, this.#endOf(node, key))
    return untilMs
  }

  /** Call while a change is applied. Pass none after a snapshot, which may hide any number of changes. */
  changed(change?: ClusterChange): void {
    if (change === undefined) this.#stopped.clear()
    if (change === undefined || change.type === 'shard-changed')
      this.#inheritedUntilMs = this.#deps.clock.now() + promisedMs
    if (change?.type === 'member-joined') this.#stopped.delete(change.member.name)
    // A process that was superseded or revoked may still be running with its lease.
    if (change?.type === 'member-ended' && (change.end === 'removed' || change.end === 'left'))
      this.#stopped.add(change.member.name)
  }

  #mayHaveRetiredHolder(): boolean {
    const { clock, facts } = this.#deps
    if (this.#inheritedUntilMs <= clock.now()) return false
    return Iterator.from(facts().members()).some((member) => isRetired(facts(), member))
  }

  #endOf(node: string, key: string): number {
    let untilMs = 0
    for (const lease of this.#leases.get(node) ?? [])
      if (lease.keys.has(key)) untilMs = Math.max(untilMs, lease.untilMs)
    return untilMs
  }
}
