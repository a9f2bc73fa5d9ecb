// Disposes a resource that is a listening server, with the connections that it has accepted. Closing a server only
// stops it from accepting, so the code of an actor that has ended would go on answering them.
import { disposeStream, lingerMs, socketDueMs } from '../../../runtime/cell/resources/stream-disposal.ts'
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Server, Socket } from 'node:net'
import type { WebSocket, WebSocketServer } from 'ws'
import type { Flush, Guard } from '../../../runtime/cell/resources/stream-disposal.ts'

const connectionsOf = new WeakMap<Server, Connections>()

/** Whether this is a TCP, TLS or HTTP server that has no disposer of its own. */
export function isServer(resource: unknown): resource is Server {
  if (!('getConnections' in Object(resource))) return false
  const disposer = (resource as Partial<AsyncDisposable>)[Symbol.asyncDispose]
  return (['node:net', 'node:http', 'node:https'] as const).some(
    (name) => disposer === process.getBuiltinModule(name).Server.prototype[Symbol.asyncDispose],
  )
}

/** A server of the library `ws`, of whichever version the app has. */
export function isWebSocketServer(resource: unknown): resource is WebSocketServer {
  const { handleUpgrade, clients } = Object(resource) as Partial<WebSocketServer>
  return typeof handleUpgrade === 'function' && clients instanceof Set
}

/** The list receives the connections that any server of this thread accepts until `opening` has settled. */
export function acceptedDuring(opening: Promise<unknown>): readonly Socket[] {
  const channels = process.getBuiltinModule('node:diagnostics_channel')
  const accepted: Socket[] = []
  const note = (message: unknown): void => void accepted.push((message as { socket: Socket }).socket)
  const stop = (): void => void channels.unsubscribe('net.server.socket', note)
  channels.subscribe('net.server.socket', note)
  opening.then(stop, stop)
  return accepted
}

/** @param earlier may include the server's connections from before this call */
export function followServer(server: Server, earlier: readonly Socket[]): void {
  if (connectionsOf.has(server)) return
  const connections = new Connections(server)
  connectionsOf.set(server, connections)
  for (const socket of earlier) if (Reflect.get(socket, 'server') === server) connections.add(socket)
}

/** Frees the port at once. @param flush undefined in a kill */
export async function disposeServer(server: Server, flush: Flush | undefined, guard: Guard): Promise<void> {
  // The `close` of an HTTP server destroys idle connections, even those whose response is not yet written.
  const keepingIdle = Object.assign(server, { closeIdleConnections() {} })
  keepingIdle.close()
  Reflect.deleteProperty(keepingIdle, 'closeIdleConnections')
  await connectionsOf.get(server)?.end(flush, guard)
}

/** Closes each client with the code 1001, behind what it has been sent. @param flush undefined in a kill */
export async function disposeWebSocketServer(
  server: WebSocketServer,
  flush: Flush | undefined,
  guard: Guard,
): Promise<void> {
  server.close()
  await Promise.all(Array.from(server.clients, (client) => endWebSocket(client, flush, guard)))
}

async function endWebSocket(client: WebSocket, flush: Flush | undefined, guard: Guard): Promise<void> {
  const emit = client.emit.bind(client)
  client.emit = (name: string | symbol, ...args: unknown[]): boolean =>
    name !== 'close' || guard(() => emit(name, ...args))
  if (flush === undefined) return client.terminate()
  // A ping is written behind everything else.
  const written = new Promise((resolve) => client.ping(undefined, undefined, resolve))
  client.close(1001)
  if (!(await isInTime(written, flush))) {
    if (client.bufferedAmount > 0) flush.lost(client.bufferedAmount, 'the time to stop or move is over')
    return client.terminate()
  }
  if (client.readyState === client.CLOSED) return
  const alarm = flush.timers.alarm(flush.timers.now() + lingerMs, () => client.terminate())
  client.once('close', () => alarm.cancel())
}

class Connections {
  /** By remote address, so that a TLS socket replaces the one below it. Those of a pipe have none. */
  readonly #sockets = new Map<string | Socket, Socket>()
  readonly #responses = new WeakMap<Socket, Set<ServerResponse>>()
  readonly #ending = new WeakSet<object>()

  constructor(server: Server) {
    const emit = server.emit.bind(server) as (name: string | symbol, ...args: unknown[]) => boolean
    // HTTP parses a socket's data without its events, so muting the socket does not keep out further requests.
    server.emit = (name: string | symbol, ...args: unknown[]): boolean => {
      const [subject, response] = args
      if (name === 'connection' || name === 'secureConnection') this.add(subject as Socket)
      else if (name === 'request' || name === 'checkContinue' || name === 'upgrade' || name === 'connect') {
        const { socket } = subject as IncomingMessage
        if (this.#ending.has(socket)) return true
        if (name === 'request' || name === 'checkContinue')
          this.#respondsOn(socket, response as ServerResponse)
      }
      return emit(name, ...args)
    }
  }

  add(socket: Socket): void {
    if (socket.destroyed) return
    const key = socket.remotePort === undefined ? socket : `${socket.remoteAddress} ${socket.remotePort}`
    this.#sockets.set(key, socket)
    socket.once('close', () => this.#sockets.get(key) === socket && this.#sockets.delete(key))
  }

  async end(flush: Flush | undefined, guard: Guard): Promise<void> {
    const sockets = [...this.#sockets.values()]
    this.#sockets.clear()
    await Promise.all(sockets.map((socket) => this.#endOne(socket, flush, guard)))
  }

  #respondsOn(socket: Socket, response: ServerResponse): void {
    const responses = this.#responses.get(socket) ?? new Set()
    this.#responses.set(socket, responses.add(response))
    response.once('close', () => responses.delete(response))
  }

  async #endOne(socket: Socket, flush: Flush | undefined, guard: Guard): Promise<void> {
    this.#ending.add(socket)
    const responses = [...(this.#responses.get(socket) ?? [])]
    const last = responses.at(-1)
    if (flush === undefined || last === undefined) return await disposeStream(socket, flush, guard)
    last.shouldKeepAlive = false
    const finished = new Promise((resolve) => {
      last.once('close', resolve)
      socket.once('close', resolve)
    })
    if (await isInTime(finished, flush)) return await disposeStream(socket, flush, guard)
    flush.warn('was closed during a request, because the time to stop or move is over')
    await disposeStream(socket, undefined, guard)
  }
}

async function isInTime(work: Promise<unknown>, flush: Flush): Promise<boolean> {
  const late = Promise.withResolvers<false>()
  const alarm = flush.timers.alarm(socketDueMs(flush), () => late.resolve(false))
  const isDone = await Promise.race([work.then(() => true), late.promise, flush.killed.then(() => false)])
  alarm.cancel()
  return isDone
}
