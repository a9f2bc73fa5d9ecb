// The client API: commands, typed actor messages, streams, topic subscriptions and live data.
import { timeoutMsMax } from '../../runtime/protocol/ask-timeout.ts'
import { retryKeySuffix, retryOn } from '../../runtime/messaging/retry.ts'
import { entityPath } from '../../runtime/contracts/entity-key.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { fromExactJson, toExactJson, unencodable } from '../../transports/codec/exact-json.ts'
import { Connection } from './connection.ts'
import { AskLanes } from './operations/ask-lanes.ts'
import { JoinCode } from './operations/join-code.ts'
import { requestCancelled } from './service-urls.ts'
import { Live } from './live.ts'
import { Presence } from './presence.ts'
import { MessageRouter } from './message-router.ts'
import { streamWindow } from './protocol.ts'
import { LivePages } from './live-pages.ts'
import { withResolvers } from './platform.ts'
import type { Author } from './operations/author.ts'
import type { Receiver } from './operations/open-operation.ts'
import type { PresenceOptions, Seat } from './presence.ts'
import type { PageWatch, PageBounds } from './live-pages.ts'
import type { AnyProtocol, Ref, RetryOptions } from '../../runtime/definitions/actor.ts'
import type { FaultRecord } from '../../runtime/faults/fault.ts'
import type { IndexFields, Query, QueryResult } from '../../runtime/contracts/query.ts'
import type { ClientStatus, ConnectOptions } from './connection.ts'
import type { MessageOperation, MessageRequest, Operation, ServerFrame } from './protocol.ts'

const codec = 'exact'

/** A query takes no `retry`. It changes nothing, so repeat it yourself after an outage. */
export interface RequestOptions {
  readonly signal?: AbortSignal | undefined
  readonly progress?: ((done: number, all: number) => void) | undefined
}

interface AttemptOptions extends RequestOptions {
  readonly author?: Author | undefined
}

export interface CommandOptions extends RequestOptions {
  /** Wraps each result as `{ data, text, exitCode }`, with the output of the command's own `render`. */
  readonly render?: boolean
  /** Makes a call safe to retry: each ask and transaction of the command changes an entity once. */
  readonly idempotencyKey?: string
  /** Repeats a call like an ask, with a key of its own if it has none. The command may run more than once. */
  readonly retry?: MessageOptions['retry']
}

export interface MessageOptions {
  readonly signal?: AbortSignal | undefined
  /** Default 5,000. For a stream it applies to each item, and by default there is none. */
  readonly timeoutMs?: number
  readonly idempotencyKey?: string
  /**
   * Repeats an ask through lost connections and failovers, for 30 s by default. An entity of `defineEntity` handles it
   * once; for another actor, the message must be idempotent or have an `idempotencyKey`. It keeps its user, and a
   * client of `connect` keeps the order of such asks to one entity.
   */
  readonly retry?: boolean | Pick<RetryOptions, 'forMs'>
}

type Arguments<F> = F extends (...payload: infer P) => unknown
  ? P extends []
    ? [payload?: undefined, options?: MessageOptions]
    : [...P, options?: MessageOptions]
  : never
type ProtocolIn<R> = R extends Ref<infer P> ? P : R
type Reply<F> = F extends (...payload: never) => infer R ? R : never
type Item<F> = Reply<F> extends AsyncIterable<infer T> ? T : unknown

/** An actor behind the API. A value that cannot arrive unchanged is refused with `payload-unencodable`. */
export interface RemoteActor<P = AnyProtocol> {
  /** For an entity, with the key encoded. */
  readonly path: string
  /** Resolves once the node has accepted the message. */
  tell<K extends keyof P & string>(name: K, ...rest: Arguments<P[K]>): Promise<void>
  ask<K extends keyof P & string>(name: K, ...rest: Arguments<P[K]>): Promise<Reply<P[K]>>
  stream<K extends keyof P & string>(name: K, ...rest: Arguments<P[K]>): AsyncIterable<Item<P[K]>>
  /** Subscribes to the actor's own topic, `topic(self.path)`. */
  // oxlint-disable-next-line no-unnecessary-type-parameters
  subscribe<T = unknown>(listener: (message: T) => void, onError?: (fault: Fault) => void): Subscription
}

