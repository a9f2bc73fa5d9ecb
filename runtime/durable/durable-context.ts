// The kernel's interface to an incarnation's persistence.
import type { CarriedTransient, RoomContext } from './room-context.ts'
import type { StuckItem, StuckRequest } from '../contracts/stuck.ts'
import type { VolatileEffect } from '../protocol/volatile-effect.ts'
import type { Claim, Journal } from '../contracts/journal.ts'
import type { Commit, CommitCodec, JournalEvent, SharedObjects } from '../contracts/commit.ts'
import type { DeliveryState } from './delivery-state.ts'
import type { Envelope, Origin, Outcome, Postponed } from '../protocol/envelope.ts'
import type { Indexer } from '../contracts/query.ts'
import type { Gate, OutputGate } from '../messaging/output-gate.ts'
import type { Fault } from '../faults/fault.ts'

/** Minimum records since the last snapshot for passivation to write a new one. */
export const snapshotOnSleepMin = 10

export interface Durability {
  readonly journal: Journal
  readonly codec: CommitCodec
  readonly indexer?: Indexer | undefined
}

/** Takes the journal's place for an entity that may end right after its first message. */
export interface VisitHold extends Pick<Journal, 'append' | 'release'> {
  /** The entity is ending, and the visit will report that once its record is durable. */
  readonly isLeaving: boolean
}

/** The last change of an entity whose earlier states are still in its records. */
export interface ReplacingChange {
  readonly cause?: Commit['cause'] | undefined
  readonly atMs?: number | undefined
}

/** The durable part of an actor as plain data, for a move. */
export interface CapturedDurable extends Claim {
  /** Infinity after an actor's `forget`. */
  readonly snapshotSeq: number
  /** NaN if it is not known. */
  readonly wakeMs: number
  /** The delivery state, under the name that it has on the wire. */
  readonly duties: Commit
  /** Whether any event or state is stored; undefined if that is not known. */
  readonly hasData?: boolean | undefined
  /** Repeated objects in the captured state. */
  readonly shared?: SharedObjects | undefined
  /** Top-level fields of the initial state that the captured state no longer has. */
  readonly removed?: readonly string[] | undefined
  /** The state was downgraded, but the journal still holds records of the newer version. */
  readonly isReshaped?: boolean
  readonly transient?: CarriedTransient | undefined
  readonly replacedBy?: ReplacingChange | undefined
}

/** Changes to include in the next commit. */
export type Staged = {
  -readonly [K in 'timers' | 'sent' | 'arrived' | 'handled' | 'replies']?: NonNullable<Commit[K]>[number][]
} & { sender?: string }

/** A sender's highest handled sequence number. */
export type HandledMark = NonNullable<Commit['handled']>[number]

/** Receiver state for reliable messages; survives restarts. */
export interface ReliableInbox {
  /** No acknowledgements are pending. */
  readonly isQuiet: boolean
  /** Drops an arriving retransmission if the mailbox still holds the message, and returns whether it did. */
  absorbsRepeat(envelope: Envelope): boolean
  /** Captures a non-durable actor's deduplication marks for a move. */
  capture(): readonly HandledMark[]
}

/** Sender state for reliable messages. */
export interface ReliableOutbox {
  /** Unacknowledged messages, including uncommitted ones. */
  readonly count: number
  /**
   * Stages a message, which is sent once its commit is durable.
   * @throws {Fault} `outbox-full` `payload-unencodable` `payload-too-large`
   */
  send(to: string, name: string, payload: unknown): void
  /** Processes an acknowledgement; false if malformed. */
  take(payload: unknown): boolean
  /** An actor's `forget` resets the sequence numbers, so later sends need a new sender id. */
  renew(): void
  /** Stages the received acknowledgements. */
  write(): void
  /** The number of the first message that this receiver has not acknowledged. */
  firstPending(to: string): number | undefined
  /** Sends that message again. */
  retry(to: string, isForced: boolean): void
  /** Stages that message as acknowledged. */
  discard(to: string): void
}

/** The durable timers of an actor. */
export interface ReminderHandler {
  /** Handles a firing; see `dispatchSystemMessage`. */
  take(outer: Envelope): Envelope | 'taken' | 'dropped'
  /** Fires a stuck timer again. */
  retryStuck(key: string, isForced: boolean): void
  /** Stages a timer's due firing as handled. */
  discard(key: string): void
}

/** The stored work of an actor that waits for a fix of the app. */
export interface StuckItems {
  has(kind: StuckItem['kind'], key: string): boolean
  /** An attempt has met a bug. */
  add(item: StuckItem): void
  /** For a run or a cron occurrence. Messages and timers are removed when their end is stored. */
  remove(kind: StuckItem['kind'], key: string): void
  take(request: StuckRequest, origin: Origin | undefined): Postponed | 'taken'
}

