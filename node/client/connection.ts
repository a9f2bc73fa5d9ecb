// One WebSocket to one of several nodes, with reconnection and the table of open operations.
import { hasTrait } from '../../runtime/faults/declaration.ts'
import { mayRetry } from '../../runtime/messaging/outage.ts'
import { invariant } from '../../runtime/invariant.ts'
import { systemPlatform } from './platform.ts'
import { Fault } from '../../runtime/fault.ts'
import { CookieLogin } from './cookie-login.ts'
import { Credentials } from './credentials.ts'
import { pathOf } from './message-path.ts'
import { NextSocket, socketUrl } from './next-socket.ts'
import { PreviousSocket } from './previous-socket.ts'
import { heartbeatMs } from './protocol.ts'
import { SeatMove } from './seat-move.ts'
import { TopicOverlap } from './topic-overlap.ts'
import type { Socket } from './next-socket.ts'
import type { Alarm } from '../../runtime/contracts/clock.ts'
import type { Platform } from './platform.ts'
import type { TokenCallback } from './credentials.ts'
import type { ClientFrame, Operation, SendFrame, ServerFrame } from './protocol.ts'

export type ClientStatus = 'connecting' | 'open' | 'closed'

export interface ConnectOptions {
  /** A bearer token, or a function that returns a current one. Without one, a browser's session cookie is used. */
  readonly token?: string | TokenCallback | undefined
  /** How long a request waits for a connection, in milliseconds; default 10,000. */
  readonly connectTimeoutMs?: number
  /** With several URLs, whether an entity's messages go to the one whose node owns it; default true. */
  readonly sendsToOwner?: boolean
  /** @internal */
  readonly platform?: Platform
}

export interface Receiver {
  receive(frame: ServerFrame): void
  fail(fault: Fault): void
  /** A resumable operation will be sent again. */
  interrupted?(fault: Fault): void
}

interface Pending {
  readonly id: number
  text(): string
  readonly operation: Operation
  /** While a subscription moves to another socket. */
  overlap?: TopicOverlap | undefined
  readonly receiver: Receiver
  /** A subscription is sent again after a reconnection or an outage. Other operations might take effect twice. */
  readonly isRenewed: boolean
  /** It is a watch or a feed, which is rebuilt for each attempt and belongs to one caller. */
  readonly isResumable: boolean
  /** The server has it, on the current socket. */
  isSent?: boolean
  /** It is a presence that a room has admitted through the current socket. */
  isSeated?: boolean
  /** For whom it was started. It never runs as anybody else. */
  caller: string | undefined
  /** What it was last sent with. */
  token?: string | undefined
  /** Whether it may be sent again with a newer token. */
  mayReauthenticate: boolean
  timer?: Alarm
}

/** The longest pause between a client's connection attempts. */
const reconnectDelayMsMax = 2_000

const resumeDelayMs = 1_000
/**
 * How long both sockets carry a moving subscription after the new node has confirmed it. Publishers learn of it by
 * gossip, and what they have sent before may still wait for a commit.
 */
const overlapMs = 2_000
/** How long after that the new socket may still repeat a message that has no key. */
const keylessRepeatMs = 250

export class Connection {
  status: ClientStatus = 'connecting'
  readonly listeners: Set<(status: ClientStatus) => void> = new Set()
  /** Called when the client has logged in or out, or its cookie or token has become somebody else's. */
  readonly loginListeners: Set<() => void> = new Set()
  readonly platform: Platform
  readonly #credentials: Credentials
  readonly #cookieLogin: CookieLogin | undefined
  readonly #urls: URL[]
  /** Set if the address is a path and there is no page, as in server rendering. Nothing is opened or scheduled then. */
  readonly #idlePath: string | undefined
  /** Whether it adds the nodes that the server names. */
  readonly #discovers: boolean
  readonly #options: ConnectOptions
  readonly #pending = new Map<number, Pending>()
  readonly #siblings: Connection[] = []
  /** Of a sibling: its own node, to which it returns, and the connection whose node stands in while that restarts. */
  #home: { readonly url: URL; readonly main: Connection } | undefined
  #socket: Socket | undefined
  #next: NextSocket | undefined
  #previous: PreviousSocket[] = []
  /** By the id of the presence. */
  readonly #seatMoves = new Map<number, SeatMove>()
  /** Fires when the node has been silent for too long, or when it is time to reconnect. */
  #timer: Alarm | undefined
  /** The token that the server has for the current socket. */
  #sentToken: string | undefined
  /** Why the last attempt to connect failed, if the network is not the reason. */
  #problem: string | undefined
  /** Who the server says that this client is. */
  #caller: string | undefined
  #lastCaller: string | undefined
  /** The last operation that was started before the current login. */
  #lastIdBeforeLogin = 0
  #index = 0
  #failures = 0
  #lastId = 0

