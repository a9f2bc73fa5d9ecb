// A transactional outbox: retries a durable actor's reliable messages until they are acknowledged.
import { parseAck, arrivedName, reliableName } from '../../protocol/system-messages.ts'
import { detached, closed, down, ended } from '../../cell/cell-flags.ts'
import { Deadline } from '../../time/timer-queue.ts'
import { Envelope } from '../../protocol/envelope.ts'
import { deliver } from '../../messaging/router.ts'
import { Fault } from '../../faults/fault.ts'
import { checkInHandler } from '../handler-check.ts'
import { letterRetryMsBounds, SendWindow } from './send-window.ts'
import { messageName } from '../../protocol/call-message.ts'
import type { AckMessage, ReliablePayload } from '../../protocol/system-messages.ts'
import type { Cell } from '../../cell/cell.ts'
import type { Commit, ReliableMessage } from '../../contracts/commit.ts'
import type { DurableContext, ReliableOutbox, Staged } from '../durable-context.ts'

/** Unacknowledged reliable messages per actor. They are part of every snapshot. */
export const outboxLettersMax = 10_000
/** Uncommitted acknowledgements that trigger a dedicated record. */
const arrivalsMax = 1_000
/** Longest delay before acknowledgements are committed. A crash only causes retransmission. */
const arrivalsMs = 1_000

export class Outbox implements ReliableOutbox {
  readonly #cell: Cell
  readonly #durable: DurableContext
  readonly #windows = new Map<string, SendWindow>()
  /** Windows with uncommitted acknowledgements. */
  readonly #dirty = new Set<SendWindow>()
  readonly #writeLater: Deadline
  #sender: string | undefined = undefined

  constructor(cell: Cell, durable: DurableContext) {
    this.#cell = cell
    this.#durable = durable
    this.#sender = durable.deliveryState.sender
    this.#writeLater = new Deadline(() => this.#wantWrite())
  }

  /** Unacknowledged messages, including uncommitted ones. */
  get count(): number {
    const { deliveryState, ahead, staged } = this.#durable
    let count = deliveryState.unackedCount + (staged?.sent?.length ?? 0)
    for (const { sent } of ahead) count += sent?.length ?? 0
    return count
  }

