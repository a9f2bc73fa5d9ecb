// The users of an app's test, and their clients. A user's token is the percent-encoded id.
import { Client } from '../../../node/client/client.ts'
import type { Platform } from '../../../node/client/platform.ts'
import type { Caller } from '../../../node/commands/framework/access.ts'
import type { AppSimulation, SocketOpener, TestSocket } from './app-test.ts'

type User = Parameters<AppSimulation['as']>[0]

export interface SocketRequest {
  readonly url: URL
  readonly protocols: readonly string[]
  readonly headers: Readonly<Record<string, string>>
}

export class TestUsers implements Disposable {
  readonly #platformOf: (id: string | undefined) => Platform
  readonly #openSocket: (request: SocketRequest) => TestSocket
  readonly #sockets: TestSocket[] = []
  readonly #callers = new Map<string, Caller>()
  readonly #clients = new Map<string | undefined, Client>()

  constructor(
    platformOf: (id: string | undefined) => Platform,
    openSocket: (request: SocketRequest) => TestSocket,
  ) {
    this.#openSocket = openSocket
    this.#platformOf = platformOf
  }

  get hasPendingWrites(): boolean {
    return this.#clients.values().some(({ pendingWrites }) => pendingWrites > 0)
  }

  authenticate(token: string): Caller | undefined {
    return this.#callers.get(token)
  }

  clientOf(user: User): Client & SocketOpener {
    const token = this.#logIn(user)
    const client =
      this.#clients.get(token) ??
      new Client(['http://localhost'], {
        token,
        platform: this.#platformOf(token && decodeURIComponent(token)),
      })
    this.#clients.set(token, client)
    const socket: SocketOpener['socket'] = (path, { protocols = [], headers } = {}) => {
      const request = this.requestOf(path, { as: user, ...(headers && { headers }) })
      const opened = this.#openSocket({
        url: new URL(request.url),
        protocols,
        headers: Object.fromEntries(request.headers),
      })
      this.#sockets.push(opened)
      return opened
    }
    return Object.assign(client, { socket })
  }

  requestOf(...[path, { as: user, ...init } = {}]: Parameters<AppSimulation['request']>): Request {
    if (!path.startsWith('/')) throw new TypeError(`Cannot request "${path}": a path begins with a slash`)
    const request = new Request(`http://localhost${path}`, init)
    if (user !== undefined) request.headers.set('authorization', `Bearer ${this.#logIn(user)}`)
    return request
  }

  [Symbol.dispose](): void {
    for (const client of this.#clients.values()) client.close()
    for (const socket of this.#sockets) socket.close()
  }

  #logIn(user: User): string | undefined {
    if (user === undefined) return undefined
    const fields = typeof user === 'string' ? { id: user } : user
    const token = encodeURIComponent(fields.id)
    this.#callers.set(token, {
      kind: 'tenant' in fields ? 'token' : 'user',
      roles: [],
      ...this.#callers.get(token),
      ...fields,
    })
    return token
  }
}
