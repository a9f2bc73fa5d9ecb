// Makes each message of an entity all or nothing: collects its changes, and appends them as one record or undoes them.
import { checkNotDeferred } from '../../work/replies.ts'
import { inContextOf } from '../../context.ts'
import { Fault } from '../../fault.ts'
import { invariant } from '../../invariant.ts'
import { copyData } from '../state/copy-data.ts'
import { appliedTo } from '../state/replay.ts'
import { OpenMessage } from './open-message.ts'
import { isTransactionTimer } from '../transaction/protocol.ts'
import { WriteAhead } from '../writes/write-ahead.ts'
import type { StoredState } from '../state/stored-state.ts'
import type { CommitLog, NewRecord } from '../writes/commit-log.ts'
import type { WriteDone, WriteMode } from '../writes/write-mode.ts'
import type { VolatileEffect } from './volatile-effect.ts'
import type { Cell } from '../../cell.ts'
import type { JournalEvent } from '../../contracts/commit.ts'
import type { Envelope, Outcome } from '../../messaging/envelope.ts'
import type { AtomicContext, Staged } from '../durable-context.ts'
import type { Gate, OutputGate } from '../output-gate.ts'

/** A message's change of the state, which has been made in memory. */
interface StateChange {
  readonly events?: readonly JournalEvent[] | undefined
  /** A commit with nothing but the new state, encoded. */
  readonly saved?: Uint8Array | undefined
  /** All that was stored before is deleted. */
  readonly forgets?: boolean
}

export class Atomic implements AtomicContext, WriteMode {
  readonly gate: OutputGate
  open: OpenMessage | undefined = undefined
  readonly #cell: Cell
  readonly #log: CommitLog
  readonly #stored: StoredState
  /** Without events: the committed state, encoded. It shows a change, and undoes one. */
  #committed: Uint8Array | undefined = undefined
  /** A frozen copy of the committed state, for code that runs beside the handler. */
  #view: { readonly state: unknown } | undefined = undefined

  constructor(cell: Cell, stored: StoredState, gate: OutputGate) {
    this.#cell = cell
    this.#log = stored.log
    this.#stored = stored
    this.gate = gate
  }

  get mayRunAhead(): boolean {
    return !this.gate.isFull
  }

  get needsSettling(): boolean {
    return this.open !== undefined
  }

  get mayRead(): boolean {
    return this.#view !== undefined || !this.#hasAppliedEvents
  }

  get isStateChanged(): boolean {
    try {
      return this.#changedState() !== undefined
    } catch {
      return true
    }
  }

  get #hasAppliedEvents(): boolean {
    const { open } = this
    return open?.events !== undefined || (open?.forgets === true && !this.#cell.definition.keepsState)
  }

  get isLocked(): boolean {
    return this.#cell.participant?.lock !== undefined
  }

