// One transaction's hold on one entity. Its messages share one open change, which is prepared, committed or undone.
//
// Until it has prepared, a lock may end by itself, and the coordinator then learns of that at its next step. A prepared
// change is stored, and only the decider's verdict ends it. If its lock yields to a move or a stop, the entity takes a
// new lock, which starts as `prepared`, before it handles anything else.
import { closed, paused, stashing } from '../../cell/cell-flags.ts'
import { classifyAppFault } from '../../handlers/look-alikes.ts'
import { CallEnvelope, Envelope } from '../../protocol/envelope.ts'
import { deadLetterFault } from '../../messaging/router.ts'
import { Deadline } from '../../time/timer-queue.ts'
import { isThenable } from '../../base/thenable.ts'
import { invoke } from '../../handlers/invoke.ts'
import { flushReplies, takeReplies } from '../../handlers/replies.ts'
import { noteGate } from '../../messaging/gate-of.ts'
import { checkKey } from '../keys/idempotent-ask.ts'
import { redoChange } from './prepared-change.ts'
import {
  decidedTimer,
  lockedName,
  preparedTimer,
  transactionAborted,
  transactionInvalid,
  transactionMsMax,
} from '../../protocol/transaction-messages.ts'
import { askStep } from './send-step.ts'
import { invariant } from '../../base/invariant.ts'
import { handlerFault } from '../../handlers/failure-kind.ts'
import { seekHandler } from '../../messaging/unknown-message.ts'
import { Reservation } from './reservation.ts'
import { logFailure } from '../../cell/diagnostics/log-failure.ts'
import { Operation } from '../../cell/diagnostics/operations.ts'
import { decisionsOf } from './decisions.ts'
import type { Fault } from '../../faults/fault.ts'
import type { Cell } from '../../cell/cell.ts'
import type { TimerChange } from '../../contracts/commit.ts'
import type { Origin, Postponed, Receipt } from '../../protocol/envelope.ts'
import type { Atomic } from '../atomic/atomic.ts'
import type { Durable } from '../durable.ts'
import type { LockRequest, Prepared, Step } from '../../protocol/transaction-messages.ts'

/** How often a lock checks whether it must yield to a move or stop and, once prepared, asks for the verdict. */
const checkMs = 250

type Phase = 'checking-key' | 'granted' | 'changing' | 'prepared' | 'undoing' | 'released'

const nextPhases: Readonly<Record<Phase, readonly Phase[]>> = {
  // The lookup may archive keys, so nothing interrupts it.
  'checking-key': ['granted', 'released'],
  // No handler has run yet, so the lock can still become a reservation.
  granted: ['changing', 'prepared', 'undoing', 'released'],
  changing: ['changing', 'prepared', 'undoing', 'released'],
  prepared: ['undoing', 'released'],
  undoing: ['released'],
  released: [],
}

export interface LockOwner {
  readonly cell: Cell
  readonly durable: Durable
  /** Stays set when the lock yields, so that the entity takes it again before any other message. */
  prepared: Prepared | undefined
  lock: unknown
  /** A prepared change that could not be committed. It is tried again only at each check. */
  stuck: Prepared | undefined
}

export class Lock {
  readonly request: LockRequest
  readonly #owner: LockOwner
  readonly #cell: Cell
  readonly #durable: Durable
  readonly #atomic: Atomic
  readonly #origin: Origin | undefined
  readonly #released = Promise.withResolvers<() => 'taken'>()
  readonly #nextCheck = new Deadline(() => this.#check())
  readonly #lockedMs: number
  readonly #expiresMs: number
  #key: Receipt | undefined = undefined
  #phase: Phase