  /** @throws {Fault} `outbox-full` `payload-unencodable` `payload-too-large` */
  send(to: string, name: string, payload: unknown): void {
    const { path, host } = this.#cell
    checkInHandler(this.#cell, `Cannot tell "${to}" "${name}" reliably from "${path}"`)
    const { count } = this
    if (count >= outboxLettersMax) {
      throw new Fault(
        'outbox-full',
        `Cannot tell "${to}" "${name}" reliably from "${path}": ${count} of ${outboxLettersMax} messages are unacknowledged`,
        { hint: 'Inspect the receivers with "why", or reduce the send rate.' },
      )
    }
    // The sequence number is assigned when the record is built.
    const message: ReliableMessage = {
      to,
      number: 0,
      name,
      payload: this.#durable.gate?.copy(payload) ?? payload,
    }
    host.durability?.codec.encode({ sent: [message] }, `tell "${to}" "${name}" reliably`)
    // It cannot pass earlier messages that are held.
    if (host.heldWork?.holdsNew(this.#cell) === false && !this.#durable.deliveryState.unacked.has(to))
      host.heldWork.releaseMessages(this.#cell, to)
    const draft = this.#durable.stage()
    ;(draft.sent ??= []).push(message)
    this.#sender ??= this.#newSenderId()
    if (this.#durable.deliveryState.sender !== this.#sender) draft.sender = this.#sender
  }

  renew(): void {
    this.#sender = undefined
  }

  start(): void {
    for (const to of this.#durable.deliveryState.unacked.keys()) this.#windowFor(to).push()
  }

  stop(): void {
    for (const sendWindow of this.#windows.values()) sendWindow.stop()
    this.#cell.host.timers.remove(this.#writeLater)
  }

  applied({ sent, arrived }: Commit): void {
    const { unacked: messages } = this.#durable.deliveryState
    for (const [to, upTo] of arrived ?? []) {
      const sendWindow = this.#windows.get(to)
      // An operator has discarded a message. The next one tells the receiver so, through `settled`.
      if (sendWindow !== undefined && upTo > sendWindow.acked) sendWindow.acknowledge(upTo, false)
      if (sendWindow === undefined || sendWindow.unwritten > 0) continue
      this.#dirty.delete(sendWindow)
      if (messages.has(to)) continue
      sendWindow.stop()
      this.#windows.delete(to)
    }
    this.#durable.deliveryState.dropIdleReceivers()
    const receivers = new Set(sent?.map(({ to }) => to))
    for (const to of receivers) this.#windowFor(to).push()
  }

  take(payload: unknown): boolean {
    const ack = parseAck(payload)
    if (ack === undefined) return false
    if (ack.sender !== this.#durable.deliveryState.sender) return true
    this.#acked(ack)
    return true
  }

  /** Piggybacks acknowledgements on a commit. */
  addTo(staged: Staged): void {
    if (this.#dirty.size === 0) return
    staged.arrived ??= []
    for (const { to, acked } of this.#dirty) staged.arrived.push([to, acked])
  }

  /** Forces a commit for pending acknowledgements. */
  write(): void {
    if (this.#dirty.size > 0) this.#durable.stage().arrived ??= []
  }

  firstPending(to: string): number | undefined {
    return this.#windows.get(to)?.first?.number
  }

  retry(to: string, isForced: boolean): void {
    this.#windows.get(to)?.resendFirst(isForced)
  }

  discard(to: string): void {
    const number = this.firstPending(to)
    if (number !== undefined) (this.#durable.stage().arrived ??= []).push([to, number])
  }

  #acked({ by, upTo, hasGap, fault }: AckMessage): void {
    const sendWindow = this.#windows.get(by)
    if (sendWindow === undefined) return
    sendWindow.acknowledge(upTo, hasGap)
    const { first } = sendWindow
    if (fault !== undefined && first?.number === upTo + 1) {
      sendWindow.stall()
      this.#durable.stuck.add({
        kind: 'message',
        key: by,
        number: first.number,
        name: messageName(first),
        fault,
      })
    }
    if (sendWindow.unwritten === 0) return
    this.#dirty.add(sendWindow)
    let unwritten = 0
    for (const one of this.#dirty) unwritten += one.unwritten
    if (unwritten >= arrivalsMax) this.write()
    else if (this.#writeLater.heapIndex < 0) {
      const { timers, clock } = this.#cell.host
      timers.add(this.#writeLater, clock.now() + arrivalsMs)
    }
  }

  /** A rollback may have removed the receiver's type. The message stays stored, and is still sent as often as before. */
  async #listIfTypeIsMissing(message: ReliableMessage): Promise<void> {
    const { to, number } = message
    const { stuck } = this.#durable
    if (stuck.has('message', to)) return
    const lacking = this.#cell.host.services?.call({ type: 'lacks-type', path: to }).catch(() => false)
    if ((await lacking) !== true || this.firstPending(to) !== number) return
    const [type] = to.split('/', 1)
    const fault = {
      code: 'definition-unknown',
      message: `Cannot deliver to "${to}": the running release lacks the entity type "${type}", and no actor has that path`,
    }
    const periodMs = letterRetryMsBounds.max
    stuck.add({ kind: 'message', key: to, number, name: messageName(message), periodMs, fault })
  }

  /** Requests that commit through the mailbox, so it runs between messages. */
  #wantWrite(): void {
    const cell = this.#cell
    if (cell.extrasIfAny?.durable !== this.#durable || this.#dirty.size === 0) return
    if ((cell.flags & (detached | closed | down | ended)) === 0)
      deliver(cell, new Envelope(cell, arrivedName, undefined, cell, undefined))
  }

  #windowFor(to: string): SendWindow {
    const known = this.#windows.get(to)
    if (known !== undefined) return known
    const sendWindow = new SendWindow(this.#cell, to, {
      unacked: () => this.#durable.deliveryState.unacked.get(to) ?? none,
      unanswered: (first) => void this.#listIfTypeIsMissing(first),
      isOver: () => this.#cell.extrasIfAny?.durable !== this.#durable,
      send: (ref, message, settled, isForced) =>
        ref.tellFrom(this.#cell, reliableName, {
          ...this.#message(message, settled),
          ...(isForced && { isForced }),
        }),
    })
    this.#windows.set(to, sendWindow)
    return sendWindow
  }

  #message({ number, name, payload }: ReliableMessage, settled: number): ReliablePayload {
    // The id is committed with the first message.
    const sender = this.#durable.deliveryState.sender ?? ''
    return { from: this.#cell.path, sender, number, settled, name, payload }
  }

  /** 104 random bits. */
  #newSenderId(): string {
    const { random } = this.#cell.host
    return random.integer(2 ** 52).toString(36) + random.integer(2 ** 52).toString(36)
  }
}

const none: readonly ReliableMessage[] = Object.freeze([])