  begin(envelope: Envelope): Gate {
    if (this.open !== undefined && this.isLocked) return Object.assign(this.open, { envelope })
    invariant(this.open === undefined, 'An entity began a message before the last one had ended')
    const open = new OpenMessage(this, envelope)
    this.open = open
    this.#log.owner.beginCommitting()
    try {
      if (this.#cell.definition.keepsState) this.#committed ??= new Uint8Array(this.#encode())
    } catch (error) {
      open.failure = { error }
    }
    return open
  }

  isOpenFor(envelope: Envelope | undefined): boolean {
    return this.open !== undefined && this.open.envelope === envelope && !this.open.isUndone
  }

  stateFor(envelope: Envelope | undefined): unknown {
    const { definition, state, host } = this.#cell
    if (this.isOpenFor(envelope)) return state
    // A state with events may be too large to copy for each read, and a reader that does not wait cannot see it change.
    const handler = envelope && definition.on.handlers.get(envelope.name)
    if (!definition.keepsState && !this.#hasAppliedEvents && host.hooks > 0 && handler?.mayWait === false)
      return state
    return this.mayRead ? this.#committedView() : state
  }

  onCommit(effect: () => void, described?: VolatileEffect): void {
    if (described !== undefined) (this.#opened.described ??= []).push(described)
    ;(this.#opened.effects ??= []).push(effect)
  }

  /** @throws {Fault} `event-failed` `events-invalid` `payload-unencodable`, or the Fault that an event function throws */
  persist(events: readonly JournalEvent[]): Promise<void> {
    const cell = this.#cell
    const open = this.#opened
    if (open.forgets)
      throw new Fault('events-invalid', `Cannot persist in "${cell.path}": this message has called forget`, {
        hint: 'Persist in a later message.',
      })
    this.#beforeEvents()
    open.events ??= []
    try {
      for (const [name, payload, version] of events) {
        // The record and the state get a copy each, since later events and the sender may change the payload.
        open.events.push([name, copyData(payload), version])
        const of = { definition: cell.definition, id: cell.path }
        const next = appliedTo(cell.state, of, this.#log.seq + 1, [name, copyData(payload), version])
        if (next !== cell.state && !mayReplace(cell.state, next))
          throw new Fault(
            'event-failed',
            `Cannot apply event "${name}" to "${cell.path}": what it returns would replace the whole state`,
            {
              hint: 'Put braces around the body of the event function, so that it returns nothing.',
            },
          )
        cell.state = next
      }
    } catch (error) {
      // The event may be half applied.
      open.failure ??= { error }
      throw error
    }
    return Promise.resolve()
  }

  beforeStaging(): void {
    if (this.open !== undefined) this.open.hasStaged = true
  }

  save(): Promise<void> {
    return new Promise((resolve, reject) =>
      this.write(this.#stored.whole(this.#log.owner.takeStaged()), (fault) =>
        fault ? reject(fault) : resolve(),
      ),
    )
  }

  forget(): Promise<void> {
    const { staging, owner } = this.#log
    for (const { key } of staging.dutiesAfter(staging.now)?.timers ?? [])
      if (!isTransactionTimer({ key })) (owner.stage().timers ??= []).push({ key })
    this.forgetState()
    return Promise.resolve()
  }

  forgetState(): void {
    const cell = this.#cell
    const open = this.#opened
    this.#beforeEvents()
    open.forgets = true
    open.events = undefined
    cell.state = cell.definition.spec.state?.(...cell.args)
    if (cell.definition.keepsState) open.emptyState = new Uint8Array(this.#encode())
  }

  stateReplaced(): void {
    this.#committed = this.#view = undefined
  }

  /** The open change in a form that can be stored, unless there is none. @throws {Fault} it cannot be committed */
  describeChange(): { readonly body: Uint8Array; readonly forgets: boolean } | undefined {
    const { open } = this
    if (open?.failure !== undefined) throw open.failure.error
    const saved = open && this.#changedState()
    if (open === undefined || (saved === undefined && !open.hasEffects)) return undefined
    const { id, staging, owner } = this.#log
    const { commit, body } = this.#recordOf({ events: open.events, saved }, staging.now)
    const encoded =
      body ?? new Uint8Array(owner.durability.codec.encode(commit, `prepare a transaction in "${id}"`))
    return { body: encoded, forgets: open.forgets }
  }

  commit(result: unknown): Outcome {
    const { open } = this
    if (open === undefined) return { reply: result }
    if (open.failure !== undefined) return open.failure
    const { envelope, events, forgets } = open
    let reply: unknown
    try {
      if (envelope.origin?.isAsk === true) reply = this.gate.copy(result)
      const saved = this.#changedState()
      const receipt = envelope.origin?.receipt
      if (receipt !== undefined && (receipt.isOptional !== true || saved !== undefined || open.hasEffects)) {
        checkNotDeferred(this.#cell, envelope)
        receipt.stageReply?.(reply)
      }
      this.#appendChange({ events, saved, forgets })
      this.#committed = saved ?? open.emptyState ?? this.#committed
      if (forgets || (saved ?? events) !== undefined) this.#view = undefined
    } catch (error) {
      return (open.failure = { error })
    }
    this.open = undefined
    for (const effect of open.effects ?? []) this.#start(effect, envelope)
    open.close('committed')
    return { reply }
  }

  async settle(hasFailed: boolean): Promise<void> {
    const log = this.#log
    let outcome: Outcome | undefined
    try {
      // Acknowledgements, and the mark of a message that failed for good, are staged outside a handler.
      if (!hasFailed && this.open === undefined) this.#appendChange({})
      else if (!hasFailed) outcome = this.commit(undefined)
    } catch (error) {
      outcome = { error }
    }
    // Code of the handler that is still running must not stage anything for the next message.
    this.open?.close('undone')
    log.staging.clear()
    // A refusal also depends on the messages before it.
    if (!log.isDrained) await log.whenDrained()
    try {
      if (this.open !== undefined && !log.isReleased && log.fatalFault === undefined) await this.#undo()
    } catch (error) {
      log.fail(Fault.wrap(error, 'journal-failed', `Cannot undo a message of "${log.id}"`))
    }
    log.owner.endCommitting()
    if (log.fatalFault !== undefined) throw log.fatalFault
    if (outcome !== undefined && 'error' in outcome) throw outcome.error
  }

  write(record: NewRecord, done?: WriteDone): void {
    new WriteAhead(this.#stored, this.gate, record, done).noteState(
      this.#stored.indexFields(this.#cell.state),
    )
  }

  /** Appends a record that has nothing of the open message. @throws {Fault} nothing was appended */
  appendAside(timers: NonNullable<Staged['timers']>): void {
    if (this.#log.fatalFault !== undefined) throw this.#log.fatalFault
    const write = new WriteAhead(this.#stored, this.gate, {
      kind: 'commit',
      commit: { timers },
      staged: { timers },
    })
    if (this.open === undefined) write.noteState(this.#stored.indexFields(this.#cell.state))
  }

  /** Appends the change with what is staged, unless both are empty. @throws {Fault} nothing was appended */
  #appendChange(change: StateChange): void {
    const { events, saved, forgets = false } = change
    const [log, stored] = [this.#log, this.#stored]
    if (log.fatalFault !== undefined) throw log.fatalFault
    if ((events ?? saved) === undefined && !forgets && log.staging.isEmpty) return
    const staged = log.owner.takeStaged()
    if (!forgets && !(this.#cell.definition.keepsState && stored.isWholeDue(saved, staged)))
      return this.write(this.#recordOf(change, staged))
    // Keys and delivery marks outlast `forget`, so that a late duplicate is still recognized.
    const duties = log.staging.dutiesAfter(staged) ?? {}
    const hasDuties = Object.keys(duties).length > 0
    const hasState = saved !== undefined || (!forgets && log.willHaveData !== false)
    const commit = hasState ? { state: stored.current(), ...duties } : duties
    const kind = hasState || hasDuties ? 'whole' : 'end'
    this.write({ kind, commit, staged, body: hasDuties ? undefined : saved })
    stored.snapshotSeq = log.appendedSeq
    if (forgets) stored.noteInitial()
  }

  #recordOf({ events, saved }: StateChange, staged: Staged | undefined): NewRecord {
    if (events !== undefined) return this.#stored.withEvents(events, staged)
    const commit = { ...(saved && { state: this.#stored.current() }), ...staged }
    return { kind: 'commit', commit, staged, body: staged === undefined ? saved : undefined }
  }

  /** Returns to the committed state. Call when no record is in flight. @throws {Fault} those of `rebuildState` */
  async #undo(): Promise<void> {
    const cell = this.#cell
    const { definition, incarnation } = cell
    if (this.#hasAppliedEvents) {
      const { state } = await this.#stored.reread()
      if (cell.incarnation === incarnation) cell.state = state
    } else if (this.#committed !== undefined) cell.state = this.#decode(this.#committed)
    else if (definition.keepsState) cell.state = definition.spec.state?.(...cell.args)
    this.open = undefined
  }

  get #opened(): OpenMessage {
    invariant(this.open !== undefined, 'An entity was changed outside a message')
    return this.open
  }

  /** Readers and tasks that are under way can continue while an asynchronous handler waits, or is undone. */
  #beforeEvents(): void {
    const { definition, extrasIfAny } = this.#cell
    const activities = extrasIfAny?.work?.activities.keys()
    if (
      !definition.keepsState &&
      this.mayRead &&
      activities?.some((key) => /^(reader|task):/.test(key)) === true
    )
      this.#committedView()
  }

  #committedView(): unknown {
    if (this.#view === undefined) {
      const committed = this.open && this.#committed
      const state = committed === undefined ? this.#cell.state : this.#decode(committed)
      this.#view = { state: copyData(state, { isFrozen: true }) }
    }
    return this.#view.state
  }

  #changedState(): Uint8Array | undefined {
    const before = this.open?.emptyState ?? this.#committed
    if (before === undefined) return undefined
    const bytes = this.#encode()
    return Buffer.compare(bytes, before) === 0 ? undefined : new Uint8Array(bytes)
  }

  #encode(): Uint8Array {
    const { durability } = this.#log.owner
    const { host, path, state } = this.#cell
    try {
      return durability.codec.encode({ state: this.#stored.current() }, `store the state of "${path}"`)
    } catch (error) {
      const problem =
        Fault.is(error) && error.code === 'payload-unencodable' && host.findPayloadProblem(state)
      if (!problem) throw error
      const field = problem.path.replace(/^\$/, 'state')
      throw new Fault(
        'payload-unencodable',
        `Cannot store the state of "${path}": ${field} is ${problem.what}`,
        {
          hint: 'Keep plain data, Map, Set, Date, bytes, refs or Faults in the state.',
        },
      )
    }
  }

  /** Decoded byte arrays may share the memory of their source. */
  #decode(bytes: Uint8Array): unknown {
    return this.#log.owner.durability.codec.decode(new Uint8Array(bytes)).state?.data
  }

  /** Effects are validated when the handler requests them, so only a limit that they reach together fails here. */
  #start(effect: () => void, envelope: Envelope): void {
    try {
      inContextOf(envelope, effect, undefined)
    } catch (error) {
      this.#cell.self?.log.error(`Cannot start a timer or task of "${envelope.name}"`, error)
    }
  }
}

/** False for what `(state) => state.list.push(…)` or `(state) => (state.field = …)` returns. */
function mayReplace(state: unknown, next: unknown): boolean {
  if (typeof state !== 'object' || state === null || next === null) return true
  return Object.getPrototypeOf(next) === Object.getPrototypeOf(state) && !Object.values(state).includes(next)
}
