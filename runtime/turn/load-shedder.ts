// Refuses queued asks when an actor or a thread gets more of them than it can answer in time.
//
// A plain queue would serve each ask just before it expires, so that most of the work is wasted. A long queue alone is no
// reason to refuse, though, because a burst may well be served in time. A queue counts as overloaded only once an ask has
// spent most of its timeout there, and the measured pace shows that new ones will miss theirs. From then on the queue is
// kept short at the expense of its heaviest callers, until nothing has had to be refused for a while.
//
// Until then, and behind a batch with long timeouts, other callers would miss their deadlines. So they may go first.
import { onceName } from '../protocol/system-messages.ts'
import { lockName } from '../protocol/transaction-messages.ts'
import { unwrapped } from '../protocol/call-message.ts'
import { drop } from '../messaging/router.ts'
import { reservationOf } from '../durable/transaction/reservation.ts'
import { Backlog, ofLightCallers, overloadFault, reviewMs, timeoutOf } from './backlog.ts'
import { StepQueue } from './step-queue.ts'
import { PassableAsks } from './passable-asks.ts'
import type { Waiting } from './backlog.ts'
import type { Cell } from '../cell/cell.ts'
import type { LockRequest } from '../protocol/transaction-messages.ts'
import type { CallMessage, Message } from '../protocol/call-message.ts'
import type { Envelope } from '../protocol/envelope.ts'

/** An ask further back in its mailbox gains nothing when its actor gets the thread's next turn. */
const favouredDepth = 1_024

interface MailboxQueue {
  readonly backlog: Backlog
  readonly asks: PassableAsks
}

export class LoadShedder {
  readonly steps: StepQueue = new StepQueue()
  readonly #mailboxes = new WeakMap<Cell, MailboxQueue>()
  readonly #thread = new Backlog()

  /** Call when a message with an origin leaves its mailbox. */
  taken(cell: Cell, envelope: Envelope): void {
    const sinceMs = envelope.origin?.sinceMs
    const { mailbox, host } = cell
    const { scheduler } = host
    if (mailbox.isEmpty) this.#mailboxes.get(cell)?.asks.clear()
    // Only time that the thread has spent without a pause shows its pace.
    if (!scheduler.hasReady) this.#thread.interrupt()
    if (sinceMs === undefined || (mailbox.isEmpty && !scheduler.hasReady)) return
    const nowMs = scheduler.recordMs
    if (nowMs - sinceMs < reviewMs) return
    const taken = describe(envelope)
    // A reserved entity only sets such a request aside, which says nothing about its pace.
    if (taken.isLock && reservationOf(cell) !== undefined) return
    if (!mailbox.isEmpty) {
      const queue = this.#mailboxes.get(cell) ?? {
        backlog: new Backlog(),
        asks: new PassableAsks(mailbox, describe),
      }
      const { backlog } = queue
      this.#mailboxes.set(cell, queue)
      if (backlog.needsReview(taken, nowMs)) refuse(backlog.excess(waitingIn(cell), nowMs), 'the actor')
      overtakeInMailbox(queue, backlog.turnsToGive(taken, nowMs), nowMs)
    }
    // With many busy actors, the asks wait for the thread.
    if (!scheduler.hasReady) return
    if (this.#thread.needsReview(taken, nowMs))
      refuse(this.#thread.excess(waitingForThread(cell), nowMs), 'its thread')
    const turns = this.#thread.turnsToGive(taken, nowMs)
    if (turns === 0) return
    const favoured = ofLightCallers(waitingForThread(cell, favouredDepth)).slice(0, turns)
    scheduler.moveToFront(new Set(favoured.map((ask) => ask.envelope.to as Cell)))
  }
}

/**
 * Lets the asks of light callers pass those that can wait longer, once they would otherwise expire. They pass only other
 * callers' unanswered asks and stored work, because nobody can know that those have arrived.
 */
function overtakeInMailbox({ backlog, asks }: MailboxQueue, turns: number, nowMs: number): void {
  if (turns === 0 || !asks.update()) return
  const light = asks.ofLightCallers(turns)
  const [first] = asks.inOrder()
  if (first === undefined) return
  const hurried = light.filter((ask) => timeoutOf(ask) < timeoutOf(first))
  // Transactions have no order, and need time after they have got their lock.
  if (light.some(({ isLock }) => isLock) || backlog.isAnyExpiring(hurried, asks.inOrder(), nowMs))
    asks.moveAhead(light)
}

/** @param depth how many messages of each mailbox to read */
function waitingForThread({ host }: Cell, depth: number = Infinity): Waiting[] {
  return host.scheduler
    .queued()
    .filter(({ isBusy }) => !isBusy)
    .flatMap((cell) => waitingIn(cell, depth))
    .toSorted((a, b) => a.sinceMs - b.sinceMs)
}

function waitingIn({ mailbox }: Cell, depth: number = Infinity): Waiting[] {
  return mailbox
    .peek(depth)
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
      drop(cell, envelope, 'mailbox-full', overloadFault(cell, overloaded))
    }
}
