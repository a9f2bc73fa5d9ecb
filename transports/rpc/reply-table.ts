// A runtime's pending requests, by request id.
import { isNode } from '../link/id-translation.ts'
import type { Operation } from '../../runtime/cell/diagnostics/operations.ts'
import type { Ask } from '../../runtime/messaging/ask.ts'

/** Maximum pending requests per runtime. */
export const repliesOpenMax = 1_000_000
/** Ids wrap here to fit in one header word. */
const numberMax = 0x7fff_ffff
/** Table size that triggers the first sweep for expired proxies. */
const sweepFrom = 1_024

/** A pending request. The first outcome wins. */
export interface PendingRequest {
  readonly operation?: Operation | undefined
  settle(reply: unknown): void
  refuse(fault: unknown): void
  /** For a proxied request: whether the original caller has stopped waiting. */
  isOver?(): boolean
}

interface Entry {
  /** Emptied at the removal. The tables that a Map has outgrown keep their entries alive until a full collection. */
  waiting: PendingRequest
  /** The runtime that the request was last sent to. */
  thread: number
  /** The runtime to which that one has passed the request. Either may answer. */
  successor: number | undefined
}

const removed: PendingRequest = { settle() {}, refuse() {} }

export class ReplyTable {
  readonly #open = new Map<number, Entry>()
  #last: number
  #sweepAt = sweepFrom

  /** @param last ids start after this value */
  constructor(last: number = 0) {
    this.#last = last
  }

  get count(): number {
    return this.#open.size
  }

  get isFull(): boolean {
    return this.#open.size >= repliesOpenMax
  }

  /** Whether any proxied request still awaits its reply. */
  get hasPendingProxies(): boolean {
    return this.#open.values().some(({ waiting }) => waiting.isOver?.() === false)
  }

  /** Registers a request and returns its id, which can be reused after removal. */
  open(waiting: PendingRequest, thread: number): number {
    do this.#last = this.#last === numberMax ? 1 : this.#last + 1
    while (this.#open.has(this.#last))
    if (this.#open.size >= this.#sweepAt) this.#sweep()
    this.#open.set(this.#last, { waiting, thread, successor: undefined })
    return this.#last
  }

  /** Registers a local ask, which removes itself when it settles, or updates its registration. */
  track(ask: Ask, thread: number): void {
    if (ask.table === this) return this.sentTo(ask.id, thread)
    ask.id = this.open(ask, thread)
    ask.table = this
  }

  isSentTo(id: number, thread: number): boolean {
    return this.#open.get(id)?.thread === thread
  }

  /** Records that the request was resent to another runtime. */
  sentTo(id: number, thread: number): void {
    const open = this.#open.get(id)
    if (open !== undefined) open.thread = thread
  }

  /** Records that `from`, which has the request, is passing it to `successor`. */
  addSuccessor(id: number, from: number, successor: number): void {
    const open = this.#open.get(id)
    if (open === undefined || !mayAnswer(open, from)) return
    open.thread = from
    open.successor = successor
  }

  /** @param from the replying runtime. Ids are guessable, so another node matches only requests sent to it. */
  peek(id: number, from: number = 0): PendingRequest | undefined {
    const open = this.#open.get(id)
    return open !== undefined && mayAnswer(open, from) ? open.waiting : undefined
  }

  /**
   * Removes and returns a pending request.
   * @param from as for `peek`
   */
  take(id: number, from: number = 0): PendingRequest | undefined {
    const waiting = this.peek(id, from)
    if (waiting !== undefined) this.delete(id)
    return waiting
  }

  delete(id: number): void {
    const open = this.#open.get(id)
    if (open !== undefined) open.waiting = removed
    this.#open.delete(id)
  }

  /** Removes all requests that only this runtime could answer. */
  takeAll(thread: number): PendingRequest[] {
    for (const open of this.#open.values()) {
      if (open.successor === undefined || (open.thread !== thread && open.successor !== thread)) continue
      if (open.thread === thread) open.thread = open.successor
      open.successor = undefined
    }
    const found = [...this.#open].filter(([, open]) => open.thread === thread)
    for (const [id] of found) this.#open.delete(id)
    return found.map(([, open]) => open.waiting)
  }

  /** Removes expired proxies. Runs each time the table doubles, for amortized constant cost. */
  #sweep(): void {
    for (const [id, { waiting }] of this.#open) if (waiting.isOver?.() === true) this.#open.delete(id)
    this.#sweepAt = Math.max(sweepFrom, this.#open.size * 2)
  }
}

function mayAnswer({ thread, successor }: Entry, from: number): boolean {
  return !isNode(from) || from === thread || from === successor
}
