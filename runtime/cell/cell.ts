// A cell holds what outlasts an actor's restarts: its mailbox, tree position and counters.
import {
  blocked,
  busy,
  closed,
  committing,
  down,
  ended,
  halting,
  paused,
  quiescePending,
  resourcesClosed,
  signalsBlocked,
  stashing,
  stopOrdered,
  working,
} from './cell-flags.ts'
import { Children } from './children.ts'
import { Mailbox } from './mailbox.ts'
import { notQueued } from './scheduler.ts'
import { SignalQueue } from './signal-queue.ts'
import type { RefTable } from '../messaging/ref-table.ts'
import type { OperationMeter } from './diagnostics/operations.ts'
import type { OutputGate } from '../messaging/output-gate.ts'
import type { Owner } from './context.ts'
import type { NodeServices } from '../contracts/node-services.ts'
import type { Work } from '../handlers/work.ts'
import type { RemoteSpawner } from '../contracts/remote-spawner.ts'
import type { HeldWork } from '../durable/held-work.ts'
import type { Interceptor, Ref, Self } from '../definitions/actor.ts'
import type { AskCounters } from '../messaging/ask.ts'
import type { Activator } from '../contracts/activator.ts'
import type { Clock } from '../contracts/clock.ts'
import type { DeadLetters, DeadReason } from '../messaging/dead-letters.ts'
import type { ActorDefinition, Behaviour } from '../definitions/definition.ts'
import type {
  AtomicContext,
  Durability,
  DurableContext,
  ReliableInbox,
  VisitHold,
} from '../durable/durable-context.ts'
import type { Remoting } from '../contracts/remoting.ts'
import type { Envelope, Addressable } from '../protocol/envelope.ts'
import type { EventLog } from './diagnostics/event-log.ts'
import type { HandlerLatencies } from './diagnostics/handler-latency.ts'
import type { Exit } from '../protocol/exit.ts'
import type { Fault } from '../faults/fault.ts'
import type { Random } from '../contracts/random.ts'
import type { Registry } from './registry.ts'
import type { Runnable, Scheduler } from './scheduler.ts'
import type { ChildOptions, ChildSpec, Directive } from '../definitions/supervision.ts'
import type { TimerEntry, TimerQueue } from '../time/timer-queue.ts'
import type { GivenUpActors } from './diagnostics/given-up.ts'
import type { Tenancy } from './tenants/tenancy.ts'

/** Generated names such as `counter$7` per thread: seven base-36 digits, or 21 hours at a million per second. */
export const keysPerThread: number = 36 ** 7

/** Processed ahead of messages. `watched` is undefined if the target has no local cell. */
export type Signal =
  | { readonly type: 'down'; readonly ref: Ref; readonly exit: Exit; readonly watched: Cell | undefined }
  | { readonly type: 'restart' }

/**
 * Called once with a start's result. Return true to handle a failure instead of the supervisor. After an abandoned
 * start, the code that abandoned it decides what follows.
 */
export type StartCallback = (result: 'begun' | 'abandoned' | Fault, directive?: Directive) => boolean | void

/** A message waiting for mailbox capacity. */
export interface WaitingOffer {
  admit(): void
  refuse(fault: Fault): void
  /** Forwards the offer and settles it with the result. */
  forward(to: (envelope: Envelope, timeoutMs: number) => Promise<void>): void
}

/** Tracks cells that are quiescing before a move. */
export interface QuiescenceListener {
  /** A message is about to enter the mailbox of a paused cell. */
  arrived(cell: Cell, envelope: Envelope): void
  /** A child was spawned under a paused cell. */
  spawned(cell: Cell): void
  /** A quiescing cell changed state and may now be idle. */
  stateChanged(cell: Cell): void
}

/** A watch on a remote actor. */
export interface RemoteWatch {
  readonly ref: Ref
  readonly unsubscribe: () => void
  /** Exit of the last local actor at this path. */
  readonly last?: Exit | undefined
}