/** One of an entity's events, given their payloads by name. `$forgotten` says that it deleted the earlier ones. */
export type EntityEvent<E = Record<string, unknown>> = {
  /** Pass it as `after` to continue behind this event. */
  readonly position: string
  /** The version of the entity with this event. Events that were persisted together share it. */
  readonly version: number
  readonly atMs: number
} & (
  | { [K in keyof E]: { readonly event: K; readonly payload: E[K] } }[keyof E]
  | { readonly event: '$forgotten'; readonly payload: undefined }
  | { readonly event: '$reverted'; readonly payload: { readonly seq: number } }
)

export interface EventOptions {
  /** An event's position, a view's version, `now`, or by default `start`: the oldest event that is kept. */
  readonly after?: string | number | undefined
  readonly signal?: AbortSignal | undefined
}

/** An entity with the protocol `P`, the view `V` and the event payloads `E`. */
export interface RemoteEntity<
  P = AnyProtocol,
  V = unknown,
  E = Record<string, unknown>,
> extends RemoteActor<P> {
  /** Watches this caller's view of the committed state. */
  watch(): Live<V>
  /**
   * Reads the exposed events once each and in order, and waits for new ones. It continues after a reconnection.
   * @throws {Fault} `events-deleted` `position-invalid`
   */
  events(options?: EventOptions): AsyncGenerator<EntityEvent<E>>
  /** As the callback of `map`, which also passes an index. */
  presence<D = undefined>(data?: D): Seat<D, P>
  /** Makes this client present at the entity, and watches who is. An entity with `connections` learns of it. */
  presence<D = undefined>(data?: D, options?: PresenceOptions): Seat<D, P>
  /** For a workflow: waits for the run's end, through any outage. It needs access to `ended`. @throws {Fault} the run's */
  result(
    options?: Pick<RequestOptions, 'signal'>,
  ): Promise<P extends { ended(): { result: (infer R) | undefined } } ? R : unknown>
}

/** Call it to unsubscribe. */
export interface Subscription {
  (): void
  /** Settles once the node has first accepted or refused the subscription. */
  readonly ready: Promise<void>
}

/** Requests reject with the server's fault, or with `connection-lost` `service-unreachable` `client-closed`. */
export class Client {
  /** How often the caller has changed. @internal */
  loginCount = 0
  readonly #connection: Connection
  readonly #router: MessageRouter | undefined
  readonly #lanes: AskLanes
  readonly #pendingListeners = new Set<(count: number) => void>()
  #pendingWrites = 0
  readonly #decode = (json: unknown): unknown => fromExactJson(json, (path) => this.actor(path))

  constructor(urls: readonly string[] | undefined, options: ConnectOptions) {
    this.#connection = new Connection(urls, options)
    this.#connection.loginListeners.add(() => this.loginCount++)
    this.#lanes = new AskLanes(this.#connection.platform)
    const isRouted = urls !== undefined && urls.length > 1 && options.sendsToOwner !== false
    this.#router = isRouted ? new MessageRouter(this.#connection) : undefined
  }

  get status(): ClientStatus {
    return this.#connection.status
  }

  /** The asks, tells and calls that have no outcome yet. A client cannot tell which of them only read. */
  get pendingWrites(): number {
    return this.#pendingWrites
  }

  /** Returns a function that removes the listener. */
  onPendingWrites(listener: (count: number) => void): () => void {
    this.#pendingListeners.add(listener)
    return () => void this.#pendingListeners.delete(listener)
  }

  /** Whether what was read for this user may be shown. @internal */
  mayBe(user: string): boolean {
    return this.#connection.mayBe(user)
  }