  constructor(
    urls: readonly string[] | undefined,
    options: ConnectOptions,
    credentials: Credentials = new Credentials(options.token),
  ) {
    const { location } = globalThis as { location?: { origin: string } }
    const given = urls?.length === 0 ? [''] : (urls ?? ['/'])
    this.#idlePath = location === undefined && given.every(isPath) ? given[0] : undefined
    this.#urls =
      this.#idlePath === undefined
        ? given.map((url) => serviceUrl(isPath(url) ? pageUrl(url, location) : url))
        : []
    this.#discovers = urls === undefined
    this.#options = options
    this.platform = options.platform ?? systemPlatform
    this.#credentials = credentials
    const { isSignedIn } = this.platform
    this.#cookieLogin =
      isSignedIn &&
      new CookieLogin({
        isSignedIn: () => isSignedIn(this.url),
        tryReconnect: () => this.#tryReconnect(),
        schedule: (run, delayMs) => this.schedule(run, delayMs),
      })
    if (this.#idlePath === undefined) this.#connect()
  }

  /** Present in a page whose cookies say who the caller is. */
  get cookieLogin(): CookieLogin | undefined {
    return this.#credentials.usesCookies ? this.#cookieLogin : undefined
  }

  /** The node that is connected, or that is tried next. */
  get url(): string {
    return this.#idlePath ?? String(this.#urls[this.#index % this.#urls.length]).replace(/\/$/, '')
  }

  get otherUrls(): string[] {
    return this.#urls.toSpliced(this.#index % this.#urls.length, 1).map(({ href }) => href)
  }

  /** Undefined if anonymous or not yet known. */
  get caller(): string | undefined {
    return this.#caller
  }

  /** Opens a connection to one node, which shares this one's login and closes with it. */
  openSibling(url: string): Connection {
    const sibling = new Connection([url], this.#options, this.#credentials)
    sibling.#home = { url: serviceUrl(url), main: this }
    this.#siblings.push(sibling)
    return sibling
  }

  /**
   * Sends an operation now or once connected, and returns its id. A function makes it resumable: it is called for
   * each attempt. @throws {Fault} `client-closed`
   */
  start(operation: Operation | (() => Operation), receiver: Receiver): number {
    if (this.status === 'closed') throw clientClosed()
    const id = ++this.#lastId
    const isResumable = typeof operation === 'function'
    const initial = isResumable ? operation() : operation
    const first = JSON.stringify({ ...initial, id })
    const text = (): string => (isResumable ? JSON.stringify({ ...operation(), id }) : first)
    const isRenewed = isResumable || operation.type === 'subscribe'
    if (this.#idlePath !== undefined && !isRenewed) throw needsPage(this.#idlePath)
    const isLogin = !isResumable && operation.type === 'call' && /^(login|register)$/.test(operation.name)
    const caller = isLogin ? undefined : this.#caller
    const pending: Pending = {
      id,
      text,
      operation: initial,
      receiver,
      isRenewed,
      isResumable,
      caller,
      mayReauthenticate: true,
    }
    this.#pending.set(id, pending)
    if (this.status === 'open') this.#transmit(pending)
    else this.#awaitConnection(id, pending)
    return id
  }

  /** Later operations use this token. Undefined makes the client anonymous. */
  setLogin(token: string | undefined): void {
    this.#credentials.replace(token)
    this.#forgetCaller()
    // The socket may have the token of a cookie.
    this.#authenticate()
    for (const sibling of this.#siblings) sibling.setLogin(token)
    for (const listener of this.loginListeners) listener()
  }

  /** Replaces the socket by one that has the page's current cookies. */
  reconnect(): void {
    if (this.status === 'closed' || this.#idlePath !== undefined) return
    this.#forgetCaller()
    for (const previous of this.#previous) previous.close()
    this.#lost('the login has changed', { keepsNode: true })
    for (const sibling of this.#siblings) sibling.reconnect()
    for (const listener of this.loginListeners) listener()
  }

  #tryReconnect(): void {
    const all = [this, ...this.#siblings].flatMap((one) => one.#pending.values().toArray())
    const isBusy = all.some(({ isSent, isRenewed }) => isSent === true && !isRenewed)
    if (this.#credentials.usesCookies && !isBusy) this.reconnect()
  }

  #forgetCaller(): void {
    this.#caller = undefined
    this.#lastCaller = undefined
    this.#lastIdBeforeLogin = this.#lastId
  }

  #awaitConnection(id: number, pending: Pending): void {
    if (pending.isRenewed) return
    const fail = (): void => this.#take(id)?.fail(unreachable(this.#urls.join(', '), this.#problem))
    pending.timer = this.schedule(fail, this.#options.connectTimeoutMs ?? 10_000)
  }

  schedule(run: () => void, delayMs: number): Alarm {
    return this.platform.alarm(this.platform.now() + delayMs, run)
  }

  cancel(id: number): void {
    if (this.#take(id) === undefined) return
    this.#seatMoves.get(id)?.abandon()
    for (const previous of this.#previous) previous.cancel(id)
    this.send({ type: 'cancel', id })
  }

  send(frame: ClientFrame | SendFrame): void {
    const seatMove = 'type' in frame ? undefined : this.#seatMoves.get(frame[0])
    const isForStream = 'count' in frame && this.#pending.get(frame.id)?.isRenewed !== true
    const previous = isForStream ? this.#previousWith(frame.id) : undefined
    if (seatMove !== undefined) seatMove.defer({ send: () => this.send(frame), isSeatMessage: true })
    else if (previous !== undefined) previous.socket.send(JSON.stringify(frame))
    else if (this.status === 'open') this.#socket?.send(JSON.stringify(frame))
  }

  close(): void {
    // This code tells entities that the client has left, and is not about to reconnect.
    this.#dropSocket(1000)
    this.loginListeners.clear()
    for (const [id, { isRenewed, isResumable }] of this.#pending) {
      const receiver = this.#take(id)
      if (!isRenewed || isResumable) receiver?.fail(clientClosed())
    }
    for (const previous of this.#previous) previous.close()
    this.#setStatus('closed')
    for (const sibling of this.#siblings) sibling.close()
  }

  #take(id: number): Receiver | undefined {
    const pending = this.#pending.get(id)
    this.#pending.delete(id)
    pending?.timer?.cancel()
    return pending?.receiver
  }

  #connect(): void {
    const socket = this.platform.openSocket(socketUrl(this.url))
    const ifCurrent = (handle: () => void): void => {
      if (this.#socket === socket) handle()
    }
    this.#socket = socket
    this.#expectWithin(heartbeatMs)
    const opened = (): void => ifCurrent(() => this.#opened())
    const failed = (error: unknown): void => {
      this.#problem = `the token callback failed (${String(error)})`
      ifCurrent(() => this.#lost('there is no token'))
    }
    socket.addEventListener('open', () => {
      const refreshing = this.#credentials.refresh(false)
      if (refreshing === undefined) opened()
      else refreshing.then(opened, failed)
    })
    this.#listen(socket)
  }

  #listen(socket: Socket): void {
    const ifCurrent = (handle: () => void): void => {
      if (this.#socket === socket) handle()
    }
    socket.addEventListener('message', ({ data }) => ifCurrent(() => this.#receive(String(data))))
    socket.addEventListener('error', () => ifCurrent(() => this.#lost('it failed')))
    socket.addEventListener('close', ({ code, reason }) => {
      ifCurrent(() =>
        this.#lost(code === 1009 ? 'a request exceeded the size limit' : reason || `code ${code}`),
      )
    })
  }

  #opened(): void {
    this.#sentToken = undefined
    this.#problem = undefined
    for (const pending of this.#pending.values())
      if (!this.#isOnPrevious(pending) && !this.#seatMoves.has(pending.id)) this.#transmit(pending)
    this.#expectWithin(3 * heartbeatMs)
    this.#setStatus('open')
  }

  /** Begins or abandons a move to another node, as the latest heartbeat says. */
  #steer(isLeaving: boolean): void {
    const home = this.#home
    const isAway = home !== undefined && this.#urls[0]?.href !== home.url.href
    const candidates = (): URL[] => {
      if (home !== undefined) return isLeaving ? [serviceUrl(home.main.url)] : [home.url]
      return this.#urls.length === 1 ? this.#urls : this.otherUrls.map(serviceUrl)
    }
    this.#next?.cancel()
    this.#next =
      (isLeaving || isAway) && this.status === 'open'
        ? new NextSocket(this.platform, candidates, (socket, url) => this.#moveTo(socket, url))
        : undefined
  }

  /** Requests finish on the previous socket. Watches, subscriptions and seats start again on the new one. */
  #moveTo(socket: Socket, url: URL): void {
    for (const move of this.#seatMoves.values()) move.abandon()
    const previous = this.#retire(this.#socket as Socket)
    for (const pending of this.#pending.values()) {
      const { id, operation, isSent, isResumable, isRenewed } = pending
      if (isSent !== true || this.#isOnPrevious(pending)) continue
      if (pending.isSeated === true) this.#moveSeat(pending, previous)
      else if (isResumable) previous.socket.send(JSON.stringify({ type: 'cancel', id }))
      else previous.add(id, actorOf(operation))
      if (isRenewed && !isResumable && pending.overlap?.isOver !== false) pending.overlap = new TopicOverlap()
    }
    const presences = [...this.#pending.values()].filter(
      ({ id, operation }) => operation.type === 'presence' && !this.#seatMoves.has(id),
    )
    const interruption = connectionLost(this.url, 'the client moves to another node')
    if (this.#home === undefined) this.#index = this.#urls.findIndex(({ href }) => href === url.href)
    else this.#urls[0] = url
    this.#socket = socket
    this.#listen(socket)
    // The socket may have the token of a cookie that has been replaced by a login.
    if (!this.#credentials.usesCookies) this.#authenticate()
    this.#opened()
    previous.closeIfUnused()
    for (const { receiver } of presences) receiver.interrupted?.(interruption)
  }

  #moveSeat(pending: Pending, previous: PreviousSocket): void {
    const { id, operation } = pending
    invariant(operation.type === 'presence', 'Only a presence is seated')
    const move = new SeatMove(pathOf({ path: operation.input.type, key: operation.input.key }), {
      join: () => this.#resend(pending),
      deliver: (frame) => this.#deliver(pending, frame),
      ended: () => this.#seatMoves.delete(id),
    })
    pending.isSeated = pending.isSent = false
    previous.add(id, undefined)
    this.#seatMoves.set(id, move)
  }

  /** A fault that would end the seat on the current socket, such as the room's `close`, also ends it here. */
  #previousSeatEnded({ id, receiver }: Pending, fault: Fault): void {
    const move = this.#seatMoves.get(id)
    if (move === undefined) return
    if (isPassing(fault)) return move.previousEnded(() => receiver.interrupted?.(fault))
    this.cancel(id)
    receiver.fail(fault)
  }

  /** Sends an operation that has waited, unless it has ended or has been sent meanwhile. */
  #resend(pending: Pending): void {
    if (this.#pending.has(pending.id) && this.status === 'open' && pending.isSent !== true)
      this.#transmit(pending)
  }

  #retire(socket: Socket): PreviousSocket {
    const stopped = connectionLost(this.url, 'its node has stopped')
    const previous: PreviousSocket = new PreviousSocket(socket, {
      schedule: (run, delayMs) => this.schedule(run, delayMs),
      resend: (id) => {
        const pending = this.#pending.get(id)
        if (pending?.isResumable === true) return this.#previousSeatEnded(pending, stopped)
        if (pending === undefined || pending.isRenewed) return this.#endOverlap(pending)
        if (this.status === 'open') this.#transmit(pending)
        else this.#awaitConnection(id, pending)
      },
      frameOf: (id) => {
        const pending = this.#pending.get(id)
        return pending && this.#frameOf(pending)
      },
      receive: (frame) => {
        const pending = this.#pending.get(frame.id)
        if (pending?.isRenewed !== true) this.#dispatch(frame)
        else if (pending.isResumable && frame.type === 'error')
          this.#previousSeatEnded(pending, Fault.from(frame.error))
        else if (pending.isResumable) this.#seatMoves.get(frame.id)?.fromPrevious(frame)
        else if (frame.type === 'error') this.#endOverlap(pending)
        else if (frame.type === 'data' && pending.overlap?.fromPrevious(frame) !== false)
          pending.receiver.receive(frame)
      },
      closed: (lost) => {
        this.#previous = this.#previous.filter((one) => one !== previous)
        for (const pending of lost.flatMap((id) => this.#pending.get(id) ?? []))
          if (pending.isResumable) this.#previousSeatEnded(pending, stopped)
          else if (pending.isRenewed) this.#endOverlap(pending)
          else this.#take(pending.id)?.fail(stopped)
      },
    })
    this.#previous.push(previous)
    return previous
  }

  #endOverlap(pending: Pending | undefined): void {
    const overlap = pending?.overlap
    if (pending === undefined || overlap === undefined || this.#previousWith(pending.id) !== undefined) return
    for (const frame of overlap.previousEnded()) pending.receiver.receive(frame)
    this.schedule(() => overlap.forgetContents(), keylessRepeatMs)
  }

  #previousWith(id: number): PreviousSocket | undefined {
    return this.#previous.find((previous) => previous.has(id))
  }

  #isOnPrevious({ id, isRenewed }: Pending): boolean {
    return !isRenewed && this.#previousWith(id) !== undefined
  }

  #authenticate(): void {
    this.#sentToken = this.#credentials.token
    for (const socket of [this.#socket, ...this.#previous.map((previous) => previous.socket)])
      if (socket?.readyState === WebSocket.OPEN)
        socket.send(JSON.stringify({ type: 'auth', token: this.#sentToken }))
  }

  #transmit(pending: Pending): void {
    if (this.#sentToken !== this.#credentials.token) this.#authenticate()
    pending.timer?.cancel()
    const isMoving = this.#previous.length + this.#seatMoves.size > 0
    const actor = isMoving ? actorOf(pending.operation) : undefined
    const seatMove = isMoving ? [...this.#seatMoves.values()].find((move) => move.actor === actor) : undefined
    if (seatMove !== undefined) {
      pending.isSent = false
      seatMove.defer({ send: () => this.#resend(pending), isSeatMessage: false })
    } else if (actor !== undefined && this.#previous.some((previous) => previous.holds(pending.id, actor)))
      pending.isSent = false
    else this.#socket?.send(this.#frameOf(pending))
  }

  /** Marks the operation as sent. */
  #frameOf(pending: Pending): string {
    pending.isSent = true
    pending.token = this.#sentToken
    // A topic's messages are the same for all callers.
    const as = pending.isRenewed && !pending.isResumable ? undefined : pending.caller
    return `${pending.text().slice(0, -1)},"as":${JSON.stringify(as ?? null)}}`
  }

  #receive(text: string): void {
    const frame = JSON.parse(text) as ServerFrame
    this.#failures = 0
    if (this.status === 'open') this.#expectWithin(3 * heartbeatMs)
    if (frame.type !== 'heartbeat') return this.#dispatch(frame)
    this.#discover(frame.nodes ?? [])
    if (frame.started === undefined) this.#steer(frame.isLeaving === true)
    else this.#lost('the node has sent its clients away', { started: frame.started })
  }

  #dispatch(frame: ServerFrame & { readonly id: number }): void {
    const pending = this.#pending.get(frame.id)
    if (pending === undefined) return
    if (frame.type === 'data' && pending.overlap?.fromCurrent(frame) === false) return
    if (frame.type === 'subscribed' && pending.overlap !== undefined)
      for (const previous of this.#previous) this.schedule(() => previous.cancel(frame.id), overlapMs)
    if (frame.type === 'caller') return this.#identified(frame.id, pending, frame.caller ?? undefined)
    const seatMove = this.#seatMoves.get(frame.id)
    if (frame.type === 'error') {
      seatMove?.abandon()
      void this.#refused(frame.id, pending, Fault.from(frame.error))
    } else if (seatMove === undefined) this.#deliver(pending, frame)
    else seatMove.fromCurrent(frame)
  }

  #deliver(pending: Pending, frame: ServerFrame): void {
    if (!this.#pending.has(pending.id)) return
    if (frame.type === 'result') this.#take(pending.id)
    if (frame.type === 'subscribed') pending.isSeated = frame.isConnection === true
    // Any other operation has now had an effect, which must not be repeated.
    pending.mayReauthenticate = pending.isRenewed
    pending.receiver.receive(frame)
  }

  #identified(id: number, pending: Pending, caller: string | undefined): void {
    pending.caller ??= caller
    if (id <= this.#lastIdBeforeLogin) return
    const previous = this.#lastCaller
    this.#caller = caller
    // An expired token may be renewed for the same user.
    if (caller === undefined) return
    this.#lastCaller = caller
    if (previous !== undefined && previous !== caller) for (const listener of this.loginListeners) listener()
  }

  #discover(nodes: readonly string[]): void {
    if (!this.#discovers) return
    this.#index %= this.#urls.length
    for (const url of nodes.map(serviceUrl))
      if (!this.#urls.some(({ href }) => href === url.href)) this.#urls.push(url)
  }

  /** Sends an operation again after a passing fault or with a newer token, or fails it. */
  async #refused(id: number, pending: Pending, fault: Fault): Promise<void> {
    const resend = (): void => this.#resend(pending)
    const resumeLater = (cause: Fault): void => {
      pending.timer = this.schedule(resend, resumeDelayMs * (0.5 + this.platform.random()))
      if (this.#pending.has(id)) pending.receiver.interrupted?.(cause)
    }
    pending.isSeated = pending.isSent = false
    if (pending.isRenewed && isPassing(fault)) return resumeLater(fault)
    if (fault.code !== 'auth-required' || !pending.mayReauthenticate) return this.#take(id)?.fail(fault)
    const { cookieLogin } = this
    if (cookieLogin !== undefined && !pending.isRenewed && this.#caller === undefined) {
      pending.mayReauthenticate = false
      // If the check replaces the socket, the new one sends the request again.
      const socket = this.#socket
      this.#awaitConnection(id, pending)
      await cookieLogin.check()
      return socket === this.#socket ? this.#take(id)?.fail(fault) : undefined
    }
    try {
      if (pending.token === this.#credentials.token) await this.#credentials.refresh(true)
    } catch (error) {
      const cause = Fault.wrap(error, 'token-unavailable', 'Cannot get a token')
      return pending.isRenewed ? resumeLater(cause) : this.#take(id)?.fail(cause)
    }
    if (pending.token === this.#credentials.token) return this.#take(id)?.fail(fault)
    pending.mayReauthenticate = false
    resend()
  }

  #expectWithin(ms: number): void {
    this.#timer?.cancel()
    this.#timer = this.schedule(() => this.#lost(`no heartbeat for ${ms} ms`), ms)
  }

  /** @param started if the node has said so, the only operations that it has started; the others are sent again */
  #lost(
    reason: string,
    {
      keepsNode = false,
      started,
    }: { readonly keepsNode?: boolean; readonly started?: readonly number[] } = {},
  ): void {
    const fault = connectionLost(this.url, reason)
    const cause = this.status === 'open' ? fault : unreachable(this.url, this.#problem)
    // A request that was refused for its login waits for the socket that replaces this one.
    const own = [...this.#pending].filter(([, pending]) => !this.#isOnPrevious(pending))
    const ended = own.filter(
      ([, { isRenewed, isSent }]) => isRenewed || (keepsNode ? isSent === true : this.status === 'open'),
    )
    this.#dropSocket()
    if (!keepsNode) this.#index++
    // A sibling's unstarted requests cannot wait for its own node to return.
    if (this.#home !== undefined && (started !== undefined || this.#urls[0]?.href !== this.#home.url.href))
      this.#urls[0] = serviceUrl(this.#home.main.url)
    const rounds = Math.floor(this.#failures++ / this.#urls.length)
    const delayMs = Math.min(reconnectDelayMsMax, 100 * 2 ** rounds) * (0.5 + this.platform.random() / 2)
    this.#timer = this.schedule(() => this.#connect(), delayMs)
    this.#setStatus('connecting')
    for (const move of this.#seatMoves.values()) move.abandon()
    for (const [id, pending] of ended) {
      if (!this.#pending.has(id)) continue
      pending.isSeated = false
      if (pending.isRenewed) pending.receiver.interrupted?.(cause)
      else if (started?.includes(id) === false) this.#awaitConnection(id, pending)
      else this.#take(id)?.fail(fault)
    }
  }

  #dropSocket(code?: number): void {
    const socket = this.#socket
    this.#socket = undefined
    this.#timer?.cancel()
    this.#next?.cancel()
    socket?.close(code)
  }

  #setStatus(status: ClientStatus): void {
    if (this.status === status) return
    this.status = status
    for (const listener of this.listeners) listener(status)
  }
}

function actorOf(operation: Operation): string | undefined {
  const isMessage = operation.type === 'ask' || operation.type === 'tell' || operation.type === 'ask-stream'
  return isMessage ? pathOf(operation.input) : undefined
}

function isPassing(fault: Fault): boolean {
  return hasTrait(fault, 'resumable') || mayRetry(fault)
}

function connectionLost(url: string, reason: string): Fault {
  return new Fault('connection-lost', `The connection to ${url} was lost: ${reason}`, {
    hint: 'The request may have taken effect. Retry it if that is safe, or use an idempotency key.',
    outcome: 'unknown',
  })
}

function isPath(url: string): boolean {
  return /^\/(?!\/)/.test(url)
}

/** @throws {Fault} `url-invalid` */
function pageUrl(path: string, location: { origin: string } | undefined): string {
  if (location === undefined) throw needsPage(path)
  return `${location.origin}${path}`
}

function needsPage(path: string): Fault {
  return new Fault('url-invalid', `Cannot connect to "${path}": a path works only in a browser`, {
    hint: 'Pass a whole URL. To render a page on the server, read through the result of service.mount().',
  })
}

/** Reads a service's base URL. `HOST:PORT` means HTTP. @throws {Fault} `url-invalid` */
export function serviceUrl(text: string): URL {
  const url = URL.parse(text.includes('://') ? text.replace(/^ws/, 'http') : `http://${text}`)
  if (url !== null && /^https?:$/.test(url.protocol))
    return new URL(url.pathname.replace(/\/?$/, '/'), url.origin)
  throw new Fault('url-invalid', `Cannot connect to "${text}": it is not an HTTP URL`, {
    hint: 'Pass the URL that "troupe serve" printed, such as http://127.0.0.1:7400.',
  })
}

export function unreachable(url: string, reason: string = 'no connection could be opened'): Fault {
  return new Fault('service-unreachable', `Cannot reach ${url}: ${reason}`, {
    hint: 'Check the URL, and that "troupe serve" is running there.',
  })
}

function clientClosed(): Fault {
  return new Fault('client-closed', 'Cannot complete the request: the client is closed', {
    hint: 'Call connect() again.',
    outcome: 'unknown',
  })
}