/** Rarely used fields, allocated lazily to keep idle actors small. */
export class CellExtras {
  /** Like `dead` and `refused`, without allocating: an empty map takes 180 bytes. */
  deadIfAny: Map<DeadReason, number> | undefined = undefined
  refusedIfAny: Map<DeadReason, number> | undefined = undefined
  timers: Map<string, TimerEntry & { readonly wanted: boolean; cancel(): void }> | undefined = undefined
  stash: Envelope[] | undefined = undefined
  watchers: Map<object, (exit: Exit) => void> | undefined = undefined
  watching: Map<Cell, object> | undefined = undefined
  /** Watched remote actors, by path. */
  watchingRemote: Map<string, RemoteWatch> | undefined = undefined
  offers: Set<WaitingOffer> | undefined = undefined
  /** Owned by the supervision of this cell's children. */
  supervisor: object | undefined = undefined
  halt: { cut(): void; after(listener: () => void): void } | undefined = undefined
  /** Called once when the running async handler completes. */
  whenIdle: (() => void) | undefined = undefined
  /** Called once when the running async start completes. */
  onStarted: StartCallback | undefined = undefined
  /** Called once on termination. */
  whenEnded: ((exit: Exit) => void)[] | undefined = undefined
  /** Set for a running durable actor. */
  durable: DurableContext | undefined = undefined
  visit: VisitHold | undefined = undefined
  /** The last incarnation that has ended by passivation. */
  passivatedSelf: Self | undefined = undefined
  work: Work | undefined = undefined
  /** The open resources, by name. */
  resources: Record<string, unknown> | undefined = undefined
  /** Set while resources are being flushed. */
  endFlush: (() => void) | undefined = undefined
  /** When the running stop or halt exceeds its shutdown timeout. */
  killDueMs: number | undefined = undefined
  /** How many messages had been accepted at some times; see `mailbox-age.ts`. */
  backlogNotes: { readonly accepted: number; readonly atMs: number }[] | undefined = undefined
  /** Created by the first incoming reliable message. */
  inbox: ReliableInbox | undefined = undefined
  /** This incarnation's exit, once decided. */
  exit: Exit | undefined = undefined
  failing: { readonly envelope: Envelope; tries: number } | undefined = undefined
  restarts = 0
  /** When it last failed in this runtime, and how many failures have followed each other closely. */
  failures: { readonly atMs: number; readonly inRow: number } | undefined = undefined
  /** Asks answered with a fault; they also count as handled. */
  faults = 0
  /** Successful and failed messages of terminated children. */
  goodBelow = 0
  failedBelow = 0
  lastFault: Fault | undefined = undefined
  /** The last fault that a handler threw without causing a restart, until the next one that causes one. */
  lastRefusal: Fault | undefined = undefined
  /** The sender of the last message whose handler threw. */
  lastFailedSender: string | undefined = undefined
  /** The replies to access checks since the last other message, and the record at the first of them. */
  checkReplies: { incarnation: number; sinceSeq: number; byKey: Map<string, unknown> } | undefined = undefined
  nextStartMs: number | undefined = undefined
  /** The scheduled restart. Rescheduling replaces it and termination cancels it. */
  nextStart: TimerEntry | undefined = undefined
  /** CPU time that overflowed `Cell.cpu`. */
  cpuMs = 0

  /** Accepted and not handled, by reason. */
  get dead(): Map<DeadReason, number> {
    return (this.deadIfAny ??= new Map<DeadReason, number>())
  }

  /** Never accepted, by reason. */
  get refused(): Map<DeadReason, number> {
    return (this.refusedIfAny ??= new Map<DeadReason, number>())
  }
}

/** Handles actor failures and exits; implemented in supervisors/. */
export interface Supervision {
  /**
   * Resolves a new actor's child spec.
   * @throws {Fault} `supervision-invalid`
   */
  childSpec(definition: ActorDefinition, options: ChildOptions | undefined, parent: Cell): ChildSpec
  /** Chooses the directive for an error, without side effects. */
  directive(cell: Cell, error: unknown): Directive
  /** A cell is down because of `fault`; `directive` is not resume. */
  failed(cell: Cell, fault: Fault, directive: Directive): void
  /** Whether a backoff keeps the cell from ever exhausting its restarts. */
  retriesIndefinitely(cell: Cell): boolean
  /** A remote child has received a `ChildOrder`. Runs no actor code at once. */
  ordered(cell: Cell, envelope: Envelope): void
  /** An operator requested a restart. */
  restart(cell: Cell): void
  /** The incarnation stopped or was killed, and the cell is halted. */
  ended(cell: Cell, exit: Exit): void
  /** A stop was requested between incarnations. */
  stopDown(cell: Cell): void
  /** A child terminated permanently. */
  childRemoved(parent: Cell, child: Cell, exit: Exit): void
  /** Whether a group restart step must finish before the children can be captured. */
  isActing(parent: Cell): boolean
  /** Serializes the restart history of a cell and its children, and pauses their backoff. */
  capture(cell: Cell): unknown
  /** Restores captured history on a linked cell. Nothing starts before `resume`. */
  restore(cell: Cell, captured: unknown): void
  /** Resumes backoff after `capture` or `restore`. */
  resume(cell: Cell): void
  /** Schedules the next incarnation of a cell that is down. */
  scheduleStart(cell: Cell, delayMs: number): void
}

