// A WebSocket in virtual time. This object is the client's end, and `serverEnd` stands for the socket of `ws`.
import { EventEmitter } from 'node:events'
import { heartbeatMs } from '../../../node/client/protocol.ts'
import { outOfContext } from '../../../runtime/cell/context.ts'
import { processClock } from '../../testing/process-context.ts'
import { simulatedServices } from '../../testing/simulated-service.ts'
import type { WebSocket } from 'ws'
import type { Random } from '../../../runtime/contracts/random.ts'
import type { ClusterNode } from '../../testing/test-cluster.ts'
import type { Arena } from '../workloads/story.ts'

/** How soon a client notices that its node's process has ended. */
const resetMs = 250
/** When the real server gives up a socket that answers no ping. */
const pingTimeoutMs = 60_000
/** The share of sockets that `client-half-open` breaks every `resetMs`. */
const breakShare = 0.1
export const opened: number = 1
const closed = 3
const [noCode, abnormal] = [1005, 1006]

type Data = string | Uint8Array

export class SimulatedWire extends EventEmitter {
  readyState = 0
  protocol = ''
  /** The entity that a socket of another protocol is connected to. */
  entity: string | undefined
  protected readonly arena: Arena
  protected readonly random: Random
  readonly #latencyMs: number
  readonly #end = Object.assign(new EventEmitter(), {
    OPEN: opened,
    readyState: opened,
    protocol: '',
    bufferedAmount: 0,
    isPaused: false,
    send: (data: Data, flushed?: () => void) => this.#fromServer(data, flushed),
    ping: () => this.#toClient(() => this.readyState === opened && this.#toServer('pong')),
    pause: (): void => void (this.#end.isPaused = true),
    resume: () => this.#resume(),
    close: (code = noCode, reason = '') => this.#closeServerEnd(code, reason),
    terminate: () => this.#closeServerEnd(abnormal, ''),
  })
  /** What a paused server has not read, and what a stalled client has not. */
  readonly #unread = { server: [] as (() => void)[], client: [] as (() => void)[] }
  #server: ClusterNode | undefined

  constructor(arena: Arena, random: Random) {
    super()
    this.arena = arena
    this.random = random
    this.#latencyMs = 1 + random.integer(30)
  }

  get node(): ClusterNode['node'] | undefined {
    return this.#server?.node
  }

  get serverEnd(): WebSocket {
    return this.#end as never
  }

  open(server: ClusterNode, protocol: string = '', heartbeat?: () => void): void {
    this.#server = server
    const sockets = simulatedServices.get(server.node)?.sockets.add(this.#end)
    this.#end.on('close', () => sockets?.delete(this.#end))
    this.protocol = this.#end.protocol = protocol
    this.#travel(() => {
      if (this.readyState === closed) return this.reset()
      this.readyState = opened
      this.emit('open')
      void this.#watch(server, heartbeat)
    })
  }

  addEventListener(type: string, listener: (event: never) => void): void {
    this.on(type, listener as () => void)
  }

  send(data: Data): void {
    if (this.readyState === opened) this.#toServer('message', Buffer.from(data), typeof data !== 'string')
  }

  close(code: number = noCode): void {
    if (this.readyState === closed) return
    this.#toServer('close', code)
    this.#closeClientEnd(code === noCode ? abnormal : code, '')
  }

  /** Breaks the connection. Both ends notice, also if it was half-open. */
  reset(): void {
    this.#toServer('close', abnormal)
    this.#closeClientEnd(abnormal, '')
  }

  /** Breaks the connection so that only the client notices. */
  halfOpen(): void {
    this.#closeClientEnd(abnormal, '')
    void this.arena.sleep(pingTimeoutMs).then(() => this.reset())
  }

  protected receive(data: Data): void {
    this.emit('message', { data })
  }

  async #watch(server: ClusterNode, heartbeat: (() => void) | undefined): Promise<void> {
    const { arena } = this
    for (let ms = 0; this.readyState === opened; ms += resetMs) {
      const { phase = 'serving' } = simulatedServices.get(server.node)?.gate ?? {}
      const isStopping = phase !== 'serving' && server.clock.life !== 'dead'
      if (!arena.cluster.running.includes(server) && !isStopping) return this.reset()
      if (arena.troubles.includes('client-half-open') && this.random.next() < breakShare)
        return this.halfOpen()
      if (!arena.troubles.includes('client-stalled')) for (const read of this.#unread.client.splice(0)) read()
      if (ms % heartbeatMs === 0) heartbeat?.()
      await arena.sleep(resetMs)
    }
  }

  #fromServer(data: Data, flushed: (() => void) | undefined): void {
    if (this.#end.readyState !== opened) return
    // Only a stalled client fills the server's buffer.
    const bytes = this.#unread.client.length > 0 ? data.length : 0
    this.#end.bufferedAmount += bytes
    this.#toClient(() => {
      this.#end.bufferedAmount -= bytes
      flushed?.()
      if (bytes > 0 && this.#end.bufferedAmount === 0) this.#toServer('drain')
      if (this.readyState === opened) this.receive(data)
    })
  }

  #closeServerEnd(code: number, reason: string): void {
    if (this.#end.readyState !== opened) return
    this.#end.readyState = closed
    this.#toServer('close', code)
    this.#toClient(() => this.#closeClientEnd(code, reason))
  }

  #closeClientEnd(code: number, reason: string): void {
    if (this.readyState === closed) return
    this.readyState = closed
    this.#travel(() => this.emit('close', { code, reason }))
  }

  #resume(): void {
    this.#end.isPaused = false
    this.#server?.clock.soon(() => this.#read())
  }

  #read(): void {
    while (!this.#end.isPaused && this.#unread.server.length > 0) this.#unread.server.shift()?.()
  }

  #toClient(arrive: () => void): void {
    const { client } = this.#unread
    const isStalled = (): boolean => client.length > 0 || this.arena.troubles.includes('client-stalled')
    this.#server?.clock.enter(() => this.#travel(() => (isStalled() ? client.push(arrive) : arrive())))
  }

  #toServer(event: string, ...values: unknown[]): void {
    const clock = this.#server?.clock
    const emit = (): void => {
      if (event === 'close') this.#end.readyState = closed
      this.#end.emit(event, ...values)
      if (event === 'close') this.#end.removeAllListeners()
    }
    this.#travel(() =>
      clock?.enter(() => {
        this.#unread.server.push(() => processClock.run(clock, emit))
        this.#read()
      }),
    )
  }

  #travel(arrive: () => void): void {
    const { clock } = this.arena.cluster
    clock.alarm(clock.now() + this.#latencyMs, () => outOfContext(arrive))
  }
}