/** Makes each message of an entity all or nothing. */
export interface AtomicContext {
  /** The message in progress, with the asks that its handler has made. */
  readonly open:
    | {
        readonly envelope: Envelope
        readonly asks: { store(durable: DurableContext, error: unknown): Promise<void> } | undefined
        readonly described: readonly VolatileEffect[] | undefined
        hasUsedResources: boolean
        nextUuid(): string | undefined
        isInStartHook: boolean
      }
    | undefined
  /** False while the running handler has applied events, before which no copy of the state was made. */
  readonly mayRead: boolean
  readonly revival: { noteTimer(key: string): void; checkMark(): void }
  /** Set while its records have states that it has replaced. */
  readonly replacedBy: ReplacingChange | undefined
  /** Its definition has `creates`, and it has not been created. */
  readonly isMissing: boolean
  /** Call before a handler if there is `creates`. @returns whether the message creates the entity @throws {Fault} `entity-unknown` `entity-exists` */
  admit(envelope: Envelope): boolean
  /** Appends a record that has nothing of the open message. */
  appendAside(timers: NonNullable<Staged['timers']>): void
  /** Opens a message. @returns the gate that holds its outputs until it commits */
  begin(envelope: Envelope): Gate
  /** Appends the open message's one record. @returns a copy of the reply, or why the message must fail instead */
  commit(reply: unknown): Outcome
  /** Whether this message may change the entity. */
  isOpenFor(envelope: Envelope | undefined): boolean
  /** `self.state` for code that runs on behalf of this message. */
  stateFor(envelope: Envelope | undefined): unknown
  /** `self.state = …` in a handler. */
  assignState(state: unknown): void
  /** Between messages, appends what is staged, in a record that replaces all earlier ones unless those have events. */
  rewrite(): void
  /**
   * For an idle entity: repeats its last change as a record that replaces all earlier ones. It does not after a conversion,
   * because storing that would prevent a rollback.
   * @returns undefined if nothing is written
   */
  dropReplacedStates(): Promise<unknown> | undefined
  /** Makes later records wait for a write to another stream. If that fails, they fail too and the entity recovers. */
  appendAfter(write: Promise<void>): void
  /** A read-only handler has returned. */
  readerEnded(name: string): void
  /** Runs an effect if the open message commits. */
  onCommit(effect: () => void, described?: VolatileEffect): void
}

/** An entity's part in transactions. */
export interface TransactionParticipant {
  readonly lock: { readonly description: string; readonly request: { readonly holder: string } } | undefined
  readonly prepared: object | undefined
  /** Takes a step of a transaction past the mailbox, if it can. */
  intercept(envelope: Envelope): boolean
  /** Takes the lock of a prepared transaction again. @returns the message that holds it */
  relock(): Envelope | undefined
  /** Has the other entities of a decided transaction commit it. */
  complete(decision: unknown): Promise<void>
}

export interface DurableContext {
  readonly participant: TransactionParticipant | undefined
  readonly atomic: AtomicContext | undefined
  readonly room: RoomContext | undefined
  readonly durability: Durability
  readonly outbox: ReliableOutbox
  readonly reminders: ReminderHandler
  readonly stuck: StuckItems
  /** No reliable messages or timer firings are pending, apart from stuck ones. */
  readonly isQuiet: boolean
  /** An event or a state is known to be stored, once the records in flight are. */
  readonly willHaveData: boolean
  /** Every change so far is durable. */
  readonly isFullyWritten: boolean
  /** The running handler needs a final commit, regardless of earlier ones. */
  isHeld: boolean
  /** Set for a definition with `outputGate`. */
  readonly gate: OutputGate | undefined
  /** Whether the next message may start although the last handler's writes are not durable yet. */
  readonly mayRunAhead: boolean
  /** Sequence number of the last durable, applied record. */
  readonly seq: number
  readonly epoch: number
  readonly deliveryState: DeliveryState
  /** Set if the actor must restart: a commit has an unknown outcome or cannot be applied. */
  readonly fatalFault: Fault | undefined
  /** Returns the mutable changes for the next commit. */
  stage(): Staged
  readonly staged: Staged | undefined
  /** Delivery-state changes in flight to the journal, in order. */
  readonly ahead: readonly Staged[]
  /** Resends unacknowledged messages and schedules timers. */
  start(): void
  /** Appends events, with what is staged. Resolves once they are applied. */
  persist(events: readonly JournalEvent[]): Promise<void>
  /** Appends the state as it is now, with what is staged. */
  save(): Promise<void>
  /** Appends another state, with what is staged. The events are for readers, and are not applied. @throws {Fault} nothing changed */
  replaceState(state: unknown, events?: readonly JournalEvent[], cause?: Commit['cause']): void
  /** Appends another state, and deletes all records before it. Resolves once it is durable. */
  replaceHistory(state: unknown): Promise<void>
  /** Reports a save that failed validation, so that the state is rolled back when the handler ends. */
  saveRefused(fault: Fault): void
  /** Deletes all appended records; staged changes are written afterwards. */
  forget(): Promise<void>
  /**
   * Completes a handler or hook: appends its staged changes, or drops them if it failed, and awaits all writes.
   * @throws {Fault} the fatal fault, or the reason the staged changes were rejected
   */
  settle(hasFailed: boolean): Promise<void>
  /** Completes a handler that runs ahead, in place of `settle`. */
  endCommitting(): void
  /** Snapshots the durable state in the background if at least `recordsMin` (default 1) records are new. */
  snapshot(recordsMin?: number): void
  /** Releases the claim. Writes in flight may still become durable and be recovered. */
  release(): void
  /** For a move. If that is given up, call `start` again. */
  capture(): CapturedDurable
}

export function releaseDurableContext({
  extrasIfAny,
}: {
  readonly extrasIfAny: { durable: DurableContext | undefined } | undefined
}): void {
  if (extrasIfAny?.durable === undefined) return
  extrasIfAny.durable.release()
  extrasIfAny.durable = undefined
}
