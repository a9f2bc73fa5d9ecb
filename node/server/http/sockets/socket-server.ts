// Accepts WebSocket upgrades for the API and for apps' own endpoints, and drops dead and slow clients.
import { WebSocketServer } from 'ws'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { logOf } from '../../../apps/apps.ts'
import { heartbeatMs, movingQuery, partsQuery, socketPath } from '../../../client/protocol.ts'
import { requestInvalid, serviceUnavailable } from '../fault-status.ts'
import { limitFrames, limitValues } from '../limits/frame-limits.ts'
import { bodyBytesMaxDefault } from '../http-options.ts'
import { socketBufferBytesMax } from './socket-output.ts'
import { SocketSession } from './socket-session.ts'
import { acceptSocket } from './socket-endpoints.ts'
import { PeriodicCalls } from './periodic-calls.ts'
import { mountedRequests } from '../mount/mounted-requests.ts'
import { writeDirectly } from '../../../platform/websocket-frames.ts'
import { refuseUpgrade } from '../listener.ts'
import type { IncomingMessage } from 'node:http'
import type { WebSocket } from 'ws'
import type { HttpContext } from '../http-context.ts'

/** Open WebSockets of one node. */
export const socketsMaxDefault = 10_000
/** Unanswered pings after which a WebSocket is closed. */
const missedPingsMax = 12
/** Heartbeat frames keep the API's sockets open, so one that has answered skips this many pings. */
const skippedPings = 2

export class SocketServer {
  /** Clients that were disconnected for reading too slowly. */
  dropped = 0
  readonly #context: HttpContext
  readonly #server: WebSocketServer
  readonly #heartbeats: PeriodicCalls
  readonly #protocols = new WeakMap<IncomingMessage, string>()

  constructor(context: HttpContext) {
    const { listener, options } = context
    this.#context = context
    this.#heartbeats = new PeriodicCalls(context.node.runtime.host.clock, heartbeatMs)
    this.#server = new WebSocketServer({
      noServer: true,
      handleProtocols: ([first], request) => this.#protocols.get(request) ?? first ?? false,
      maxPayload: options.bodyBytesMax ?? bodyBytesMaxDefault,
    })
    listener.onSlowClient = (unsentBytes) => this.#reportSlow(unsentBytes)
    listener.serveUpgrades((request, connection, head) => {
      this.#route(request)
        .then((open) => {
          this.#checkCount()
          return this.#server.handleUpgrade(request, connection, head, (socket) => {
            writeDirectly(socket, connection)
            open(socket)
          })
        })
        .catch((error: unknown) => refuseUpgrade(connection, context.report(error)))
    })
  }

  get count(): number {
    return this.#server.clients.size
  }

  close(): void {
    this.#server.close()
    for (const socket of this.#server.clients) {
      socket.close(1001, 'the node is stopping')
      setTimeout(() => socket.terminate(), 1_000).unref()
    }
  }

  /** Checks an upgrade request and returns the handler of its socket. */
  async #route(request: IncomingMessage): Promise<(socket: WebSocket) => void> {
    const { guard, authenticator, listener, tokenOf } = this.#context
    listener.stopping.throwIfAborted()
    guard.checkSource(request)
    const url = URL.parse(request.url ?? '', listener.url)
    if (url === null) throw requestInvalid('its URL is malformed')
    const { clients } = this.#context
    if (listener.phase === 'leaving') throw serviceUnavailable('stopping')
    if (url.pathname === socketPath) {
      if (url.searchParams.has(movingQuery) && clients?.welcomesMoves === false)
        throw serviceUnavailable('not ready')
      const caller = await authenticator.authenticate(tokenOf(request), request)
      guard.checkRate(caller, request)
      return (socket) => {
        const session = this.#openApi(socket, request)
        if (url.searchParams.has(partsQuery)) session.greet(caller)
      }
    }
    const { caller, protocol, open } = await acceptSocket(this.#context, request, url)
    if (protocol !== undefined) this.#protocols.set(request, protocol)
    return (socket) => {
      limitFrames(socket, request.socket, () => Promise.resolve(caller.kind === 'anonymous'))
      limitValues(socket)
      this.#monitor(socket)
      open(socket)
    }
  }

  /** @throws {Fault} `sockets-full` */
  #checkCount(): void {
    const { socketsMax = socketsMaxDefault } = this.#context.options
    if (this.count < socketsMax) return
    throw new Fault('sockets-full', `Cannot open more than ${socketsMax} WebSockets`, {
      hint: 'Use another node, or raise --sockets-max.',
    })
  }

  #openApi(socket: WebSocket, request: IncomingMessage): SocketSession {
    const session = new SocketSession(socket, request, this.#context, () => this.#dropSlow(socket))
    session.listen()
    dropHeaders(request)
    limitFrames(socket, request.socket, () => session.isAnonymous())
    // Browsers cannot see pings, so the API also sends a frame.
    const { nodeUrls, clients } = this.#context
    // On a slow link, a pong may wait behind a large frame in either direction.
    request.socket.on(
      'data',
      this.#monitor(socket, () => session.beat()),
    )
    if (nodeUrls !== undefined) session.beat()
    clients?.sessions.add(session)
    socket.on('close', () => clients?.sessions.delete(session))
    return session
  }

  /** Returns a function that counts as a pong. */
  #monitor(socket: WebSocket, onHeartbeat?: () => void): () => void {
    const answered = onHeartbeat === undefined ? 0 : -skippedPings
    let missedPings = answered
    const stop = this.#heartbeats.add(() => {
      if (socket.bufferedAmount > socketBufferBytesMax) this.#dropSlow(socket)
      else if (++missedPings > missedPingsMax) socket.terminate()
      else if (missedPings > 0) socket.ping()
      onHeartbeat?.()
    })
    const heard = (): void => void (missedPings = answered)
    socket.on('pong', heard)
    socket.on('close', stop)
    // `ws` has already closed the socket with a code that names the protocol error.
    socket.on('error', () => undefined)
    return heard
  }

  #dropSlow(socket: WebSocket): void {
    this.#reportSlow(socket.bufferedAmount)
    socket.terminate()
  }

  #reportSlow(unsentBytes: number): void {
    this.dropped++
    logOf(this.#context.node, 'http').warn(`Dropped a slow client with ${unsentBytes} unsent bytes`)
  }
}

/** An open socket needs only the headers that say where it is from. A mount's request belongs to the host's own code. */
function dropHeaders(request: IncomingMessage): void {
  if (mountedRequests.has(request)) return
  const kept = Object.entries(request.headers).filter(([name]) =>
    /^(?:host|origin|x-forwarded-.*)$/.test(name),
  )
  request.rawHeaders = []
  request.headers = Object.fromEntries(kept)
}
