// Connects one runtime to other threads and nodes: links, routing and RPC.
import { backoffMs } from '../../../runtime/time/backoff.ts'
import { ReplyRouter } from '../../../transports/rpc/reply-router.ts'
import { InboundHandler } from '../../../transports/routing/inbound.ts'
import { isNode } from '../../../transports/link/id-translation.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { Link } from '../../../transports/link/link.ts'
import { OutboundHandler } from '../../../transports/routing/outbound.ts'
import { ReplyTable } from '../../../transports/rpc/reply-table.ts'
import { RemoteRouter } from '../../../transports/routing/remote-router.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import { drainAll } from '../../../transports/routing/sender-fence.ts'
import { failUnencodable, takeBackUnsent } from '../../../transports/routing/record-decoder.ts'
import { pause } from '../../../runtime/time/pause.ts'
import { withTimeout } from '../../../runtime/time/timeout.ts'
import { memoryBudget } from '../../platform/memory/memory-budget.ts'
import type { InboundHandlerDeps, SenderCheck } from '../../../transports/routing/inbound.ts'
import type { IdTranslator } from '../../../transports/link/id-translation.ts'
import type { LinkRpcHandler } from '../../../transports/rpc/link-rpc.ts'
import type { Resolver } from '../../../transports/routing/resolver.ts'
import type { Runtime } from '../../../runtime/runtime.ts'
import type { Wire } from '../../../runtime/contracts/wire.ts'

/** How long a stopping runtime waits for its last messages to be accepted. */
export const shutdownFenceMsMax = 1_000
/** How often it resends those that come back. */
const shutdownFenceRounds = 4

export interface EndpointDeps {
  /** Its number; 0 is the main thread. */
  readonly thread: number
  readonly runtime: Runtime
  readonly resolver: Resolver
  readonly rpc: LinkRpcHandler
  /** Main thread only: translates thread ids for other nodes. */
  readonly ids?: IdTranslator | undefined
  readonly isSenderAuthorized?: SenderCheck | undefined
  /** Called when a link closes, before its routes are resolved again. */
  lost?(thread: number): void
}

export class Endpoint {
  readonly thread: number
  readonly runtime: Runtime
  readonly replies: ReplyTable = new ReplyTable()
  readonly router: RemoteRouter
  readonly replyRouter: ReplyRouter
  readonly inbound: InboundHandler
  /** Set on the main thread. */
  readonly ids: IdTranslator | undefined
  /** Records that were written to threads that died before they read them. */
  lostRecords = 0
  readonly #deps: EndpointDeps
  readonly #routing: InboundHandlerDeps

  constructor(deps: EndpointDeps) {
    const { thread, runtime, resolver, rpc, ids, isSenderAuthorized } = deps
    const { host } = runtime
    this.thread = thread
    this.runtime = runtime
    this.ids = ids
    this.#deps = deps
    const shared = { host, thread, replies: this.replies, resolver }
    const router = (this.router = new RemoteRouter(shared))
    const replyRouter = (this.replyRouter = new ReplyRouter(shared, router.links))
    this.#routing = { ...shared, router, replyRouter, rpc, ids, isSenderAuthorized }
    this.inbound = new InboundHandler(this.#routing)
    host.remoting = new OutboundHandler(shared, router)
  }

  /** Opens a link to a thread, or to a node (negative id). */
  link(thread: number, wire: Wire, bulk?: Wire): Link {
    const { host } = this.runtime
    const refOf = (path: string): unknown => refAt(host, path)
    // A thread that stops reading is soon replaced, whereas a slow node can stay a member.
    const waitingBytesMax = thread < 0 ? memoryBudget.capacityBytes / 2 : undefined
    return new Link(
      { thread, wire, bulk, waitingBytesMax, clock: host.clock, ids: this.ids, refAt: refOf },
      {
        opening: (link) => {
          this.inbound.opening(link)
          this.router.linked(link)
        },
        arrived: (link, received) => this.inbound.take(link, received),
        isRelayed: this.thread === 0 ? this.inbound.isRelayed : undefined,
        closed: (link) => this.#closed(link),
        encodeFailed: (_link, unsent, fault) => failUnencodable(this.#routing, unsent, fault),
      },
    )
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
    const link = this.router.links.get(thread)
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
    const isAlive = thread === this.thread || this.router.links.get(thread)?.isClosed === false
    return !isAlive && Fault.is(fault) && fault.code === 'thread-lost'
  }

  /** Resolves once there is a link to a thread that may only just have started. @throws {Fault} `thread-lost` */
  reach(thread: number): Promise<void> {
    return new Promise((resolve, reject) => {
      this.router.links.when(thread, (link) => {
        if (link === undefined) reject(threadLost(thread, 'reach it'))
        else resolve()
      })
    })
  }

  /** Sends the buffered records now. */
  flush(thread: number): void {
    this.router.links.get(thread)?.flushSignals()
  }

  /** Sends a notification; dropped if there is no link. */
  control(thread: number, method: string, input: unknown): void {
    this.router.links.get(thread)?.control(method, input)
  }

  /** Fails all calls pending on a thread or node with an unknown outcome. */
  failPendingCalls(thread: number): void {
    for (const waiting of this.replies.takeAll(thread)) waiting.refuse(threadLost(thread, 'receive a reply'))
  }

  /** Handles a loss announced by the main thread. The wire may already be closed. */
  threadLost(thread: number): void {
    this.router.links.lose(thread)
    this.router.links.get(thread)?.wire.cut()
  }

  /**
   * Before shutdown: waits briefly for messages in flight, which could not be resent afterwards.
   * @param awaitLookups replaces the pauses in which held messages can find their route
   */
  async flushMessages(awaitLookups?: () => Promise<void>): Promise<void> {
    const { router } = this
    const { host } = this.runtime
    const flush = async (): Promise<void> => {
      for (let round = 1; round <= shutdownFenceRounds; round++) {
        const inFlight = [...router.routes.values()].filter(({ link }) => link !== undefined)
        if (inFlight.length > 0) await drainAll(router, inFlight)
        else if (router.held > 0) await (awaitLookups?.() ?? pause(host.timers, backoffMs(1, round)))
        else return
      }
    }
    // Messages for an unreachable receiver are lost with this runtime.
    await withTimeout(host, shutdownFenceMsMax, flush()).catch(() => undefined)
  }

  #closed(link: Link): void {
    const { thread } = link
    if (this.router.links.get(thread) === link) {
      this.#deps.lost?.(thread)
      takeBackUnsent(this.#routing, link)
      const { written, taken } = link.wire.counts('messages')
      this.lostRecords += written - taken
      this.failPendingCalls(thread)
    }
    this.router.lost(link)
  }
}

/** The fault for a call pending on a lost thread or node. */
export function threadLost(thread: number, attempt: string): Fault {
  if (isNode(thread)) return nodeLost(-thread, attempt)
  return new Fault('thread-lost', `Cannot ${attempt}: thread ${thread} was lost, the outcome is unknown`, {
    hint: 'See the log for the reason; retry only if the operation is idempotent.',
    outcome: 'unknown',
  })
}

function nodeLost(member: number, attempt: string): Fault {
  return new Fault('node-lost', `Cannot ${attempt}: member ${member} was lost, the outcome is unknown`, {
    hint: 'Run "why" with the name of that node; retry only if the operation is idempotent.',
    outcome: 'unknown',
  })
}
