// Refuses queued asks when an actor or a thread gets more of them than it can answer in time.
//
// A plain queue would serve each ask just before it expires, so that most of the work is wasted. A long queue alone is no
// reason to refuse, though, because a burst may well be served in time. A queue counts as overloaded only once an ask has
// spent most of its timeout there, and the measured pace shows that new ones will miss theirs. From then on the queue is
// kept short at the expense of its heaviest callers, until nothing has had to be refused for a while.
//
// Until then, and behind a batch with long timeouts, other callers would miss their deadlines. So they may go first.
import { onceName, reliableName, reminderName } from '../durable/system-messages.ts'
import { lockName, stepName } from '../durable/transaction/protocol.ts'
import { Fault } from '../fault.ts'
import { unwrapped } from '../messaging/call-message.ts'
import { drop } from '../messaging/router.ts'
import { reservationOf } from '../durable/transaction/reservation.ts'
import type { Cell } from '../cell.ts'
import type { LockRequest } from '../durable/transaction/protocol.ts'
import type { CallMessage, Message } from '../messaging/call-message.ts'
import type { Envelope } from '../messaging/envelope.ts'

/** Asks that have waited less are not looked at. It is also the least time between two reviews of a queue. */
const reviewMs = 100
/** The share of its timeout that an ask must have waited before its queue can count as overloaded. */
const lateShare = 0.8
/** The most of its timeout that a heavy caller's ask must have left, so that a batch with a long timeout still fits. */
const headroomMsMost = 4_000
const overloadLastsMs = 2_000
/** A queue with this wait is searched for light callers. A transaction may have to pass it once for each entity. */
const longWaitMs = 500
const samplesKept = 32
const namesKept = 64
const retryAfterMs = 250

interface Waiting {
  readonly envelope: Envelope
  readonly sinceMs: number
  readonly dueMs: number
  readonly kind: string
  readonly isLock: boolean
  /** Undefined if it is never refused, and null if a workflow has sent it, or an actor on nobody's behalf. */
  readonly caller: string | null | undefined
}

export class LoadShedder {
  readonly #mailboxes = new WeakMap<Cell, Backlog>()
  readonly #thread = new Backlog()