  /** Ties a secret to the current user. @internal */
  joinCode(secret: string | undefined): JoinCode | undefined {
    return secret ? new JoinCode(secret, this.#connection.author()) : undefined
  }

  /** The node that is connected, or that is tried next. */
  get url(): string {
    return this.#connection.url
  }

  /** This client without an app's types, for built-in commands. */
  get untyped(): Client {
    return this
  }

  /**
   * Logs in with the identity app, or with `register` creates the account first. In a browser it also sets the
   * session cookie, so that the login survives a reload. Watches start again as that user. `code` is the
   * one-time code of an account with a second factor.
   */
  async login(
    name: string,
    password: string,
    { register = false, code }: { readonly register?: boolean; readonly code?: string } = {},
  ): Promise<{ readonly token: string }> {
    const { token } = await this.call<{ token: string }>(register ? 'register' : 'login', {
      name,
      password,
      code,
    })
    await this.#session('POST', JSON.stringify({ token }))
    this.#connection.setLogin(token)
    return { token }
  }

  /** Continues with another token, or anonymously. Watches start again as that caller. */
  setToken(token: string | undefined): void {
    this.#connection.setLogin(token)
  }

  /**
   * Connects again with the page's current cookies. Call it after your own sign-in or sign-out. Watches start again as
   * the new caller, and requests in progress fail with `connection-lost`.
   */
  reconnect(): void {
    this.#connection.reconnect()
  }

  /** Revokes the login, clears the session cookie, and continues anonymously. */
  async logout(): Promise<void> {
    await this.call('logout').catch((error: unknown) => {
      if (!Fault.is(error) || error.code !== 'auth-required') throw error
    })
    await this.#session('DELETE', '{}')
    this.#connection.setLogin(undefined)
  }

  async #session(method: string, body: string): Promise<void> {
    if (!('document' in globalThis)) return
    const headers = { 'content-type': 'application/json' }
    const response = await fetch(`${this.url}/api/v1/session`, {
      method,
      headers,
      body,
      credentials: 'include',
    })
    if (!response.ok) throw Fault.from(((await response.json()) as { error: FaultRecord }).error)
  }

  /** Returns a function that removes the listener. */
  onStatus(listener: (status: ClientStatus) => void): () => void {
    this.#connection.listeners.add(listener)
    return () => void this.#connection.listeners.delete(listener)
  }

