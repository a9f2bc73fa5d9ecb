// Holds back the acknowledgement of locally durable records until every replica that is in sync has them.
import { invariant } from '../../../../runtime/base/invariant.ts'
import { notOwnerFault } from '../ownership.ts'
import type { ReplicationContext } from '../replication-context.ts'
import type { ReplicatorPool } from '../replicator-pool.ts'
import type { Append } from '../../../../runtime/contracts/journal.ts'
import type { ReplicaSets } from './replica-sets.ts'
import type { Settle } from '../replica-progress.ts'
import type { Unit } from '../ownership.ts'

export interface PendingWritesDeps extends ReplicationContext {
  readonly pool: ReplicatorPool
  readonly sets: ReplicaSets
}

export interface Write {
  readonly id: string
  readonly seq: number
  /** Absent for a recovered record. */
  readonly append?: Append
  readonly settle: Settle
}

interface PendingWrite extends Write {
  /** This node's member number at the time of the write. */
  readonly owner: number
  readonly copies: Map<number, 'sent' | 'stored'>
}

export class PendingWrites {
  readonly #deps: PendingWritesDeps
  /** By actor, in call order. */
  readonly #queues = new Map<string, PendingWrite[]>()

  constructor(deps: PendingWritesDeps) {
    this.#deps = deps
  }

  add(write: Write): void {
    const pending: PendingWrite = { ...write, owner: this.#deps.member(), copies: new Map() }
    const queue = this.#queues.get(write.id) ?? []
    this.#queues.set(write.id, queue)
    queue.push(pending)
    const unit = queue.length > 1 ? this.#unitOf(pending) : undefined
    if (unit === undefined) this.#advance(write.id)
    else this.#replicate(pending, unit)
  }

  /** Checks all writes against their current quorum. */
  review(): void {
    for (const id of this.#queues.keys()) this.#advance(id)
  }

  /** The quorum is evaluated in the same step as the acknowledgement, so no change of the set can come between. */
  #advance(id: string): void {
    const queue = this.#queues.get(id) ?? []
    for (let write = queue[0]; write !== undefined; write = queue[0]) {
      const unit = this.#unitOf(write)
      if (unit !== undefined && !this.#replicate(write, unit)) return
      const { copies } = write
      invariant(
        unit === undefined || this.#deps.sets.isOnAllReplicas(unit, (one) => copies.get(one) === 'stored'),
        'A write was acknowledged before every in-sync replica had it',
      )
      queue.shift()
      if (queue.length === 0) this.#queues.delete(id)
      for (const [member, state] of copies)
        if (state === 'sent') this.#deps.pool.shared.get(member)?.cancel(id)
      if (unit !== undefined) this.#deps.sets.acknowledged(unit.key, id)
      write.settle(unit === undefined ? notOwnerFault(id) : undefined)
    }
  }

  #unitOf({ id, owner }: PendingWrite): Unit | undefined {
    return owner === this.#deps.member() ? this.#deps.ownership.ofActor(id) : undefined
  }

  /** Sends the record wherever it is missing. @returns whether it can be acknowledged */
  #replicate(write: PendingWrite, unit: Unit): boolean {
    const { sets } = this.#deps
    const { members, isBlocked, hasAbsent } = sets.quorumOf(unit, write.append !== undefined)
    if (hasAbsent === true) sets.dropAbsent(unit.key)
    for (const member of members) if (!write.copies.has(member)) this.#send(write, member)
    return !isBlocked && members.every((member) => write.copies.get(member) === 'stored')
  }

  #send(write: PendingWrite, member: number): void {
    const { pool, clock } = this.#deps
    let isSending = true
    write.copies.set(member, 'sent')
    pool.to(member).copy(write, {
      append: write.append,
      settle: (fault) => {
        if (fault === undefined) write.copies.set(member, 'stored')
        else write.copies.delete(member)
        // Only a former member fails at once; its replacement triggers a review.
        if (isSending) return
        if (fault === undefined) this.#advance(write.id)
        else clock.later(() => this.#advance(write.id))
      },
    })
    isSending = false
  }
}
