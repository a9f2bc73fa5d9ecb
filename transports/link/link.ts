// A connection between two runtimes, which carries records over a wire on a message lane and a signal lane.
import { BodyWriter } from '../codec/body-writer.ts'
import { Encoder } from '../codec/encoder.ts'
import { copyPlain } from '../codec/plain.ts'
import { RemoteAddress } from '../../runtime/contracts/remote-address.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { LinkReader } from './link-reader.ts'
import { LaneWriter, frameBytesMax } from './lane-writer.ts'
import * as record from './record.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { Envelope, Addressable } from '../../runtime/protocol/envelope.ts'
import { largeMessageBytesMin } from './large-messages.ts'
import type { Frame, Lane, Wire } from '../../runtime/contracts/wire.ts'
import type { IdTranslator } from './id-translation.ts'
import type { InboundRecord, RelayHint } from './lane-reader.ts'
import type { PackedPayload } from '../codec/packed-payload.ts'
import type { UnsentRecord } from './lane-writer.ts'
import type { HeaderExtension } from './record.ts'
import type { SentMessages } from './sent-messages.ts'

/** Messages queued per link, about one mailbox's capacity. Further messages become dead letters. */
export const linkMessagesWaitingMax = 100_000
/** Like `linkMessagesWaitingMax`, for offers, returns and messages that have already waited for a route. */
export const linkBacklogMax = 500_000
/** Signals queued per link. Their causes are bounded, so exceeding this means that the peer has stopped reading. */
export const linkSignalsWaitingMax = 1_000_000

export interface LinkListener {
  /** Called before any record arrives. Buffered records arrive immediately and may need replies on this link. */
  opening?(link: Link): void
  arrived(link: Link, arrival: InboundRecord<RemoteAddress>): void
  /** Set on the main thread. */
  readonly isRelayed?: RelayHint<RemoteAddress> | undefined
  closed(link: Link): void
  /** A message was changed after it was sent, and cannot be sent any more. */
  encodeFailed(link: Link, unsent: UnsentRecord, fault: Fault): void
}

export interface LinkDeps {
  /** The remote runtime's id; negative for another node. */
  readonly thread: number
  readonly wire: Wire
  readonly clock: Clock
  /** Set on the main thread. */
  readonly ids?: IdTranslator | undefined
  /** A separate wire for large messages, to avoid head-of-line blocking. Closed together with `wire`. */
  readonly bulk?: Wire | undefined
  /** Queued bytes at which further messages, and further large replies, are refused. Default: no limit. */
  readonly waitingBytesMax?: number | undefined
  /** Creates the ref for a path in a payload. */
  refAt(path: string): unknown
}

/** Additional header fields of a request. */
export interface RequestFields {
  readonly id: number
  readonly timeoutMs: number
  readonly chain?: readonly number[]
}

/** A payload that is packed or that an encoder has admitted, and its approximate size. */
export interface Body {
  readonly payload: unknown
  readonly bytes: number
  /** Attachment size in bytes. */
  readonly attached: number
}

export class Link {
  readonly thread: number
  /** Identifies this link in the messages that are relayed from it. Assigned by `LinkRegistry`. */
  tag = 0
  /** Paths for which a message was returned on this link, and no fence has arrived since. */
  readonly rejected: Set<string> = new Set()
  /** Set on a link to an untrusted node. */
  sent: SentMessages | undefined = undefined
  readonly wire: Wire
  /** The wire for large messages; undefined if they use the main wire. */
  readonly bulk: Wire | undefined
  readonly #messages: LaneWriter
  readonly #signals: LaneWriter
  #large: LaneWriter | undefined = undefined
  #lastLargeId = 0
  readonly #encoder = new Encoder()
  readonly #clock: Clock
  readonly #ids: IdTranslator | undefined
  readonly #waitingBytesMax: number
  #isClosed = false
  #frameMs: number | undefined = undefined
  /** Message counts. The difference to the peer's counts is the number in flight. */
  messagesSent = 0
  messagesRead = 0