  /** Call when a message with an origin leaves its mailbox. */
  taken(cell: Cell, envelope: Envelope): void {
    const sinceMs = envelope.origin?.sinceMs
    const { mailbox, host } = cell
    const { scheduler } = host
    // Only time that the thread has spent without a pause shows its pace.
    if (!scheduler.hasReady) this.#thread.interrupt()
    if (sinceMs === undefined || (mailbox.isEmpty && !scheduler.hasReady)) return
    const nowMs = scheduler.recordMs
    if (nowMs - sinceMs < reviewMs) return
    const taken = describe(envelope)
    // A reserved entity only sets such a request aside, which says nothing about its pace.
    if (taken.isLock && reservationOf(cell) !== undefined) return
    if (!mailbox.isEmpty) {
      const backlog = this.#mailboxes.get(cell) ?? new Backlog()
      this.#mailboxes.set(cell, backlog)
      if (backlog.needsReview(taken, nowMs)) refuse(backlog.excess(waitingIn(cell), nowMs), 'the actor')
      overtakeInMailbox(cell, backlog, backlog.turnsToGive(taken, nowMs), nowMs)
    }
    // With many busy actors, the asks wait for the thread.
    if (!scheduler.hasReady) return
    if (this.#thread.needsReview(taken, nowMs))
      refuse(this.#thread.excess(waitingForThread(cell), nowMs), 'its thread')
    const turns = this.#thread.turnsToGive(taken, nowMs)
    if (turns === 0) return
    const favoured = ofLightCallers(waitingForThread(cell)).slice(0, turns)
    scheduler.moveToFront(new Set(favoured.map((ask) => ask.envelope.to as Cell)))
  }
}

/**
 * Lets the asks of light callers pass those that can wait longer, once they would otherwise expire. They pass only other
 * callers' unanswered asks and stored work, because nobody can know that those have arrived.
 */
function overtakeInMailbox({ mailbox }: Cell, backlog: Backlog, turns: number, nowMs: number): void {
  if (turns === 0) return
  const all = mailbox
    .peek(mailbox.count)
    .filter(({ name }) => name !== reliableName && name !== reminderName && name !== stepName)
    .map(describe)
  const barrier = all.findIndex(
    ({ envelope, caller }) =>
      envelope.origin?.isAsk !== true || envelope.from !== undefined || typeof caller !== 'string',
  )
  const asks = barrier < 0 ? all : all.slice(0, barrier)
  const firstTimeoutMs = asks[0] === undefined ? 0 : timeoutOf(asks[0])
  const light = ofLightCallers(asks).slice(0, turns)
  const expiring = backlog.expiring(asks, nowMs)
  // Transactions have no order, and need time after they have got their lock.
  if (!light.some((ask) => ask.isLock || (timeoutOf(ask) < firstTimeoutMs && expiring.has(ask)))) return
  const favoured = new Set(light.map(({ envelope }) => envelope))
  for (const envelope of mailbox.extract(mailbox.count, (one) => favoured.has(one)).toReversed())
    mailbox.unshift(envelope)
}

class Backlog {
  /** By kind of message, the latest times from taking one to taking the next. */
  readonly #samples = new Map<string, number[]>()
  #last: { readonly kind: string; readonly atMs: number } | undefined = undefined
  #refused: { readonly caller: Waiting['caller']; readonly atMs: number }[] = []
  #reviewedMs = -Infinity
  #overloadedUntilMs = -Infinity
  #favouredMs = -Infinity
  #takenSinceFavoured = 0

  /** How many asks of light callers may go first now. The others keep at least half of the turns. */
  turnsToGive({ sinceMs }: Waiting, nowMs: number): number {
    if (nowMs - sinceMs < longWaitMs) return 0
    const turns = Math.floor(++this.#takenSinceFavoured / 2)
    if (turns === 0 || nowMs - this.#favouredMs < longWaitMs) return 0
    this.#favouredMs = nowMs
    this.#takenSinceFavoured = 0
    return turns
  }

  interrupt(): void {
    this.#last = undefined
  }

  needsReview({ kind, sinceMs, dueMs }: Waiting, nowMs: number): boolean {
    const last = this.#last
    if (last !== undefined && sinceMs <= last.atMs) {
      if (this.#samples.size > namesKept) this.#samples.clear()
      const samples = this.#samples.get(last.kind) ?? []
      if (samples.push(nowMs - last.atMs) > samplesKept) samples.shift()
      this.#samples.set(last.kind, samples)
    }
    // An expired ask takes no time.
    this.#last = nowMs < dueMs ? { kind, atMs: nowMs } : undefined
    const isLate = nowMs - sinceMs >= lateShare * (dueMs - sinceMs)
    return (isLate || nowMs < this.#overloadedUntilMs) && nowMs - this.#reviewedMs >= reviewMs
  }

  /** The asks that the measured pace would reach too late, of a queue in its order of service. */
  expiring(queue: readonly Waiting[], nowMs: number): Set<Waiting> {
    const paces = this.#paces()
    let answeredMs = nowMs + (paces.get(this.#last?.kind ?? '') ?? 0)
    return new Set(queue.filter(({ kind, dueMs }) => (answeredMs += paces.get(kind) ?? 0) >= dueMs))
  }

  #paces(): Map<string, number> {
    return new Map(Array.from(this.#samples, ([kind, samples]) => [kind, usualOf(samples)]))
  }

  /** The asks to refuse, of a queue in its order of service. */
  excess(queue: readonly Waiting[], nowMs: number): Envelope[] {
    this.#reviewedMs = nowMs
    const paces = this.#paces()
    const runningMs = paces.get(this.#last?.kind ?? '') ?? 0
    const select = (isExcess: (waiting: Waiting, answeredInMs: number) => boolean): Waiting[] => {
      let aheadMs = runningMs
      return queue.flatMap((waiting) => {
        const answeredInMs = aheadMs + (paces.get(waiting.kind) ?? 0)
        if (waiting.caller !== undefined && isExcess(waiting, answeredInMs)) return waiting
        aheadMs = answeredInMs
        return []
      })
    }
    const late = select(({ dueMs }, inMs) => nowMs + inMs > dueMs)
    if (nowMs >= this.#overloadedUntilMs && !isStillGrowing(queue, late, nowMs)) return []
    this.#refused = this.#refused.filter(({ atMs }) => nowMs - atMs < overloadLastsMs)
    // A burst that fits its timeouts is not to blame for another caller's short ones.
    const heavy = heavyCallers([...queue, ...this.#refused]).intersection(
      new Set([...late, ...this.#refused].map(({ caller }) => caller)),
    )
    const excess = select(({ caller, sinceMs, dueMs }, inMs) => {
      const timeoutMs = dueMs - sinceMs
      // A light caller first gets its chance to go ahead.
      if (!heavy.has(caller))
        return nowMs + inMs > dueMs && (caller === null || nowMs - sinceMs > timeoutMs / 2)
      const allowedMs = Math.max(2 * runningMs, (1 - lateShare) * timeoutMs, timeoutMs - headroomMsMost)
      return inMs > allowedMs || nowMs + inMs + runningMs > dueMs
    })
    if (excess.length > 0) this.#overloadedUntilMs = nowMs + overloadLastsMs + runningMs
    for (const { caller } of excess) this.#refused.push({ caller, atMs: nowMs })
    return excess.map(({ envelope }) => envelope)
  }
}

/** A burst that has ended is left alone, because its remaining asks may be quicker than its first. */
function isStillGrowing(queue: readonly Waiting[], late: readonly Waiting[], nowMs: number): boolean {
  const heavy = heavyCallers(queue)
  return late.some(
    (ask) => (ask.caller === null || heavy.has(ask.caller)) && nowMs - ask.sinceMs < timeoutOf(ask) / 2,
  )
}

/** The mean without the longest, which may have been a pause of the thread or a failover. */
function usualOf(samples: readonly number[]): number {
  return samples.length < 3
    ? 0
    : (samples.reduce((sum, one) => sum + one) - Math.max(...samples)) / (samples.length - 1)
}

/** Those with at least a quarter as many waiting and refused asks as the heaviest. */
function heavyCallers(asks: readonly Pick<Waiting, 'caller'>[]): Set<Waiting['caller']> {
  const byCaller = Map.groupBy(
    asks.filter(({ caller }) => typeof caller === 'string'),
    ({ caller }) => caller,
  )
  const most = byCaller.values().reduce((count, { length }) => Math.max(count, length), 0)
  return new Set(byCaller.entries().flatMap(([caller, { length }]) => (4 * length >= most ? [caller] : [])))
}

/** Asks without a caller are the program's own, which may have sent the others too. */
function ofLightCallers(asks: readonly Waiting[]): Waiting[] {
  const heavy = heavyCallers(asks)
  return asks.filter(({ caller }) => typeof caller === 'string' && caller !== '' && !heavy.has(caller))
}

function waitingForThread({ host }: Cell): Waiting[] {
  return host.scheduler
    .queued()
    .filter(({ isBusy }) => !isBusy)
    .flatMap(waitingIn)
    .toSorted((a, b) => a.sinceMs - b.sinceMs)
}

/** To a tenth of a second, because equal timeouts differ slightly after crossing a thread. */
function timeoutOf({ sinceMs, dueMs }: Waiting): number {
  return Math.round((dueMs - sinceMs) / 100) * 100
}

function waitingIn({ mailbox }: Cell): Waiting[] {
  return mailbox
    .peek(mailbox.count)
    .filter(({ origin }) => origin?.sinceMs !== undefined && origin.wanted)
    .map(describe)
}

function describe(envelope: Envelope): Waiting {
  const { sinceMs = 0, dueMs = Infinity } = envelope.origin ?? {}
  const call: CallMessage = unwrapped(envelope)
  const { name } = call.name === onceName ? (Object(call.payload) as Partial<Message>) : call
  const lock = name === lockName ? (Object(call.payload) as Partial<LockRequest>) : undefined
  const isOfApp = lock !== undefined || (typeof name === 'string' && !name.startsWith('$'))
  const once = call.name === onceName ? (Object(call.payload) as LockRequest['once']) : lock?.once
  const user = (lock ?? call).metadata?.['caller'] ?? (envelope.from === undefined ? '' : null)
  const caller = once?.isLasting === true ? null : user
  const kind = `${(envelope.to as Partial<Cell>).definition?.name} ${isOfApp ? name : ''}`
  return { envelope, sinceMs, dueMs, kind, isLock: lock !== undefined, caller: isOfApp ? caller : undefined }
}

function refuse(excess: readonly Envelope[], overloaded: string): void {
  const refused = new Set(excess)
  for (const cell of new Set(excess.map(({ to }) => to as Cell)))
    for (const envelope of cell.mailbox.extract(cell.mailbox.count, (one) => refused.has(one))) {
      const fault = new Fault(
        'mailbox-full',
        `Cannot ask "${cell.path}": ${overloaded} is overloaded, so it has not handled this message`,
        {
          hint: 'Retry later, or pass retry: true. If it lasts, shorten the handlers or spread the work over more entities.',
          details: { isOverload: true, retryAfterMs: retryAfterMs + cell.host.random.integer(retryAfterMs) },
        },
      )
      drop(cell, envelope, 'mailbox-full', fault)
    }
}