/** Services and state shared by a runtime's cells. */
export interface Host {
  readonly name: string
  readonly clock: Clock
  readonly random: Random
  /** Offset that makes generated names unique across the node's threads. */
  readonly keyBase: number
  readonly timers: TimerQueue
  readonly scheduler: Scheduler<Cell>
  readonly shedder: {
    taken(cell: Cell, envelope: Envelope): void
    readonly steps: { turnFor(cell: Cell, envelope: Envelope, step: HandlerStep): Promise<void> | undefined }
  }
  readonly registry: Registry<Cell>
  /** Empty without `hasUniqueRefs`. */
  readonly refs: RefTable<Ref>
  readonly deadLetters: DeadLetters
  readonly events: EventLog
  readonly asks: AskCounters
  readonly totals: Totals
  readonly givenUp: GivenUpActors
  readonly supervision: Supervision
  readonly isStrict: boolean
  /** Undefined on a node without a journal. */
  durability: Durability | undefined
  /** What this runtime may store; see `newestFormatLevel`. */
  formatLevel: () => number
  /** See `IdSecret`. A cluster has none before format level 10, and neither has a simulation. */
  idSecret: () => string | undefined
  /** Set if the node holds its stored work. */
  heldWork: HeldWork | undefined
  /** Set if an app has tenants. */
  tenancy: Tenancy | undefined
  /** Finds the first unserializable value in a payload. */
  findPayloadProblem(payload: unknown): { readonly path: string; readonly what: string } | undefined
  readonly traces: {
    adopt(cell: Cell, hasMoved: boolean): void
    sent(cell: Cell, envelope: Envelope): void
    began(cell: Cell, envelope: Envelope): void
    handled(cell: Cell, envelope: Envelope, outcome: string, reply?: unknown): void
  }
  /** Undefined if there are no entities, or if remoting activates them. */
  activator: Activator<Cell> | undefined
  /** Called when a root terminates, after its watchers. Unlike `whenEnded`, it takes no memory per actor. */
  readonly rootExitListeners: ((root: Cell) => void)[]
  isEntity: (root: Cell) => boolean
  /** Says that an entity expects no further messages, so that it need not stay for its idle timeout. */
  passivateSoon: (root: Cell) => void
  ownerOf(cell: Cell): Owner
  /** Undefined if this is the only runtime. */
  remoting: Remoting | undefined
  /** Undefined outside a cluster. */
  remoteSpawner: RemoteSpawner | undefined
  /** Undefined if the runtime does not belong to a node. */
  services: NodeServices | undefined
  /** Run around the handlers of all actors; undefined if there are none. */
  interceptors: readonly Interceptor[] | undefined
  /** Undefined unless handlers are timed. */
  readonly latencies: HandlerLatencies | undefined
  readonly operations: OperationMeter
  cellAt(path: string): Cell | undefined
  /** The message whose synchronous handler runs now. */
  current: Envelope | undefined
  /** How many hooks and state factories are on the stack. */
  hooks: number
  /** Whether an actor with an output gate has started in this thread. */
  hasGates: boolean
  /** Whether a tell may come from a resource that is being closed; see `ResourceOwner`. */
  dropsResourceTells: boolean
  /** Number of actions deferred until the running actor code returns. */
  deferred: number
  /** Undefined while no subtree is quiescing. */
  quiescence: QuiescenceListener | undefined
  /** Set while shards wait to move. Returns true if it has blocked the cell instead of letting it take a message. */
  postpones: ((cell: Cell) => boolean) | undefined
  /** Creates `self` for a new incarnation. */
  makeSelf(cell: Cell): Self
  /** Kills the incarnation, if any, once the running actor code returns. */
  kill(cell: Cell): void
}

/** Counters for terminated cells and for messages that never reached a cell. */
export class Totals {
  actors = 0
  spawned = 0
  accepted = 0
  handled = 0
  deadInCells = 0
  refused = 0
  restarts = 0
  timerBeatsSkipped = 0
  /** Dead-letter counts of cells that moved in, minus those of cells that moved out. Sums to zero across runtimes. */
  deadElsewhere = 0
  /** The same for handled messages. */
  handledElsewhere = 0
  /** Told when a cell arrives with counters from another runtime (1), and when one terminates or leaves (-1). */
  onTransfer: ((cell: Cell, sign: 1 | -1) => void) | undefined = undefined
}

