// Connects one runtime to other threads and nodes: links, routing and RPC.
import { Ask } from '../../runtime/ask.ts'
import { Askers } from '../../transports/link/askers.ts'
import { Arrivals } from '../../transports/link/arrivals.ts'
import { isNode } from '../../transports/link/border.ts'
import { Fault } from '../../runtime/fault.ts'
import { Link } from '../../transports/link/link.ts'
import { Outlet } from '../../transports/link/outlet.ts'
import { ReplyTable } from '../../transports/link/reply-table.ts'
import { Roads } from '../../transports/link/roads.ts'
import { refAt } from '../../runtime/ref.ts'
import { endSpoilt, travellersOf } from '../../transports/link/unsent.ts'
import type { ArrivalParts } from '../../transports/link/arrivals.ts'
import type { Border } from '../../transports/link/border.ts'
import type { Desk } from '../../transports/link/reception.ts'
import type { Guide } from '../../transports/link/guide.ts'
import type { Runtime } from '../../runtime/runtime.ts'
import type { Traveller } from '../../transports/link/traveller.ts'
import type { Wire } from '../../runtime/wire.ts'

export interface StationParts {
  /** Its number; 0 is the main thread. */
  readonly thread: number
  readonly runtime: Runtime
  readonly guide: Guide
  readonly desk: Desk
  /** Main thread only: translates thread ids for other nodes. */
  readonly border?: Border | undefined
  /** Whether a peer may send or forward a message on behalf of this sender. */
  maySpeak?(node: number, sender: string, sentOnBy: number, to: string): boolean
  /** Called when a link closes, before its routes are resolved again. */
  lost?(thread: number): void
}

export class Station {
  readonly thread: number
  readonly runtime: Runtime
  readonly replies: ReplyTable = new ReplyTable()
  readonly roads: Roads
  readonly askers: Askers
  readonly arrivals: Arrivals
  /** Records that were written to threads that died before they read them. */
  lostRecords = 0
  readonly #parts: StationParts
  readonly #at: ArrivalParts

  constructor(parts: StationParts) {
    const { thread, runtime, guide, desk } = parts
    const { host } = runtime
    this.thread = thread
    this.runtime = runtime
    this.#parts = parts
    const ways = { host, thread, replies: this.replies, guide }
    this.roads = new Roads(ways)
    this.askers = new Askers(ways, this.roads.links)
    const maySpeak = parts.maySpeak?.bind(parts) ?? ((): boolean => true)
    this.#at = { ...ways, askers: this.askers, border: parts.border, maySpeak }
    this.arrivals = new Arrivals(this.#at, this.roads, desk)
    host.elsewhere = new Outlet(ways, this.roads)
  }

  /** Opens a link to a thread, or to a node (negative id). */
  link(thread: number, wire: Wire, bulk?: Wire): Link {
    const { host } = this.runtime
    const { border } = this.#parts
    const refOf = (path: string): unknown => refAt(host, path)
    const parts = { thread, wire, bulk, clock: host.clock, border, refAt: refOf }
    return new Link(parts, {
      opening: (opened) => this.roads.linked(opened),
      arrived: (from, arrival) => this.arrivals.take(from, arrival),
      closed: (closed) => this.#closed(closed),
      room: (free) => this.roads.room(free),
      spoilt: (_link, spoilt, fault) => endSpoilt(this.#at, spoilt, fault),
    })
  }

  /**
   * Calls a method on another runtime.
   * @throws {Fault} `thread-lost`, or the remote fault
   */
  call(thread: number, verb: string, input: unknown): Promise<unknown> {
    return this.#ask(thread, verb, (link, id) => link.call(id, verb, input))
  }

  /**
   * Like `call`, for large inputs. Bulk calls are ordered among themselves and do not block other traffic.
   * @param transfer buffers to transfer instead of copying
   */
  callInBulk(
    thread: number,
    verb: string,
    input: unknown,
    transfer: readonly ArrayBuffer[] = [],
  ): Promise<unknown> {
    return this.#ask(thread, verb, (link, id) => link.callInBulk(id, verb, input, transfer))
  }

  #ask(thread: number, verb: string, send: (link: Link, id: number) => void): Promise<unknown> {
    const link = this.roads.links.get(thread)
    return new Promise((resolve, reject) => {
      if (link === undefined || link.isClosed) {
        reject(threadLost(thread, `do "${verb}"`))
        return
      }
      const refuse = (fault: unknown): void => reject(Fault.wrap(fault, 'call-failed', `Cannot do "${verb}"`))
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
  hurry(thread: number): void {
    this.roads.links.get(thread)?.hurry()
  }

  /** Sends a notification; dropped if there is no link. */
  control(thread: number, verb: string, input: unknown): void {
    this.roads.links.get(thread)?.control(verb, input)
  }

  /** Fails all calls pending on a thread or node with an unknown outcome. */
  giveUp(thread: number): void {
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
    this.#parts.lost?.(thread)
    const { lostWays } = this.arrivals
    // Senders that routed through that node see their own wire close and reroute.
    if (isNode(thread)) lostWays.nodeLost(thread)
    const unsent = lostWays.kept(link, travellersOf(link.takeUnsent(), this.#at))
    const { written, taken } = link.wire.counts('messages')
    this.lostRecords += written - taken
    for (const waiting of this.replies.takeAll(thread, unsentAsks(unsent, this.thread)))
      waiting.refuse(threadLost(thread, 'receive a reply'))
    this.roads.lost(link, unsent)
  }
}

/** Ids of local asks that were never sent and will be rerouted. */
function unsentAsks(travellers: readonly Traveller[], thread: number): Set<number> {
  return new Set(
    travellers.flatMap((traveller) => {
      if (traveller.type === 'offer') return traveller.offer.replyTo === thread ? [traveller.offer.id] : []
      const origin = traveller.type === 'message' ? traveller.envelope.origin : undefined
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