  constructor(deps: LinkDeps, listener: LinkListener) {
    const { wire, clock } = deps
    this.thread = deps.thread
    this.wire = wire
    this.bulk = deps.bulk
    this.#clock = clock
    this.#ids = deps.ids
    this.#waitingBytesMax = deps.waitingBytesMax ?? Infinity
    this.#messages = new LaneWriter({
      lane: 'messages',
      wire,
      clock,
      body: new BodyWriter(),
      encodeFailed: (unsent, fault) => listener.encodeFailed(this, unsent, fault),
    })
    this.#signals = new LaneWriter({ lane: 'signals', wire, clock, body: new BodyWriter() })
    const reader = new LinkReader({
      refAt: (path) => deps.refAt(path),
      arrived: (arrival) => listener.arrived(this, arrival),
      isRelayed: listener.isRelayed,
    })
    const take = (lane: Lane | 'bulk', frame: Frame): void => {
      this.#frameMs = undefined
      reader.take(lane, frame, wire)
    }
    if (deps.bulk !== undefined) this.#openBulk(deps.bulk, take, listener)
    listener.opening?.(this)
    wire.listen({
      frame: take,
      room: (lane) => (lane === 'signals' ? this.#signals : this.#messages).room(),
      closed: () => {
        this.#isClosed = true
        deps.bulk?.cut()
        listener.closed(this)
      },
    })
  }

  #openBulk(bulk: Wire, take: (lane: 'bulk', frame: Frame) => void, listener: LinkListener): void {
    this.#large = new LaneWriter({
      lane: 'messages',
      wire: bulk,
      clock: this.#clock,
      body: new BodyWriter(),
      encodeFailed: (unsent, fault) => listener.encodeFailed(this, unsent, fault),
    })
    bulk.listen({
      frame: (_lane, frame) => take('bulk', frame),
      room: () => this.#large?.room(),
      // Without the bulk wire, messages queued behind a large one would wait forever.
      closed: () => this.wire.cut(),
    })
  }

  /** Arrival time of the current frame, read from the clock once per frame. */
  get frameMs(): number {
    this.#frameMs ??= this.#clock.now()
    return this.#frameMs
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  /** Whether the link is closed or its send queue is at the limit. */
  get isFull(): boolean {
    return (
      this.#isClosed || this.#waiting >= linkMessagesWaitingMax || this.#waitingBytes >= this.#waitingBytesMax
    )
  }

  get isOverloaded(): boolean {
    return (
      this.#isClosed || this.#waiting >= linkBacklogMax || this.#waitingBytes >= 2 * this.#waitingBytesMax
    )
  }

  get #waiting(): number {
    return this.#messages.waiting + (this.#large?.waiting ?? 0)
  }

  get #waitingBytes(): number {
    return this.#messages.waitingBytes + (this.#large?.waitingBytes ?? 0)
  }

  /** Sends a tell, the most frequent record. Its payload has been admitted by an encoder. */
  tell(envelope: Envelope, payload: unknown, bytes: number, attached: number): void {
    const { to, name, from } = envelope
    if (bytes + attached >= largeMessageBytesMin && this.#large !== undefined) {
      this.message(record.tell, envelope, { payload, bytes, attached }, {})
      return
    }
    this.messagesSent++
    this.sent?.add({ kind: record.tell, to: to.path, name, from: from?.path, payload })
    if (to instanceof RemoteAddress && (from === undefined || from instanceof RemoteAddress))
      this.#messages.tell(to, name, payload, from)
    else this.#messages.add(record.tell, { to, name, from }, payload)
    this.#messages.addBytes(bytes + attached)
  }

  message(
    kind: number,
    { to, name, from }: Pick<Envelope, 'to' | 'name' | 'from'>,
    body: Body,
    { id, timeoutMs, flags, chain }: Partial<RequestFields> & { readonly flags?: number },
  ): void {
    const isLarge = body.bytes + body.attached >= largeMessageBytesMin
    const writer = (isLarge ? this.#large : undefined) ?? this.#messages
    const parcel = writer === this.#messages ? undefined : this.#addPlaceholder(to)
    if (chain !== undefined && chain.length > 0)
      writer.addExtension({ chain: this.#ids?.chainOut(chain, this.thread) ?? chain, parcel })
    else if (parcel !== undefined) writer.addExtension({ parcel })
    this.messagesSent++
    this.sent?.add({ kind, to: to.path, name, from: from?.path, flags, payload: body.payload })
    writer.add(kind, { to, name, from, id, timeoutMs, flags }, body.payload)
    writer.addBytes(body.bytes + body.attached)
    if (kind === record.ask) this.#messages.flushEarly()
  }

  /** Sends a stop, or returns a stop or kill, in order with messages. */
  order(kind: number, to: Addressable, flags: number): void {
    this.sent?.add({ kind, to: to.path, flags })
    this.#messages.add(kind, { to, flags })
  }

  fence(to: Addressable): void {
    this.#messages.add(record.fence, { to })
  }

  acknowledgeFence(to: Addressable): void {
    this.#messages.add(record.fenceAck, { to })
  }

  /** Flushes signals without waiting for the end of the turn. */
  flushSignals(): void {
    this.#signals.flush()
  }

  kill(to: Addressable, flags: number): void {
    this.sent?.add({ kind: record.kill, to: to.path, flags })
    this.#signal(record.kill, { to, flags }, null)
  }

  reply(id: number, payload: unknown): void {
    this.#signal(record.reply, { id }, payload)
  }

  /** Like `reply`, for a payload from another link. */
  relayReply(id: number, payload: PackedPayload): void {
    if (!this.#acceptsSignal() || this.#refusesReply(id, payload.bytes)) return
    this.#signals.add(record.reply, { id }, payload)
    this.#signals.addBytes(payload.bytes)
  }

  refuse(id: number, fault: unknown): void {
    this.#signal(record.refusal, { id }, fault)
  }

  extend(id: number, askId: number): void {
    this.#signal(record.extend, { id }, askId)
  }

  call(id: number, method: string, input: unknown): void {
    this.#signal(record.call, { id }, [method, input])
  }

  /** Like `call`, for large inputs. Uses the bulk wire and is ordered only with other bulk calls. */
  callInBulk(id: number, method: string, input: unknown, transfer: readonly ArrayBuffer[]): void {
    if (this.#large === undefined) {
      this.call(id, method, input)
      return
    }
    const admitted = this.#encoder.admit([method, input], `ask node ${-this.thread}`, transfer)
    this.#large.add(record.call, { id }, admitted)
    this.#large.flush()
  }

  control(method: string, input: unknown): void {
    this.#signal(record.control, {}, [method, input])
  }

  /** Like `control`, for an input with an app's data, which may change before the frame is encoded. */
  controlWithCopy(method: string, input: unknown): void {
    this.#signal(record.control, {}, [method, input], true)
  }

  /** Removes the unsent messages and stops after the peer is lost, in the order in which they were sent. */
  takeUnsent(): UnsentRecord[] {
    const large = new Map<number | undefined, UnsentRecord>()
    let parcel: number | undefined
    for (const one of this.#large?.takeUnsent() ?? [])
      if (one.kind === record.beside) ({ parcel } = one.payload as HeaderExtension)
      else if (isMessage(one.kind)) large.set(parcel, one)
    const later = this.#messages.takeUnsent().flatMap((one) => {
      if (one.kind !== record.parcel) return isMessage(one.kind) || one.kind === record.stop ? [one] : []
      const message = large.get(one.id)
      large.delete(one.id)
      return message ?? []
    })
    // A large message whose placeholder was written precedes all unwritten records.
    const unsent = [...large.values(), ...later]
    this.messagesSent -= unsent.filter(({ kind }) => isMessage(kind)).length
    return unsent
  }

  /** Marks the position of a large message, which uses the bulk wire, on the message lane. Returns its id. */
  #addPlaceholder(to: Addressable): number {
    this.#lastLargeId = (this.#lastLargeId % 0x7fff_ffff) + 1
    this.#messages.add(record.parcel, { to, id: this.#lastLargeId })
    return this.#lastLargeId
  }

  #signal(
    kind: number,
    route: { to?: Addressable; id?: number; flags?: number },
    payload: unknown,
    mayChange: boolean = kind === record.reply,
  ): void {
    if (!this.#acceptsSignal()) return
    const admitted = this.#encoder.admit(
      payload,
      kind === record.reply ? 'send a reply' : `answer thread ${this.thread}`,
    )
    if (kind === record.reply && this.#refusesReply(route.id ?? 0, this.#encoder.admittedBytes)) return
    // A reply may be a part of an actor's state, which its next message changes before the frame is encoded.
    const isShared = mayChange && admitted === payload
    this.#signals.add(kind, route, isShared ? copyPlain(admitted) : admitted)
    this.#signals.addBytes(this.#encoder.admittedBytes)
    if (kind !== record.control) this.#signals.flushEarly()
  }

  /** Sends a fault instead of a large reply to a peer that reads too slowly, and returns whether it has. */
  #refusesReply(id: number, bytes: number): boolean {
    if (bytes < frameBytesMax || this.#signals.waitingBytes < this.#waitingBytesMax) return false
    const message = `Cannot send a reply of ${bytes} bytes: too many others wait for the caller's node to read them`
    const hint = 'The request was handled. Pass retry: true, and check the network between the nodes.'
    this.refuse(id, new Fault('wire-full', message, { hint, outcome: 'unknown' }))
    return true
  }

  /** Cuts a link whose peer has stopped reading. */
  #acceptsSignal(): boolean {
    if (this.#isClosed) return false
    if (this.#signals.waiting < linkSignalsWaitingMax) return true
    this.wire.cut()
    return false
  }
}

/** Whether records of that kind are counted as messages. */
export function isMessage(kind: number): boolean {
  return kind === record.tell || kind === record.ask || kind === record.offer
}
