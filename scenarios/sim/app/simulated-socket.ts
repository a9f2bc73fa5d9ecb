// A WebSocket between a real client and a real session in virtual time, which remembers what the client was told.
import { fromExactJson } from '../../../transports/codec/exact-json.ts'
import { EventEmitter } from 'node:events'
import { applyPatch } from '../../../node/client/patch.ts'
import { heartbeatMs } from '../../../node/client/protocol.ts'
import { SocketSession } from '../../../node/http/socket-session.ts'
import { outOfContext } from '../../../runtime/context.ts'
import { processClock } from '../../testing/process-context.ts'
import { isFromBadRelease } from './bad-release.ts'
import { brief, note } from './timeline.ts'
import type { ClientFrame, MessageRequest, ServerFrame } from '../../../node/client/protocol.ts'
import type { HttpContext } from '../../../node/http/http-context.ts'
import type { Random } from '../../../runtime/contracts/random.ts'
import type { ClusterNode } from '../../testing/test-cluster.ts'
import type { Arena } from '../workloads/story.ts'

/** How soon a client notices that its node's process has ended. */
const resetMs = 250
const [opened, closed] = [1, 3]

export class SimulatedSocket extends EventEmitter {
  readyState = 0
  readonly user: string | undefined
  /** The open operations, with the value of each watch. */
  readonly operations: Map<number, { readonly frame: ClientFrame; json?: unknown }> = new Map()
  /** Successful asks with an idempotency key. */
  readonly keyed: { readonly input: MessageRequest; readonly reply: unknown }[] = []
  readonly #arena: Arena
  readonly #random: Random
  readonly #latencyMs: number
  readonly #serverEnd = new EventEmitter()
  #server: ClusterNode | undefined

  constructor(arena: Arena, random: Random, user: string | undefined) {
    super()
    this.#arena = arena
    this.#random = random
    this.#latencyMs = 1 + random.integer(30)
    this.user = user
  }

  get node(): ClusterNode['node'] | undefined {
    return this.#server?.node
  }

  get unanswered(): string[] {
    return [...this.operations.values()].flatMap(({ frame }) => requestText(frame) ?? [])
  }

  connect(server: ClusterNode, context: HttpContext): void {
    const close = (): void => this.close()
    const send = (text: string): void => server.clock.enter(() => this.#travel(() => this.#receive(text)))
    const end = Object.assign(this.#serverEnd, {
      OPEN: opened,
      readyState: opened,
      bufferedAmount: 0,
      send,
      close,
    })
    const session = new SocketSession(end as never, { headers: {} } as never, context, close)
    session.listen()
    this.#server = server
    this.#travel(() => {
      if (this.readyState === closed) return
      this.readyState = opened
      this.emit('open')
      void this.#beat(server, session)
    })
  }

  addEventListener(type: string, listener: () => void): void {
    this.on(type, listener)
  }

  send(text: string): void {
    const frame = JSON.parse(text) as ClientFrame
    if (frame.type === 'cancel') this.operations.delete(frame.id)
    else if ('id' in frame && frame.type !== 'ack' && !this.operations.has(frame.id))
      this.operations.set(frame.id, { frame })
    if (this.readyState === opened) this.#toServer('message', Buffer.from(text))
  }

  close(): void {
    if (this.readyState === closed) return
    this.readyState = closed
    this.#toServer('close')
    this.#travel(() => {
      for (const id of this.operations.keys()) this.#end(id, 'connection lost')
      this.emit('close', { code: 1006, reason: '' })
    })
  }

  async #beat(server: ClusterNode, session: SocketSession): Promise<void> {
    for (
      let ms = 0;
      this.readyState === opened && this.#arena.cluster.running.includes(server);
      ms += resetMs
    ) {
      if (ms % heartbeatMs === 0) session.send({ type: 'heartbeat' })
      await this.#arena.sleep(resetMs)
    }
    this.close()
  }

  #receive(data: string): void {
    if (this.readyState !== opened) return
    const frame = JSON.parse(data) as ServerFrame
    const operation = 'id' in frame ? this.operations.get(frame.id) : undefined
    // A user would try again later. As an outage, the failure makes the workload's own retries do that.
    if (frame.type === 'error' && isFromBadRelease(frame.error)) return this.close()
    if (frame.type === 'result') {
      if (this.#arena.troubles.includes('client-lossy') && this.#random.next() < 0.3) return this.close()
      if (operation?.frame.type === 'ask' && operation.frame.input.idempotencyKey !== undefined)
        this.keyed.push({ input: operation.frame.input, reply: frame.value })
      this.#end(frame.id, brief(frame.codec === 'exact' ? fromExactJson(frame.value, String) : frame.value))
    } else if (frame.type === 'error') this.#end(frame.id, frame.error.code)
    else if (frame.type === 'patch' && operation !== undefined)
      operation.json = applyPatch(operation.json, frame.patch)
    this.emit('message', { data })
  }

  #end(id: number, outcome: string): void {
    const request = requestText(this.operations.get(id)?.frame)
    this.operations.delete(id)
    const isIdlePoll =
      request?.endsWith("ended('poll')") === true && /^{ status: '(running|queued|paused)/.test(outcome)
    if (request !== undefined && !isIdlePoll)
      note(this.#arena, `${this.user ?? 'anonymous'}: ${request} → ${outcome === '' ? 'done' : outcome}`)
  }

  #toServer(event: string, data?: Buffer): void {
    const clock = this.#server?.clock
    this.#travel(() => clock?.enter(() => processClock.run(clock, () => this.#serverEnd.emit(event, data))))
  }

  #travel(arrive: () => void): void {
    const { clock } = this.#arena.cluster
    clock.alarm(clock.now() + this.#latencyMs, () => outOfContext(arrive))
  }
}

function requestText(frame: ClientFrame | undefined): string | undefined {
  if (frame?.type === 'call') return `${frame.name}(${brief(frame.input)})`
  if (frame?.type !== 'ask' && frame?.type !== 'tell') return undefined
  const { path, key, message, payload } = frame.input
  return `${path}${key === undefined ? '' : `/${key}`} ${message}(${brief(payload)})`
}
