// Appends an incarnation's records under its journal claim, and tracks which of them are durable.
//
// Records complete in the order of their appends. A failed append has one of two consequences. If it is certain that
// nothing was stored and nothing depends on the record, it is a refusal: later appends are refused too until none is in
// flight, and then the numbering continues after the last durable record. Any other failure is fatal, and the actor
// has to recover.
import { revertedEvent } from '../../protocol/system-messages.ts'
import { noteAppend } from './full-disk.ts'
import { Staging } from './staging.ts'
import { HeldAppends } from './held-appends.ts'
import { addMediumBytes, isMedium, largeRecordBytes, permitBytesMost, requestPermit } from './write-budget.ts'
import type { Cell } from '../../cell/cell.ts'
import type { Commit, JournalEvent } from '../../contracts/commit.ts'
import type { Fault } from '../../faults/fault.ts'
import type { DeliveryState } from '../delivery-state.ts'
import type { CapturedDurable, Durability, Staged } from '../durable-context.ts'
import type { OutputGate } from '../../messaging/output-gate.ts'
import type { Journal, WritePermit } from '../../contracts/journal.ts'

export interface NewRecord {
  readonly kind: 'commit' | 'whole' | 'end'
  readonly commit: Commit
  /** The commit's changes of the delivery state. */
  readonly staged: Staged | undefined
  /** The encoded commit, if the caller has it. */
  readonly body?: Uint8Array | undefined
  cause?: Commit['cause'] | undefined
  /** A whole record also deletes the events before it. */
  readonly dropsEvents?: boolean
  /** The wall time of the change. Default: now. */
  atMs?: number | undefined
}

export interface Completion {
  /** The record is durable, and `seq` is about to advance to it. Calling `fail` here prevents that. */
  apply?(): void
  /** @param isApplied false after a failure, and if the incarnation has ended or has to recover */
  ended(failure: Fault | undefined, isApplied: boolean): void
}

/** The part of `Durable` that the log and the write modes use. */
export interface LogOwner {
  readonly durability: Durability
  readonly deliveryState: DeliveryState
  readonly gate: OutputGate | undefined
  readonly isHeld: boolean
  stage(): Staged
  /** Removes what is staged, for the next record. */
  takeStaged(): Staged | undefined
  /** The running handler must not complete before `settle`. */
  beginCommitting(): void
  /** Undoes `beginCommitting`, unless something is still unwritten. */
  endCommitting(): void
  /** These changes are durable, and `deliveryState` has them. */
  applied(staged: Staged): void
  /** No record is in flight any more, and the log has a fatal fault. */
  mustRecover(fault: Fault): void
}

interface LargeRecords {
  readonly permit: WritePermit
  /** The bytes that the permit still covers. */
  left: number
  lastSeq: number
}

const noTags: readonly string[] = Object.freeze([])

export class CommitLog {
  readonly id: string
  readonly epoch: number
  readonly owner: LogOwner
  readonly staging: Staging
  /** The last record that is durable and applied. */
  seq: number
  /** The last record that has been appended. */
  appendedSeq: number
  /** Whether an event or a state is stored; undefined if that is not known. */
  hasData: boolean | undefined
  /** The same after the records in flight. */
  willHaveData: boolean | undefined
  /** The wake time after the records in flight. It is unknown after a failed append. */
  wakeMs: number | undefined
  fatalFault: Fault | undefined = undefined
  isReleased = false
  readonly #cell: Cell
  #inFlight = 0
  /** While large records are in flight. */
  #large: LargeRecords | undefined = undefined
  #held: HeldAppends | undefined = undefined
  #refused: Fault | undefined = undefined
  #waiting: (() => void)[] | undefined = undefined

  constructor(cell: Cell, owner: LogOwner, captured: CapturedDurable) {
    this.#cell = cell
    this.owner = owner
    this.staging = new Staging(owner.deliveryState)
    this.id = cell.path
    this.epoch = captured.epoch
    this.seq = this.appendedSeq = captured.seq
    this.hasData = this.willHaveData = captured.hasData
    this.wakeMs = Number.isNaN(captured.wakeMs) ? undefined : captured.wakeMs
  }