  call<T = unknown>(name: string, input?: object, options: CommandOptions = {}): Promise<T> {
    const {
      render,
      retry,
      idempotencyKey = retry ? this.#connection.platform.randomKey() : undefined,
    } = options
    const attempt = { ...options, author: retry ? this.#connection.author() : undefined }
    return this.#counted(
      this.#retrying(
        () => this.#request({ type: 'call', name, input, render, idempotencyKey }, attempt),
        options,
      ),
    ) as Promise<T>
  }

  /** Runs a streaming command. Leaving the loop cancels it. */
  stream<T = unknown>(name: string, input?: object, options: CommandOptions = {}): AsyncGenerator<T> {
    return this.#stream({ type: 'stream', name, input, render: options.render }, options) as AsyncGenerator<T>
  }

  /** `R` is a ref type, such as `RefOf<typeof room>`, or a protocol. */
  actor<R = AnyProtocol>(path: string): RemoteActor<ProtocolIn<R>> {
    return this.#actor(path, undefined) as never
  }

  /** An entity by the name of its definition and its key, which may be any string. */
  entity<R = AnyProtocol>(type: string, key: string): RemoteEntity<ProtocolIn<R>> {
    const entity = { type, key }
    const actor = this.#actor(type, key)
    const live: Omit<RemoteEntity, keyof RemoteActor> = {
      watch: () => new Live(this.#connection, () => ({ type: 'watch', input: entity }), this.#decode),
      events: (options) => this.#events(entity, options),
      presence: <D>(data?: D, options?: PresenceOptions) =>
        new Presence(
          this.#connection,
          { ...entity, code: options?.joinCode ?? this.joinCode(options?.secret) },
          data as D,
          this.#decode,
        ),
      result: async ({ signal } = {}) => {
        const options = { signal, retry: { forMs: timeoutMsMax }, author: this.#connection.author() }
        for (;;) {
          // A poll is no write, so it is neither counted nor ordered.
          const input = { path: type, key, message: 'ended', payload: 'poll' }
          const reply = await this.#retrying(() => this.#ask({ input }, options), options)
          const { status, result, fault } = reply as { status: string; result: unknown; fault: FaultRecord }
          if (status === 'completed') return result
          if (status === 'failed' || status === 'cancelled') throw Fault.from(fault)
        }
      },
    }
    return Object.assign(actor, live) as never
  }

  /** Like `query`, and keeps the result current. */
  watchQuery<F = IndexFields>(type: string, query: Query<F> = {}): Live<QueryResult<F>> {
    const input = { type, query: toExactJson(query), codec } as const
    return new Live(this.#connection, () => ({ type: 'watch-query', input }), this.#decode)
  }

  /** Calls a read of the app, and keeps its result current. */
  watchRead<T = unknown>(name: string, input: object = {}): Live<T> {
    return new Live(this.#connection, () => ({ type: 'watch-read', input: { name, input } }), this.#decode)
  }

  /**
   * Keeps a list current that grows page by page.
   * @example
   * client.watchPages((page) => client.watchQuery('post', { orderBy: 'createdAt', limit: 20, ...page }))
   */
  watchPages<Row extends { readonly key: string }>(
    watch: (page: PageBounds) => PageWatch<Row>,
  ): LivePages<Row> {
    return new LivePages(watch)
  }

  #events(
    entity: { type: string; key: string },
    { after = 'start', signal }: EventOptions = {},
  ): AsyncGenerator<EntityEvent> {
    // What has been received is kept for the reader, so a new connection continues behind it.
    let position = after
    const received = (frame: ServerFrame): void => {
      if (frame.type === 'subscribed') position = frame.value as string
      else if (frame.type === 'data') position = (frame.value as EntityEvent).position
    }
    const operation = (): Operation => ({ type: 'events', input: { ...entity, after: position } })
    return this.#stream(operation, { signal }, received) as AsyncGenerator<EntityEvent>
  }

  /** Finds entities by their index, if an app exposes queries on the type. `F` is the type of the index's fields. */
  async query<F = IndexFields>(
    type: string,
    query: Query<F> = {},
    options?: RequestOptions,
  ): Promise<QueryResult<F>> {
    const input = { type, query: toExactJson(query), codec } as const
    return (await this.#request({ type: 'query', input }, options)) as QueryResult<F>
  }

  #actor(path: string, key: string | undefined): RemoteActor {
    const inputOf = (message: string, payload: unknown, options?: MessageOptions): MessageRequest => ({
      path,
      key,
      message,
      ...encodePayload(message, payload),
      timeout: options?.timeoutMs,
      idempotencyKey: options?.idempotencyKey,
      retryKey:
        options?.retry && options.idempotencyKey === undefined
          ? this.#connection.platform.randomKey() + retryKeySuffix(options.retry, options.timeoutMs)
          : undefined,
    })
    const fullPath = (): string => (key === undefined ? path : entityPath({ name: path }, key))
    return {
      get path() {
        return fullPath()
      },
      tell: async (name, payload, options) => {
        await this.#counted(this.#request({ type: 'tell', input: inputOf(name, payload, options) }, options))
      },
      ask: async (name, payload, options) => {
        const input = inputOf(name, payload, options)
        return await this.#counted(
          options?.retry ? this.#askInOrder(input, options) : this.#ask({ input }, options),
        )
      },
      stream: (name, payload, options) =>
        this.#stream({ type: 'ask-stream', input: inputOf(name, payload, options), codec }, options),
      subscribe: (listener, onError) => this.subscribe(fullPath(), listener, onError),
    }
  }

  /** Subscribes to a topic, again after each reconnection. Messages published while disconnected are not delivered. */
  // oxlint-disable-next-line no-unnecessary-type-parameters
  subscribe<T = unknown>(
    topic: string,
    listener: (message: T) => void,
    onError?: (fault: Fault) => void,
  ): Subscription {
    const { promise: ready, resolve, reject } = withResolvers()
    // Without `onError`, a refusal that is not awaited is reported as an unhandled rejection.
    if (onError !== undefined) ready.catch(() => undefined)
    const id = this.#connection.start(
      { type: 'subscribe', topic, codec, keys: true },
      {
        receive: (frame) => (frame.type === 'data' ? listener(this.#valueOf(frame) as T) : resolve()),
        fail(fault) {
          reject(fault)
          onError?.(fault)
        },
      },
    )
    return Object.assign(() => this.#connection.cancel(id), { ready })
  }

  close(): void {
    this.#connection.close()
  }

  [Symbol.dispose](): void {
    this.close()
  }

  #valueOf(frame: ServerFrame): unknown {
    if (!('value' in frame)) return undefined
    return frame.codec === codec ? this.#decode(frame.value) : frame.value
  }

  async #counted(request: Promise<unknown>): Promise<unknown> {
    this.#addPending(1)
    try {
      return await request
    } finally {
      this.#addPending(-1)
    }
  }

  #addPending(change: number): void {
    const count = (this.#pendingWrites += change)
    // A listener that throws must not change a request's outcome.
    for (const listener of this.#pendingListeners) queueMicrotask(() => listener(count))
  }

  async #askInOrder(input: MessageRequest, options: MessageOptions): Promise<unknown> {
    const author = this.#connection.author()
    const ask = this.#lanes.add(
      input,
      (order, signal) => this.#ask({ input, order }, { signal, author }),
      options.signal,
    )
    try {
      return await this.#retrying(() => ask.attempt(), options)
    } finally {
      ask.end()
    }
  }

  #ask(
    { input, order }: Pick<MessageOperation, 'input' | 'order'>,
    options?: AttemptOptions,
  ): Promise<unknown> {
    return this.#request({ type: 'ask', input, codec, order }, options)
  }

  #retrying(attempt: () => Promise<unknown>, options: CommandOptions | undefined): Promise<unknown> {
    if (!options?.retry) return attempt()
    return retryOn(this.#connection.platform, attempt, {
      ...(options.retry !== true && options.retry),
      signal: options.signal,
    })
  }

  async #request(operation: Operation, options?: AttemptOptions): Promise<unknown> {
    const end = await this.#stream(operation, options).next()
    return end.value as unknown
  }

  #start(
    operation: Operation | (() => Operation),
    receiver: Receiver,
  ): { connection: Connection; id: number } {
    if (this.#router !== undefined && typeof operation !== 'function') {
      const { type } = operation
      if (type === 'ask' || type === 'tell' || type === 'ask-stream')
        return this.#router.start(operation, receiver)
    }
    return { connection: this.#connection, id: this.#connection.start(operation, receiver) }
  }

  /** Yields the operation's records and returns its result. */
  async *#stream(
    operation: Operation | (() => Operation),
    { signal, progress, author }: AttemptOptions = {},
    received?: (frame: ServerFrame) => void,
  ): AsyncGenerator {
    const isCancelled = (): boolean => signal?.aborted === true
    if (isCancelled()) throw requestCancelled()
    const queue: (ServerFrame | Fault)[] = []
    let arrival = withResolvers()
    const push = (item: (typeof queue)[number]): void => {
      queue.push(item)
      arrival.resolve()
    }
    const started = this.#start(operation, {
      author,
      receive(frame) {
        received?.(frame)
        if (frame.type === 'progress') progress?.(frame.done, frame.all)
        else if (frame.type !== 'subscribed') push(frame)
      },
      fail: push,
    })
    const cancel = (): void => {
      started.connection.cancel(started.id)
      arrival.resolve()
    }
    signal?.addEventListener('abort', cancel)
    try {
      for (let consumed = 1; !isCancelled(); consumed++) {
        arrival = withResolvers()
        if (queue.length === 0) await arrival.promise
        const item = queue.shift() ?? requestCancelled()
        if (Fault.is(item)) throw item
        if (item.type === 'result') return this.#valueOf(item)
        yield this.#valueOf(item)
        if (consumed % (streamWindow / 2) === 0)
          started.connection.send({ type: 'ack', id: started.id, count: streamWindow / 2 })
      }
      throw requestCancelled()
    } finally {
      signal?.removeEventListener('abort', cancel)
      cancel()
    }
  }
}

/** Names the codec only if the payload needs it, so that nodes without the codec accept all other payloads. */
export function encodePayload(message: string, value: unknown): Pick<MessageRequest, 'payload' | 'codec'> {
  if (value === undefined) return {}
  try {
    const payload = toExactJson(value)
    return JSON.stringify(payload).includes('{"$') ? { payload, codec } : { payload }
  } catch (error) {
    throw unencodable(`send "${message}"`, error)
  }
}
