// One WebSocket to one of several nodes, with reconnection and the table of open operations.
import { Fault } from '../../runtime/fault.ts'
import { heartbeatMs, socketPath } from './protocol.ts'
import type { ClientFrame, Operation, ServerFrame } from './protocol.ts'

export type ClientStatus = 'connecting' | 'open' | 'closed'

export interface ConnectOptions {
  /** A bearer token. Without one, a browser's session cookie is used. */
  readonly token?: string | undefined
  /** How long a request waits for a connection, in milliseconds; default 10,000. */
  readonly connectTimeoutMs?: number
}

export interface Receiver {
  receive(frame: ServerFrame): void
  fail(fault: Fault): void
}

type Timer = ReturnType<typeof setTimeout>

interface Pending {
  readonly text: string
  readonly receiver: Receiver
  /** A subscription is sent again after a reconnection. Other operations might take effect twice. */
  readonly isRenewed: boolean
  timer?: Timer
}

/** The longest pause between a client's connection attempts. */
const reconnectDelayMsMax = 2_000

export class Connection {
  status: ClientStatus = 'connecting'
  readonly listeners: Set<(status: ClientStatus) => void> = new Set()
  readonly #urls: readonly URL[]
  readonly #options: ConnectOptions
  readonly #pending = new Map<number, Pending>()
  #socket: WebSocket | undefined
  /** Fires when the node has been silent for too long, or when it is time to reconnect. */
  #timer: Timer | undefined
  #index = 0
  #failures = 0
  #lastId = 0

  constructor(urls: readonly string[], options: ConnectOptions) {
    this.#urls = (urls.length === 0 ? [''] : urls).map(serviceUrl)
    this.#options = options
    this.#connect()
  }

  /** The node that is connected, or that is tried next. */
  get url(): string {
    return String(this.#urls[this.#index % this.#urls.length]).replace(/\/$/, '')
  }

  /** Sends an operation now or once connected, and returns its id. @throws {Fault} `client-closed` */
  start(operation: Operation, receiver: Receiver): number {
    if (this.status === 'closed') throw clientClosed()
    const id = ++this.#lastId
    const text = JSON.stringify({ ...operation, id })
    const pending: Pending = { text, receiver, isRenewed: operation.type === 'subscribe' }
    this.#pending.set(id, pending)
    if (this.status === 'open') this.#socket?.send(text)
    else if (!pending.isRenewed) {
      const fail = (): void => this.#take(id)?.fail(unreachable(this.#urls.join(', ')))
      pending.timer = setTimeout(fail, this.#options.connectTimeoutMs ?? 10_000)
    }
    return id
  }

  cancel(id: number): void {
    if (this.#take(id) !== undefined) this.send({ type: 'cancel', id })
  }

  send(frame: ClientFrame): void {
    if (this.status === 'open') this.#socket?.send(JSON.stringify(frame))
  }

  close(): void {
    this.#dropSocket()
    for (const [id, { isRenewed }] of this.#pending) {
      const receiver = this.#take(id)
      if (!isRenewed) receiver?.fail(clientClosed())
    }
    this.#setStatus('closed')
  }

  #take(id: number): Receiver | undefined {
    const pending = this.#pending.get(id)
    this.#pending.delete(id)
    clearTimeout(pending?.timer)
    return pending?.receiver
  }

  #connect(): void {
    const socket = new WebSocket(`${this.url.replace(/^http/, 'ws')}${socketPath}`)
    const ifCurrent = (handle: () => void): void => {
      if (this.#socket === socket) handle()
    }
    this.#socket = socket
    this.#expectWithin(heartbeatMs)
    socket.addEventListener('open', () => ifCurrent(() => this.#opened(socket)))
    socket.addEventListener('message', ({ data }) => ifCurrent(() => this.#receive(String(data))))
    socket.addEventListener('error', () => ifCurrent(() => this.#lost('it failed')))
    socket.addEventListener('close', ({ code, reason }) => {
      ifCurrent(() =>
        this.#lost(code === 1009 ? 'a request exceeded the size limit' : reason || `code ${code}`),
      )
    })
  }

  #opened(socket: WebSocket): void {
    const { token } = this.#options
    if (token !== undefined) socket.send(JSON.stringify({ type: 'auth', token }))
    for (const { text, timer } of this.#pending.values()) {
      clearTimeout(timer)
      socket.send(text)
    }
    this.#expectWithin(3 * heartbeatMs)
    this.#setStatus('open')
  }

  #receive(text: string): void {
    const frame = JSON.parse(text) as ServerFrame
    this.#failures = 0
    this.#expectWithin(3 * heartbeatMs)
    if (frame.type === 'error') this.#take(frame.id)?.fail(Fault.from(frame.error))
    else if (frame.type === 'result') this.#take(frame.id)?.receive(frame)
    else if (frame.type !== 'heartbeat') this.#pending.get(frame.id)?.receiver.receive(frame)
  }

  #expectWithin(ms: number): void {
    clearTimeout(this.#timer)
    this.#timer = setTimeout(() => this.#lost(`no heartbeat for ${ms} ms`), ms)
  }

  #lost(reason: string): void {
    this.#dropSocket()
    if (this.status === 'open') {
      const fault = new Fault('connection-lost', `The connection to ${this.url} was lost: ${reason}`, {
        hint: 'The request may have taken effect. Retry it if that is safe, or use an idempotency key.',
        outcome: 'unknown',
      })
      for (const [id, { isRenewed }] of this.#pending) if (!isRenewed) this.#take(id)?.fail(fault)
    }
    this.#index++
    const rounds = Math.floor(this.#failures++ / this.#urls.length)
    const delayMs = Math.min(reconnectDelayMsMax, 100 * 2 ** rounds) * (0.5 + Math.random() / 2)
    this.#timer = setTimeout(() => this.#connect(), delayMs)
    this.#setStatus('connecting')
  }

  #dropSocket(): void {
    const socket = this.#socket
    this.#socket = undefined
    clearTimeout(this.#timer)
    socket?.close()
  }

  #setStatus(status: ClientStatus): void {
    if (this.status === status) return
    this.status = status
    for (const listener of this.listeners) listener(status)
  }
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
