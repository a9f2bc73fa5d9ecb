// Public actor types: definitions, `self` and refs.
import type { StandardSchemaV1 } from '@standard-schema/spec'
import type { CatchUp } from './contracts/commit.ts'
import type { Exit } from './lifecycle/exit.ts'
import type { ChildOptions, SupervisionSpec } from './supervision.ts'
import type { NodeKind } from './contracts/transport.ts'

/** Maps each message name to a function from its payload to its reply. */
export type Protocol = Record<string, (...payload: never[]) => unknown>

/** The protocol of an untyped ref. Message names are checked at delivery. */
export type AnyProtocol = Record<string, (payload?: unknown) => unknown>

/** A table of message handlers; `self` comes first, then one payload or none. */
export type Handlers<S, E = unknown> = Record<string, (self: Self<S, E>, payload: never) => unknown>

/** Event reducers by name. Each mutates the state or returns a new one. */
export type Events<S, E> = { [K in keyof E]: (state: S, payload: E[K]) => unknown }

type EventPayload<P> = unknown extends P ? [payload?: undefined] : [payload: P]

/** One event with its payload: `['deposited', 5]`. */
export type EventOf<E> = {
  [K in keyof E & string]: readonly [name: K, ...payload: EventPayload<E[K]>]
}[keyof E & string]

/** An event as it was written by older code. */
export interface OldEvent {
  readonly name: string
  readonly payload: unknown
  readonly version: number
}

/** The result of a durable actor's recovery. */
export interface Recovered {
  /** Sequence number of the last journal record; 0 if there is none. */
  readonly seq: number
}

/** Snapshot policy. Snapshots bound the number of events replayed during recovery. */
export interface SnapshotOptions {
  /** Records between snapshots, 1 to 1,000,000; default 1,000. */
  readonly every?: number
  /** Deletes events covered by two snapshots. Default false, because projections may need them. */
  readonly deletesEvents?: boolean
}

/** Infers a protocol from a handler table by removing `self` and awaiting the replies. */
export type ProtocolOf<H> = {
  [K in keyof H]: H[K] extends (self: never, ...payload: infer P) => infer R
    ? (...payload: P) => Awaited<R>
    : never
}

/** Timeout of an ask or offer: 1 to 2,147,483,647 ms, default 5,000. */
export interface DeadlineOptions {
  readonly timeoutMs?: number
}

/** Timeout and idempotency options of an ask. */
export interface AskOptions extends DeadlineOptions {
  /**
   * Makes an ask to a durable actor safe to retry: a repeated key returns the first reply without running the
   * handler. 1 to 128 printable ASCII characters; an actor retains its last 1,000 keys.
   */
  readonly idempotencyKey?: string
}

/** Delivery options of a tell. */
export interface TellOptions {
  /**
   * Payload buffers to transfer to another thread instead of copying; the sender loses access. Ignored for local
   * delivery.
   */
  readonly transfer?: readonly ArrayBuffer[]
  /**
   * Commits the message with the handler's writes, sends it once durable, and retries until it is handled. It takes
   * effect once, in order per sender. Allowed only in a durable actor's handler or hook.
   */
  readonly reliable?: boolean
}

declare const understands: unique symbol

type WithOptions<P extends unknown[], O> = P extends []
  ? [payload?: undefined, options?: O]
  : [...P, options?: O]

/**
 * A typed handle on an actor's path. It remains valid across restarts, moves and respawns under the same name. Refs
 * are equal when their paths are, and can be stored in payloads and state.
 */
export interface Ref<P extends Protocol = AnyProtocol> {
  /**
   * Phantom field that distinguishes protocols at compile time, which the methods alone cannot. An untyped ref is
   * assignable to and from every typed ref.
   */
  // oxlint-disable-next-line no-explicit-any
  readonly [understands]?: string extends keyof P ? any : P

  /** The actor's location-independent name, such as `bank/ada`. */
  readonly path: string

