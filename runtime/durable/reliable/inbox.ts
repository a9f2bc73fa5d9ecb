// Receives reliable messages: deduplication, ordering and batched acknowledgements.
import { formerPeers, recentPeersMax } from '../delivery-state.ts'
import { KeyArchive } from '../keys/key-archive.ts'
import { messageName } from '../../protocol/call-message.ts'
import { ackName, parseReliable, reliableName } from '../../protocol/system-messages.ts'
import { detached, ended } from '../../cell/cell-flags.ts'
import { Deadline } from '../../time/timer-queue.ts'
import { drop } from '../../messaging/router.ts'
import { DeliveryReceipt } from './delivery-receipt.ts'
import { letterKey, letterTimer } from './stored-letters.ts'
import { Envelope } from '../../protocol/envelope.ts'
import { outsideOfActors } from '../../cell/context.ts'
import { refAt } from '../../messaging/ref.ts'
import { stuckRetryMsBounds } from '../../contracts/stuck.ts'
import { erasureMark } from '../state/erasure-mark.ts'
import type { StuckFault } from '../../contracts/stuck.ts'
import type { Fault } from '../../faults/fault.ts'
import type { Postponed } from '../../protocol/envelope.ts'
import type { Cell } from '../../cell/cell.ts'
import type { AckMessage, ReliablePayload } from '../../protocol/system-messages.ts'
import type { Handled } from '../delivery-state.ts'
import type { Mark, Tries } from './delivery-receipt.ts'
import type { DurableContext, HandledMark, ReliableInbox, Staged } from '../durable-context.ts'

/**
 * Reliable senders of an actor that is not durable. Further ones are refused, because forgetting one could cause
 * duplicates. A durable actor archives the older ones, and has no limit.
 */
export const sendersMax = 100_000
/** Messages per acknowledgement batch: a quarter of the send window. */
const acksTogetherMax = 16
/** Maximum batching delay for acknowledgements. */
const ackDelayMs = 10
/** Waiting messages whose senders are looked up in the archive together. */
const lookAhead = 128

/** Survives restarts. Also holds a non-durable actor's marks, which move with it. */
export class Inbox implements ReliableInbox {
  readonly tries: Tries = new Map()
  /** What the archive has for the senders of waiting messages. It holds until that incarnation archives again. */
  prefetched:
    | { readonly durable: DurableContext; readonly marks: Map<string, Handled | undefined> }
    | undefined = undefined
  readonly #cell: Cell
  readonly #marks = new Map<string, Handled>()
  #acks = new Map<string, AckMessage>()
  /** Messages handled since the last flush. */
  #pendingAcks = 0
  #isDue = false
  /** Each sender's first unacknowledged message, if it waits in the mailbox, with its place in the order of arrival. */
  readonly #queued = new Map<string, { readonly key: string; readonly place: number }>()
  #absorbed = 0
  readonly #flushTimer: Deadline = new Deadline(() => this.#flushAcks())

  constructor(cell: Cell) {
    this.#cell = cell
  }

  /** Highest handled sequence number per sender. */
  handled(): ReadonlyMap<string, Handled> {
    return this.#cell.extrasIfAny?.durable?.deliveryState.handled ?? this.#marks
  }

  /** A sender's mark, including the records in flight. */
  latest(from: string): Handled | undefined {
    const { ahead = [] } = this.#cell.extrasIfAny?.durable ?? {}
    const mark = ahead.findLast(({ handled }) => handled?.[0]?.[0] === from)?.handled?.[0]
    return mark === undefined ? this.handled().get(from) : { sender: mark[1], upTo: mark[2] }
  }

