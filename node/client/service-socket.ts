// One WebSocket and its phase. It reports its frames, and its loss through a failure or silence, to one listener.
import { heartbeatMs, socketPath } from './protocol.ts'
import type { Alarm } from '../../runtime/contracts/clock.ts'
import type { Platform } from './platform.ts'
import type { ClientFrame, SendFrame, ServerFrame } from './protocol.ts'

export interface SocketListener {
  /** The socket is lost unless `use` follows soon. */
  connected?(): void
  receive?(frame: ServerFrame): void
  lost(reason: string): void
}

export class ServiceSocket {
  phase: 'connecting' | 'connected' | 'used' | 'closed' = 'connecting'
  readonly #platform: Platform
  readonly #socket: ReturnType<Platform['openSocket']>
  #listener: SocketListener
  #silence: Alarm | undefined

  constructor(platform: Platform, url: string, listener: SocketListener, query = '') {
    this.#platform = platform
    this.#listener = listener
    this.#socket = platform.openSocket(
      `${url.replace(/^http/, 'ws').replace(/\/$/, '')}${socketPath}${query}`,
    )
    this.#expectWithin(heartbeatMs)
    this.#socket.addEventListener('open', () => {
      if (this.phase === 'closed') return
      this.phase = 'connected'
      this.#listener.connected?.()
    })
    this.#socket.addEventListener('message', ({ data }) => {
      if (this.phase === 'used') this.#expectWithin(3 * heartbeatMs)
      if (this.phase !== 'closed') this.#listener.receive?.(JSON.parse(String(data)) as ServerFrame)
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

  #expectWithin(ms: number): void {
    this.#silence?.cancel()
    this.#silence = this.#platform.alarm(this.#platform.now() + ms, () =>
      this.lose(`no heartbeat for ${ms} ms`),
    )
  }
}