  /**
   * Sends a message without waiting: at most once, in order per sender. An undeliverable message becomes a dead
   * letter; the receiver's state never causes a throw. With `reliable: true` it is persisted and retried until
   * acknowledged.
   * @throws {Fault} `sender-volatile` `handler-over` `outbox-full` `payload-unencodable` `payload-too-large` of
   * reliable ones
   */
  tell<K extends keyof P & string>(name: K, ...rest: WithOptions<Parameters<P[K]>, TellOptions>): void

  /**
   * Sends a message and waits for the reply. Settles exactly once: with the reply, a fault or a timeout.
   * @throws {Fault} `ask-expired` no reply in time; the outcome is unknown
   * @throws {Fault} `ask-cycle` the asked actor waits, directly or through others, for this one
   * @throws {Fault} `handler-failed` the handler threw something that is not a Fault; a Fault arrives as it was
   * thrown
   * @throws {Fault} `actor-unknown` `actor-stopped` `actor-killed` `message-unknown` `mailbox-full`
   * `message-dropped` not handled
   * @throws {Fault} `key-invalid` `actor-volatile` `reply-lost` with an idempotencyKey
   */
  ask<K extends keyof P & string>(
    name: K,
    ...rest: WithOptions<Parameters<P[K]>, AskOptions>
  ): Promise<ReturnType<P[K]>>

  /**
   * Sends with backpressure: waits for mailbox capacity, serving callers in order.
   * @throws {Fault} `offer-expired` timed out; nothing was sent
   * @throws {Fault} `offers-full` too many pending offers
   * @throws {Fault} `actor-unknown` `actor-stopped` `actor-killed` the receiver is not running
   */
  offer<K extends keyof P & string>(
    name: K,
    ...rest: WithOptions<Parameters<P[K]>, DeadlineOptions>
  ): Promise<void>

  /**
   * Calls `observer` once with the actor's exit, even if it has already terminated. Returns an unsubscribe
   * function.
   */
  watch(observer: (exit: Exit) => void): () => void

  /** Stops the actor gracefully, after its queued messages and its children. A permanent child is then restarted. */
  stop(): void

  /** Kills the actor once the running code returns. Queued messages go to its next incarnation or to dead letters. */
  kill(): void

  equals(other: Ref): boolean
  toString(): string
}

/** A new actor's name and supervision options. */
export interface SpawnOptions extends ChildOptions {
  /** One path segment for a child, a path for a root; without it a name such as `counter$7` is given. */
  readonly name?: string | undefined
}

/**
 * Placement of a new root: `anywhere` picks the node with the most spare capacity; `node`, `kind` and `label`
 * select by that attribute; `near` picks another actor's current node.
 */
export type ClusterPlace =
  | 'anywhere'
  | { readonly node: string }
  | { readonly kind: NodeKind }
  | { readonly label: string }
  | { readonly near: Pick<Ref, 'path'> }

/** How to start a child, and where. */
export interface StartOptions extends SpawnOptions {
  /**
   * Defaults to the parent's location. A placed child is a root on the chosen node, so its name is a full path,
   * unique in the cluster. It is supervised like any child, including on node loss; see docs/guides/supervision.md.
   */
  readonly place?: ClusterPlace | undefined
}

/** Options of `self.after` and `self.every`. */
export interface TimerOptions {
  /** Default: the message's name. A timer started under a key in use replaces the old one. */
  readonly key?: string
  /**
   * Commits the timer with the handler's writes. It uses wall time and survives process restarts. Durable actors
   * only.
   */
  readonly durable?: boolean
  /**
   * Policy for firings missed while the actor was inactive: `skip` them, fire `once` (default), or fire `each` of
   * the last 1,000.
   */
  readonly catchUp?: CatchUp
}

/** Writes lines that carry the actor's path; they become events of the node. */
export interface Log {
  debug(message: string, details?: unknown): void
  info(message: string, details?: unknown): void
  warn(message: string, details?: unknown): void
  error(message: string, details?: unknown): void
}

/** The actor context, passed first to every handler and hook. Valid for one incarnation. */
export interface Self<S = unknown, E = unknown> {
  /** The actor's own data; change it in place or assign a new value. */
  state: S
  readonly ref: Ref
  readonly path: string
  readonly log: Log

