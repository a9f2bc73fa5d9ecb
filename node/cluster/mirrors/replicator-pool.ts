// The replicators from this node to its peers.
import { Replicator } from './replicator.ts'
import type { ReplicaProgressDeps } from './replica-progress.ts'
import type { ReplicationContext } from './replication-context.ts'
import type { ReplicationResponse } from './replication-protocol.ts'

type ReplicatorOptions = Pick<
  ReplicaProgressDeps,
  'ownerOf' | 'beforeReset' | 'isInSync' | 'keepsNewer' | 'damaged'
>

export class ReplicatorPool {
  readonly #context: ReplicationContext
  readonly #optionsFor: (member: number) => ReplicatorOptions
  readonly #shared = new Map<number, Replicator>()
  /** All open replicators, with their members. */
  readonly #open = new Map<Replicator, number>()
  #lastNumber = 0

  constructor(context: ReplicationContext, optionsFor: (member: number) => ReplicatorOptions) {
    this.#context = context
    this.#optionsFor = optionsFor
  }

  /** By member, the replicators for the actors that this node owns. */
  get shared(): ReadonlyMap<number, Replicator> {
    return this.#shared
  }

  /** The shared replicator; a closed one for a former member. */
  to(member: number): Replicator {
    const replicator = this.#shared.get(member) ?? this.open(member, this.#optionsFor(member))
    if (this.#open.has(replicator)) this.#shared.set(member, replicator)
    return replicator
  }

  /** Opens a separate replicator, which the caller must close. */
  open(member: number, options: ReplicatorOptions): Replicator {
    const { clock, journal, send, facts } = this.#context
    const replicator = new Replicator({
      ...options,
      clock,
      journal,
      nextNumber: () => ++this.#lastNumber,
      send: (bytes, room) => send(member, bytes, room),
      setsAside: (isDiverged) => {
        const { name = '' } = facts().member(member) ?? {}
        return isDiverged || facts().journalOf(name)?.isLossAccepted === true
      },
    })
    if (this.#isReachable(member)) this.#open.set(replicator, member)
    else replicator.close()
    return replicator
  }

  close(replicator: Replicator): void {
    const member = this.#open.get(replicator) ?? 0
    this.#open.delete(replicator)
    if (this.#shared.get(member) === replicator) this.#shared.delete(member)
    replicator.close()
  }

  /** Closes the replicators to former members; all of them if this node is no longer a member. */
  prune(): void {
    for (const [replicator, member] of this.#open) if (!this.#isReachable(member)) this.close(replicator)
  }

  /** Closes the replicators that wait for a response from the member. Their writes are then sent again. */
  closeWaiting(member: number): void {
    for (const [replicator, peer] of this.#open)
      if (peer === member && replicator.client.stalledSinceMs !== Infinity) this.close(replicator)
  }

  closeAll(): void {
    for (const replicator of this.#open.keys()) this.close(replicator)
  }

  take(from: number, response: ReplicationResponse): void {
    for (const [replicator, member] of this.#open) if (member === from) replicator.take(response)
  }

  #isReachable(peer: number): boolean {
    const { facts, member } = this.#context
    return facts().member(peer) !== undefined && facts().member(member()) !== undefined
  }
}
