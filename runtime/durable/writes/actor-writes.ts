// The writes of `defineActor`: each `persist` or `save` is a record, and events are applied once they are durable.
import { Fault } from '../../faults/fault.ts'
import { hasTrait } from '../../faults/declaration.ts'
import { formerPeers } from '../delivery-state.ts'
import { isInHandler } from '../handler-check.ts'
import { KeyArchive, onlyLasting } from '../keys/key-archive.ts'
import { archivedIn } from '../keys/recent-keys.ts'
import { EventTrial } from '../state/event-trial.ts'
import { appliedTo } from '../state/replay.ts'
import { RefusedWrite } from './refused-write.ts'
import type { Cell } from '../../cell/cell.ts'
import type { JournalEvent } from '../../contracts/commit.ts'
import type { NotedFields, StoredState } from '../state/stored-state.ts'
import type { CommitLog, NewRecord } from './commit-log.ts'
import type { WriteDone, WriteMode } from './write-mode.ts'

export class ActorWrites implements WriteMode {
  protected readonly cell: Cell
  protected readonly log: CommitLog
  protected readonly stored: StoredState
  /** Writes of the running handler that never reached the journal. */
  protected refusedWrites: RefusedWrite[] | undefined = undefined
  #trial: EventTrial | undefined = undefined
  /** The handler has returned, so a write that fails now fails the handler. */
  #isSettling = false
  #unobservedFault: Fault | undefined = undefined
  /** A failed save, after which the state in memory differs from the journal. */
  #lostState: Fault | undefined = undefined

  constructor(cell: Cell, stored: StoredState) {
    this.cell = cell
    this.log = stored.log
    this.stored = stored
  }

  get mayRunAhead(): boolean {
    return false
  }