  /** Milliseconds since 1970 by the node's clock. */
  now(): number
  /** A number in [0, 1) from the node's random source. */
  random(): number

  /**
   * Spawns a child that moves and terminates with this actor.
   * @throws {Fault} `name-invalid` `name-taken` `supervision-invalid` `actors-full` `tree-too-deep` `actor-stopped`
   * `start-failed`
   */
  spawn<A extends unknown[], C, H, B>(
    definition: Definition<A, C, H, B>,
    options?: string | SpawnOptions,
    ...args: A
  ): Ref<DefinitionProtocol<H, B>>
  /**
   * Like `spawn`, but waits for the child's `started` hook. `place` can select another node.
   * @throws {Fault} `start-failed` and those of `spawn`; with a place those of `node.spawn`
   */
  start<A extends unknown[], C, H, B>(
    definition: Definition<A, C, H, B>,
    options?: string | StartOptions,
    ...args: A
  ): Promise<Ref<DefinitionProtocol<H, B>>>
  /** The live children, in start order. */
  readonly children: readonly Ref[]

  /**
   * Sends this actor a message after `delayMs`. With `durable: true` the timer survives process restarts.
   * @throws {Fault} `timer-invalid` `timers-full` `message-unknown` `payload-unencodable` `actor-volatile`
   * `handler-over`
   */
  after(delayMs: number, name: string, payload?: unknown, options?: TimerOptions): void
  /** Sends a message periodically. A firing is skipped and counted while the previous one is unhandled. */
  every(periodMs: number, name: string, payload?: unknown, options?: TimerOptions): void
  /** Cancels a timer, including an already queued message. Returns whether the timer existed. */
  cancel(key: string): boolean

  /** Calls the `down` hook once when the actor terminates, or if it already has. */
  watch(ref: Ref): void
  /** Stops watching; no `down` comes after this returns. */
  unwatch(ref: Ref): void

  /** Switches the handler table for subsequent messages. Defaults to `on`. */
  become(behaviour?: string): void
  readonly behaviour: string

  /**
   * Defers the current message until `unstash`.
   * @throws {Fault} `stash-full` `stash-misused`
   */
  stash(): void
  /** Moves all stashed messages to the front of the mailbox, in order. */
  unstash(): void

  /** Stops this actor after its queued messages, or permanently stops the given child. */
  stop(child?: Ref): void

  /**
   * Appends an event and applies it to the state. Resolves in call order, once durable and applied. The handler's
   * reply and the next message wait for this even if it is not awaited.
   * @throws {Fault} `event-unknown` `actor-volatile` `payload-unencodable` `record-too-large` `journal-full`
   * `journal-busy` nothing was written; the state is unchanged
   * @throws {Fault} `journal-failed` `journal-fenced` the outcome is unknown; the actor restarts from its journal
   */
  persist<K extends keyof E & string>(name: K, ...payload: EventPayload<E[K]>): Promise<void>
  /** Persists 1 to 10,000 events atomically. */
  persistAll(events: readonly EventOf<E>[]): Promise<void>
  /** Saves the state of a `durable: 'state'` actor. Resolves once durable; throws the same faults as `persist`. */
  save(): Promise<void>
  /** Deletes this actor's journal records. The in-memory state is unchanged until the next restart. */
  forget(): Promise<void>
}

/** What happens to a message that finds the mailbox full. */
export type Overflow = 'reject' | 'drop-newest' | 'drop-oldest'

export interface MailboxOptions {
  /** Mailbox capacity, 1 to 1,000,000; default 100,000. */
  readonly messagesMax?: number
  /**
   * `reject` (`mailbox-full`) and `drop-newest` (`message-dropped`) discard the new message; `drop-oldest` evicts
   * the head.
   */
  readonly overflow?: Overflow
}

