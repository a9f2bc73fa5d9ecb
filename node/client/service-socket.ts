// One WebSocket and its phase. It reports its frames, and its loss through a failure or silence, to one listener.
import { heartbeatMs, movingQuery, partPrefix, partsQuery, socketPath } from './protocol.ts'
import type { Alarm } from '../../runtime/contracts/clock.ts'
import type { Platform } from './platform.ts'
import type { ClientFrame, SendFrame, LeavesFrame, ServerFrame } from './protocol.ts'

export interface SocketListener {
  /** The socket is lost unless `use` follows soon. */
  connected?(): void
  receive?(frame: ServerFrame): void
  lost(reason: string): void
}

/** How long the answer to a ping may take. */
const pingMs = 4_000

export class ServiceSocket {
  phase: 'connecting' | 'connected' | 'used' | 'closed' = 'connecting'
  readonly #platform: Platform
  readonly #socket: ReturnType<Platform['openSocket']>
  #listener: SocketListener
  #silence: Alarm | undefined
  #silenceEndMs = 0
  #answersPings = false
  /** Of the last heartbeat or ping. */
  #beatMs = 0
  /** What has arrived of a large frame. */
  #parts = ''

  constructor(
    platform: Platform,
    url: string,
    listener: SocketListener,
    {
      isMoving = false,
      openMs = heartbeatMs,
    }: { readonly isMoving?: boolean; readonly openMs?: number } = {},
  ) {
    const query = isMoving ? `?${movingQuery}&${partsQuery}` : `?${partsQuery}`
    this.#platform = platform
    this.#listener = listener
    this.#socket = platform.openSocket(
      `${url.replace(/^http/, 'ws').replace(/\/$/, '')}${socketPath}${query}`,
    )
    this.#expectWithin(openMs)
    this.#socket.addEventListener('open', () => {
      if (this.phase === 'closed') return
      this.phase = 'connected'
      this.#listener.connected?.()
    })
    this.#socket.addEventListener('message', ({ data }) => {
      if (this.phase === 'used') this.#expectWithin(3 * heartbeatMs)
      if (this.phase !== 'closed') this.#receive(String(data))
    })
    this.#socket.addEventListener('error', () => this.lose('it failed'))
    this.#socket.addEventListener('close', ({ code, reason }) =>
      this.lose(code === 1009 ? 'a request exceeded the size limit' : reason || `code ${code}`),
    )
  }

  /** From now on, heartbeats keep it open. */
  use(listener: SocketListener): void {
    this.#listener = listener
    this.phase = 'used'
    this.#expectWithin(3 * heartbeatMs)
  }

  send(frame: ClientFrame | SendFrame | string): void {
    if (this.phase === 'connected' || this.phase === 'used')
      this.#socket.send(typeof frame === 'string' ? frame : JSON.stringify(frame))
  }

  close(code?: number): void {
    if (this.phase === 'closed') return
    this.phase = 'closed'
    this.#silence?.cancel()
    this.#socket.close(code)
  }

  lose(reason: string): void {
    if (this.phase === 'closed') return
    this.close()
    this.#listener.lost(reason)
  }

  /** Loses the socket soon, unless something arrives. */
  check(): void {
    const waitMs = this.#answersPings ? pingMs : heartbeatMs + pingMs
    if (this.phase !== 'used') return
    this.#ping()
    if (this.#platform.now() + waitMs < this.#silenceEndMs) this.#expectWithin(waitMs)
  }

  #ping(): void {
    this.#beatMs = this.#platform.now()
    if (this.#answersPings) this.send({ type: 'ping' })
  }

  #receive(text: string): void {
    // The server's own pings wait behind the data of a slow link, so it needs another sign of this client.
    if (this.#platform.now() - this.#beatMs > 2 * heartbeatMs) this.#ping()
    if (text.startsWith(partPrefix.more)) {
      this.#parts += text.slice(1)
      return
    }
    const json = JSON.parse(text.startsWith(partPrefix.last) ? this.#parts + text.slice(1) : text) as
      | ServerFrame
      | LeavesFrame
    const frame: ServerFrame =
      'type' in json ? json : { type: 'patch', id: json[0], version: json[2], patch: ['leaves', json[1]] }
    this.#parts = ''
    if (frame.type === 'heartbeat') {
      this.#beatMs = this.#platform.now()
      this.#answersPings ||= frame.greeting !== undefined
    }
    this.#listener.receive?.(frame)
  }

  #expectWithin(ms: number): void {
    this.#silenceEndMs = this.#platform.now() + ms
    this.#silence?.cancel()
    this.#silence = this.#platform.alarm(this.#silenceEndMs, () => this.lose(`no heartbeat for ${ms} ms`))
  }
}