  get needsSettling(): boolean {
    return (this.#lostState ?? this.refusedWrites) !== undefined && isInHandler(this.cell)
  }

  persist(events: readonly JournalEvent[]): Promise<void> {
    const problem = this.#tryEvents(events)
    return problem === undefined ? this.appendEvents(events) : this.refuse(problem)
  }

  save(): Promise<void> {
    return this.#append(this.stored.whole(this.log.owner.takeStaged()))
  }

  saveRefused(fault: Fault): void {
    if (!isInHandler(this.cell)) return
    this.log.owner.beginCommitting()
    this.noteFault(fault)
  }

  forget(): Promise<void> {
    const { id, staging, owner } = this.log
    const keys = archivedIn(staging.deliveryStateAfter(staging.now)?.replies)
    const archived = owner.deliveryState.handled.has(formerPeers)
      ? { ...onlyLasting, ...keys, lasting: true }
      : keys
    const forgotten = this.#append({ kind: 'end', commit: {}, staged: undefined })
    if (archived === undefined) return forgotten
    const archive = new KeyArchive(id, owner.durability)
    const cleared = forgotten.then(() => archive.clear(archived, this.cell.host.clock.wall()))
    cleared.catch(ignore)
    return cleared
  }

  async settle(hasFailed: boolean): Promise<void> {
    const { log } = this
    this.#unobservedFault ??= this.refusedWrites?.find((write) => !write.isObserved)?.fault
    const isFailed = hasFailed || this.#unobservedFault !== undefined
    const staged = isFailed || log.staging.isEmpty ? undefined : log.owner.takeStaged()
    this.#isSettling = true
    if (staged !== undefined)
      void this.#append(
        this.cell.definition.keepsState
          ? this.stored.whole(staged)
          : { kind: 'commit', commit: staged, staged },
      )
    if (!log.isDrained) await log.whenDrained()
    this.#isSettling = false
    // Otherwise a later save would persist the changed state without the changes staged with it.
    if (this.#lostState !== undefined) await this.#discardUnsaved(this.#lostState, hasFailed)
    const fault = log.fatalFault ?? this.#unobservedFault
    this.refusedWrites = this.#lostState = this.#unobservedFault = undefined
    log.staging.clear()
    log.owner.endCommitting()
    if (fault !== undefined) throw fault
  }

  write(record: NewRecord, done: WriteDone): void {
    const { cell, log, stored } = this
    const { kind } = record
    const events = kind === 'commit' ? record.commit.events : undefined
    let saved: NotedFields = undefined
    const seq: number = log.append(record, {
      apply: () => {
        if (kind !== 'end') return this.applyEvents(seq, events)
        log.owner.deliveryState.clear()
        stored.snapshotSeq = 'forgotten'
      },
      ended: (failure, isApplied) => {
        if (events !== undefined) this.#trial?.unapplied.shift()
        if (isApplied) {
          stored.recordApplied(kind, kind === 'whole' ? saved : stored.indexFields(cell.state))
          stored.snapshot(cell.definition.snapshotEvery)
        }
        if (log.owner.gate?.isClosed === true) log.owner.gate.ended(seq, failure)
        done(this.noteFault(failure ?? log.fatalFault))
      },
    })
    if (events !== undefined) this.#trial?.unapplied.push(events)
    if (kind !== 'whole') return
    // This save includes the changes of any refused one. The state may change again before it is durable.
    this.#lostState = undefined
    saved = stored.indexFields(cell.state)
  }

  stateReplaced(): void {
    this.#trial?.discard()
  }

  /** Takes events that have passed their trial. */
  protected appendEvents(events: readonly JournalEvent[]): Promise<void> {
    return this.#append(this.stored.withEvents(events, this.log.owner.takeStaged()))
  }

  protected applyEvents(seq: number, events: readonly JournalEvent[] | undefined): void {
    if (events === undefined) return
    const { cell, log } = this
    const of = { definition: cell.definition, id: log.id }
    cell.host.hooks++
    try {
      for (const event of events) cell.state = appliedTo(cell.state, of, seq, event)
    } catch (error) {
      log.fail(Fault.wrap(error, 'event-failed', `Cannot apply record ${seq} to "${log.id}"`))
    } finally {
      cell.host.hooks--
    }
  }

  /** Returns a rejected promise that cannot cause an unhandled rejection. */
  protected refuse(fault: Fault): RefusedWrite {
    const refused = new RefusedWrite(fault)
    this.#trial?.discard()
    if (!this.#isSettling && !isInHandler(this.cell)) return refused
    this.noteFault(fault)
    this.log.owner.beginCommitting()
    ;(this.refusedWrites ??= []).push(refused)
    return refused
  }

  /** Keeps a write's fault for `settle`, since a finished handler cannot observe it. */
  protected noteFault(fault: Fault | undefined): Fault | undefined {
    if (fault === undefined) return undefined
    this.#trial?.discard()
    if (this.cell.definition.keepsState) this.#lostState ??= fault
    if (this.#isSettling) this.#unobservedFault ??= fault
    return fault
  }

  #append(record: NewRecord): Promise<void> {
    const { log } = this
    if (log.refusal !== undefined) return this.refuse(log.refusal)
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    try {
      this.write(record, (fault) => {
        if (fault === undefined) return resolve()
        promise.catch(ignore)
        reject(fault)
      })
    } catch (error) {
      log.staging.now = record.staged
      const attempt = `Cannot write record ${log.appendedSeq + 1} of "${log.id}"`
      return this.refuse(Fault.wrap(error, 'payload-unencodable', attempt))
    }
    return promise
  }

  #tryEvents(events: readonly JournalEvent[]): Fault | undefined {
    const { host, state, definition } = this.cell
    if (definition.spec.checksEvents === true) return undefined
    this.#trial ??= new EventTrial({ definition, id: this.log.id })
    host.hooks++
    const problem = this.#trial.problemWith(state, this.log.appendedSeq + 1, events)
    host.hooks--
    return problem
  }

  /** Returns to the last saved state. Unserializable input must not use up the restart budget, so it is undone in place. */
  async #discardUnsaved(fault: Fault, hasFailed: boolean): Promise<void> {
    const { log } = this
    const isUnhandled = hasFailed || this.#unobservedFault !== undefined
    if (isUnhandled && hasTrait(fault, 'journal')) log.fail(fault)
    if (log.fatalFault !== undefined) return
    try {
      const replay = await this.stored.reread()
      if (replay.seq !== log.seq) log.fail(fault)
      else if (!log.isReleased) this.cell.state = replay.state
    } catch {
      log.fail(fault)
    }
  }
}

function ignore(): void {}
