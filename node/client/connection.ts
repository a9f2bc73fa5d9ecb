// Chooses a node, keeps a socket to it, and passes frames, losses and moves to the open operations.
import { Author } from './operations/author.ts'
import { heartbeatMs } from './protocol.ts'
import { CookieLogin } from './cookie-login.ts'
import { Credentials } from './credentials.ts'
import { openNextSocket } from './next-socket.ts'
import { Request } from './operations/request.ts'
import { Seat } from './operations/seat.ts'
import { Subscription } from './operations/subscription.ts'
import { Watch } from './operations/watch.ts'
import { systemPlatform } from './platform.ts'
import { PreviousSocket } from './previous-socket.ts'
import { ServiceSocket } from './service-socket.ts'
import {
  clientClosed,
  connectionLost,
  isPath,
  needsPage,
  pageUrl,
  serviceUrl,
  unreachable,
} from './service-urls.ts'
import type { Alarm } from '../../runtime/contracts/clock.ts'
import type { Fault } from '../../runtime/faults/fault.ts'
import type { TokenCallback } from './credentials.ts'
import type { Carrier, OpenOperation, Receiver } from './operations/open-operation.ts'
import type { SeatMove } from './operations/seat-move.ts'
import type { Platform } from './platform.ts'
import type { ClientFrame, Operation, SendFrame, ServerFrame } from './protocol.ts'
import type { SocketListener } from './service-socket.ts'
import type { UnusedCookies } from './operations/author.ts'

export type ClientStatus = 'connecting' | 'open' | 'closed'

export interface ConnectOptions {
  /** A bearer token, or a function that returns a current one. Without one, a browser's session cookie is used. */
  readonly token?: string | TokenCallback | undefined
  /** How long a request waits for a connection, in milliseconds; default 10,000. */
  readonly connectTimeoutMs?: number
  /**
   * With several URLs, whether an entity's messages go to the one whose node owns it; default true. Everything else
   * uses the main connection, which `status` and `url` describe. So do messages whose owner is not among the URLs, has
   * not answered for three seconds, or does not recognize the caller. To keep the order, an entity stays on its socket
   * until its last message has a reply: one that is only told stays where its first message went.
   */
  readonly sendsToOwner?: boolean
  /** @internal */
  readonly platform?: Platform
}

/** The longest pause between a client's connection attempts. */
const reconnectDelayMsMax = 2_000

