// Makes each message of an entity all or nothing: collects its changes, and appends them as one record or undoes them.
//
// An entity owns its state. A handler may put a constant or a payload into a state without events, or keep a reference
// to it, so the entity never goes on with the handler's objects. With events, the payloads are copied instead.
import { checkNotDeferred } from '../../handlers/replies.ts'
import { inContextOf } from '../../cell/context.ts'
import { Fault } from '../../faults/fault.ts'
import { invariant } from '../../base/invariant.ts'
import { copyData } from '../../base/copy-data.ts'
import { appliedTo, rewriteCause } from '../state/replay.ts'
import { OpenMessage } from './open-message.ts'
import { lockedName } from '../../protocol/transaction-messages.ts'
import { isDiskFull, refuseIfDiskFull } from '../writes/full-disk.ts'
import { WriteAhead } from '../writes/write-ahead.ts'
import { LentState } from './lent-state.ts'
import { MutationCheck } from './mutation-check.ts'
import { reopenAfterUndo } from '../../cell/resources/resources.ts'
import { entityUnknown, isMissing, refuseRecreation } from '../existence.ts'
import { indexFieldsOf } from '../state/index-fields.ts'
import { AssignmentWatch } from './assignment-watch.ts'
import { ColumnCheck } from './column-check.ts'
import { DirectChangeCheck } from './direct-change-check.ts'
import { EventResultCheck } from './event-result-check.ts'
import { SavedState } from './saved-state.ts'
import { storedCopy } from '../state/stored-copy.ts'
import { encryptKeptReplies, stageTimedExpiry } from '../keys/key-expiry.ts'
import { checkStorable } from '../state/storable.ts'
import { stageErasureMark } from '../state/erasure-mark.ts'
import { Revival } from '../timers/revival.ts'
import { internalKindOf } from '../timers/internal-kinds.ts'
import type { NotedFields, StoredState } from '../state/stored-state.ts'
import type { CommitLog, NewRecord } from '../writes/commit-log.ts'
import type { WriteDone, WriteMode } from '../writes/write-mode.ts'
import type { VolatileEffect } from '../../protocol/volatile-effect.ts'
import type { Cell } from '../../cell/cell.ts'
import type { Commit, JournalEvent } from '../../contracts/commit.ts'
import type { Envelope, Outcome } from '../../protocol/envelope.ts'
import type { AtomicContext, Staged, ReplacingChange } from '../durable-context.ts'
import type { Gate, OutputGate } from '../../messaging/output-gate.ts'
import type { SavedChange } from './saved-state.ts'

/** A message's change of the state, which has been made in memory. */
interface StateChange {
  readonly events?: readonly JournalEvent[] | undefined
  readonly saved?: SavedChange | undefined
  /** All that was stored before is deleted. */
  readonly forgets?: boolean
  /** The record must replace all earlier ones. */
  readonly isWhole?: boolean
  /** The new state as the handler has left it. The entity goes on with a copy, so `index` may have this object. */
  readonly retired?: unknown
  /** What `index` has returned, if it has been called already. */
  readonly fields?: NotedFields
}

export class Atomic implements AtomicContext, WriteMode {
  readonly gate: OutputGate
  open: OpenMessage | undefined = undefined
  readonly #cell: Cell
  readonly #log: CommitLog
  readonly #stored: StoredState
  /** Only without events. */
  readonly #saved: SavedState | undefined
  /** Only with events, from the first handler that reads the state. */
  #directChanges: DirectChangeCheck | undefined = undefined
  /** Only with events, from the first of them. */
  #eventResults: EventResultCheck | undefined = undefined
  /** A frozen copy of the committed state, for code that runs beside the handler. */
  #view: { readonly state: unknown } | undefined = undefined
  #lent: LentState | undefined = undefined
  #revival: Revival | undefined = undefined
  /** The last change whose record has left a replaced state in the journal. */
  #appendedChange: ReplacingChange | undefined
  readonly #mutations: MutationCheck | undefined
  readonly #columns: ColumnCheck | undefined

