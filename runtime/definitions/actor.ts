// Public actor types: definitions, `self` and refs.
import type { ConnectionOptions } from './connections.ts'
import type { Query, QueryResult } from '../contracts/query.ts'
import type { CancelSignal, HandlerSignal } from '../contracts/cancel-signal.ts'
import type { MoveDestination, ReplyId, ReplyOf, Subscription, TaskOptions } from './handler-api.ts'
import type { Metadata } from '../protocol/call-message.ts'
import type { StandardSchemaV1 } from '@standard-schema/spec'
import type { CatchUp } from '../contracts/commit.ts'
import type { Exit } from '../protocol/exit.ts'
import type { ChildOptions, SupervisionSpec } from './supervision.ts'
import type { NodeKind } from '../contracts/transport.ts'
import type { Columns } from '../contracts/sql.ts'

/** Maps each message name to a function from its payload to its reply. */
export type Protocol = Record<string, (...payload: never[]) => unknown>

/** The constraint on a protocol. Unlike `Protocol`, it admits interfaces, which may refer to each other. */
// oxlint-disable-next-line typescript/no-explicit-any -- `unknown` would resolve each reply, also those that refer to each other
export type ProtocolShape<P> = Record<keyof P, (...payload: never[]) => any>

/** The protocol of an untyped ref. Message names are checked at delivery. */
export type AnyProtocol = Record<string, (payload?: unknown) => unknown>

/** A table of message handlers; `self` comes first, then one payload or none. */
export type Handlers<S, E = unknown, R = unknown> = Record<
  string,
  (self: Self<S, E, R>, payload: never) => unknown
>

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
  [K in keyof H]: H[K] extends (self: never, ...payload: infer P) => void
    ? (...payload: P) => ReplyOf<Awaited<H[K] extends (...all: never) => infer R ? R : never>>
    : never
}

/** Timeout of an ask or offer: 1 to 2,147,483,647 ms, default 5,000. */
export interface DeadlineOptions {
  readonly timeoutMs?: number
}

export interface MessageOptions {
  /** Added to the metadata that the message inherits from the message being handled. */
  readonly metadata?: Metadata | undefined
  /** Marks the payload as outside input, so that the receiver validates it with `accepts` and refuses it if `internal`. */
  readonly isExternal?: boolean | undefined
}

export interface OfferOptions extends DeadlineOptions, MessageOptions {}

/** Options of `ref.stream`. The timeout applies to each wait for an item. */
export interface StreamOptions extends DeadlineOptions, MessageOptions {
  readonly signal?: CancelSignal | undefined
  /** Items that the producer buffers before it is paused, 1 to 10,000; default 16. */
  readonly window?: number
}

/** Timeout, cancellation and idempotency options of an ask. */
export interface AskOptions extends DeadlineOptions, MessageOptions {
  /** Rejects the ask with `ask-cancelled` and aborts the handler's `self.signal`. With a signal, a timeout aborts it too. */
  readonly signal?: CancelSignal | undefined
  /**
   * Makes an ask to a durable actor safe to retry: a repeated key returns the first reply without running the
   * handler, and fails with `key-reused` if the payload differs. 1 to 128 printable ASCII characters. A key is scoped
   * by the message and by `metadata.caller` of these options, and kept for the definition's `keepKeysMs`.
   */
  readonly idempotencyKey?: string | undefined
  /**
   * Repeats the ask while the actor restarts, moves or fails over; `timeoutMs` applies to each attempt. An entity of
   * `defineEntity` handles it once; for another actor, the message must be idempotent or have an `idempotencyKey`.
   * A permanent fault is thrown at once, and `service-unavailable`
   * when the time is over.
   */
  readonly retry?: boolean | RetryOptions | undefined
  /** The key that `retry` makes, here or in a client. @internal */
  readonly retryKey?: string | undefined
  /** That key does not expire until it is released. @internal */
  readonly keepsRetryKey?: boolean | undefined
  /** See `CallHeader`. @internal */
  readonly keyCaller?: string | undefined
  /** See `OnceMessage`. @internal */
  readonly reportsNoChange?: boolean | undefined
  /** Runs as the reply is given, before a later message can change the state in it. May throw a Fault. @internal */
  readonly convertReply?: ((reply: unknown) => unknown) | undefined
}