export class Connection implements Carrier {
  status: ClientStatus = 'connecting'
  readonly listeners: Set<(status: ClientStatus) => void> = new Set()
  /** Called when the client has logged in or out, or its cookie or token has become somebody else's. */
  readonly loginListeners: Set<() => void> = new Set()
  /** Called when a room has admitted one of the client's presences. */
  readonly seatListeners: Set<() => void> = new Set()
  readonly platform: Platform
  readonly credentials: Credentials
  readonly #cookieLogin: CookieLogin | undefined
  readonly #urls: URL[]
  /** Set if the address is a path and there is no page, as in server rendering. Nothing is opened or scheduled then. */
  readonly #idlePath: string | undefined
  /** Whether it adds the nodes that the server names. */
  readonly #discovers: boolean
  readonly #options: ConnectOptions
  readonly #operations = new Map<number, OpenOperation>()
  readonly #siblings: Connection[] = []
  /** Of a sibling: its own node, to which it returns, and the connection whose node stands in while that restarts. */
  #home: { readonly url: URL; readonly main: Connection } | undefined
  socket: ServiceSocket | undefined
  previous: readonly PreviousSocket[] = []
  /** By the id of the presence. */
  readonly seatMoves: Map<number, SeatMove> = new Map()
  readonly #listener: SocketListener = {
    receive: (frame) => this.#receive(frame),
    lost: (reason) => this.#lost(reason),
  }
  #cancelMove: (() => void) | undefined
  #reconnection: Alarm | undefined
  /** The token that the server has for the current socket. */
  sentToken: string | undefined
  /** Why the last attempt to connect failed, if the network is not the reason. */
  #problem: string | undefined
  /** Who the server says that this client is. */
  #caller: string | undefined
  #lastCaller: string | undefined
  /** The user of the page's cookies, until the server has named the caller of an operation. */
  #greetedCaller: string | undefined
  unusedCookies: UnusedCookies | undefined
  /** Whether an earlier login of this client was somebody's. */
  #hadUser = false
  /** Attempts in a row that have used up their time to open a socket. */
  #slowOpens = 0
  readonly #stopWaking: (() => void) | undefined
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
    this.credentials = credentials
    const { isSignedIn } = this.platform
    this.#cookieLogin =
      isSignedIn &&
      new CookieLogin({
        isSignedIn: () => isSignedIn(this.url),
        tryReconnect: () => this.#tryReconnect(),
        schedule: (run, delayMs) => this.schedule(run, delayMs),
      })
    if (this.#idlePath !== undefined) return
    this.#connect()
    this.#stopWaking = this.platform.onWake?.(() => this.#check())
  }

  #check(): void {
    if (this.socket !== undefined) return this.socket.check()
    this.#reconnection?.cancel()
    this.#connect()
  }

  /** The current user, for something that takes several operations. */
  author(): Author {
    return new Author(
      { caller: this.#caller ?? this.#greetedCaller, token: this.credentials.token },
      this.unusedCookies,
    )
  }

  /** While the caller is unknown, only a client that has had no user before assumes that a page's data is its user's. */
  mayBe(user: string): boolean {
    const known = this.#lastCaller ?? this.#greetedCaller
    return known === undefined ? !this.#hadUser : known === user
  }

  /** Present in a page whose cookies say who the caller is. */
  get cookieLogin(): CookieLogin | undefined {
    return this.credentials.usesCookies ? this.#cookieLogin : undefined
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
    const sibling = new Connection([url], this.#options, this.credentials)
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
    const open = this.#create(operation, receiver)
    this.#operations.set(open.id, open)
    open.send()
    return open.id
  }

  #create(operation: Operation | (() => Operation), receiver: Receiver): OpenOperation {
    if (typeof operation === 'function') {
      const first = operation()
      return first.type === 'presence'
        ? new Seat(this, operation, receiver, first.input)
        : new Watch(this, operation, receiver)
    }
    if (operation.type === 'subscribe') return new Subscription(this, () => operation, receiver)
    if (this.#idlePath !== undefined) throw needsPage(this.#idlePath)
    return new Request(this, operation, receiver)
  }

  nextId(): number {
    return ++this.#lastId
  }

  find(id: number): OpenOperation | undefined {
    return this.#operations.get(id)
  }

  /** Returns whether it was open. */
  remove(id: number): boolean {
    this.find(id)?.timer?.cancel()
    return this.#operations.delete(id)
  }

  /** Later operations use this token. Undefined makes the client anonymous. */
  setLogin(token: string | undefined): void {
    this.#forgetCaller()
    this.credentials.replace(token)
    // The socket may have the token of a cookie.
    this.#authenticate()
    for (const sibling of this.#siblings) sibling.setLogin(token)
    for (const listener of this.loginListeners) listener()
  }

  /** Replaces the socket by one that has the page's current cookies. */
  reconnect(): void {
    if (this.status === 'closed' || this.#idlePath !== undefined) return
    this.#forgetCaller()
    if (this.credentials.usesCookies) this.unusedCookies = { isReplaced: false }
    for (const previous of this.previous) previous.close()
    this.#lost('the login has changed', { keepsNode: true })
    for (const sibling of this.#siblings) sibling.reconnect()
    for (const listener of this.loginListeners) listener()
  }

  #tryReconnect(): void {
    const all = [this, ...this.#siblings].flatMap((one) => Array.from(one.#operations.values()))
    const isBusy = all.some((one) => one instanceof Request && one.isSent)
    if (!this.credentials.usesCookies || isBusy || this.unusedCookies !== undefined) return
    this.reconnect()
    // The page may yet announce this same sign-in.
    for (const one of [this, ...this.#siblings]) one.unusedCookies = undefined
  }

  #forgetCaller(): void {
    if (this.unusedCookies !== undefined) this.unusedCookies.isReplaced = true
    this.unusedCookies = undefined
    this.#hadUser ||= (this.#lastCaller ?? this.#greetedCaller ?? this.credentials.token) !== undefined
    this.#greetedCaller = undefined
    this.#caller = undefined
    this.#lastCaller = undefined
    this.#lastIdBeforeLogin = this.#lastId
  }

  /** Cancel the alarm once the client is connected. */
  ifUnreachable(fail: (fault: Fault) => void): Alarm {
    return this.schedule(
      () => fail(unreachable(this.#urls.join(', '), this.#problem)),
      this.#options.connectTimeoutMs ?? 10_000,
    )
  }

  schedule(run: () => void, delayMs: number): Alarm {
    return this.platform.alarm(this.platform.now() + delayMs, run)
  }

  cancel(id: number): void {
    if (!this.remove(id)) return
    this.seatMoves.get(id)?.abandon()
    for (const previous of this.previous) previous.cancel(id)
    this.write({ type: 'cancel', id })
  }

  /** Sends a further frame of an open operation. */
  send(frame: (ClientFrame & { readonly id: number }) | SendFrame): void {
    this.find('id' in frame ? frame.id : frame[0])?.sendFollowing(frame)
  }

  write(frame: ClientFrame | SendFrame): void {
    if (this.status === 'open') this.socket?.send(frame)
  }

  close(): void {
    // This code tells entities that the client has left, and is not about to reconnect.
    this.#dropSocket(1000)
    this.#stopWaking?.()
    this.loginListeners.clear()
    for (const operation of this.#operations.values()) operation.fail(clientClosed())
    for (const previous of this.previous) previous.close()
    this.#setStatus('closed')
    for (const sibling of this.#siblings) sibling.close()
  }

  #connect(): void {
    const opened = (): void => (socket.phase === 'closed' ? undefined : this.#opened())
    const failed = (error: unknown): void => {
      this.#problem = `the token callback failed (${String(error)})`
      socket.lose('there is no token')
    }
    const connected = (): void => {
      const refreshing = this.credentials.refresh(false)
      if (refreshing === undefined) opened()
      else refreshing.then(opened, failed)
    }
    // A handshake on a slow link gets more time, once every node has missed the usual limit twice.
    const openMs = heartbeatMs * (this.#slowOpens < 2 * this.#urls.length ? 1 : 3)
    const slowMs = this.platform.now() + openMs / 2
    const lost = (reason: string): void => {
      this.#slowOpens = this.platform.now() > slowMs ? this.#slowOpens + 1 : 0
      this.#lost(reason)
    }
    const socket = new ServiceSocket(
      this.platform,
      this.url,
      { ...this.#listener, connected, lost },
      { openMs },
    )
    this.socket = socket
  }

  #opened(): void {
    this.unusedCookies = undefined
    this.sentToken = undefined
    this.#problem = undefined
    this.#slowOpens = 0
    for (const operation of this.#operations.values()) operation.resume()
    this.socket?.use(this.#listener)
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
    this.#cancelMove?.()
    this.#cancelMove =
      (isLeaving || isAway) && this.status === 'open'
        ? openNextSocket(this.platform, candidates, (socket, url) => this.#moveTo(socket, url))
        : undefined
  }

  /** Requests finish on the previous socket. Watches, subscriptions and seats start again on the new one. */
  #moveTo(socket: ServiceSocket, url: URL): void {
    for (const move of this.seatMoves.values()) move.abandon()
    const previous: PreviousSocket = new PreviousSocket(this.socket as ServiceSocket, {
      schedule: (run, delayMs) => this.schedule(run, delayMs),
      find: (id) => this.find(id),
      closed: () => (this.previous = this.previous.filter((one) => one !== previous)),
      lossFault: connectionLost(this.url, 'its node has stopped'),
    })
    this.previous = [...this.previous, previous]
    const operations = [...this.#operations.values()]
    for (const operation of operations) if (operation.isSent) operation.move(previous)
    const interruption = connectionLost(this.url, 'the client moves to another node')
    if (this.#home === undefined) this.#index = this.#urls.findIndex(({ href }) => href === url.href)
    else this.#urls[0] = url
    this.socket = socket
    // The socket may have the token of a cookie that has been replaced by a login.
    if (!this.credentials.usesCookies) this.#authenticate()
    this.#opened()
    previous.closeIfUnused()
    for (const operation of operations) if (operation instanceof Seat) operation.moved(interruption)
  }

  #authenticate(): void {
    this.sentToken = this.credentials.token
    for (const { socket } of [this, ...this.previous]) socket?.send({ type: 'auth', token: this.sentToken })
  }

  /** During a move, a message waits for those that its receiver gets through the previous socket. */
  transmit(operation: OpenOperation): void {
    if (this.sentToken !== this.credentials.token) this.#authenticate()
    operation.timer?.cancel()
    operation.isSent = false
    const isMoving = this.previous.length + this.seatMoves.size > 0
    const actor = isMoving && operation instanceof Request ? operation.actor : undefined
    if (actor !== undefined) {
      const seatMove = [...this.seatMoves.values()].find((move) => move.actor === actor)
      if (seatMove !== undefined)
        return seatMove.defer({ send: () => operation.resend(), isSeatMessage: false })
      if (this.previous.some((previous) => previous.holds(operation.id, actor))) return
    }
    this.socket?.send(operation.takeFrame())
  }

  #receive(frame: ServerFrame): void {
    if (frame.type === 'heartbeat' && frame.greeting !== undefined)
      return this.#greeted(frame.greeting.caller)
    this.#failures = 0
    if (frame.type !== 'heartbeat') return this.find(frame.id)?.receive(frame)
    this.#discover(frame.nodes ?? [])
    if (frame.started === undefined) this.#steer(frame.isLeaving === true)
    else this.#lost('the node has sent its clients away', { started: frame.started })
  }

  #greeted(caller: string | undefined): void {
    if (this.credentials.usesCookies) this.#greetedCaller = caller
  }

  /** The server has said for whom it runs an operation. */
  identified(id: number, caller: string | undefined): void {
    if (id <= this.#lastIdBeforeLogin) return
    const previous = this.#lastCaller
    this.#caller = caller
    this.#greetedCaller = undefined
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

  /** @param started if the node has said so, the only operations that it has started; the others are sent again */
  #lost(
    reason: string,
    {
      keepsNode = false,
      started,
    }: { readonly keepsNode?: boolean; readonly started?: readonly number[] } = {},
  ): void {
    const fault = connectionLost(this.url, reason)
    const wasOpen = this.status === 'open'
    const cause = wasOpen ? fault : unreachable(this.url, this.#problem)
    const operations = [...this.#operations.values()]
    this.#dropSocket()
    if (!keepsNode) this.#index++
    // A sibling's unstarted requests cannot wait for its own node to return.
    if (this.#home !== undefined && (started !== undefined || this.#urls[0]?.href !== this.#home.url.href))
      this.#urls[0] = serviceUrl(this.#home.main.url)
    const rounds = Math.floor(this.#failures++ / this.#urls.length)
    const delayMs = Math.min(reconnectDelayMsMax, 100 * 2 ** rounds) * (0.5 + this.platform.random() / 2)
    this.#reconnection = this.schedule(() => this.#connect(), delayMs)
    this.#setStatus('connecting')
    for (const move of this.seatMoves.values()) move.abandon()
    for (const operation of operations)
      if (this.#operations.has(operation.id))
        operation.lost({ fault, cause, wasOpen, isReplaced: keepsNode, started })
  }

  #dropSocket(code?: number): void {
    const socket = this.socket
    this.socket = undefined
    this.#reconnection?.cancel()
    this.#cancelMove?.()
    socket?.close(code)
  }

  #setStatus(status: ClientStatus): void {
    if (this.status === status) return
    this.status = status
    for (const listener of this.listeners) listener(status)
  }
}
