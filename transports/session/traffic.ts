// Multiplexes a session's lanes onto its current stream and schedules acknowledgements.
import { IncomingLane } from './incoming-lane.ts'
import { OutgoingLane } from './outgoing-lane.ts'
import { acknowledge, kinds, word } from './unit.ts'
import type { Alarm, Clock } from '../../runtime/clock.ts'
import type { Frame, Lane, WireCounts, WireListener } from '../../runtime/wire.ts'
import type { Room } from './hello.ts'
import type { SessionStream } from './session-stream.ts'
import type { SlabPool } from './slab-pool.ts'
import type { Acknowledgement, Malformed } from './unit.ts'

/** Limits the stream's send queue, and so the data that a signal can be stuck behind. */
export const sendQueueBytesMax = 262_144
/**
 * Maximum acknowledgement delay for messages. Short, because the sender counts unacknowledged ones as lost on a
 * cut.
 */
export const ackMsMax = 20
/** Maximum acknowledgement delay for signals, which are frequent and not counted. */
export const signalAckMsMax = 1_000

export interface TrafficParts {
  readonly clock: Clock
  readonly pool: SlabPool
  readonly room: Readonly<Record<Lane, Room>>
}

export class Traffic {
  readonly #clock: Clock
  readonly #outSignals: OutgoingLane
  readonly #outMessages: OutgoingLane
  readonly #inSignals: IncomingLane
  readonly #inMessages: IncomingLane
  #coming: IncomingLane
  #listener: WireListener | undefined = undefined
  #stream: SessionStream | undefined = undefined
  /** The peer's first acknowledgement has arrived on this stream. */
  #isReady = false
  #isEnding = false
  #isEndSent = false
  #isOver = false
  #isFlushDue = false
  /** The peer requested an acknowledgement. */
  #isAsked = false
  /** This side requested an acknowledgement. */
  #hasAsked = false
  #ackAlarm: Alarm | undefined = undefined
  /** The delay that `#ackAlarm` was set with. */
  #ackWaitMs = Infinity
  readonly #flushNow: () => void = () => {
    this.#isFlushDue = false
    this.flush()
  }

  constructor({ clock, pool, room }: TrafficParts) {
    this.#clock = clock
    this.#outSignals = new OutgoingLane('signals', room.signals, pool)
    this.#outMessages = new OutgoingLane('messages', room.messages, pool)
    const incoming = (lane: Lane): IncomingLane =>
      new IncomingLane({
        lane,
        room: room[lane],
        pool,
        isHeld: () => this.#listener === undefined,
        deliver: (name, frame) => this.#listener?.frame(name, frame),
      })
    this.#inSignals = incoming('signals')
    this.#inMessages = incoming('messages')
    this.#coming = this.#inMessages
  }

  get isReady(): boolean {
    return this.#isReady
  }

  /** Whether any segment is unacknowledged. */
  get isWaiting(): boolean {
    return this.#isReady && !(this.#outSignals.isReceived && this.#outMessages.isReceived)
  }

  /** Whether writing has finished and the peer has delivered all frames. */
  get isTaken(): boolean {
    return this.#isEndSent && this.#outSignals.isTaken && this.#outMessages.isTaken
  }

  /** Whether all received frames were delivered. */
  get isHandedOver(): boolean {
    return this.#inSignals.isTaken && this.#inMessages.isTaken
  }

  write(name: Lane, frame: Frame): boolean {
    const lane = name === 'signals' ? this.#outSignals : this.#outMessages
    // A blocked signal has priority.
    const isTaken =
      name === 'messages' && this.#outSignals.wanted !== undefined ? lane.refuse(frame) : lane.take(frame)
    this.#flushLater()
    return isTaken
  }

  counts(lane: Lane): WireCounts {
    return lane === 'signals' ? this.#outSignals.counts : this.#outMessages.counts
  }

  /** Sets the listener and delivers buffered frames. */
  listen(listener: WireListener): void {
    this.#listener = listener
    for (const lane of [this.#inSignals, this.#inMessages]) lane.handOver(() => this.#isOver)
    if (this.#isOver) return
    this.read()
    this.tellRoom()
  }

  /** Switches to a stream. Sending resumes after the peer's first acknowledgement on it. */
  adopt(stream: SessionStream): void {
    this.leave()
    this.#stream = stream
    this.#inSignals.restart()
    this.#inMessages.restart()
  }

  leave(): void {
    this.#stream = undefined
    this.#isReady = false
    this.#isEndSent = false
    this.#isAsked = false
    this.#hasAsked = false
  }

  /** Nothing more will be written. */
  end(): void {
    this.#isEnding = true
    this.#flushLater()
  }

  acknowledged(state: Acknowledgement): Malformed | undefined {
    const reason =
      this.#outSignals.acknowledged(state.signals) ?? this.#outMessages.acknowledged(state.messages)
    if (reason !== undefined) return reason
    this.#hasAsked = false
    if (!this.#isReady) {
      this.#isReady = true
      this.#outSignals.restart()
      this.#outMessages.restart()
    }
    this.tellRoom()
    if (this.#isHeldUp) this.#flushLater()
    return undefined
  }

  segment(flags: number, number: number, length: number): Malformed | undefined {
    this.#coming = (flags & 1) === 0 ? this.#inSignals : this.#inMessages
    return this.#coming.begin(flags, number, length)
  }

  piece(bytes: Uint8Array): Malformed | undefined {
    return this.#coming.piece(bytes)
  }

  /** The peer is blocked: send the next acknowledgement without delay. */
  asked(): void {
    this.#isAsked = true
  }

  /** Sends or schedules an acknowledgement after a chunk was read. */
  read(): void {
    const { isBigNews: isBigSignals, isNews: isNewSignals } = this.#inSignals
    const { isBigNews, isNews } = this.#inMessages
    if (!isNews && !isNewSignals) return
    if (isBigSignals || isBigNews || this.#isAsked) this.tell()
    else this.#tellWithin(isNews ? ackMsMax : signalAckMsMax)
  }

  #tellWithin(ms: number): void {
    if (ms >= this.#ackWaitMs) return
    this.#ackWaitMs = ms
    this.#ackAlarm?.cancel()
    this.#ackAlarm = this.#clock.alarm(this.#clock.now() + ms, () => {
      this.#ackWaitMs = Infinity
      if (this.#inSignals.isNews || this.#inMessages.isNews) this.tell()
    })
  }

  /** Encodes the receive state and marks it as acknowledged. */
  acknowledgement(): Uint8Array {
    const bytes = acknowledge({ signals: this.#inSignals.state, messages: this.#inMessages.state })
    this.#inSignals.told()
    this.#inMessages.told()
    this.#isAsked = false
    return bytes
  }

  tell(): void {
    if (this.#stream !== undefined) this.#stream.write(this.acknowledgement())
  }

  flush(): void {
    const stream = this.#stream
    if (stream === undefined || !this.#isReady || this.#isOver) return
    while (stream.stream.queuedBytes < sendQueueBytesMax) {
      const bytes = this.#outSignals.next() ?? this.#outMessages.next()
      if (bytes === undefined) break
      stream.write(bytes)
    }
    if (this.isWaiting) stream.watch()
    if (!this.#hasAsked && (this.#outSignals.isStarved || this.#outMessages.isStarved)) {
      this.#hasAsked = true
      stream.write(word(kinds.prompt))
    }
    if (this.#isEnding && !this.#isEndSent && this.#outSignals.isSent && this.#outMessages.isSent) {
      this.#isEndSent = true
      stream.write(word(kinds.end))
    }
  }

  /** Notifies the listener of blocked lanes that have credit again. */
  tellRoom(): void {
    if (this.#listener === undefined) return
    for (const lane of [this.#outSignals, this.#outMessages]) {
      const { wanted } = lane
      const isPassed = lane === this.#outMessages && this.#outSignals.wanted !== undefined
      if (wanted === undefined || isPassed || this.#isEnding || this.#isOver || !lane.allows(wanted)) continue
      lane.wanted = undefined
      this.#listener.room(lane.lane)
    }
  }

  /** Shuts down all lanes. @param isInOrder the peer delivered every frame */
  finish(isInOrder: boolean): void {
    this.leave()
    this.#isOver = true
    this.#ackAlarm?.cancel()
    for (const lane of [this.#outSignals, this.#outMessages]) lane.finish(isInOrder)
    this.#inSignals.finish()
    this.#inMessages.finish()
  }

  /** Whether an acknowledgement may unblock unsent data. */
  get #isHeldUp(): boolean {
    const lanes = [this.#outSignals, this.#outMessages]
    return this.#isEnding || lanes.some(({ isSent, wanted }) => !isSent || wanted !== undefined)
  }

  #flushLater(): void {
    if (this.#isFlushDue || !this.#isReady) return
    this.#isFlushDue = true
    this.#clock.later(this.#flushNow)
  }
}