  constructor(cell: Cell, stored: StoredState, gate: OutputGate, replacedBy?: ReplacingChange) {
    this.#appendedChange = replacedBy
    this.#cell = cell
    this.#log = stored.log
    this.#stored = stored
    this.gate = gate
    this.#saved = cell.definition.keepsState ? new SavedState(cell, stored) : undefined
    this.#mutations = cell.host.isStrict && !cell.definition.keepsState ? new MutationCheck(cell) : undefined
    this.#columns = cell.definition.spec.columns && new ColumnCheck(cell)
  }

  get revival(): Revival {
    return (this.#revival ??= new Revival(this.#cell))
  }

  get replacedBy(): ReplacingChange | undefined {
    return this.#appendedChange
  }

  get mayRunAhead(): boolean {
    return !this.gate.isFull && !this.#log.isPermitUsed && !isDiskFull(this.#log.owner.durability)
  }

  get needsSettling(): boolean {
    return this.open !== undefined
  }

  get mayRead(): boolean {
    return this.#view !== undefined || !this.#hasAppliedEvents
  }

  get isStateChanged(): boolean {
    try {
      return this.#saved?.isChanged(this.open?.emptyState) === true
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

  get isMissing(): boolean {
    return this.#isMissingFor(this.open)
  }

  admit(envelope: Envelope): boolean {
    const { creates, readOnly } = this.#cell.definition
    const { name, call } = envelope
    const open = this.isOpenFor(envelope) ? this.open : undefined
    const isNew = this.#isMissingFor(open)
    // Connections outlast `forget`, and each must still end.
    if (name === 'disconnected' && call?.connection !== undefined) {
      if (open !== undefined) open.staysMissing = isNew
      return false
    }
    if (isNew && creates?.has(name) !== true) throw entityUnknown(this.#cell)
    if (!isNew) refuseRecreation(this.#cell, envelope)
    if (open !== undefined && !readOnly.has(name) && (isNew || this.#log.willHaveData === false))
      open.creates = true
    return isNew
  }

  #isMissingFor(open: OpenMessage | undefined): boolean {
    const { definition } = this.#cell
    if (definition.creates === undefined || open?.creates === true) return false
    const { willHaveData: hasData, owner, staging } = this.#log
    return (
      open?.forgets === true ||
      isMissing(definition, { hasData, deliveryState: owner.deliveryState }, staging.ahead)
    )
  }

  begin(envelope: Envelope): Gate {
    ownPayload(envelope)
    if (this.open !== undefined && this.isLocked) {
      this.#endHandler(this.open)
      // The next handler of the transaction must not change what the last one has put into the state.
      try {
        if (this.open.envelope.name !== lockedName) this.#saved?.detach(this.open.emptyState)
      } catch (error) {
        this.open.failure ??= { error }
      }
      return Object.assign(this.open, { envelope })
    }
    this.#mutations?.check('Code that shares an object with this entity', this.#cell.state)
    invariant(this.open === undefined, 'An entity began a message before the last one had ended')
    const open = new OpenMessage(this, envelope)
    this.open = open
    this.#log.owner.beginCommitting()
    try {
      this.#saved?.begin()
      this.#columns?.begin()
    } catch (error) {
      open.failure = { error }
    }
    if (!this.isLocked) open.unseen = { state: this.#cell.state }
    return open
  }

  isOpenFor(envelope: Envelope | undefined): boolean {
    return this.open !== undefined && this.open.envelope === envelope && !this.open.isUndone
  }

  stateFor(envelope: Envelope | undefined): unknown {
    const { definition, state, host } = this.#cell
    if (this.isOpenFor(envelope)) return this.#lendToHandler()
    // A reader that does not wait cannot see later events change its copy.
    const handler = envelope && definition.on.handlers.get(envelope.name)
    if (!definition.keepsState && !this.#hasAppliedEvents && host.hooks > 0 && handler?.mayWait === false)
      return this.#borrow()
    return this.mayRead ? this.#committedView() : state
  }

  assignState(state: unknown): void {
    const { open } = this
    if (open !== undefined && this.#saved === undefined) this.#lendToHandler()
    else if (open !== undefined && this.#createsByAssignment(open)) open.creates = true
    this.#cell.state = state
  }

  readerEnded(name: string): void {
    if (this.#lent !== undefined && !this.#hasAppliedEvents) this.#takeBack(`The read-only handler "${name}"`)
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
      this.#refuseDirectChange(open, 'before-events')
      const results = (this.#eventResults ??= new EventResultCheck(cell, this.#log))
      for (const [name, payload, version] of events) {
        checkStorable(payload, `persist "${name}" in "${cell.path}"`, { name: 'payload' })
        // The record and the state get a copy each, since later events and the sender may change the payload.
        open.events.push([name, copyData(payload), version])
        const of = { definition: cell.definition, id: cell.path }
        const apply = (state: unknown): unknown =>
          appliedTo(state, of, this.#log.seq + 1, [name, storedCopy(payload), version])
        results.track(apply)
        const next = apply(cell.state)
        if (next !== cell.state && !mayReplace(cell.state, next))
          throw new Fault(
            'event-failed',
            `Cannot apply event "${name}" to "${cell.path}": what it returns would replace the whole state`,
            {
              hint: 'Put braces around the body of the event function, so that it returns nothing.',
            },
          )
        cell.state = next
        this.#directChanges?.follow(apply)
      }
    } catch (error) {
      // The event may be half applied.
      open.failure ??= { error }
      throw error
    }
    this.#directChanges?.accept(cell.state)
    this.#mutations?.accept()
    return Promise.resolve()
  }

  beforeStaging(): void {
    if (this.open !== undefined) this.open.hasStaged = true
  }

  save(): Promise<void> {
    this.#saved?.reset()
    return new Promise((resolve, reject) =>
      this.write(this.#stored.whole(this.#log.owner.takeStaged()), (fault) =>
        fault ? reject(fault) : resolve(),
      ),
    )
  }

  forget(): Promise<void> {
    const { staging, owner } = this.#log
    for (const timer of staging.deliveryStateAfter(staging.now)?.timers ?? [])
      if (timer.name !== undefined && internalKindOf(timer) === undefined)
        (owner.stage().timers ??= []).push({ key: timer.key })
    this.forgetState()
    return Promise.resolve()
  }

  forgetState(): void {
    const cell = this.#cell
    const open = this.#opened
    this.#beforeEvents()
    this.#endWatch(open)
    this.#resetEventChecks()
    open.forgets = true
    open.creates = false
    open.unseen = undefined
    open.events = undefined
    cell.state = cell.definition.spec.state?.(...cell.args)
    this.#lent = undefined
    this.#mutations?.accept()
    open.emptyState = this.#saved?.whole().body
  }

  stateReplaced(): void {
    this.#saved?.reset()
    this.#columns?.reset()
    this.#resetEventChecks()
    this.#view = this.#lent = this.#appendedChange = undefined
    this.#mutations?.accept()
  }

  /** The open change in a form that can be stored, unless there is none. @throws {Fault} it cannot be committed */
  describeChange(): { readonly body: Uint8Array; readonly forgets: boolean } | undefined {
    const { open } = this
    if (open !== undefined) this.#endHandler(open)
    if (open?.failure !== undefined) throw open.failure.error
    const saved = open && (this.#saved?.close(open.emptyState).change ?? this.#createdState(open))
    if (open === undefined || (saved === undefined && !open.hasEffects)) return undefined
    // A prepared change must be able to commit.
    if ((saved ?? open.events) !== undefined) this.#columns?.check()
    if ((saved ?? open.events) !== undefined && this.#mustBeIndexed)
      indexFieldsOf(this.#cell.definition, this.#saved?.copy() ?? copyData(this.#cell.state))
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
    const { envelope } = open
    let reply: unknown
    try {
      this.#endHandler(open)
      if (open.failure !== undefined) return open.failure
      if (open.staysMissing) void this.forget()
      const { forgets } = open
      if (envelope.origin?.isAsk === true) reply = this.gate.copy(result)
      const isUntouched = open.unseen !== undefined && Object.is(open.unseen.state, this.#cell.state)
      const closing = isUntouched ? undefined : this.#saved?.close(open.emptyState)
      const retired = closing?.retired
      const saved = closing?.change ?? this.#createdState(open)
      const { events } = open
      open.asks?.finish()
      const receipt = envelope.origin?.receipt
      // A timer, a reliable message or a workflow's step could take a refusal as final.
      if (
        (saved ?? events) !== undefined &&
        envelope.origin?.isAsk === true &&
        envelope.origin.keepsKeys !== true
      )
        refuseIfDiskFull(this.#log.owner.durability, this.#cell.host.clock)
      const isDeferred = this.#cell.extrasIfAny?.work?.isDeferred(envelope) === true
      // Assigning a default again does no harm, so it does not keep a retried ask from being passed on.
      const isRepeatable =
        isDeferred && closing?.change === undefined && this.#cell.definition.creates === undefined
      const hasEffects = (saved !== undefined && !isRepeatable) || open.hasEffects
      if (receipt !== undefined && (receipt.isOptional !== true || hasEffects)) {
        checkNotDeferred(this.#cell, envelope)
        receipt.stageReply?.(reply, hasEffects || open.asks?.hasAsked === true)
      } else if (receipt !== undefined && !this.#cell.isStashing && !isDeferred)
        receipt.hadNoEffect?.(reply, this.#log.willHaveData === true)
      if (events !== undefined) this.#lent?.follow(this.#log.appendedSeq + 1, events)
      const isChecked = (saved ?? events) !== undefined && this.#cell.participant?.prepared === undefined
      if (isChecked) this.#columns?.check()
      const fields = isChecked ? this.#indexFields(retired, 'throw') : undefined
      if (forgets) this.#cell.extras.durable?.room?.forget()
      const hasChange = (saved ?? events) !== undefined
      const marking = this.#revival?.update(hasChange || (!forgets && this.#log.willHaveData === true))
      if (marking !== undefined && hasChange) this.#log.appendAfter(marking)
      this.#appendChange({ events, saved, forgets, retired, fields })
      if ((closing ?? saved) !== undefined)
        this.#saved?.commit({ ...closing, retired, change: saved }, open.emptyState)
      if (forgets || (saved ?? events) !== undefined) this.#view = undefined
      this.#columns?.committed()
    } catch (error) {
      this.#lent = undefined
      return (open.failure = { error })
    }
    this.open = undefined
    this.#cell.extras.durable?.room?.ended(envelope)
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

  write(record: NewRecord, done?: WriteDone, { retired, fields }: StateChange = {}): void {
    new WriteAhead(this.#stored, this.gate, record, done).noteState(fields ?? this.#indexFields(retired))
  }

  rewrite(): void {
    this.#appendChange({ isWhole: this.#cell.definition.keepsState || this.#log.willHaveData === false })
  }

  dropReplacedStates(): Promise<unknown> | undefined {
    const [change, log] = [this.#appendedChange, this.#log]
    if (change === undefined) return undefined
    if (this.open !== undefined || log.refusal !== undefined || isDiskFull(log.owner.durability))
      return undefined
    return new Promise((resolve) => {
      this.write({ ...this.#stored.whole(undefined), ...change }, resolve)
      this.#stored.snapshotSeq = log.appendedSeq
      this.#appendedChange = undefined
    })
  }

  appendAfter(write: Promise<void>): void {
    this.#log.appendAfter(write)
  }

  /** Appends a record that has nothing of the open message. @throws {Fault} nothing was appended */
  appendAside(timers: NonNullable<Staged['timers']>): void {
    if (this.#log.fatalFault !== undefined) throw this.#log.fatalFault
    const write = new WriteAhead(this.#stored, this.gate, {
      kind: 'commit',
      commit: { timers },
      staged: { timers },
    })
    if (this.open === undefined) write.noteState(this.#indexFields(undefined))
  }

  /** Appends the change with what is staged, unless both are empty. @throws {Fault} nothing was appended */
  #appendChange(change: StateChange): void {
    const { events, saved, forgets = false, isWhole = forgets } = change
    const [log, stored] = [this.#log, this.#stored]
    if (log.fatalFault !== undefined) throw log.fatalFault
    if ((events ?? saved) === undefined && !forgets && log.staging.isEmpty) return
    const hasState = (events ?? saved) !== undefined || (!forgets && log.willHaveData !== false)
    if (forgets || !hasState) {
      const kept = (): Commit => log.staging.deliveryStateAfter(log.staging.now) ?? {}
      if (isWhole && !this.#cell.definition.keepsState) encryptKeptReplies(this.#cell, kept())
      if (!hasState) stageTimedExpiry(this.#cell, kept())
    }
    if (log.willHaveData === false) stageErasureMark(log.owner)
    const staged = log.owner.takeStaged()
    let cause = (events ?? saved) && this.#cause()
    if (!isWhole && !this.#isWholeDue(saved, staged)) {
      const replacesState = saved !== undefined && log.willHaveData !== false
      const origin = { cause, atMs: replacesState ? this.#cell.host.clock.wall() : undefined }
      const record = Object.assign(this.#recordOf(change, staged), origin)
      // The codec can add a cause only as the last field.
      if (saved?.patch !== undefined)
        Object.assign(record, { commit: { ...record.commit, cause }, cause: undefined })
      this.write(record, undefined, change)
      if (replacesState) this.#appendedChange = origin
      return
    }
    // Keys and delivery marks outlast `forget`, so that a late duplicate is still recognized.
    const deliveryState = log.staging.deliveryStateAfter(staged) ?? {}
    const hasDeliveryState = Object.keys(deliveryState).length > 0
    if (!hasState && !forgets) cause = rewriteCause
    const commit = hasState ? { state: stored.current(), ...deliveryState } : deliveryState
    const kind = hasState || hasDeliveryState ? 'whole' : 'end'
    this.write(
      { kind, commit, staged, body: hasDeliveryState ? undefined : saved?.body, cause },
      undefined,
      change,
    )
    stored.snapshotSeq = log.appendedSeq
    this.#appendedChange = undefined
    if (forgets) stored.noteInitial()
  }

  #isWholeDue(saved: SavedChange | undefined, staged: Staged | undefined): boolean {
    if (this.#saved === undefined || saved?.patch !== undefined) return false
    return (saved !== undefined || !this.#saved.isChainOpen) && this.#stored.isWholeDue(saved?.body, staged)
  }

  #cause(): Commit['cause'] {
    const {
      envelope: { name, call },
      enlisted,
    } = this.#opened
    // A change that was prepared before a recovery no longer has its messages.
    const message =
      enlisted === undefined ? (name === lockedName ? '(transaction)' : name) : [...enlisted].join(', ')
    const sender = call?.metadata?.['caller'] ?? call?.metadata?.['operator']
    return [message, sender?.toWellFormed() ?? null]
  }

  #recordOf({ events, saved }: StateChange, staged: Staged | undefined): NewRecord {
    if (events !== undefined) return this.#stored.withEvents(events, staged)
    if (saved?.patch !== undefined)
      return { kind: 'commit', commit: { patch: saved.patch, ...staged }, staged }
    const commit = { ...(saved && { state: this.#stored.current() }), ...staged }
    return { kind: 'commit', commit, staged, body: staged === undefined ? saved?.body : undefined }
  }

  /** Returns to the committed state. Call when no record is in flight. @throws {Fault} those of `rebuildState` */
  async #undo(): Promise<void> {
    const cell = this.#cell
    const { incarnation } = cell
    this.#endHandler(this.#opened)
    const { hasUsedResources } = this.#opened
    if (this.#hasAppliedEvents || this.#saved?.canUndo === false) {
      const { state, hasData } = await this.#stored.reread()
      if (cell.incarnation === incarnation) cell.state = state
      this.#saved?.reset(!hasData)
      this.#resetEventChecks()
    } else if (this.#saved !== undefined) cell.state = this.#saved.undo()
    this.open = undefined
    this.#mutations?.accept()
    if (cell.incarnation !== incarnation) return
    cell.extras.durable?.room?.ended(undefined)
    if (hasUsedResources) await reopenAfterUndo(cell)
  }

  #lendToHandler(): unknown {
    const [cell, open] = [this.#cell, this.#opened]
    open.unseen = undefined
    if (this.#saved === undefined) {
      this.#directChanges ??= new DirectChangeCheck()
      this.#directChanges.lend(open.envelope.name, cell.state)
      return cell.state
    }
    const state = this.#saved.lend()
    if (this.#createsByAssignment(open))
      open.watch ??= new AssignmentWatch(state, () => (open.creates = true))
    return state
  }

  /** Start hooks also run for a message that only reads. */
  #createsByAssignment({ creates, forgets, envelope }: OpenMessage): boolean {
    return (
      !creates &&
      (forgets || this.#log.willHaveData === false) &&
      envelope.name !== 'started' &&
      this.#cell.definition.creates === undefined
    )
  }

  #endWatch(open: OpenMessage): void {
    open.watch?.end()
    open.watch = undefined
  }

  #endHandler(open: OpenMessage): void {
    this.#endWatch(open)
    try {
      // This comes first, because the other check would blame the handler for an odd key that an event has added.
      this.#eventResults?.check()
      this.#refuseDirectChange(open, 'at-end')
    } catch (error) {
      open.failure ??= { error }
    }
    this.#directChanges?.end()
  }

  #resetEventChecks(): void {
    this.#directChanges?.reset()
    this.#eventResults = undefined
  }

  /** @throws {Fault} `event-failed` */
  #refuseDirectChange(open: OpenMessage, when: 'before-events' | 'at-end'): void {
    const handler = this.#directChanges?.culprit(this.#cell.state, when)
    if (handler === undefined) return
    // The undo must read the state from the journal again.
    open.events ??= []
    throw new Fault(
      'event-failed',
      `Cannot store a change of "${this.#cell.path}": the handler "${handler}" changed the state outside an event`,
      {
        hint: 'Change the state with self.persist. To sort or edit a part of it for a reply, copy that part first.',
      },
    )
  }

  get #mustBeIndexed(): boolean {
    return this.#cell.definition.spec.index !== undefined
  }

  #indexFields(retired: unknown, onError: 'throw' | 'skip' = 'skip'): NotedFields {
    const { definition } = this.#cell
    if (definition.spec.index === undefined) return undefined
    const state = retired ?? this.#saved?.copy() ?? this.#borrow()
    const fields = onError === 'throw' ? indexFieldsOf(definition, state) : this.#stored.indexFields(state)
    this.#takeBack('The function "index"')
    return fields
  }

  /** Makes a creating message that has changed nothing store the initial state: as such, or with an empty list of events. */
  #createdState(open: OpenMessage): SavedChange | undefined {
    if (!open.creates) return undefined
    if (this.#saved !== undefined || open.forgets)
      return (this.#saved ?? new SavedState(this.#cell, this.#stored)).whole()
    open.events ??= []
    return undefined
  }

  #borrow(): unknown {
    return (this.#lent ??= new LentState(this.#cell)).borrow()
  }

  #takeBack(borrower: string): void {
    const copy = this.#lent?.takeBack()
    if (copy !== undefined && this.#mutations?.check(borrower, copy.state) === true) this.#lent = undefined
  }

  get #opened(): OpenMessage {
    invariant(this.open !== undefined, 'An entity was changed outside a message')
    return this.open
  }

  /** Readers, tasks and views that are under way can continue while an asynchronous handler waits, or is undone. */
  #beforeEvents(): void {
    const { definition, extrasIfAny } = this.#cell
    const isViewed =
      extrasIfAny?.durable?.room?.isWatched === true &&
      definition.on.handlers.get(this.#opened.envelope.name)?.isAsync === true
    const activities = extrasIfAny?.work?.activities.keys()
    if (
      !definition.keepsState &&
      this.mayRead &&
      (isViewed || activities?.some((key) => /^(reader|task):/.test(key)) === true)
    )
      this.#committedView()
  }

  #committedView(): unknown {
    this.#view ??= {
      state:
        this.#saved === undefined
          ? copyData(this.#cell.state, { isFrozen: true })
          : this.#saved.frozenCopy(this.open !== undefined),
    }
    return this.#view.state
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

/** A payload from this thread is still its sender's object, or that of a stored timer or message that may be retried. */
function ownPayload(envelope: { payload: unknown }): void {
  try {
    envelope.payload = copyData(envelope.payload)
  } catch {
    // What cannot be copied cannot be stored either.
  }
}

/** False for what `(state) => state.list.push(…)` or `(state) => (state.field = …)` returns. */
function mayReplace(state: unknown, next: unknown): boolean {
  if (typeof state !== 'object' || state === null || next === null) return true
  return Object.getPrototypeOf(next) === Object.getPrototypeOf(state) && !Object.values(state).includes(next)
}