  /** @param origin the ask for the lock; none for a prepared one that is taken again */
  constructor(owner: LockOwner, request: LockRequest, origin: Origin | undefined) {
    this.request = request
    this.#owner = owner
    this.#cell = owner.cell
    this.#durable = owner.durable
    this.#atomic = owner.durable.atomic as Atomic
    this.#origin = origin
    invariant(origin !== undefined || owner.prepared !== undefined, 'Only a prepared lock is taken again')
    if (origin === undefined) this.#phase = 'prepared'
    else this.#phase = request.once === undefined ? 'granted' : 'checking-key'
    this.#lockedMs = owner.cell.host.clock.now()
    this.#expiresMs = this.#lockedMs + transactionMsMax + checkMs
    decisionsOf(owner.cell.host).locked(owner.cell.path)
    if (request.decider === owner.cell.path) decisionsOf(owner.cell.host).undecided.add(request.id)
  }

  get description(): string {
    const { id, holder, decider } = this.request
    const waiting = this.#owner.prepared === undefined ? '' : `, waiting for the decision of ${decider}`
    return `transaction ${id} of ${holder}${waiting}`
  }

  /** Resolves when the lock ends. */
  hold(): Postponed {
    this.#schedule()
    if (this.#origin === undefined) {
      if (this.#owner.stuck !== this.#owner.prepared) this.#askVerdict()
    } else if (this.request.once === undefined) this.#origin.settle(undefined)
    else void this.#grantUnlessKnown(this.request.once, this.#origin)
    return this.#released.promise
  }

  async take(step: Step, envelope?: Envelope): Promise<unknown> {
    if (step.type === 'verdict')
      return (this.#atomic.open?.envelope.name ?? lockedName) === lockedName ? 'pending' : 'running'
    if (step.type === 'reserve') return this.#reserve()
    // The sender may be on this stack.
    await Promise.resolve()
    const turn = step.type === 'ask' ? this.#turnFor(step.name, envelope as Envelope) : undefined
    if (turn !== undefined) await turn
    const held = step.type === 'decide' ? this.#heldFor(step.prepared) : undefined
    if (held !== undefined) await held
    if (this.#isOver) throw this.#givenUp()
    const isShared = step.type === 'commit' || (step.type === 'decide' && step.prepared.length > 0)
    const written = isShared ? decisionsOf(this.#cell.host).count(this.#cell.path) : undefined
    let reply: unknown
    try {
      if (step.type === 'ask') reply = await this.#runHandler(step, envelope as Envelope)
      else if (step.type === 'prepare') reply = this.#prepare(step.result)
      else if (step.type === 'decide') this.#decide(step)
      else if (step.type === 'commit') this.#commitPrepared()
      else if (step.type === 'abort') await this.#abort(step.refusal)
    } catch (error) {
      if (step.type === 'commit' && this.#owner.stuck !== this.#owner.prepared) {
        this.#owner.stuck = this.#owner.prepared
        this.#cell.self?.log.error(`Cannot commit transaction ${this.request.id}, and keeps trying`, error)
      }
      // After a refusal, the decider may still have to store it.
      if (step.type !== 'ask') await this.#undo()
      throw error
    } finally {
      const opened = this.#atomic.gate.opened()
      if (written !== undefined) opened.then(written, written)
      await opened
    }
    return reply
  }

  /** Whether the lock cannot take a step, because it has not been granted or is ending. */
  get #isOver(): boolean {
    return !nextPhases[this.#phase].includes('undoing') || this.#cell.extras.durable !== this.#durable
  }

  #turnFor(name: string, envelope: Envelope): Promise<void> | undefined {
    const { once, metadata } = this.request
    const caller = once?.isLasting === true ? null : (metadata?.['caller'] ?? '')
    const step = { name, caller, lockedMs: this.#lockedMs }
    return this.#cell.host.shedder.steps.turnFor(this.#cell, envelope, step)
  }

  /** A reader may delay a decision that others must apply, so that it can see whole transactions. */
  #heldFor(prepared: readonly string[]): Promise<unknown> | undefined {
    const { host, path } = this.#cell
    return prepared.length === 0 ? undefined : decisionsOf(host).heldFor([path, ...prepared])
  }

  #enter(phase: Phase): void {
    invariant(nextPhases[this.#phase].includes(phase), `A lock went from ${this.#phase} to ${phase}`)
    invariant(phase !== 'prepared' || this.#owner.prepared !== undefined, 'A lock prepared without a change')
    this.#phase = phase
  }

  #reserve(): void {
    if (this.#phase !== 'granted') return
    new Reservation(this.#cell, this.request.id).begin(this.#expiresMs)
    this.#release()
  }

  async #grantUnlessKnown(once: NonNullable<LockRequest['once']>, origin: Origin): Promise<void> {
    this.#key = await checkKey(this.#cell, this.#durable, once, origin)
    if (this.#key === undefined) return this.#release()
    this.#enter('granted')
    this.#schedule()
    origin.settle(undefined)
  }

  async #runHandler(
    { name, payload, isExternal }: Step & { type: 'ask' },
    wrapper: Envelope,
  ): Promise<unknown> {
    const cell = this.#cell
    const { self } = cell
    const { origin, isFromPeer } = wrapper
    const envelope = new CallEnvelope(
      { to: cell, name, payload, from: undefined, origin, isFromPeer },
      { wrapper, metadata: this.request.metadata, isExternal },
    )
    const handler = cell.behaviour.find(name)
    if (handler === undefined && (await seekHandler(cell, name)) === true)
      throw transactionAborted(`"${cell.path}" is moving to a node that has the handler "${name}"`, true)
    if (handler === undefined || self === undefined) throw deadLetterFault(envelope, 'message-unknown')
    this.#enter('changing')
    noteGate(cell, envelope)
    const { open } = this.#atomic
    if (open !== undefined) (open.enlisted ??= new Set()).add(name)
    const { operations } = cell.host
    const operation = new Operation(operations, cell, name, operations.clock?.now())
    operation.reached(cell)
    operations.load?.note(cell, this.request.metadata)
    try {
      const returned = invoke({ cell, self, envelope, handler })
      // An `await` would let the promises that a synchronous handler has left behind run while the state is still its own.
      const reply = isThenable(returned) ? await returned : returned
      if (this.#isOver) throw this.#givenUp()
      if (open?.failure !== undefined) throw open.failure.error
      if (cell.isStashing)
        throw transactionInvalid(`"${cell.path}" has stashed "${name}"`, 'Refuse the message instead.')
      const copy = this.#atomic.gate.copy(reply)
      operation.end()
      return copy
    } catch (error) {
      classifyAppFault(error, cell.host, cell.path)
      const fault = handlerFault(error, name, cell.path)
      operation.end(fault)
      if (fault !== error && !this.#isOver) logFailure(cell.host, cell, fault, envelope.call?.metadata)
      throw fault
    } finally {
      // What the handler has left behind must not change the entity any more.
      if (!this.#isOver) this.#begin()
    }
  }

  /** An entity without a change only proves by a record that it still has the lock, and is then free. */
  #prepare(result: unknown): boolean {
    this.#stageKey(result)
    const change = this.#atomic.describeChange()
    if (change === undefined) {
      this.#commit([])
      return false
    }
    const { id, decider, holder, metadata } = this.request
    const effects = this.#atomic.open?.described
    const prepared = { id, decider, holder, ...change, ...(effects && { effects, metadata }) }
    this.#atomic.appendAside([this.#timer(preparedTimer, preparedTimer, prepared)])
    this.#owner.prepared = prepared
    this.#enter('prepared')
    return true
  }

  #decide({ result, prepared }: Step & { type: 'decide' }): void {
    const { id } = this.request
    const { host, path } = this.#cell
    if (prepared.length > 0) decisionsOf(host).decided(id, [path, ...prepared])
    this.#stageKey(result)
    this.#commit(
      prepared.length === 0 ? [] : [this.#timer(`${decidedTimer} ${id}`, decidedTimer, { id, prepared })],
    )
  }

  #stageKey(result: unknown): void {
    if (this.#key === undefined) return
    this.#begin()
    const { input } = this.request
    this.#key.stageReply?.({ result, ...(input !== undefined && { input }) })
  }

  #commitPrepared(): void {
    const { prepared } = this.#owner
    if (prepared === undefined) throw this.#givenUp()
    this.#begin()
    ;(this.#durable.stage().timers ??= []).push({ key: preparedTimer })
    if (this.#origin === undefined) redoChange(this.#cell, this.#durable, prepared)
    this.#commit(undefined)
  }

  /** The next message may start at once, because the gate holds what it sends. */
  #commit(timers: readonly TimerChange[] | undefined): void {
    if (this.#atomic.open === undefined) this.#begin()
    if (timers !== undefined) (this.#durable.stage().timers ??= []).push(...timers)
    const outcome = this.#atomic.commit(undefined)
    if ('error' in outcome) throw outcome.error
    this.#owner.prepared = undefined
    this.#atomic.gate.hold(takeReplies(this.#cell))
    this.#release()
  }

  async #abort(refusal: Fault | undefined): Promise<void> {
    if (this.#owner.prepared !== undefined) this.#atomic.appendAside([{ key: preparedTimer }])
    this.#owner.prepared = undefined
    await this.#undo(refusal)
  }

  /** Drops the change from memory. A prepared one stays in the journal. A failure makes the entity recover. */
  async #undo(refusal?: Fault): Promise<void> {
    if (this.#isOver) return
    this.#enter('undoing')
    this.#cell.flags &= ~stashing
    flushReplies(this.#cell, refusal ?? this.#givenUp())
    const stored = refusal && this.#key?.complete({ error: refusal })
    await (stored ?? this.#durable.settle(true)).catch(ignore)
    this.#release()
  }

  #release(): void {
    this.#enter('released')
    if (this.request.decider === this.#cell.path)
      decisionsOf(this.#cell.host).undecided.delete(this.request.id)
    this.#owner.lock = undefined
    this.#cell.host.timers.remove(this.#nextCheck)
    this.#durable.endCommitting()
    this.#released.resolve(() => 'taken')
  }

  #check(): void {
    const { flags, host } = this.#cell
    if (this.#isOver) return
    const isPrepared = this.#phase === 'prepared'
    const mustYield = (flags & (paused | closed)) !== 0 || this.#durable.fatalFault !== undefined
    if (mustYield || (!isPrepared && host.clock.now() >= this.#expiresMs)) return void this.#undo()
    if (isPrepared) this.#askVerdict()
    this.#schedule()
  }

  #askVerdict(): void {
    const { id, decider } = this.request
    const { host } = this.#cell
    const follow = async (type: unknown): Promise<void> => {
      if (!this.#isOver && (type === 'commit' || type === 'abort')) await this.take({ type })
    }
    askStep(host, decider, { id, type: 'verdict' }).then(follow).catch(ignore)
  }

  #schedule(): void {
    const { timers, clock } = this.#cell.host
    timers.remove(this.#nextCheck)
    timers.add(this.#nextCheck, clock.now() + checkMs)
  }

  /** Tasks start on behalf of this message, and so inherit its caller. */
  #begin(): void {
    const wrapper = new Envelope(this.#cell, lockedName, undefined, undefined, undefined)
    this.#atomic.begin(new CallEnvelope(wrapper, { wrapper, metadata: this.request.metadata }))
  }

  #timer(key: string, name: string, payload: unknown): TimerChange {
    const dueMs = this.#cell.host.clock.wall() + transactionMsMax
    return { key, name, payload, dueMs, periodMs: undefined, catchUp: 'once' }
  }

  #givenUp(): Fault {
    return transactionAborted(`"${this.#cell.path}" has given up its lock`)
  }
}

function ignore(): void {}