/** A running async handler or hook; allocated on demand to keep idle actors small. */
class InFlight {
  /** A durable actor's last record when the handler began. */
  fromSeq: number | undefined = undefined
  readonly sinceMs: number | undefined
  readonly envelope: Envelope | undefined
  progressMs: number | undefined = undefined
  hasWritten: boolean
  fail: ((error: unknown) => void) | undefined = undefined

  /** @param flags the cell's; a write that began before the handler's first `await` is still committing */
  constructor(envelope: Envelope | undefined, sinceMs: number | undefined, flags: number) {
    this.hasWritten = (flags & committing) !== 0
    this.envelope = envelope
    this.sinceMs = sinceMs
  }
}

export class Cell implements Runnable, Addressable {
  readonly host: Host
  readonly definition: ActorDefinition
  readonly parent: Cell | undefined
  /** A number denotes a generated name such as `counter$7`, formatted only on demand. */
  readonly key: string | number
  readonly spec: ChildSpec
  readonly args: readonly unknown[]
  readonly mailbox: Mailbox = new Mailbox()
  behaviour: Behaviour
  state: unknown = undefined
  self: Self | undefined = undefined
  ref: Ref | undefined = undefined
  flags: number = down
  /** Incremented at each start and end, so late results of abandoned handlers are ignored. */
  incarnation = 0
  accepted = 0
  handled = 0
  signals: SignalQueue<Signal> | undefined = undefined
  runNext: Runnable | undefined = undefined
  readyMs: number = notQueued
  cpu = 0
  previous: Cell | undefined = undefined
  next: Cell | undefined = undefined
  #inFlight: InFlight | undefined = undefined
  #children: Children<Cell> | undefined = undefined
  #extras: CellExtras | undefined = undefined

  constructor(
    place: { readonly host: Host; readonly parent: Cell | undefined; readonly key: string | number },
    definition: ActorDefinition,
    init: { readonly spec: ChildSpec; readonly args: readonly unknown[] },
  ) {
    this.host = place.host
    this.parent = place.parent
    this.key = place.key
    this.definition = definition
    this.behaviour = definition.on
    this.spec = init.spec
    this.args = init.args
  }

  get name(): string {
    return typeof this.key === 'string'
      ? this.key
      : `${this.definition.name}$${(this.host.keyBase + this.key).toString(36)}`
  }

  get path(): string {
    const above = this.parent
    if (above === undefined) return ''
    // A root's name is its path; a generated one is prefixed with the node name.
    if (above.parent === undefined)
      return typeof this.key === 'string' ? this.key : `${this.host.name}/${this.name}`
    return `${above.path}/${this.name}`
  }

  /**
   * Whether the cell is in the registry. Registration dominates spawn time, so anonymous cells skip it unless they
   * are remotely reachable roots.
   */
  get hasName(): boolean {
    return (
      typeof this.key === 'string' || (this.host.remoting !== undefined && this.parent?.parent === undefined)
    )
  }

  /** Lets the path lead to this cell's ref although the registry does not. Doing so at each spawn would be too slow. */
  retainRef(): void {
    if (this.ref !== undefined) this.host.refs.add(this.path, this.ref)
  }

  get extras(): CellExtras {
    this.#extras ??= new CellExtras()
    return this.#extras
  }

  /** Like `extras`, without allocating. */
  get extrasIfAny(): CellExtras | undefined {
    return this.#extras
  }

  /** The message whose async handler has not ended. */
  get current(): Envelope | undefined {
    return this.#inFlight?.envelope
  }

  setInFlight(envelope: Envelope, sinceMs: number): void {
    const fromSeq = this.current === envelope ? this.#inFlight?.fromSeq : this.#extras?.durable?.seq
    this.#inFlight = new InFlight(envelope, sinceMs, this.flags)
    this.#inFlight.fromSeq = fromSeq
  }