export interface RetryOptions {
  /** No attempt starts after this long; default 30,000. */
  readonly forMs?: number | undefined
  /** Stops further attempts, without cancelling the current one. */
  readonly signal?: CancelSignal | undefined
}

/** Delivery options of a tell. */
export interface TellOptions extends MessageOptions {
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
declare const persists: unique symbol
declare const parses: unique symbol

type ItemOf<R> = unknown extends R ? unknown : R extends AsyncIterable<infer T> ? T : never

export type WithOptions<P extends unknown[], O> = P extends []
  ? [payload?: undefined, options?: O]
  : [...P, options?: O]

/**
 * A typed handle on an actor's path. It remains valid across restarts, moves and respawns under the same name. Refs
 * are equal when their paths are, and can be stored in payloads and state.
 */
export interface Ref<P extends ProtocolShape<P> = AnyProtocol> {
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
   * @throws {Fault} `ask-cycle` the asked actor is waiting earlier in the same chain of asks
   * @throws {Fault} `handler-failed` the handler threw something that is not a Fault; a Fault arrives as it was
   * thrown
   * @throws {Fault} `actor-unknown` `actor-stopped` `actor-killed` `message-unknown` `mailbox-full`
   * `message-dropped` not handled
   * @throws {Fault} `key-invalid` `actor-volatile` `key-reused` `reply-lost` with an idempotencyKey
   */
  ask<K extends keyof P & string>(
    name: K,
    ...rest: WithOptions<Parameters<P[K]>, AskOptions>
  ): Promise<ReturnType<P[K]>>

  /**
   * Reads the items of an async generator handler, with backpressure. The message is sent when iteration starts;
   * leaving the loop cancels the handler.
   * @throws {Fault} `stream-interrupted` `stream-misused` `window-invalid` `ask-cancelled` and those of `ask`
   */
  stream<K extends keyof P & string>(
    name: K,
    ...rest: WithOptions<Parameters<P[K]>, StreamOptions>
  ): AsyncGenerator<ItemOf<ReturnType<P[K]>>, void>

