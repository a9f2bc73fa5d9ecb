// Owns the listening socket. It is bound before the node starts and until it has drained, so that probes are answered.
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { STATUS_CODES, createServer } from 'node:http'
import { isIP, Server as NetServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { Fault } from '../../../runtime/faults/fault.ts'
import { tunnelPath } from '../../../transports/libp2p/websocket/tunnel-endpoint.ts'
import { RequestGate } from '../../cluster/shutdown/request-gate.ts'
import { serviceUnavailable, statusOf } from './fault-status.ts'
import { headersMsMax, keepAliveMs, listenAddress, proxyHopsOf, urlOf } from './http-options.ts'
import { mountedRequests } from './mount/mounted-requests.ts'
import { backlogEmptied } from './accept-backlog.ts'
import { RequestQueue } from './limits/request-queue.ts'
import { addressOf } from './limits/request-guard.ts'
import { memoryRefusal } from '../../platform/memory/memory-budget.ts'
import { processConnectionCap } from './limits/connection-cap.ts'
import { Reservation } from './limits/request-memory.ts'
import { countOutput } from './limits/unsent-output.ts'
import type { IncomingMessage, RequestListener, Server, ServerResponse } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { TunnelUpgrade } from '../../../transports/libp2p/websocket/tunnel-endpoint.ts'
import type { HttpOptions } from './http-options.ts'

/** How long a request waits for a node that is starting, if the node has a stop timeout. */
export const startWaitMsMax = 30_000
/** Requests that wait for a starting node. Further ones are refused with 503. */
export const startWaitingMax = 4_096

/** Time for the request on a connection that was accepted just before the port closed. */
const lastRequestsMs = 100
/** What a request is counted as before its body is read. */
const headBytesUsual = 512
const readinessPaths: ReadonlySet<string | undefined> = new Set(['/readyz', '/health'])
const unqueuedPaths: ReadonlySet<string | undefined> = new Set([...readinessPaths, '/livez', '/metrics'])

const serverOptions = {
  keepAliveTimeout: keepAliveMs,
  headersTimeout: headersMsMax,
  requestTimeout: 120_000,
  shouldUpgradeCallback: isWebSocket,
}

/** Some clients offer an upgrade to HTTP/2 with ordinary requests. */
export function isWebSocket({ headers }: IncomingMessage): boolean {
  return headers.upgrade?.toLowerCase() === 'websocket'
}

type UpgradeListener = (request: IncomingMessage, connection: Duplex, head: Buffer) => void

export class Listener extends RequestGate {
  readonly server: Server
  readonly queue: RequestQueue | undefined = new RequestQueue()
  /** Called for each client that the memory budget disconnects. */
  onSlowClient: (unsentBytes: number) => void = () => {}
  readonly #connections = processConnectionCap()
  readonly #options: HttpOptions
  readonly #forwardedFrom: AddressInfo | undefined
  /** It outlasts the port. */
  #lastAddress: AddressInfo | undefined
  #handler: RequestListener | undefined
  /** While the node starts: continues each request that waits for it. */
  #waiting: Set<() => void> | undefined
  #upgrades: UpgradeListener | undefined
  #tunnels: ((upgrade: TunnelUpgrade) => void) | undefined

  private constructor(server: Server, options: HttpOptions, forwardedFrom: AddressInfo | undefined) {
    super(serviceUnavailable('stopping'))
    this.server = server
    this.#options = options
    this.#forwardedFrom = forwardedFrom
    server.on('connection', (socket: Socket) => this.#connections.accepted(socket))
    server.on('request', (request, response) => this.handle(request, response))
    server.on('upgrade', (request, connection, head) => this.upgrade(request, connection, head))
  }

  /**
   * @param forwardedFrom the address that clients use, if another process hands over its connections
   * @throws {Fault} `address-invalid` `address-unusable` `tls-required` `tls-invalid`
   */
  static async open(options: HttpOptions, forwardedFrom?: AddressInfo): Promise<Listener> {
    const listener = new Listener(await serverFor(options), options, forwardedFrom)
    await bindAddress(listener.server, options)
    return listener
  }

  /** The URL, unless a proxy or a wildcard address hides how other machines reach this node. */
  get publicUrl(): string | undefined {
    const { tlsCert, allowedHosts = [] } = this.#options
    const isWildcard = ['0.0.0.0', '::'].includes((this.#forwardedFrom ?? this.#address).address)
    const isNamed = tlsCert !== undefined && allowedHosts.length > 0
    return proxyHopsOf(this.#options) > 0 || (isWildcard && !isNamed) ? undefined : this.url
  }

  get url(): string {
    return urlOf(this.#forwardedFrom ?? this.#address, this.#options)
  }

  get #address(): AddressInfo {
    return this.#lastAddress ?? (this.server.address() as AddressInfo)
  }

  /** Lets requests wait for the start. A proxy without health checks would pass a refusal on to its client. */
  holdRequests(): void {
    this.#waiting ??= new Set()
  }

  /** Serves the waiting requests, or refuses them if there is no handler yet. */
  releaseRequests(): void {
    const waiting = this.#waiting ?? []
    this.#waiting = undefined
    for (const proceed of waiting) proceed()
  }

  serve(handler: RequestListener): void {
    this.#handler = handler
  }

  serveUpgrades(handler: UpgradeListener): void {
    this.#upgrades = handler
  }

  /** Other nodes connect while this one starts and drains, when the API is not served. */
  serveTunnels(accept: (upgrade: TunnelUpgrade) => void): void {
    this.#tunnels = accept
  }

  /** Closes the port. A proxy sends any request elsewhere after a refused connection, but no POST after a 503. */
  async stopAccepting(): Promise<void> {
    this.#lastAddress = this.#address
    await backlogEmptied(this.server)
    // The HTTP server's own method would also close the connections whose request is on its way.
    NetServer.prototype.close.call(this.server)
    await sleep(lastRequestsMs)
    this.server.closeIdleConnections()
  }

  close(): void {
    this.releaseRequests()
    this.server.close()
    this.server.closeAllConnections()
  }

  upgrade(request: IncomingMessage, connection: Duplex, head: Buffer): void {
    connection.on('error', () => connection.destroy())
    if (request.url === tunnelPath && this.#tunnels !== undefined && !mountedRequests.has(request)) {
      const address = addressOf(request, this.#options) ?? ''
      this.#connections.exempt(request.socket)
      this.#tunnels({ request, connection, head, from: isIP(address) === 0 ? '0.0.0.0' : address })
    } else if (!this.#admit(request)) refuseUpgrade(connection, this.#connections.refusal())
    else if (this.#upgrades !== undefined) this.#upgrades(request, connection, head)
    else
      connection.end('HTTP/1.1 503 Service Unavailable\r\nretry-after: 1\r\n\r\n', () => connection.destroy())
  }

  handle(request: IncomingMessage, response: ServerResponse): void {
    // A pipelined request gets the socket after the previous response. Running it earlier could reorder their effects.
    if (response.socket === null) {
      response.once('socket', () => queueMicrotask(() => this.handle(request, response)))
      return
    }
    if (!this.#admit(request)) {
      response.setHeader('connection', 'close')
      if (!unqueuedPaths.has(request.url)) return refuse(response, this.#connections.refusal())
    }
    const waiting = unqueuedPaths.has(request.url) ? undefined : this.#waiting
    if (waiting === undefined || waiting.size >= startWaitingMax) return this.#answer(request, response)
    const proceed = (): void => {
      clearTimeout(timer)
      waiting.delete(proceed)
      if (!response.destroyed) this.#answer(request, response)
    }
    const timer = setTimeout(proceed, startWaitMsMax)
    waiting.add(proceed)
  }

  /** Returns false if there are too many connections. */
  #admit({ socket }: IncomingMessage): boolean {
    countOutput(socket, this.#slowClientDropped)
    return this.#connections.admit(socket)
  }

  readonly #slowClientDropped = (unsentBytes: number): void => this.onSlowClient(unsentBytes)

  #answer(request: IncomingMessage, response: ServerResponse): void {
    const handler = this.stopping.aborted ? undefined : this.#handler
    const isLeaving = this.phase !== 'serving'
    if (handler === undefined || isLeaving) response.setHeader('connection', 'close')
    if (handler === undefined || (isLeaving && readinessPaths.has(request.url))) {
      const status = isLeaving ? 'stopping' : 'starting'
      if (request.url === '/livez') respond(response, 200, { status: 'ok' })
      else respond(response, 503, { status, error: serviceUnavailable(status) })
      return
    }
    const { counts } = this
    const memory = new Reservation()
    counts.active++
    response.on('close', () => {
      memory.release()
      const digit = Math.floor(response.statusCode / 100)
      counts.active--
      counts.completed[digit] = (counts.completed[digit] ?? 0) + 1
      // A request from before the stop has left its connection open.
      if (this.stopping.aborted && !this.server.listening) this.server.closeIdleConnections()
    })
    if (!unqueuedPaths.has(request.url) && !response.closed && !memory.reserveSmall(headBytesUsual, true))
      return refuse(response, memoryRefusal())
    let turn: Promise<void> | undefined
    try {
      if (!unqueuedPaths.has(request.url))
        turn = this.queue?.admit(false, request.socket, request.method !== 'GET')
    } catch (error) {
      return respond(response, 503, { error })
    }
    if (turn === undefined) handler(request, response)
    else void turn.then(() => response.destroyed || handler(request, response))
  }
}

export function refuseUpgrade(connection: Duplex, error: Fault): void {
  const status = statusOf(error)
  const head = `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\ncontent-type: application/json\r\nconnection: close`
  connection.end(`${head}\r\n\r\n${JSON.stringify({ error })}`, () => connection.destroy())
}

function refuse(response: ServerResponse, error: Fault): void {
  respond(response, statusOf(error), { error })
}

function respond(response: ServerResponse, status: number, content: object): void {
  const body = JSON.stringify(content)
  response.writeHead(status, {
    'content-length': Buffer.byteLength(body),
    'content-type': 'application/json',
    'retry-after': '1',
  })
  response.end(body)
}

async function serverFor({ tlsCert, tlsKey }: HttpOptions): Promise<Server> {
  if (tlsCert === undefined || tlsKey === undefined) return createServer(serverOptions)
  const https = await import('node:https')
  try {
    return https.createServer({
      ...serverOptions,
      cert: await readFile(tlsCert),
      key: await readFile(tlsKey),
    })
  } catch (error) {
    throw new Fault('tls-invalid', `Cannot use "${tlsCert}" and "${tlsKey}" for TLS: ${String(error)}`, {
      hint: 'Pass a PEM certificate and its unencrypted private key.',
    })
  }
}

/** Takes a free port if none was given and the default is in use. @throws {Fault} `address-invalid` `address-unusable` `tls-required` */
export async function bindAddress(server: NetServer, options: HttpOptions): Promise<void> {
  const { host, port } = listenAddress(options)
  try {
    await bind(server, host, port)
  } catch (error) {
    if (options.listen !== undefined) throw error
    await bind(server, host, 0)
  }
}

async function bind(server: NetServer, host: string, port: number): Promise<void> {
  try {
    await once(server.listen({ host, port, backlog: 4_096 }), 'listening')
  } catch (error) {
    const isTaken = (error as NodeJS.ErrnoException).code === 'EADDRINUSE'
    throw new Fault(
      'address-unusable',
      `Cannot listen on ${host}:${port}: ${isTaken ? 'the port is in use' : String(error)}`,
      {
        hint: 'Choose another address with --http; port 0 picks a free one.',
      },
    )
  }
}
