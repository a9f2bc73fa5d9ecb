// Opens a socket to another node while the current one stays in use, and keeps trying until one accepts.
import { heartbeatMs, movingQuery, socketPath } from './protocol.ts'
import type { Alarm } from '../../runtime/contracts/clock.ts'
import type { Platform } from './platform.ts'

export type Socket = ReturnType<Platform['openSocket']>

const retryMs = { first: 25, longest: 5_000 }

export function socketUrl(url: string): string {
  return `${url.replace(/^http/, 'ws').replace(/\/$/, '')}${socketPath}`
}

export class NextSocket {
  readonly #platform: Platform
  readonly #urls: () => readonly URL[]
  readonly #opened: (socket: Socket, url: URL) => void
  #socket: Socket | undefined
  #timer: Alarm | undefined

  constructor(platform: Platform, urls: () => readonly URL[], opened: (socket: Socket, url: URL) => void) {
    this.#platform = platform
    this.#urls = urls
    this.#opened = opened
    this.#attempt(0, Math.floor(platform.random() * urls().length))
  }

  cancel(): void {
    const socket = this.#socket
    this.#socket = undefined
    this.#timer?.cancel()
    socket?.close()
  }

  #attempt(failures: number, offset: number): void {
    const platform = this.#platform
    const urls = this.#urls()
    const url = urls[(offset + failures) % urls.length] as URL
    // Behind a load balancer this may reach the same node again, which then refuses it.
    const socket = platform.openSocket(`${socketUrl(url.href)}?${movingQuery}`)
    const failed = (): void => {
      if (this.#socket !== socket) return
      this.cancel()
      const delayMs = Math.min(retryMs.longest, retryMs.first * 2 ** failures) * (0.5 + platform.random() / 2)
      this.#timer = platform.alarm(platform.now() + delayMs, () => this.#attempt(failures + 1, offset))
    }
    this.#socket = socket
    this.#timer = platform.alarm(platform.now() + heartbeatMs, failed)
    socket.addEventListener('error', failed)
    socket.addEventListener('close', failed)
    socket.addEventListener('open', () => {
      if (this.#socket !== socket) return
      this.#socket = undefined
      this.#timer?.cancel()
      this.#opened(socket, url)
    })
  }
}
