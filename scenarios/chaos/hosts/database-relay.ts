// Connects the nodes in network namespaces to a database outside them, through one Unix socket for each host.
import { once } from 'node:events'
import { connect, createServer, Socket } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import type { Server } from 'node:net'

/** As `pg` reads it from a URL. A host that begins with a slash is the folder of a Unix socket. */
export interface DatabaseEndpoint {
  readonly host: string
  readonly port: number
}

export interface RelayRoute extends DatabaseEndpoint {
  /** The socket that leads to the endpoint. */
  readonly path: string
}

export class DatabaseRelay implements Disposable {
  readonly #endpoint: DatabaseEndpoint
  readonly #folder: string
  readonly #servers: Server[] = []
  /** Both sides of each connection, with its host. */
  readonly #sockets = new Map<Socket, number>()
  readonly #nodeSides = new WeakSet<Socket>()
  readonly #cutHosts = new Set<number>()

  private constructor(endpoint: DatabaseEndpoint, folder: string) {
    this.#endpoint = endpoint
    this.#folder = folder
  }

  static async open(endpoint: DatabaseEndpoint, count: number, folder: string): Promise<DatabaseRelay> {
    const relay = new DatabaseRelay(endpoint, folder)
    for (let host = 1; host <= count; host++) {
      const server = createServer((socket) => relay.#accept(socket, host))
      relay.#servers.push(server)
      await once(server.listen(relay.routeOf(host).path).unref(), 'listening')
    }
    return relay
  }

  routeOf(host: number): RelayRoute {
    return { ...this.#endpoint, path: join(this.#folder, `database-${host}`) }
  }

  /** Holds back a host's bytes in both directions, as TCP does during a partition. */
  cut(host: number): void {
    if (this.#cutHosts.has(host)) return
    this.#cutHosts.add(host)
    for (const [socket, owner] of this.#sockets) if (owner === host) socket.cork()
  }

  /** Passes the database's responses on only once in each period. @returns a function that ends this */
  slowDown(periodMs: number): () => void {
    let held: Socket[] = []
    const release = (): void => held.forEach((socket) => socket.uncork())
    const hold = (): void => {
      release()
      held = [...this.#sockets.keys()].filter((socket) => this.#nodeSides.has(socket))
      for (const socket of held) socket.cork()
    }
    const timer = setInterval(hold, periodMs).unref()
    hold()
    return () => {
      clearInterval(timer)
      release()
    }
  }

  heal(): void {
    this.#cutHosts.clear()
    for (const socket of this.#sockets.keys()) socket.uncork()
  }

  [Symbol.dispose](): void {
    for (const server of this.#servers) server.close()
    for (const socket of this.#sockets.keys()) socket.destroy()
  }

  #accept(node: Socket, host: number): void {
    const endpoint = this.#endpoint
    const database = endpoint.host.startsWith('/')
      ? connect(socketPathOf(endpoint))
      : connect({ ...endpoint, noDelay: true })
    this.#nodeSides.add(node)
    for (const socket of [node, database]) {
      this.#sockets.set(socket, host)
      socket.on('close', () => this.#sockets.delete(socket))
      if (this.#cutHosts.has(host)) socket.cork()
    }
    // An error closes both sides, which is how the node learns of it.
    pipeline(node, database, node, () => undefined)
  }
}

/**
 * Runs in a node's process. Changing the store's URL instead would change the host name, on which the check of a TLS
 * certificate and the entry in a password file depend.
 */
export function connectThroughRelay(route: RelayRoute): void {
  Socket.prototype.connect = new Proxy(Socket.prototype.connect, {
    apply(original, socket, args: unknown[]) {
      const isDatabase = (args[0] === route.port && args[1] === route.host) || args[0] === socketPathOf(route)
      return Reflect.apply(original, socket, isDatabase ? [route.path] : args) as Socket
    },
  })
}

function socketPathOf({ host, port }: DatabaseEndpoint): string {
  return `${host}/.s.PGSQL.${port}`
}