  /**
   * Sends with backpressure: waits for mailbox capacity, serving callers in order.
   * @throws {Fault} `offer-expired` timed out; nothing was sent
   * @throws {Fault} `offers-full` too many pending offers
   * @throws {Fault} `actor-unknown` `actor-stopped` `actor-killed` the receiver is not running
   */
  offer<K extends keyof P & string>(
    name: K,
    ...rest: WithOptions<Parameters<P[K]>, OfferOptions>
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
   * unique in the cluster. It is supervised like any child, including on node loss; see docs/actors/supervision.md.
   */
  readonly place?: ClusterPlace | undefined
}

/** Options of `self.after` and `self.every`. */
export interface TimerOptions {
  /** Default: the message's name. A timer started under a key in use replaces the old one. In an entity, `after` needs a key to replace a timer that has another payload. */
  readonly key?: string
  /**
   * Commits the timer with the handler's writes. It uses wall time and survives process restarts. Durable actors
   * only. The default is true in an entity, except in `started` and `recovered` and for a period below one second.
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

/** Named sets of actors. An actor leaves when it terminates. Eventually consistent across nodes. */
export interface Groups {
  /** @throws {Fault} `name-invalid` `groups-full` */
  join(group: string, ref: Pick<Ref, 'path'>): Promise<void>
  /** Removes an actor from a group, whichever node has added it. */
  leave(group: string, ref: Pick<Ref, 'path'>): Promise<void>
  members(group: string): Promise<Ref[]>
}

/** A new subscriber first receives one for each current member. */
export interface GroupNotice {
  readonly group: string
  readonly ref: Ref
  readonly isIn: boolean
}

/** Options of `self.node.spawn`; see `RootOptions`. */
export interface RootSpawnOptions extends SpawnOptions {
  readonly place?: ClusterPlace | 'auto' | 'main' | 'dedicated' | { readonly thread: number }
  readonly onNodeLoss?: 'rehome' | 'wait' | 'stop'
  readonly isSingleton?: boolean
}

/** The node, as a handler in any thread sees it. node/node.ts declares `admin`, whose types belong to that layer. */
export interface NodeAccess {
  readonly name: string
  /** Like `node.formatLevel`. */
  readonly formatLevel: number
  readonly groups: Groups
  /** Like `node.transact`, in a task. */
  readonly transact: Transact
  /** Starts a root, like `node.spawn`. In a worker thread, the definition must come from a loaded module. */
  spawn<A extends unknown[], C, H, B>(
    definition: Definition<A, C, H, B>,
    options?: string | RootSpawnOptions,
    ...args: A
  ): Promise<Ref<DefinitionProtocol<H, B>>>
}

/** The message that an interceptor sees. */
export interface InterceptedCall {
  readonly self: Self
  readonly name: string
  readonly payload: unknown
  readonly metadata: Metadata
  /** The sending actor's path; undefined outside actors. */
  readonly sender: string | undefined
}

/** Wraps a handler. `next` runs it and returns its reply or promise; the interceptor's result becomes the reply. */
export type Interceptor = (
  call: InterceptedCall,
  next: (added?: Pick<MessageOptions, 'metadata'>) => unknown,
) => unknown

export interface HistoryOptions<E> {
  /** The `next` of the previous page; by default the page starts at the newest event. */
  readonly before?: string | null | undefined
  /** 1 to 1,000; default 100. */
  readonly limit?: number | undefined
  /** Only events with these names. */
  readonly events?: readonly (keyof E & string)[] | undefined
}

export interface HistoryPage<E> {
  /** Newest first. */
  readonly events: readonly {
    [K in keyof E]: {
      readonly name: K
      readonly payload: E[K]
      readonly atMs: number
      readonly position: string
    }
  }[keyof E][]
  /** Null on the last page. */
  readonly next: string | null
}

/** The actor context, passed first to every handler and hook. Valid for one incarnation. */
export interface Self<S = unknown, E = unknown, R = unknown> {
  /** The actor's own data; change it in place or assign a new value. */
  state: S
  readonly ref: Ref
  readonly path: string
  /** In an app with `tenants`, the key up to its first slash. Empty for a shared actor. */
  readonly tenant: string
  readonly log: Log
  readonly node: NodeAccess
  /** The open resources. Do not keep them elsewhere: a move replaces them. */
  readonly resources: { readonly [K in keyof R]: Awaited<R[K]> }
  /** The current message's metadata. Messages and tasks that the handler starts inherit it. */
  readonly metadata: Metadata
  /** Aborts when the caller cancels the current message, or when the actor stops, restarts or moves. */
  readonly signal: HandlerSignal

  /**
   * Returns an entity's ref, like `node.entity`. In a worker thread, the type must be registered or loaded.
   * @throws {Fault} `name-invalid` `entity-taken`
   */
  entity<A extends [] | [key: string], C, H, B>(
    definition: Definition<A, C, H, B>,
    key: string,
  ): Ref<DefinitionProtocol<H, B>>
  /** Finds entities by their index, like `node.query`. */
  query<F>(definition: Indexed<F>, query?: Query<NoInfer<F>>): Promise<QueryResult<F>>
  /**
   * Returns a ref for a path on any thread or node, without checking what runs there.
   * @throws {Fault} `name-invalid`
   */
  lookup<A extends unknown[], C, H, B>(
    definition: Definition<A, C, H, B>,
    path: string,
  ): Ref<DefinitionProtocol<H, B>>
  lookup<P extends ProtocolShape<P> = AnyProtocol>(path: string): Ref<P>
  /** Requests a move of this root, which starts after the current handler. A failure is logged. */
  move(to: MoveDestination): void
  /**
   * Delivers events as the message `name`, replacing an earlier subscription under that name. It follows a move and
   * ends with the incarnation.
   * @throws {Fault} `message-unknown` `subscription-invalid` `subscriptions-full`
   */
  subscribe(subscription: Subscription, name: string): Promise<void>
  /** Returns whether there was a subscription. Events already sent still arrive. */
  unsubscribe(name: string): boolean

