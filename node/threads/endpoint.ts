// Connects one runtime to other threads and nodes: links, routing and RPC.
import { Ask } from '../../runtime/messaging/ask.ts'
import { ReplyRouter } from '../../transports/rpc/reply-router.ts'
import { InboundHandler } from '../../transports/routing/inbound.ts'
import { isNode } from '../../transports/link/id-translation.ts'
import { Fault } from '../../runtime/fault.ts'
import { Link } from '../../transports/link/link.ts'
import { OutboundHandler } from '../../transports/routing/outbound.ts'
import { ReplyTable } from '../../transports/rpc/reply-table.ts'
import { RemoteRouter } from '../../transports/routing/remote-router.ts'
import { refAt } from '../../runtime/messaging/ref.ts'
import { failUnencodable, toRoutedMessages } from '../../transports/routing/unsent.ts'
import type { InboundHandlerDeps } from '../../transports/routing/inbound.ts'
import type { IdTranslator } from '../../transports/link/id-translation.ts'
import type { LinkRpcHandler } from '../../transports/routing/control-handler.ts'
import type { Resolver } from '../../transports/routing/resolver.ts'
import type { Runtime } from '../../runtime/runtime.ts'
import type { RoutedMessage } from '../../transports/routing/routed-message.ts'
import type { Wire } from '../../runtime/contracts/wire.ts'

export interface EndpointDeps {
  /** Its number; 0 is the main thread. */
  readonly thread: number
  readonly runtime: Runtime
  readonly guide: Resolver
  readonly desk: LinkRpcHandler
  /** Main thread only: translates thread ids for other nodes. */
  readonly border?: IdTranslator | undefined
  /** Whether a peer may send or forward a message on behalf of this sender. */
  isSenderAuthorized?(node: number, sender: string, sentOnBy: number, to: string): boolean
  /** Called when a link closes, before its routes are resolved again. */
  lost?(thread: number): void
}

export class Endpoint {
  readonly thread: number
  readonly runtime: Runtime
  readonly replies: ReplyTable = new ReplyTable()
  readonly roads: RemoteRouter
  readonly askers: ReplyRouter
  readonly arrivals: InboundHandler
  /** Records that were written to threads that died before they read them. */
  lostRecords = 0
  readonly #deps: EndpointDeps
  readonly #at: InboundHandlerDeps

