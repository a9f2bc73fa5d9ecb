// A WebSocket between a real client and a real session in virtual time, which remembers what the client was told.
import { fromExactJson } from '../../../transports/codec/exact-json.ts'
import { applyPatch } from '../../../node/client/patch.ts'
import { SocketSession } from '../../../node/server/http/sockets/socket-session.ts'
import { isFromBadRelease } from './bad-release.ts'
import { brief, note } from './timeline.ts'
import { entityPath } from '../../../runtime/contracts/entity-key.ts'
import { SimulatedWire } from './simulated-wire.ts'
import type { ClientFrame, MessageRequest, ServerFrame } from '../../../node/client/protocol.ts'
import type { HttpContext } from '../../../node/server/http/http-context.ts'
import type { Random } from '../../../runtime/contracts/random.ts'
import type { ClusterNode } from '../../testing/test-cluster.ts'
import type { Arena } from '../workloads/story.ts'

interface OpenOperation {
  readonly frame: ClientFrame
  /** A watch's value. */
  json?: unknown
  /** Whether the watch was told that this value may be outdated. */
  isStale?: boolean
  /** A connection's entity. */
  room?: string
}

export class SimulatedSocket extends SimulatedWire {
  readonly user: string | undefined
  readonly operations: Map<number, OpenOperation> = new Map()
  /** Successful asks with an idempotency key. */
  readonly keyed: { readonly input: MessageRequest; readonly reply: unknown }[] = []
  /** The operations that an entity has ended with `close`. */
  readonly #closed = new Set<number>()
  #session: SocketSession | undefined

  constructor(arena: Arena, random: Random, user: string | undefined) {
    super(arena, random)
    this.user = user
    this.on('close', () => {
      for (const id of this.operations.keys()) this.#end(id, 'connection lost')
    })
  }

  get unanswered(): string[] {
    return [...this.operations.values()].flatMap(({ frame }) => requestText(frame) ?? [])
  }

  connect(server: ClusterNode, context: HttpContext): void {
    const request = { headers: {}, socket: this.serverEnd }
    const session = new SocketSession(this.serverEnd, request as never, context, () => this.reset())
    this.#session = session
    session.listen()
    context.clients?.sessions.add(session)
    this.serverEnd.on('close', () => context.clients?.sessions.delete(session))
    this.open(server, '', () => session.beat())
  }

  /** Asks the client to move to another node, as a stopping node does. */
  release(): void {
    this.#session?.setLeaving(true)
  }

  override send(text: string): void {
    const frame = JSON.parse(text) as ClientFrame
    if (frame.type === 'cancel') this.operations.delete(frame.id)
    else if (
      'id' in frame &&
      frame.type !== 'ack' &&
      frame.type !== 'mark' &&
      frame.type !== 'update' &&
      !this.operations.has(frame.id)
    )
      this.operations.set(frame.id, { frame })
    super.send(text)
  }

  protected override receive(data: string): void {
    const frame = JSON.parse(data) as ServerFrame
    const operation = 'id' in frame ? this.operations.get(frame.id) : undefined
    // A user would try again later. As an outage, the failure makes the workload's own retries do that.
    if (frame.type === 'error' && isFromBadRelease(frame.error)) return this.close()
    if (frame.type === 'result') {
      if (this.arena.troubles.includes('client-lossy') && this.random.next() < 0.3) return this.close()
      if (operation?.frame.type === 'ask' && operation.frame.input.idempotencyKey !== undefined)
        this.keyed.push({ input: operation.frame.input, reply: frame.value })
      this.#end(frame.id, brief(frame.codec === 'exact' ? fromExactJson(frame.value, String) : frame.value))
    } else if (frame.type === 'error') this.#end(frame.id, frame.error.code)
    else if (frame.type === 'patch' && operation !== undefined)
      operation.json = applyPatch(operation.json, frame.patch)
    if (operation !== undefined && (frame.type === 'stale' || frame.type === 'patch'))
      operation.isStale = frame.type === 'stale'
    this.#noteConnection(frame)
    super.receive(data)
  }

  #noteConnection(frame: ServerFrame): void {
    if (!('id' in frame)) return
    if (this.#closed.has(frame.id))
      this.arena.flaw(`${this.user} got a ${frame.type} after the connection was closed`)
    if (frame.type === 'error' && frame.error.code === 'connection-closed') this.#closed.add(frame.id)
    const operation = this.operations.get(frame.id)
    if (frame.type === 'subscribed' && frame.isConnection === true && operation?.frame.type === 'presence')
      operation.room = entityPath({ name: operation.frame.input.type }, operation.frame.input.key)
  }

  #end(id: number, outcome: string): void {
    const request = requestText(this.operations.get(id)?.frame)
    this.operations.delete(id)
    const isIdlePoll =
      request?.endsWith("ended('poll')") === true && /^{ status: '(running|queued|paused)/.test(outcome)
    if (request !== undefined && !isIdlePoll)
      note(this.arena, `${this.user ?? 'anonymous'}: ${request} → ${outcome === '' ? 'done' : outcome}`)
  }
}

function requestText(frame: ClientFrame | undefined): string | undefined {
  if (frame?.type === 'call') return `${frame.name}(${brief(frame.input)})`
  if (frame?.type !== 'ask' && frame?.type !== 'tell') return undefined
  const { path, key, message, payload } = frame.input
  return `${path}${key === undefined ? '' : `/${key}`} ${message}(${brief(payload)})`
}