  /**
   * Runs asynchronous work while the actor handles other messages, and returns its key. `cancel`, a stop or a restart
   * aborts it without a message; a move aborts it and sends `failed` with `task-interrupted`.
   * @throws {Fault} `message-unknown` `work-full`
   */
  task(run: (signal: HandlerSignal) => unknown, options?: TaskOptions): string
  /**
   * Leaves the current ask open until `reply`, `reject` or its timeout. Return the id to type the ask's reply as `T`.
   * It survives a move; a stop or restart fails it with `handler-abandoned`.
   * @throws {Fault} `reply-misused` `work-full`
   */
  defer<T = unknown>(): ReplyId<T>
  /**
   * Answers a deferred ask once the current handler's writes are durable. Returns false if the caller has timed out,
   * has cancelled or sent a tell.
   */
  reply<Id extends string>(id: Id, value: Id extends ReplyId<infer T> ? T : unknown): boolean
  /** Like `reply`, with a fault. */
  reject(id: string, error: unknown): boolean
  /**
   * Lets another actor answer the current ask or stream, with its deadline, metadata and cancellation. A tell is passed on
   * as a tell. Return the result, which carries only the reply's type.
   * @throws {Fault} `reply-misused`
   */
  forward<P extends ProtocolShape<P>, K extends keyof P & string>(
    to: Ref<P>,
    name: K,
    ...payload: Parameters<P[K]>
  ): ReplyId<ReturnType<P[K]>>

  /** Milliseconds since 1970 by the node's clock. */
  now(): number
  /** A number in [0, 1) from the node's random source, which is cryptographic except in tests. */
  random(): number
  /** Reports that a long handler makes progress, so that it does not count as stuck. Persists and stream items do too. */
  heartbeat(): void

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
   * Sends this actor a message after `delayMs`. An entity's timer survives process restarts, as does any with `durable: true`.
   * @throws {Fault} `timer-invalid` `timers-full` `message-unknown` `payload-unencodable` `actor-volatile`
   * `handler-over`
   */
  after(delayMs: number, name: string, payload?: unknown, options?: TimerOptions): void
  /** Sends a message periodically. A firing is skipped and counted while the previous one is unhandled. */
  every(periodMs: number, name: string, payload?: unknown, options?: TimerOptions): void
  /** Cancels a task or timer, including an already queued message. Returns whether it existed. */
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
   * reply and the next message wait for this even if it is not awaited; with `outputGate`, only the reply does.
   * @throws {Fault} `event-unknown` `actor-volatile` `payload-unencodable` `record-too-large` `journal-full`
   * `journal-busy` nothing was written; the state is unchanged
   * @throws {Fault} `journal-failed` `journal-fenced` the outcome is unknown; the actor restarts from its journal
   */
  persist<K extends keyof E & string>(name: K, ...payload: EventPayload<E[K]>): Promise<void>

  /**
   * With `outputGate`, resolves once the state as it is now is durable. Await it before an effect outside Troupe.
   * @throws {Fault} that of a failed write; the actor restarts from its journal
   */
  committed(): Promise<void>
  /** Persists 1 to 10,000 events atomically. */
  persistAll(events: readonly EventOf<E>[]): Promise<void>
  /** Saves the state of a `durable: 'state'` actor. Resolves once durable; throws the same faults as `persist`. */
  save(): Promise<void>
  /** Deletes this actor's journal records. The in-memory state is unchanged until the next restart. */
  forget(): Promise<void>