  absorbsRepeat({ payload }: Envelope): boolean {
    const cell = this.#cell
    const { count } = cell.mailbox
    if (count === 0) this.#queued.clear()
    const message = parseReliable(payload)
    if (message === undefined || message.number !== message.settled + 1 || message.isForced === true)
      return false
    const [key, place] = [triesKey(message), cell.accepted - this.#absorbed]
    const earlier = this.#queued.get(message.from)
    // The place shows whether the mailbox can still hold it, in whichever way messages have left.
    if (earlier?.key !== key || place - earlier.place > count) {
      if (count < cell.definition.messagesMax) this.#queued.set(message.from, { key, place })
      return false
    }
    this.#absorbed++
    cell.accepted++
    cell.handled++
    return true
  }

  dequeued(from: string): void {
    this.#queued.delete(from)
  }

  /**
   * Why stored work is stuck without another attempt. A worker withholds what may cost it its thread. And each crash of
   * an actor uses up its restart budget, so its stuck work is not run again by this activation, or only rarely if its
   * error may pass.
   * @param periodMs allows one attempt in each period
   */
  withheldFor(
    { key, name }: Mark,
    holder: string,
    isForced = false,
    periodMs = Infinity,
  ): StuckFault | undefined {
    const { definition, host, path } = this.#cell
    const danger = host.isEntity(this.#cell)
      ? host.services?.withheld?.check({ path, name, id: key, holder, isForced })
      : undefined
    if (danger !== undefined || isForced) return danger
    const tried = definition.isAtomic ? undefined : this.tries.get(key)
    const waitMs = tried?.mayPass === true ? Math.min(periodMs, stuckRetryMsBounds.max) : periodMs
    return tried !== undefined && host.clock.now() - tried.atMs < waitMs ? tried.stuck : undefined
  }

  /** Records a mark for a non-durable actor. */
  keep([from, sender, upTo]: HandledMark): void {
    this.#marks.set(from, { sender, upTo })
  }

  /** The marks of an actor without a journal as plain data. */
  capture(): readonly HandledMark[] {
    return [...this.#marks].map(([from, { sender, upTo }]) => [from, sender, upTo])
  }

  /** Whether no acknowledgements are pending. */
  get isQuiet(): boolean {
    return this.#acks.size === 0
  }

  /** Acknowledges promptly if the mailbox is empty, otherwise in a batch. */
  acknowledge(from: string, sender: string, ack: Omit<AckMessage, 'by' | 'sender'>): void {
    const { upTo, hasGap } = ack
    const waiting = this.#acks.get(from)
    const isOlder = waiting?.sender === sender && waiting.upTo > upTo
    if (!isOlder) this.#acks.set(from, { by: this.#cell.path, sender, ...ack })
    this.#pendingAcks++
    const { mailbox, host } = this.#cell
    if (hasGap || mailbox.isEmpty || this.#pendingAcks >= acksTogetherMax) this.#flushSoon()
    else if (this.#flushTimer.heapIndex < 0) host.timers.add(this.#flushTimer, host.clock.now() + ackDelayMs)
  }

  #flushSoon(): void {
    if (this.#isDue) return
    this.#isDue = true
    this.#cell.host.clock.later(outsideOfActors(() => this.#flushAcks()))
  }

  #flushAcks(): void {
    const acks = this.#acks
    const cell = this.#cell
    this.#acks = new Map()
    this.#pendingAcks = 0
    this.#isDue = false
    cell.host.timers.remove(this.#flushTimer)
    // After a move, the sender's retry is acknowledged at the new location.
    if ((cell.flags & (detached | ended)) !== 0) return
    for (const [from, ack] of acks) refAt(cell.host, from).tellFrom(cell, ackName, ack)
  }
}

export function inboxOf(cell: Cell): Inbox {
  const { extras } = cell
  extras.inbox ??= new Inbox(cell)
  // Only this module assigns `inbox`.
  return extras.inbox as Inbox
}

/** Unwraps the message if it is next in sequence; discards duplicates and out-of-order messages. */
export function receiveReliable(cell: Cell, outer: Envelope): Envelope | Postponed | 'taken' | 'dropped' {
  const message = parseReliable(outer.payload)
  if (message === undefined) {
    drop(cell, outer, 'message-unknown')
    return 'dropped'
  }
  const inbox = inboxOf(cell)
  inbox.dequeued(message.from)
  const marks = inbox.handled()
  const known = inbox.latest(message.from)
  const durable = cell.extrasIfAny?.durable
  const { prefetched } = inbox
  // The last sender of a batch is looked up again, which archives the marks that the others have added.
  if (
    prefetched?.marks.has(message.from) === true &&
    prefetched.marks.size > 1 &&
    prefetched.durable === durable
  ) {
    const former = prefetched.marks.get(message.from)
    prefetched.marks.delete(message.from)
    return receiveInOrder(cell, outer, message, known ?? former)
  }
  const isFull = marks.size + (durable?.ahead.length ?? 0) >= recentPeersMax
  if (known === undefined && durable !== undefined && (isFull || marks.has(formerPeers)))
    return findFormer(cell, durable, message.from).then(
      (former) => () => receiveInOrder(cell, outer, message, former),
      // The sender repeats the message, and reports it if that goes on.
      () => () => 'taken',
    )
  if (known !== undefined || marks.size < sendersMax) return receiveInOrder(cell, outer, message, known)
  drop(cell, outer, 'senders-full')
  return 'dropped'
}

/** Returns a sender's archived mark, and makes room for it. The messages behind it then run without a pause, and share a sync. */
async function findFormer(cell: Cell, durable: DurableContext, from: string): Promise<Handled | undefined> {
  const { deliveryState, durability, ahead, gate } = durable
  const [inbox, archive] = [inboxOf(cell), new KeyArchive(cell.path, durability)]
  inbox.prefetched = undefined
  // Each record in flight may add a mark, or advance one past what would be archived.
  if (deliveryState.handled.size + ahead.length >= recentPeersMax) await gate?.opened()
  if (deliveryState.handled.size >= recentPeersMax) {
    const older = [...deliveryState.handled]
      .filter(([path]) => path !== formerPeers && path !== erasureMark)
      .slice(0, -recentPeersMax / 4)
    await archive.addMarks(older, cell.host.clock.wall())
    deliveryState.dropSenders(older.map(([path]) => path))
  }
  const waiting = cell.mailbox
    .peek(lookAhead)
    .flatMap(({ name, payload }) => (name === reliableName ? (parseReliable(payload)?.from ?? []) : []))
  const unknown = new Set([from, ...waiting.filter((sender) => inbox.latest(sender) === undefined)])
  const find = async (sender: string): Promise<[string, Handled | undefined]> => [
    sender,
    deliveryState.handled.has(formerPeers) ? await archive.findMark(sender) : undefined,
  ]
  const marks = new Map(await Promise.all(unknown.values().map(find)))
  const own = marks.get(from)
  marks.delete(from)
  if (marks.size > 1) inbox.prefetched = { durable, marks }
  return own
}

function receiveInOrder(
  cell: Cell,
  outer: Envelope,
  message: ReliablePayload,
  known: Handled | undefined,
): Envelope | 'taken' {
  const inbox = inboxOf(cell)
  const { from, sender, number, settled } = message
  // `settled` lets a receiver that lost its marks resume at the right number.
  const upTo = Math.max(known?.sender === sender ? known.upTo : 0, settled)
  if (number <= upTo || number > upTo + 1) {
    const hasGap = number > upTo
    // Do not report a gap while the missing message is being retried.
    const isTried = inbox.tries.has(triesKey({ from, sender, number: upTo + 1 }))
    if (hasGap && isTried) return 'taken'
    // Behind a gate, the mark may not be durable yet.
    if (cell.gate === undefined) inbox.acknowledge(from, sender, { upTo, hasGap })
    else cell.gate.hold((fault) => fault ?? inbox.acknowledge(from, sender, { upTo, hasGap }))
    return 'taken'
  }
  const mark = new ReliableMark(cell, message)
  const withheld = inbox.withheldFor(mark, from, message.isForced)
  if (withheld !== undefined) {
    mark.noteTried()
    mark.stuck(withheld)
    return 'taken'
  }
  const receipt = new DeliveryReceipt(cell, mark, inbox.tries)
  return new Envelope(cell, message.name, message.payload, outer.from, receipt)
}

class ReliableMark implements Mark {
  readonly key: string
  readonly name: string
  readonly mayRunAhead = true
  /** Only an entity has undone the attempt. */
  readonly retriesOutages: boolean
  readonly #cell: Cell
  readonly #inbox: Inbox
  readonly #message: ReliablePayload

  constructor(cell: Cell, message: ReliablePayload) {
    this.name = messageName(message)
    this.retriesOutages = cell.definition.isAtomic
    this.#cell = cell
    this.#inbox = inboxOf(cell)
    this.#message = message
    this.key = triesKey(message)
  }

  get isRecorded(): boolean {
    const known = this.#inbox.handled().get(this.#message.from)
    return known?.sender === this.#message.sender && known.upTo >= this.#message.number
  }

  stage(staged: Staged): void {
    ;(staged.handled ??= []).push(this.#handled)
  }

  stageLetter(staged: Staged, fault: StuckFault): void {
    const { host } = this.#cell
    const { from, sender, number, name, payload } = this.#message
    const letter = { from, sender, number, name, payload, fault, atMs: host.clock.wall() }
    ;(staged.timers ??= []).push(letterTimer(this.#cell, letterKey(this.#message), letter))
  }

  recordInMemory(): void {
    this.#inbox.keep(this.#handled)
  }

  done(): void {
    const { from, sender, number } = this.#message
    this.#inbox.acknowledge(from, sender, { upTo: number, hasGap: false })
  }

  /** The sender tries again, after its backoff. */
  failed(outage: Fault | undefined): void {
    if (outage === undefined) return
    this.#cell.self?.log.warn(`A reliable message is retried: ${outage.message}`)
    this.noteTried()
  }

  /** Later messages then report no gap, which would make the sender repeat this one without a delay. */
  noteTried(): void {
    const { tries } = this.#inbox
    if (!tries.has(this.key)) tries.set(this.key, { count: 0, atMs: 0, stuck: undefined, mayPass: false })
  }

  stuck(fault: StuckFault): void {
    const { from, sender, number } = this.#message
    this.#inbox.acknowledge(from, sender, { upTo: number - 1, hasGap: false, fault })
  }

  get #handled(): HandledMark {
    const { from, sender, number } = this.#message
    return [from, sender, number]
  }
}

export function triesKey({
  from,
  sender,
  number,
}: Pick<ReliablePayload, 'from' | 'sender' | 'number'>): string {
  return `${reliableName} ${from} ${sender} ${number}`
}