  /** Whether a record has become durable since the running async handler began. */
  get hasStored(): boolean {
    if (this.definition.isAtomic) return false
    return (this.#extras?.durable?.seq ?? 0) > (this.#inFlight?.fromSeq ?? Infinity)
  }

  /** Set while a handler's own promise is pending. It ends the handler as if that promise had been rejected. */
  get failHandler(): ((error: unknown) => void) | undefined {
    return this.#inFlight?.fail
  }

  set failHandler(fail: (error: unknown) => void) {
    if (this.#inFlight !== undefined) this.#inFlight.fail = fail
  }

  clearInFlight(): void {
    this.#inFlight = undefined
  }

  /** Scheduler record time at which `busy` was set; valid only while it is. */
  get busySinceMs(): number | undefined {
    return this.#inFlight?.sinceMs
  }

  set busySinceMs(sinceMs: number | undefined) {
    this.#inFlight = new InFlight(undefined, sinceMs, this.flags)
  }

  /** When the running async handler or hook began or last reported progress. */
  get progressMs(): number | undefined {
    return this.#inFlight?.progressMs ?? this.#inFlight?.sinceMs
  }

  noteProgress(): void {
    if (this.#inFlight !== undefined) this.#inFlight.progressMs = this.host.clock.now()
  }

  /** False only if the running async handler has neither persisted nor saved. */
  get hasWritten(): boolean {
    return this.#inFlight?.hasWritten === true
  }

  noteWrite(): void {
    if (this.#inFlight !== undefined) this.#inFlight.hasWritten = true
    this.noteProgress()
  }

  /** Metered CPU time across all incarnations. */
  get cpuMs(): number {
    return (this.cpu >>> 1) / 1_000 + (this.#extras?.cpuMs ?? 0)
  }

  get isBusy(): boolean {
    return (this.flags & busy) !== 0
  }

  /** Set while what this actor sends must wait for its journal. */
  get closedGate(): OutputGate | undefined {
    return this.gate?.isClosed === true ? this.gate : undefined
  }

  get gate(): OutputGate | undefined {
    return this.extrasIfAny?.durable?.gate
  }

  /** Set for an entity that `defineEntity` made, while it runs. */
  get atomic(): AtomicContext | undefined {
    return this.extrasIfAny?.durable?.atomic
  }

  get isStashing(): boolean {
    return (this.flags & stashing) !== 0
  }

  /** Whether some messages are handled even while the cell is blocked. */
  get hasUrgentLane(): boolean {
    return (this.flags & working) !== 0 || this.definition.readOnly.size > 0 || this.definition.isRoom
  }

  get participant(): DurableContext['participant'] {
    return this.extrasIfAny?.durable?.participant
  }

  /** Whether only its closed resources keep the cell from running. */
  get mustReopen(): boolean {
    return (this.flags & (signalsBlocked | down)) === resourcesClosed
  }

  get isStopOrdered(): boolean {
    return (this.flags & stopOrdered) !== 0
  }

  /** Mailbox length, excluding the stash. */
  get waiting(): number {
    return this.mailbox.count
  }

  /** @param before the sibling to insert before; appends by default */
  link(child: Cell, before?: Cell): void {
    this.#children ??= new Children()
    this.#children.add(child, before)
  }

  unlink(child: Cell): void {
    this.#children?.delete(child)
    if (this.#children?.count === 0) this.#children = undefined
  }

  get firstChild(): Cell | undefined {
    return this.#children?.first
  }

  get lastChild(): Cell | undefined {
    return this.#children?.last
  }

  get childCount(): number {
    return this.#children?.count ?? 0
  }

  /** A copy of the list of children, in the order of their start. */
  children(): Cell[] {
    return this.#children === undefined ? [] : [...this.#children]
  }

  /** Clears a flag and schedules the cell if it has work. */
  unblock(bit: number): void {
    this.flags &= ~bit
    this.wake()
  }

  wake(): void {
    if (this.wantsTurn) this.host.scheduler.ready(this)
    else if ((this.flags & (paused | quiescePending)) !== 0) this.host.quiescence?.stateChanged(this)
  }

  /** Whether a turn would get anything done. */
  get wantsTurn(): boolean {
    if (this.signals !== undefined && (this.flags & signalsBlocked) === 0) return true
    if ((this.flags & blocked) !== 0) return this.mustReopen
    return !this.mailbox.isEmpty || (this.flags & (closed | halting)) === closed
  }

  signal(signal: Signal): void {
    if ((this.flags & ended) !== 0) return
    this.signals ??= new SignalQueue()
    this.signals.push(signal)
    this.wake()
  }
}

/** A transaction's request to run a handler of an entity that it has locked. */
export interface HandlerStep {
  readonly name: string
  /** Null for a workflow's transaction. */
  readonly caller: string | null
  readonly lockedMs: number
}