  /**
   * Reads a page of the stored events, in their current versions. The running handler's own are not among them.
   * @throws {Fault} `actor-volatile` `filter-invalid` `position-invalid`
   */
  history<K extends keyof E & string = keyof E & string>(
    options?: HistoryOptions<Pick<E, K>> & { readonly events?: readonly K[] | undefined },
  ): Promise<HistoryPage<Pick<E, K>>>
}

/** What happens to a message that finds the mailbox full. */
export type Overflow = 'reject' | 'drop-newest' | 'drop-oldest'

export interface MailboxOptions {
  /** Mailbox capacity, 1 to 1,000,000; default 100,000. The default is about 6 MB of envelopes. */
  readonly messagesMax?: number
  /**
   * `reject` (`mailbox-full`) and `drop-newest` (`message-dropped`) discard the new message; `drop-oldest` evicts the
   * head. Default `reject`.
   */
  readonly overflow?: Overflow
}

/** The caller for whom a view is computed. */
export interface Viewer {
  readonly id: string
  /** With all the roles that they include. */
  readonly roles: readonly string[]
  readonly kind: 'anonymous' | 'system' | 'user' | 'token'
  /** For an entity of a tenant: the caller's roles there, with all that they include. */
  readonly tenantRoles?: readonly string[]
}

/** Everything `defineActor` takes besides the name. */
export interface ActorSpec<A extends unknown[], S, H, B, E = unknown, R = unknown, F = unknown, V = unknown> {
  /** Creates each incarnation's initial state from the spawn arguments. */
  state?(...args: A): S
  /** Makes the actor event-sourced: `self.persist` appends events, and recovery replays them. */
  readonly events?: Events<S, E>
  /**
   * Opens handles that cannot be serialized, in order, before the hooks. They are disposed after `stopping` and around a
   * move, through `Symbol.asyncDispose`, `Symbol.dispose`, `close` or `end`.
   */
  readonly resources?: { readonly [K in keyof R]: (self: Self<S>) => R[K] }
  /** The handlers, by the names of their messages. */
  readonly on: H
  /** Messages whose handlers run concurrently, also during a slow handler. They must not change the state. */
  readonly readOnly?: readonly string[]
  /** Run around every handler, the first outermost. */
  readonly interceptors?: readonly Interceptor[]
  /** Further handler tables, for `self.become(name)`. */
  readonly behaviours?: B
  /** Runs before each incarnation's first message. */
  started?(self: Self<S, E, R>): void | Promise<void>
  /** Runs after a durable actor's recovery and before `started`. */
  recovered?(self: Self<S, E, R>, recovered: Recovered): void | Promise<void>
  /** Runs at the end of each incarnation, unless it is killed. */
  stopping?(self: Self<S, E, R>, exit: Exit): void | Promise<void>
  /** Runs when a watched actor terminates. */
  down?(self: Self<S, E, R>, ref: Ref, exit: Exit): void | Promise<void>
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
  /**
   * An actor with events stores a snapshot after `snapshots.every` records (default 1,000), and when an entity
   * passivates with at least ten new records. Unless it has `deletesEvents`, a state above 32 KiB also needs one new
   * record for every 512 bytes, so that a few events do not rewrite all of it.
   */
  readonly snapshots?: SnapshotOptions
  /** The fields by which `query` finds the entities of a durable definition. Return undefined to leave one out. */
  index?(state: NoInfer<S>): F | null | undefined
  /**
   * Raise it when `index` computes other values. While it stays the same, existing queries keep answering during a
   * build. With it, the index is rebuilt only when this number, the names of the fields, `orders` or `carries` change,
   * or when `search` is added or removed. Troupe learns the names from the initial state or, if `index` leaves that
   * out, from a sample of stored entities. A field that only some entities return may be in neither, so a new property
   * name in the code of `index` starts a build too. If a helper function adds such a field, raise the number. Without
   * it, any change of `version` or of the functions that produce the state rebuilds the index.
   */
  readonly indexVersion?: number
  /**
   * Up to eight lists of fields that queries filter by, followed by the one that they order by, such as `['tenant',
   * 'createdAt']`. A list has up to four fields. One of them, but not the last, may hold an array.
   */
  readonly orders?: readonly (readonly string[])[]
  /** Fields of `index` that rows only return. They cannot be compared, cost less, and do not count towards its 16. */
  readonly carries?: readonly string[]
  /**
   * Adjusts the type's SQL table, which has the top-level fields of the initial state. Give a field a kind, such as
   * `'date'`, `['string']` or `{ city: 'string' }`, leave it out with `false`, or make its items the table `TYPE_FIELD`
   * with `[{ price: 'number' }]`. With this option, even if it is empty, a change that makes a field unfit for its
   * column fails with `state-unfit`.
   */
  readonly columns?: Columns<NoInfer<S>>
  /** The state as its SQL table shows it. @internal */
  shownInSql?(state: NoInfer<S>): unknown
  /** Fields of `index` that a client with these roles may neither see nor compare. @internal */
  hiddenFields?(roles: ReadonlySet<string>): readonly string[]
  /** The text in which a query's `words` are looked for. */
  search?(state: NoInfer<S>): string
  /** What a client that watches a durable entity sees. It must depend only on its arguments, and change neither. */
  view?(state: NoInfer<S>, viewer: Viewer, transient?: unknown): V
  /** Only for `defineEntity`, which describes these. @internal */
  readonly connections?: ConnectionOptions
  /** @internal */
  transient?(state: NoInfer<S>): unknown
  /** @internal */
  readonly reopensOnUndo?: readonly string[]
  /** @internal */
  readonly creates?: readonly string[]
  /** @internal */
  readonly recreates?: readonly string[]
  /**
   * For an actor with many writes. `persist` applies its event at once, and the next message need not wait for the
   * disk. Replies and outgoing messages are held until the events before them are durable. Requires `events`. The
   * definition cannot have `readOnly`, `down`, `stopping` or streaming handlers. Outside its start hooks it starts
   * children with `self.start`, not `self.spawn`.
   */
  readonly outputGate?: boolean
  /**
   * How long an idempotency key is remembered; default 24 hours. It does not apply to the keys of workflow steps, and a
   * reply that is stored only for `retry` can expire after ten minutes.
   */
  readonly keepKeysMs?: number
  /** @internal The actor may repeat an ask at any later time, so its idempotency keys must not expire. */
  readonly retriesAsks?: boolean
  /** @internal The handler of this message ignores a payload whose `id` it has seen. An ask with `retry` gets an id. */
  readonly messageWithId?: string
  /** @internal Its initial state never changes, and it has applied each event to a copy before it persists it. */
  readonly checksEvents?: boolean
  /** @internal Its handlers are Troupe's code, so their faults refuse the caller's own request. */
  readonly hasBuiltInHandlers?: boolean
  /**
   * @internal The read-only handler that answers a message at once, if the message would change nothing after the running
   * handler. It is asked only while every message before it is of that kind.
   */
  readonly answersAhead?: (self: never, name: string, payload: unknown) => string | undefined
  /** The version of the state's shape; a whole number from 1. */
  readonly version?: number
  /**
   * Converts older state after a move to newer code or during recovery. Required for such a move. Throwing aborts
   * the move, and the actor continues at the source.
   */
  upgrade?(state: unknown, fromVersion: number): S
  /** Converts a copy of the state for a move to older code. Required for such a move. Throwing aborts the move. */
  downgrade?(state: NoInfer<S>, toVersion: number): unknown
  /** The capacity of the mailbox, and what happens beyond it. */
  readonly mailbox?: MailboxOptions
  /** Schemas for payloads from outside: from clients, operators, pipelines and untrusted nodes. */
  readonly accepts?: { readonly [K in keyof NoInfer<H>]?: StandardSchemaV1 }
  /**
   * Messages that only code on trusted nodes may send; `true` means all. Operators, HTTP clients and untrusted nodes
   * get `message-forbidden`. Operators can still read the actor's state, trace it and stop it. Any actor on a trusted
   * node can send it what it likes, so validate outside input before passing it on.
   */
  readonly internal?: true | readonly string[]
  /**
   * Attempts before a failing message is quarantined, 1 to 100. By default a plain message gets one attempt, while a
   * reliable message or durable timer stays stored until it succeeds. Between attempts, the message stays at the front
   * of the mailbox. A resumed `Fault` is not retried. Each attempt costs a plain actor a restart, so values above
   * `intensity` need a backoff.
   */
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
  /** Lets the `healing` app discard the actor's unsaved state, its running handler and its children without a vote. */
  readonly isDisposable?: boolean
  /**
   * Lets the `healing` app refuse asks with `circuit-open` without a vote, while those with the same message name and
   * key keep failing. Return the dependency that the message needs, such as a customer's endpoint.
   */
  breakerKey?(message: string, payload: unknown, path: string): string | number
  /** Lets the `healing` app limit how many of the definition's handlers run at once, without a vote. A waiting ask can expire. */
  readonly concurrency?: 'adaptive'
  /** How long a handler may run without progress before the `healing` app reports it; default `healing.stuckMs`. */
  readonly stuckMs?: number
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
export interface Definition<
  A extends unknown[] = never,
  S = unknown,
  H = unknown,
  B = unknown,
  F = unknown,
  N extends string = string,
  V = unknown,
  E = unknown,
  P = unknown,
> {
  readonly name: N
  readonly version: number
  readonly spec: ActorSpec<A, S, H, B, unknown, unknown, F, V>
  /** Phantom field with the payloads of the events, for typed clients. */
  readonly [persists]?: E
  /** Phantom field with the input and the output of each schema in `accepts`. As a method, it lets definitions with and without schemas replace each other. */
  [parses]?(schemas: P): void
}

/** A definition with an index of the fields `F`. */
export interface Indexed<F> extends Pick<Definition, 'name'> {
  readonly spec: { index?(state: never): F | null | undefined }
}

/** The ref type of a definition: `RefOf<typeof account>`. */
export type RefOf<D> = D extends { readonly spec: ActorSpec<never, infer _S, infer H, infer B> }
  ? Ref<DefinitionProtocol<H, B>>
  : never

/** An entity with the protocol `P`, inside a transaction. */
export interface Enlisted<P> {
  readonly path: string
  /** Runs a handler, which sees the transaction's earlier changes. If it throws, the whole transaction is undone. */
  ask<K extends keyof P & string>(
    name: K,
    ...payload: P[K] extends (...payload: infer A) => unknown ? A : never
  ): Promise<P[K] extends (...payload: never) => infer R ? R : never>
}

export interface TransactOptions extends Pick<AskOptions, 'idempotencyKey' | 'retry' | 'metadata'> {
  /** The data that the body works with. Repeating the `idempotencyKey` with another input fails with `key-reused`. */
  readonly input?: unknown
}

/**
 * Runs `body` with up to 100 entities of `defineEntity` locked. All its messages take effect together, or none.
 * @throws {Fault} `transaction-invalid` `transaction-aborted`, or what a handler or the body throws: nothing has changed
 * @throws {Fault} an outage whose `outcome` is `unknown`
 */
export type Transact = <const R extends readonly { readonly path: string }[], T>(
  entities: R,
  body: (...entities: { -readonly [I in keyof R]: R[I] extends Ref<infer P> ? Enlisted<P> : never }) => T,
  options?: TransactOptions,
) => Promise<Awaited<T>>
