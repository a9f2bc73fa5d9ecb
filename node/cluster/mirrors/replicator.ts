// Replicates this node's records to one peer, in order per actor.
import { ReplicaProgress } from './replica-progress.ts'
import { ReplicationClient } from './replication-client.ts'
import { closingEpoch } from './replication-protocol.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import type { Append } from '../../../runtime/contracts/journal.ts'
import type { ReplicationResponse } from './replication-protocol.ts'
import type { ReplicaProgressDeps, ReplicateOptions, Sent, Settle } from './replica-progress.ts'
import type { ReplicationClientDeps } from './replication-client.ts'

export interface ReplicatorDeps
  extends ReplicationClientDeps, Omit<ReplicaProgressDeps, 'client' | 'ended' | 'setFailing'> {}

export class Replicator {
  readonly client: ReplicationClient<Sent>
  readonly #deps: ReplicaProgressDeps
  readonly #copies = new Map<string, ReplicaProgress>()
  /** Actors that the peer rejects, and since when, oldest first. */
  readonly #failing = new Map<string, number>()
  #isClosed = false

  constructor(deps: ReplicatorDeps) {
    this.client = new ReplicationClient(deps, (sent, refused) => this.#answered(sent, refused))
    this.#deps = {
      ...deps,
      client: this.client,
      ended: (id) => this.#copies.delete(id),
      setFailing: (id, isFailing) => {
        if (isFailing) this.#failing.set(id, this.#failing.get(id) ?? deps.clock.now())
        else this.#failing.delete(id)
      },
    }
  }

  /** Since when the peer has made no progress or has rejected an actor, or Infinity. */
  get laggingSinceMs(): number {
    const [failingSinceMs = Infinity] = this.#failing.values()
    return Math.min(failingSinceMs, this.client.stalledSinceMs)
  }

  /** Number of actors whose copies lag. */
  get behind(): number {
    let count = 0
    for (const { isBehind } of this.#copies.values()) if (isBehind) count++
    return count
  }

  /**
   * Sends a record during its local sync, so both disks work in parallel. A record that cannot be sent yet is sent
   * by the later call to `copy`.
   */
  announce(append: Append): void {
    const copy = this.#copies.get(append.id)
    if (copy !== undefined) copy.announce(append)
    else if (append.seq === 1 && !this.#isClosed) this.#track(append.id, append)
  }

  /** An announced record may have failed locally: reopen the copy and discard any divergent records. */
  recall(id: string): void {
    this.#copies.get(id)?.reset()
  }

  /** Sends a locally durable record and settles once it and all earlier ones are durable on the peer. */
  copy({ id, seq }: Pick<Append, 'id' | 'seq'>, how: ReplicateOptions): void {
    if (this.#isClosed) {
      how.settle(nodeGone(id))
      return
    }
    const copy = this.#copies.get(id) ?? this.#track(id, how.append)
    copy.replicate(seq, how)
  }

  /** Sends a snapshot, best effort; skipped if the copy is not ready. */
  copySnapshot(append: Append): void {
    this.#copies.get(append.id)?.replicateSnapshot(append)
  }

  /** Resolves once all locally durable records are durable on the peer. @throws {Fault} if the outcome is unknown */
  async catchUp(id: string): Promise<void> {
    const head = await this.#deps.journal.head(id)
    if (head === undefined) return
    await new Promise<void>((resolve, reject) => {
      const settle: Settle = (fault) => (fault === undefined ? resolve() : reject(fault))
      this.copy(head, { settle, isBound: true })
    })
  }

  /** The actor's last acknowledged sequence number, or 0. */
  ackedSeqOf(id: string): number {
    return this.#copies.get(id)?.ackedSeq ?? 0
  }

  /** Whether the actor's copy only waits for its turn: no attempt has failed, and the peer has responded since then. */
  isQueued(id: string, sinceMs: number): boolean {
    return this.#copies.get(id)?.isRetrying !== true && this.client.stalledSinceMs > sinceMs
  }

  /** Fails the actor's waiters that are bound to this peer. @returns false if there are none */
  abandon(id: string, fault: Fault): boolean {
    return this.#copies.get(id)?.abandon(fault) === true
  }

  /** Drops an idle actor's progress and closes its copy, which its next record reopens. */
  forget(id: string): void {
    const copy = this.#copies.get(id)
    if (copy?.isIdle !== true) return
    copy.end()
    this.client.open({ id, epoch: closingEpoch }).catch(() => undefined)
  }

  /** Stops replicating an actor whose records the peer no longer needs. */
  cancel(id: string): void {
    this.#copies.get(id)?.cancel(nodeGone(id))
  }

  take(answer: ReplicationResponse): void {
    this.client.take(answer)
  }

  /** Fails all waiters. */
  close(): void {
    this.#isClosed = true
    this.client.close()
    for (const copy of this.#copies.values()) for (const { settle } of copy.end()) settle(nodeGone(copy.id))
  }

  #track(id: string, append: Append | undefined): ReplicaProgress {
    const copy = new ReplicaProgress(id, this.#deps)
    this.#copies.set(id, copy)
    if (append?.seq === 1 && append.kind !== 'snapshot') copy.sendFirst(append)
    return copy
  }

  #answered(sent: readonly Sent[], refused: readonly number[] | undefined): void {
    if (this.#isClosed) return
    const isRefused = new Set(refused)
    for (const [place, one] of sent.entries())
      one.copy.answered(one, refused !== undefined && !isRefused.has(place))
  }
}

export function nodeGone(id: string): Fault {
  return new Fault(
    'node-lost',
    `Cannot copy the records of "${id}": the target node is gone or no longer a mirror`,
    {
      hint: 'Try again with a node that is up.',
      outcome: 'unknown',
    },
  )
}