  constructor(deps: EndpointDeps) {
    const { thread, runtime, guide, desk } = deps
    const { host } = runtime
    this.thread = thread
    this.runtime = runtime
    this.#deps = deps
    const ways = { host, thread, replies: this.replies, guide }
    this.roads = new RemoteRouter(ways)
    this.askers = new ReplyRouter(ways, this.roads.links)
    const isSenderAuthorized = deps.isSenderAuthorized?.bind(deps) ?? ((): boolean => true)
    this.#at = { ...ways, replyRouter: this.askers, border: deps.border, isSenderAuthorized }
    this.arrivals = new InboundHandler(this.#at, this.roads, desk)
    host.remoting = new OutboundHandler(ways, this.roads)
  }

  /** Opens a link to a thread, or to a node (negative id). */
  link(thread: number, wire: Wire, bulk?: Wire): Link {
    const { host } = this.runtime
    const { border } = this.#deps
    const refOf = (path: string): unknown => refAt(host, path)
    const parts = { thread, wire, bulk, clock: host.clock, border, refAt: refOf }
    return new Link(parts, {
      opening: (opened) => this.roads.linked(opened),
      arrived: (from, arrival) => this.arrivals.take(from, arrival),
      closed: (closed) => this.#closed(closed),
      room: (free) => this.roads.room(free),
      encodeFailed: (_link, spoilt, fault) => failUnencodable(this.#at, spoilt, fault),
    })
  }

  /**
   * Calls a method on another runtime.
   * @throws {Fault} `thread-lost`, or the remote fault
   */
  call(thread: number, method: string, input: unknown): Promise<unknown> {
    return this.#ask(thread, method, (link, id) => link.call(id, method, input))
  }

  /**
   * Like `call`, for large inputs. Bulk calls are ordered among themselves and do not block other traffic.
   * @param transfer buffers to transfer instead of copying
   */
  callInBulk(
    thread: number,
    method: string,
    input: unknown,
    transfer: readonly ArrayBuffer[] = [],
  ): Promise<unknown> {
    return this.#ask(thread, method, (link, id) => link.callInBulk(id, method, input, transfer))
  }

  #ask(thread: number, method: string, send: (link: Link, id: number) => void): Promise<unknown> {
    const link = this.roads.links.get(thread)
    return new Promise((resolve, reject) => {
      if (link === undefined || link.isClosed) {
        reject(threadLost(thread, `do "${method}"`))
        return
      }
      const refuse = (fault: unknown): void =>
        reject(Fault.wrap(fault, 'call-failed', `Cannot do "${method}"`))
      const id = this.replies.open({ settle: resolve, refuse }, thread)
      try {
        send(link, id)
      } catch (fault) {
        this.replies.delete(id)
        refuse(fault)
      }
    })
  }

  /**
   * Whether a call failed because this thread was lost. A starting actor can also fail with `thread-lost` from a
   * third thread.
   */
  wasLost(thread: number, fault: unknown): boolean {
    const isAlive = thread === this.thread || this.roads.links.get(thread)?.isClosed === false
    return !isAlive && Fault.is(fault) && fault.code === 'thread-lost'
  }

  /** Resolves once there is a link to a thread that may only just have started. @throws {Fault} `thread-lost` */
  reach(thread: number): Promise<void> {
    return new Promise((resolve, reject) => {
      this.roads.links.when(thread, (link) => {
        if (link === undefined) reject(threadLost(thread, 'reach it'))
        else resolve()
      })
    })
  }

  /** Sends the buffered records now. */
  flush(thread: number): void {
    this.roads.links.get(thread)?.flushSignals()
  }

  /** Sends a notification; dropped if there is no link. */
  control(thread: number, method: string, input: unknown): void {
    this.roads.links.get(thread)?.control(method, input)
  }

  /** Fails all calls pending on a thread or node with an unknown outcome. */
  failPendingCalls(thread: number): void {
    for (const waiting of this.replies.takeAll(thread, new Set()))
      waiting.refuse(threadLost(thread, 'receive a reply'))
  }

  /** Handles a loss announced by the main thread. The wire may already be closed. */
  threadLost(thread: number): void {
    if (isNode(thread)) this.arrivals.lostWays.nodeLost(thread)
    this.roads.threadLost(thread)
    this.roads.links.get(thread)?.wire.cut()
  }

  #closed(link: Link): void {
    const { thread } = link
    if (this.roads.links.get(thread) !== link) return
    this.#deps.lost?.(thread)
    const { lostWays } = this.arrivals
    // Senders that routed through that node see their own wire close and reroute.
    if (isNode(thread)) lostWays.nodeLost(thread)
    const unsent = lostWays.kept(link, toRoutedMessages(link.takeUnsent(), this.#at))
    const { written, taken } = link.wire.counts('messages')
    this.lostRecords += written - taken
    for (const waiting of this.replies.takeAll(thread, unsentAsks(unsent, this.thread)))
      waiting.refuse(threadLost(thread, 'receive a reply'))
    this.roads.lost(link, unsent)
  }
}

/** Ids of local asks that were never sent and will be rerouted. */
function unsentAsks(messages: readonly RoutedMessage[], thread: number): Set<number> {
  return new Set(
    messages.flatMap((message) => {
      if (message.type === 'offer') return message.offer.replyTo === thread ? [message.offer.id] : []
      const origin = message.type === 'message' ? message.envelope.origin : undefined
      return origin instanceof Ask ? [origin.id] : []
    }),
  )
}

/** The fault for a call pending on a lost thread or node. */
export function threadLost(thread: number, attempt: string): Fault {
  if (isNode(thread)) return nodeLost(-thread, attempt)
  return new Fault('thread-lost', `Cannot ${attempt}: thread ${thread} was lost, the outcome is unknown`, {
    hint: 'Run "threads" for the reason; retry only if the operation is idempotent.',
    outcome: 'unknown',
  })
}

function nodeLost(member: number, attempt: string): Fault {
  return new Fault('node-lost', `Cannot ${attempt}: member ${member} was lost, the outcome is unknown`, {
    hint: 'Run "why" with the name of that node; retry only if the operation is idempotent.',
    outcome: 'unknown',
  })
}
