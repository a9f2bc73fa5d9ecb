// A connection between two runtimes, which carries records over a wire on a message lane and a signal lane.
import { BodyWriter } from '../codec/body-writer.ts'
import { Encoder } from '../codec/encoder.ts'
import { RemoteAddress } from '../../runtime/contracts/remote-address.ts'
import type { Fault } from '../../runtime/fault.ts'
import { LinkReader } from './link-reader.ts'
import { LaneWriter } from './lane-writer.ts'
import * as record from './record.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { Envelope, Addressable } from '../../runtime/messaging/envelope.ts'
import { largeMessageBytesMin } from './large-messages.ts'
import type { Frame, Lane, Wire } from '../../runtime/contracts/wire.ts'
import type { IdTranslator } from './id-translation.ts'
import type { InboundRecord } from './lane-reader.ts'
import type { UnsentRecord } from './lane-writer.ts'
import type { HeaderExtension, Home } from './record.ts'
import type { Trail } from '../routing/routed-message.ts'

/** Messages queued per link, about one mailbox's capacity. Further messages become dead letters. */
export const linkMessagesWaitingMax = 100_000
/** Signals queued per link. Their causes are bounded, so exceeding this means that the peer has stopped reading. */
export const linkSignalsWaitingMax = 1_000_000

export interface LinkListener {
  /** Called before any record arrives. Buffered records arrive immediately and may need replies on this link. */
  opening?(link: Link): void
  arrived(link: Link, arrival: InboundRecord<RemoteAddress>): void
  closed(link: Link): void
  /** The link has room for messages again. */
  room(link: Link): void
  /** A message was changed after it was sent, and cannot be sent any more. */
  encodeFailed(link: Link, unsent: UnsentRecord, fault: Fault): void
}

export interface LinkDeps {
  /** The remote runtime's id; negative for another node. */
  readonly thread: number
  readonly wire: Wire
  readonly clock: Clock
  /** Set on the main thread. */
  readonly border?: IdTranslator | undefined
  /** A separate wire for large messages, to avoid head-of-line blocking. Closed together with `wire`. */
  readonly bulk?: Wire | undefined
  /** Creates the ref for a path in a payload. */
  refAt(path: string): unknown
}

/** Additional header fields of a request. */
export interface RequestFields {
  readonly id: number
  readonly timeoutMs: number
  readonly beside?: HeaderExtension | undefined
}

export class Link {
  readonly thread: number
  /** The `via` trail shared by all messages that come directly from the peer. */
  readonly directVia: readonly number[]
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
  #isClosed = false
  #frameMs: number | undefined = undefined
  /** Message counts. The difference to the peer's counts is the number in flight. */
  messagesSent = 0
  messagesRead = 0

