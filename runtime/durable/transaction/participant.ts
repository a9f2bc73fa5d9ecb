// An entity's part in transactions: it grants locks, answers for ended ones, and completes those that it has decided.
import { blocked, closed, enlisted, paused } from '../../cell/cell-flags.ts'
import { outOfContext } from '../../cell/context.ts'
import { Fault } from '../../faults/fault.ts'
import { Envelope } from '../../protocol/envelope.ts'
import { Lock } from './lock.ts'
import {
  decidedTimer,
  lockedName,
  lockName,
  transactionAborted,
} from '../../protocol/transaction-messages.ts'
import { askStep } from './send-step.ts'
import { reservationOf } from './reservation.ts'
import { bugDetails } from '../../handlers/failure-kind.ts'
import { decisionsOf } from './decisions.ts'
import type { Cell } from '../../cell/cell.ts'
import type { Origin, Postponed } from '../../protocol/envelope.ts'
import type { Durable } from '../durable.ts'
import type { TransactionParticipant } from '../durable-context.ts'
import type { LockOwner } from './lock.ts'
import type { Decision, LockRequest, Prepared, StepMessage } from '../../protocol/transaction-messages.ts'

export class Participant implements TransactionParticipant, LockOwner {
  readonly cell: Cell
  readonly durable: Durable
  prepared: Prepared | undefined
  stuck: Prepared | undefined = undefined
  lock: Lock | undefined = undefined

  constructor(cell: Cell, durable: Durable) {
    this.cell = cell
    this.durable = durable
    this.prepared = durable.deliveryState.prepared
    cell.flags |= enlisted
  }

  request(request: LockRequest, origin: Origin): Envelope | 'taken' {
    const reservation = reservationOf(this.cell)
    if (reservation !== undefined && reservation.id !== request.id) {
      reservation.defer(request, origin)
      return 'taken'
    }
    reservation?.end()
    return this.#grant(request, origin)
  }

  /** Takes the lock. @returns the message that keeps the entity busy until it ends */
  #grant(request: LockRequest, origin: Origin | undefined): Envelope {
    this.lock = new Lock(this, request, origin)
    return new Envelope(this.cell, lockedName, undefined, undefined, undefined)
  }

  relock(): Envelope | undefined {
    return this.prepared && this.#grant(this.prepared, undefined)
  }

  hold(): Postponed | 'taken' {
    return this.lock?.hold() ?? 'taken'
  }

  intercept(envelope: Envelope): boolean {
    const { cell, lock, prepared } = this
    if (envelope.name === lockName) return this.#takeBackTurn(envelope)
    if (lock === undefined && (prepared !== undefined || (cell.flags & blocked) !== 0)) return false
    cell.accepted++
    cell.handled++
    this.receive(envelope)
    return true
  }

  /** The holder of the reservation has had its turn, and does not queue a second time. */
  #takeBackTurn(envelope: Envelope): boolean {
    const { cell } = this
    const reservation = reservationOf(cell)
    if (
      reservation === undefined ||
      (cell.flags & (closed | paused)) !== 0 ||
      reservation.id !== (envelope.payload as LockRequest | undefined)?.id
    )
      return false
    cell.accepted++
    cell.mailbox.unshift(envelope)
    cell.wake()
    return true
  }

  receive(envelope: Envelope): void {
    const { origin } = envelope
    outOfContext(() => this.#answer(envelope.payload as StepMessage, envelope)).then(
      (reply) => origin?.settle(reply),
      (error: unknown) =>
        origin?.refuse(
          Fault.wrap(
            error,
            'handler-failed',
            `Cannot continue a transaction in "${this.cell.path}"`,
            bugDetails(error),
          ),
        ),
    )
  }

  async complete(decision: unknown): Promise<void> {
    const { id, prepared } = decision as Decision
    const { host, path } = this.cell
    await Promise.all(prepared.map((other) => askStep(host, other, { id, type: 'commit' })))
    await askStep(host, path, { id, type: 'finish' })
  }

  async #answer(step: StepMessage, envelope: Envelope): Promise<unknown> {
    const { durable, lock } = this
    const key = `${decidedTimer} ${step.id}`
    if (step.type === 'finish') decisionsOf(this.cell.host).applied(step.id)
    if (step.type === 'finish') return durable.atomic?.appendAside([{ key }])
    if (step.type === 'flush') return await this.#flush()
    if (lock?.request.id === step.id) return await lock.take(step, envelope)
    if (step.type === 'reserve') return undefined
    if (step.type === 'abort' && reservationOf(this.cell)?.id === step.id) reservationOf(this.cell)?.end()
    if (step.type === 'abort' && step.refusal === undefined) return undefined
    if (step.type !== 'verdict' && step.type !== 'commit')
      throw transactionAborted(`"${this.cell.path}" has given up its lock`)
    // Only a successful write proves that no other node has taken over, and that the records before it will last.
    durable.atomic?.appendAside([])
    await durable.gate?.opened()
    return durable.deliveryState.internal.has(key) ? 'commit' : 'abort'
  }

  async #flush(): Promise<void> {
    await this.durable.gate?.opened()
    const decisions = this.durable.deliveryState.internal.values().filter(({ name }) => name === decidedTimer)
    await Promise.all(decisions.map(({ payload }) => this.complete(payload)))
  }
}

/** Undefined unless the actor is a running entity. */
export function participantOf(cell: Cell): Participant | undefined {
  const durable = cell.extrasIfAny?.durable as Durable | undefined
  if (durable?.atomic === undefined) return undefined
  return (durable.participant ??= new Participant(cell, durable)) as Participant
}