  get isDrained(): boolean {
    return this.#inFlight === 0
  }

  /** Whether the next message must wait for the records in flight, because its own might be large too. */
  get isPermitUsed(): boolean {
    return this.#large !== undefined && this.#large.left <= 0
  }

  /** Why nothing may be appended now. */
  get refusal(): Fault | undefined {
    return this.fatalFault ?? this.#refused
  }

  /** The state in memory can no longer be trusted. */
  fail(fault: Fault): void {
    this.fatalFault ??= fault
  }

  whenDrained(): Promise<void> {
    return this.isDrained ? Promise.resolve() : new Promise((resolve) => (this.#waiting ??= []).push(resolve))
  }

  /** @returns bytes that are good until the next call @throws {Fault} `payload-unencodable` `payload-too-large` */
  encode(seq: number, commit: Commit): Uint8Array {
    return this.owner.durability.codec.encode(commit, `write record ${seq} of "${this.id}"`)
  }

  /** @returns the record's number @throws {Fault} those of `encode`; nothing was appended */
  append(record: NewRecord, completion: Completion): number {
    const { kind, commit, staged } = record
    const { host, definition } = this.#cell
    const seq = this.appendedSeq + 1
    // Without staged changes, a known wake time stays the same.
    const wakeMs = (staged === undefined ? this.wakeMs : undefined) ?? this.staging.wakeMsAfter(staged)
    // An event-sourced actor retains the events before a full state.
    const replacesAll =
      kind !== 'commit' &&
      (definition.keepsState || commit.state === undefined || record.dropsEvents === true)
    // Compaction keeps the last record with a wake time, and would keep that record's replaced state.
    const repeatsWake = replacesAll && wakeMs !== Infinity
    const body = record.body ?? this.encode(seq, commit)
    const tags = this.#tagsOf(commit.events)
    // An actor with an output gate would go on appending while it waits.
    const bytes = definition.isAtomic || !definition.hasOutputGate ? body.byteLength : 0
    const isOneOfMany = isMedium(bytes) && addMediumBytes(this.owner.durability.journal, bytes)
    if (bytes >= largeRecordBytes || isOneOfMany) this.#usePermit(seq, bytes)
    const journal = this.#held ?? this.#journal
    journal.append(
      {
        id: this.id,
        epoch: this.epoch,
        seq,
        kind,
        atMs: record.atMs ?? host.clock.wall(),
        body: (record.cause && this.owner.durability.codec.withCause?.(body, record.cause)) ?? body,
        tags,
        keepFrom: replacesAll ? seq : undefined,
        wakeMs: wakeMs === this.wakeMs && !repeatsWake ? undefined : wakeMs,
      },
      (failure) => {
        if (isMedium(bytes)) addMediumBytes(this.owner.durability.journal, -bytes)
        this.#ended(seq, record, completion, failure)
      },
    )
    if (staged !== undefined) this.staging.ahead.push(staged)
    this.willHaveData = hasDataAfter(record) ?? this.willHaveData
    this.wakeMs = kind === 'end' ? Infinity : wakeMs
    this.appendedSeq = seq
    this.#inFlight++
    this.owner.beginCommitting()
    return seq
  }

  /** Holds later records back until a write to another stream is durable. It is fatal if that write fails. */
  appendAfter(write: Promise<void>): void {
    // The wait counts as a record in flight, so that the log is not drained before it ends.
    if (this.#held === undefined) this.#inFlight++
    const held = (this.#held ??= new HeldAppends())
    void held.waitFor(write).then(() => this.#releaseHeld())
  }

  /** A snapshot has the number of the last record that it covers, and nothing waits for it. */
  appendSnapshot(
    { seq, body, keepFrom }: { seq: number; body: Uint8Array; keepFrom: number | undefined },
    done: (fault: Fault | undefined) => void,
  ): void {
    const { id, epoch } = this
    const atMs = this.#cell.host.clock.wall()
    this.#journal.append(
      { id, epoch, seq, kind: 'snapshot', atMs, body, tags: noTags, keepFrom, wakeMs: undefined },
      done,
    )
  }

  release(): void {
    this.isReleased = true
    this.#journal.release(this.id, this.epoch)
  }

  get #journal(): Pick<Journal, 'append' | 'release'> {
    return this.#cell.extrasIfAny?.visit ?? this.owner.durability.journal
  }

  /** A new permit also covers the waiting messages, so that their records can share a sync. */
  #usePermit(seq: number, bytes: number): void {
    if (this.#large === undefined) {
      const { host, waiting } = this.#cell
      const count = Math.min(1 + waiting, Math.ceil(permitBytesMost / bytes))
      const permit = requestPermit(this.owner.durability.journal, host.clock, count * bytes)
      if (permit.granted !== undefined) this.appendAfter(permit.granted)
      this.#large = { permit, left: count * bytes, lastSeq: seq }
    }
    this.#large.left -= bytes
    this.#large.lastSeq = seq
  }

  #ended(seq: number, record: NewRecord, completion: Completion, failure: Fault | undefined): void {
    if (this.#large?.lastSeq === seq) {
      this.#large.permit.end()
      this.#large = undefined
    }
    if (record.staged !== undefined) this.staging.ended(failure !== undefined)
    this.#inFlight--
    noteAppend(this.owner.durability, failure, this.#cell.host.clock)
    if (failure !== undefined && !this.isReleased) this.#failed(failure)
    // After a record has failed to apply, later ones would see the wrong state.
    const mayApply = failure === undefined && !this.isReleased && this.fatalFault === undefined
    completion.ended(failure, mayApply && this.#advance(seq, record, completion))
    if (this.isDrained) this.#drained()
    else this.#releaseHeld()
  }

  #releaseHeld(): void {
    const held = this.#held
    // Earlier records end first, because a failure of the held ones must not be reported for them.
    if (held === undefined || held.isWaiting || this.#inFlight > held.size + 1) return
    this.#held = undefined
    if (held.failure !== undefined) this.fail(held.failure)
    held.release(this.owner.durability.journal, this.fatalFault)
    if (--this.#inFlight === 0) this.#drained()
  }

  #failed(fault: Fault): void {
    this.wakeMs = undefined
    // Sequence numbers are consecutive, so a conflict without an earlier refusal means another writer.
    const hasOtherWriter =
      fault.code === 'journal-fenced' || (fault.code === 'journal-conflict' && this.#refused === undefined)
    const isStateAhead = this.owner.gate?.isClosed === true
    if (fault.outcome === 'unknown' || hasOtherWriter || isStateAhead) this.fail(fault)
    else this.#refused ??= fault
  }

  #advance(seq: number, record: NewRecord, completion: Completion): boolean {
    this.hasData = hasDataAfter(record) ?? this.hasData
    completion.apply?.()
    if (this.fatalFault !== undefined) return false
    this.seq = seq
    if (record.staged !== undefined) {
      this.owner.deliveryState.apply(record.staged)
      this.owner.applied(record.staged)
    }
    return true
  }

  #drained(): void {
    const waiting = this.#waiting
    this.#refused = this.#waiting = undefined
    this.appendedSeq = this.seq
    this.willHaveData = this.hasData
    if (waiting === undefined) this.owner.endCommitting()
    else for (const resolve of waiting) resolve()
    if (this.fatalFault !== undefined && !this.isReleased) this.owner.mustRecover(this.fatalFault)
  }

  #tagsOf(events: readonly JournalEvent[] | undefined): readonly string[] {
    const { tags } = this.#cell.definition.spec
    if (tags === undefined || events === undefined) return noTags
    if (typeof tags !== 'function') return tags
    if (events[0]?.[0] === revertedEvent) return noTags
    return [...new Set(events.flatMap(([name, payload]) => tags(name, payload)))]
  }
}

/** Undefined if the record changes neither events nor state. */
function hasDataAfter({ kind, commit }: NewRecord): boolean | undefined {
  if ((commit.state ?? commit.events ?? commit.patch) !== undefined) return true
  return kind === 'commit' ? undefined : false
}