/** Everything `defineActor` takes besides the name. */
export interface ActorSpec<A extends unknown[], S, H, B, E = unknown> {
  /** Creates each incarnation's initial state from the spawn arguments. */
  state?(...args: A): S
  /** Makes the actor event-sourced: `self.persist` appends events, and recovery replays them. */
  readonly events?: Events<S, E>
  readonly on: H
  /** Further handler tables, for `self.become(name)`. */
  readonly behaviours?: B
  /** Runs before each incarnation's first message. */
  started?(self: Self<S, E>): void | Promise<void>
  /** Runs after a durable actor's recovery and before `started`. */
  recovered?(self: Self<S, E>, recovered: Recovered): void | Promise<void>
  /** Runs at the end of each incarnation, unless it is killed. */
  stopping?(self: Self<S, E>, exit: Exit): void | Promise<void>
  /** Runs when a watched actor terminates. */
  down?(self: Self<S, E>, ref: Ref, exit: Exit): void | Promise<void>
  /** `state` makes the actor durable without events: it recovers the last state written by `self.save`. */
  readonly durable?: 'state'
  /**
   * Where a record must be durable before it is acknowledged: on this node and its mirrors, if any (`mirrored`, the
   * default), or on this node only (`local`). A local root does not fail over; it waits for its node. Entities are
   * always mirrored.
   */
  readonly durability?: 'local' | 'mirrored'
  /** Payload version of each event: a positive integer, default 1. */
  readonly eventVersions?: { readonly [K in keyof NoInfer<E>]?: number }
  /** Converts an old or removed event to a current one. Return undefined to skip it. */
  upcast?(
    event: OldEvent,
  ): { readonly name: keyof NoInfer<E> & string; readonly payload?: unknown } | undefined
  /** Tags that projections can filter on. */
  readonly tags?: readonly string[] | ((event: string, payload: unknown) => readonly string[])
  readonly snapshots?: SnapshotOptions
  /** The version of the state's shape; a whole number from 1. */
  readonly version?: number
  /**
   * Converts older state after a move to newer code or during recovery. Required for such a move. Throwing aborts
   * the move, and the actor continues at the source.
   */
  upgrade?(state: unknown, fromVersion: number): S
  /** Converts a copy of the state for a move to older code. Required for such a move. Throwing aborts the move. */
  downgrade?(state: NoInfer<S>, toVersion: number): unknown
  readonly mailbox?: MailboxOptions
  /** Schemas for payloads that come from outside the node. */
  readonly accepts?: { readonly [K in keyof NoInfer<H>]?: StandardSchemaV1 }
  /** Attempts before a failing message is quarantined, 1 to 100. The default of 1 preserves at-most-once handling. */
  readonly triesMax?: number
  /** How this actor supervises its children. */
  readonly supervision?: Partial<SupervisionSpec>
  /** How this actor is supervised; spawn options override it. */
  readonly child?: ChildOptions
  /**
   * `true` (default) allows moves between threads and between initial and trusted nodes. `anywhere` also allows
   * other node kinds, whose owners can read and alter the state and forge the sender of forwarded messages. `false`
   * pins the actor.
   */
  readonly moves?: boolean | 'anywhere'
}

/** All tables of `behaviours` as one; a name that several tables share has one payload type. */
type Merged<B> = (
  B[keyof B] extends infer H ? (H extends unknown ? (table: H) => void : never) : never
) extends (table: infer M) => void
  ? M
  : unknown

/** The protocol over all behaviours of a definition. */
export type DefinitionProtocol<H, B> = string extends keyof B
  ? ProtocolOf<H>
  : ProtocolOf<H> & Omit<ProtocolOf<Merged<B>>, keyof H>

/** The result of `defineActor`: named, versioned code from which actors are spawned. */
export interface Definition<A extends unknown[] = never, S = unknown, H = unknown, B = unknown> {
  readonly name: string
  readonly version: number
  readonly spec: ActorSpec<A, S, H, B>
}

/** The ref type of a definition: `RefOf<typeof account>`. */
export type RefOf<D> = D extends { readonly spec: ActorSpec<never, infer _S, infer H, infer B> }
  ? Ref<DefinitionProtocol<H, B>>
  : never
