// The sliding window and retransmission timer for one reliable sender and receiver.
import { Operation } from '../../cell/diagnostics/operations.ts'
import { messageName } from '../../protocol/call-message.ts'
import { detached, ended } from '../../cell/cell-flags.ts'
import { refAt } from '../../messaging/ref.ts'
import { stuckRetryMsBounds } from '../../contracts/stuck.ts'
import { backoffMs } from '../../time/backoff.ts'
import type { Cell } from '../../cell/cell.ts'
import type { ReliableMessage } from '../../contracts/commit.ts'
import type { LocalRef } from '../../messaging/ref.ts'
import type { TimerEntry } from '../../time/timer-queue.ts'

/** Reliable messages in flight per receiver; the rest wait at the sender. */
export const lettersUnderWayMax = 64
/** Bounds of the retransmission timeout, which doubles per attempt. */
export const letterRetryMsBounds = { min: 1_000, max: 30_000 } as const

/** From this attempt on, which comes after about a minute, each counts as a failure. */
const overdueAttempt = 6

/** From this attempt on, which comes after a few seconds, the sender checks that the receiver's type still exists. */
const unansweredAttempt = 2

export interface SendWindowDeps {
  unanswered(first: ReliableMessage): void
  /** Consecutively numbered messages without a committed acknowledgement. */
  unacked(): readonly ReliableMessage[]
  isOver(): boolean
  send(ref: LocalRef, message: ReliableMessage, settled: number, isForced: boolean): void
}

/**
 * Go-Back-N: the receiver accepts only in order, so everything after a lost message is resent. While it does not
 * respond, only the first message is retried, to avoid flooding an absent receiver.
 */
export class SendWindow implements TimerEntry {
  dueMs = 0
  seq = 0
  heapIndex = -1
  readonly to: string
  /** Highest cumulative acknowledgement. */
  acked = 0
  readonly #cell: Cell
  readonly #deps: SendWindowDeps
  readonly #ref: LocalRef
  #sent: number
  #attempt = 0
  /** The last reported gap that triggered a retransmission. */
  #gapAt = -1
  /** The first message has met a bug. Nothing else is sent until it is acknowledged, and the node paces its retries. */
  #isStalled = false
  #sinceMs: number
  #waitMs: number = letterRetryMsBounds.min

  constructor(cell: Cell, to: string, deps: SendWindowDeps) {
    this.#cell = cell
    this.to = to
    this.#deps = deps
    this.#ref = refAt(cell.host, to)
    this.acked = this.#written
    this.#sent = this.acked
    this.#sinceMs = cell.host.clock.now()
  }

  /** Acknowledgements not yet committed. */
  get unwritten(): number {
    return Math.max(0, this.acked - this.#written)
  }

  /** The first message without an acknowledgement. */
  get first(): ReliableMessage | undefined {
    return this.#deps.unacked()[this.unwritten]
  }

  stall(): void {
    const { timers, clock } = this.#cell.host
    this.#isStalled = true
    this.#attempt = 0
    // The receiver has discarded the later messages.
    this.#sent = this.acked + 1
    // In case the node has no entry for it.
    timers.remove(this)
    timers.add(this, clock.now() + 2 * stuckRetryMsBounds.max)
  }

  resendFirst(isForced: boolean): void {
    // Otherwise an attempt is under way.
    if (!this.#isStalled && !isForced) return
    this.#send(this.acked + 1, isForced)
    this.#arm()
  }

  /** Sends as many messages as the window allows. */
  push(): void {
    const messages = this.#deps.unacked()
    const last = Math.min(messages.at(-1)?.number ?? 0, this.acked + lettersUnderWayMax)
    if (this.#isAway || this.#isStalled || last <= this.acked) return
    if (this.#cell.host.heldWork?.holdsMessages(this.#cell, this.to) === true) return
    if (this.#sent <= this.acked) this.#sinceMs = this.#cell.host.clock.now()
    while (this.#sent < last) this.#send(++this.#sent)
    if (this.heapIndex < 0) this.#arm()
  }

  acknowledge(upTo: number, hasGap: boolean): void {
    const { timers, clock } = this.#cell.host
    // An acknowledgement beyond the last message is meant for another sender.
    if (upTo > (this.#deps.unacked().at(-1)?.number ?? 0)) return
    if (upTo > this.acked) {
      const nowMs = clock.now()
      // Only the retried message was acknowledged, so the rest of its window was lost: resend it now.
      const isAlone = this.#attempt > 0 && upTo === this.acked + 1
      this.acked = upTo
      this.#sent = isAlone ? upTo : Math.max(this.#sent, upTo)
      this.#attempt = 0
      if (!this.#isStalled) this.#waitMs = bounded(2 * (nowMs - this.#sinceMs))
      this.#isStalled = false
      this.#sinceMs = nowMs
      timers.remove(this)
    } else if (upTo < this.acked) return
    if (hasGap && this.#gapAt !== upTo) {
      this.#gapAt = upTo
      this.#sent = upTo
    }
    if (this.#sent > this.acked && this.heapIndex < 0) this.#arm()
    this.push()
  }

  /** Retransmits the first unacknowledged message on timeout. */
  due(): void {
    if (this.#isAway || this.#deps.isOver() || this.#deps.unacked().length <= this.unwritten) return
    if (++this.#attempt >= overdueAttempt) this.#reportOverdue()
    const { first } = this
    if (this.#attempt >= unansweredAttempt && first !== undefined) this.#deps.unanswered(first)
    this.#gapAt = -1
    this.#send(this.acked + 1)
    // The whole window may be lost; resend it once this message is acknowledged.
    if (this.#attempt > 1) this.#sent = this.acked + 1
    this.#arm()
  }

  stop(): void {
    this.#cell.host.timers.remove(this)
  }

  get #written(): number {
    const [first] = this.#deps.unacked()
    return first === undefined ? this.acked : first.number - 1
  }

  get #isAway(): boolean {
    return (this.#cell.flags & (detached | ended)) !== 0
  }

  #reportOverdue(): void {
    const { events, operations } = this.#cell.host
    const waiting = this.#deps.unacked().slice(this.unwritten)
    const name = messageName(waiting[0] ?? { name: '' })
    const message = `"${this.to}" has not acknowledged the reliable message "${name}" after ${this.#attempt} attempts; ${waiting.length} are waiting`
    new Operation(operations, this.#ref.remoteAddress, name)
      .sentBy(this.#cell)
      .end({ code: 'letters-waiting', message })
    if (this.#attempt === overdueAttempt) events.log('warn', this.#cell, message)
  }

  #send(number: number, isForced = false): void {
    const messages = this.#deps.unacked()
    const [first] = messages
    const message = first === undefined ? undefined : messages[number - first.number]
    if (message !== undefined) this.#deps.send(this.#ref, message, this.acked, isForced)
  }

  #arm(): void {
    const { timers, clock, random } = this.#cell.host
    timers.remove(this)
    const waitMs = bounded(backoffMs(this.#waitMs, Math.min(this.#attempt, 16)))
    // Jitter spreads out senders that retry the same receiver.
    timers.add(this, clock.now() + waitMs * (1 + random.next() / 4))
  }
}

function bounded(ms: number): number {
  return Math.min(letterRetryMsBounds.max, Math.max(letterRetryMsBounds.min, ms))
}