  constructor(deps: LinkDeps, listener: LinkListener) {
    const { wire, clock } = deps
    this.thread = deps.thread
    this.directVia = [deps.thread]
    this.wire = wire
    this.bulk = deps.bulk
    this.#clock = clock
    this.#ids = deps.border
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
    })
    const take = (lane: Lane | 'bulk', frame: Frame): void => {
      this.#frameMs = undefined
      reader.take(lane, frame, wire)
    }
    if (deps.bulk !== undefined) this.#openBulk(deps.bulk, take, listener)
    listener.opening?.(this)
    wire.listen({
      frame: take,
      room: (lane) => {
        if (lane === 'signals') this.#signals.room()
        else {
          this.#messages.room()
          listener.room(this)
        }
      },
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
      room: () => {
        this.#large?.room()
        listener.room(this)
      },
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
    const waiting = this.#messages.waiting + (this.#large?.waiting ?? 0)
    return this.#isClosed || waiting >= linkMessagesWaitingMax
  }

  /** Sends a tell, the most frequent record. Its payload has been admitted by an encoder. */
  tell(envelope: Envelope, payload: unknown, bytes: number, attached: number): void {
    const { to, name, from } = envelope
    if (bytes + attached >= largeMessageBytesMin && this.#large !== undefined) {
      this.message(record.tell, envelope, { payload, bytes, attached }, {})
      return
    }
    this.messagesSent++
    if (to instanceof RemoteAddress && (from === undefined || from instanceof RemoteAddress))
      this.#messages.tell(to, name, payload, from)
    else this.#messages.add(record.tell, { to, name, from }, payload)
    this.#messages.addBytes(bytes)
  }

  message(
    kind: number,
    envelope: Envelope,
    body: { readonly payload: unknown; readonly bytes: number; readonly attached: number },
    ask: Partial<RequestFields> & { readonly hops?: number },
  ): void {
    const { to, name, from } = envelope
    const lane = this.#laneFor(to, body.bytes + body.attached)
    const beside = lane.parcel === undefined ? ask.beside : { ...ask.beside, parcel: lane.parcel }
    if (beside !== undefined) lane.writer.addExtension(this.#extensionOut(beside))
    this.messagesSent++
    const { id, timeoutMs, hops } = ask
    lane.writer.add(kind, { to, name, from, id, timeoutMs, hops }, body.payload)
    lane.writer.addBytes(body.bytes)
    if (kind === record.ask) this.#messages.flushEarly()
  }

  /** Sends a barrier behind all queued messages. The peer answers with a reply. */
  echo(of: Addressable, id: number, depth: number): void {
    this.#messages.add(record.echo, { to: of, id, hops: depth })
    this.#messages.flush()
  }

  /** Uses the message lane, so it is ordered with messages. */
  stop(to: Addressable, { hops, via }: Trail): void {
    if (via !== undefined) this.#addExtension({ via })
    this.#messages.add(record.stop, { to, hops })
  }

  flush(to: Addressable, id: number, replyTo: number): void {
    this.#addExtension({ replyTo })
    this.#messages.add(record.flush, { to, id })
  }

  /** Flushes signals without waiting for the end of the turn. */
  flushSignals(): void {
    this.#signals.flush()
  }

  kill(to: Addressable, hops: number): void {
    this.#signal(record.kill, { to, hops }, null)
  }

  reply(id: number, payload: unknown): void {
    this.#signal(record.reply, { id }, payload)
  }

  refuse(id: number, fault: unknown): void {
    this.#signal(record.refusal, { id }, fault)
  }

  flushed(id: number, home: Home | null): void {
    this.#signal(record.flushed, { id }, home === null ? null : this.#homeOut(home))
  }

  moved(home: Home): void {
    this.#signal(record.moved, {}, this.#homeOut(home))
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

  /** Removes the unsent messages after the peer is lost. */
  takeUnsent(): UnsentRecord[] {
    const unsent = [...this.#messages.takeUnsent(), ...(this.#large?.takeUnsent() ?? [])]
    this.messagesSent -= unsent.filter(({ kind }) => isMessage(kind)).length
    return unsent
  }

  /** Sends large payloads on the bulk wire, with a placeholder on the message lane to keep their order. */
  #laneFor(to: Addressable, bytes: number): { readonly writer: LaneWriter; readonly parcel?: number } {
    if (bytes < largeMessageBytesMin || this.#large === undefined) return { writer: this.#messages }
    this.#lastLargeId = (this.#lastLargeId % 0x7fff_ffff) + 1
    this.#messages.add(record.parcel, { to, id: this.#lastLargeId })
    return { writer: this.#large, parcel: this.#lastLargeId }
  }

  #addExtension(beside: HeaderExtension): void {
    this.#messages.addExtension(this.#extensionOut(beside))
  }

  #extensionOut(beside: HeaderExtension): HeaderExtension {
    return this.#ids?.extensionOut(beside, this.thread) ?? beside
  }

  #homeOut(home: Home): Home {
    return this.#ids?.homeOut(home, this.thread) ?? home
  }

  #signal(kind: number, route: { to?: Addressable; id?: number; hops?: number }, payload: unknown): void {
    if (this.#isClosed) return
    if (this.#signals.waiting >= linkSignalsWaitingMax) {
      this.wire.cut()
      return
    }
    const admitted = this.#encoder.admit(payload, `answer thread ${this.thread}`)
    this.#signals.add(kind, route, admitted)
    this.#signals.addBytes(this.#encoder.admittedBytes)
    this.#signals.flushEarly()
  }
}

/** Whether records of that kind are counted as messages. */
export function isMessage(kind: number): boolean {
  return kind === record.tell || kind === record.ask || kind === record.offer
}
