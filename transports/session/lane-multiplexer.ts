// Multiplexes a session's lanes onto its current stream and schedules acknowledgements.
import { IncomingLane } from './incoming-lane.ts'
import { OutgoingLane } from './outgoing-lane.ts'
import { acknowledge, kinds, controlPacket } from './packet.ts'
import type { Alarm, Clock } from '../../runtime/contracts/clock.ts'
import type { Frame, Lane, WireCounts, WireListener } from '../../runtime/contracts/wire.ts'
import type { LaneWindow } from './hello.ts'
import type { SessionStream } from './session-stream.ts'
import type { SlabPool } from './slab-pool.ts'
import type { Acknowledgement, Malformed } from './packet.ts'

/** Limits the stream's send queue, and so the data that a signal can be stuck behind. */
export const sendQueueBytesMax = 262_144
/**
 * Maximum acknowledgement delay for messages. Short, because the sender counts unacknowledged ones as lost on a
 * cut.
 */
export const ackMsMax = 20
/** Maximum acknowledgement delay for signals, which are frequent and not counted. */
export const signalAckMsMax = 1_000

export interface LaneMultiplexerDeps {
  readonly clock: Clock
  readonly pool: SlabPool
  readonly room: Readonly<Record<Lane, LaneWindow>>
}

export class LaneMultiplexer {
  readonly #clock: Clock
  readonly #outSignals: OutgoingLane
  readonly #outMessages: OutgoingLane
  readonly #inSignals: IncomingLane
  readonly #inMessages: IncomingLane
  #receiving: IncomingLane
  #listener: WireListener | undefined = undefined
  #stream: SessionStream | undefined = undefined
  /** The peer's first acknowledgement has arrived on this stream. */
  #isReady = false
  #isEnding = false
  #isEndSent = false
  #isOver = false
  #isFlushDue = false
  /** The peer requested an acknowledgement. */
  #isAckRequested = false
  /** This side requested an acknowledgement. */
  #hasRequestedAck = false
  #ackAlarm: Alarm | undefined = undefined
  /** The delay that `#ackAlarm` was set with. */
  #ackWaitMs = Infinity
  readonly #flushNow: () => void = () => {
    this.#isFlushDue = false
    this.flush()
  }

  constructor({ clock, pool, room }: LaneMultiplexerDeps) {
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
    this.#receiving = this.#inMessages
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
  get isDelivered(): boolean {
    return this.#inSignals.isTaken && this.#inMessages.isTaken
  }

  write(name: Lane, frame: Frame): boolean {
    const lane = name === 'signals' ? this.#outSignals : this.#outMessages
    // A blocked signal has priority.
    const isTaken =
      name === 'messages' && this.#outSignals.blocked !== undefined ? lane.refuse(frame) : lane.take(frame)
    this.#flushLater()
    return isTaken
  }

  counts(lane: Lane): WireCounts {
    return lane === 'signals' ? this.#outSignals.counts : this.#outMessages.counts
  }

  /** Sets the listener and delivers buffered frames. */
  listen(listener: WireListener): void {
    this.#listener = listener
    for (const lane of [this.#inSignals, this.#inMessages]) lane.deliverBuffered(() => this.#isOver)
    if (this.#isOver) return
    this.read()
    this.notifyWritable()
  }

  /** Switches to a stream. Sending resumes after the peer's first acknowledgement on it. */
  attach(stream: SessionStream): void {
    this.detach()
    this.#stream = stream
    this.#inSignals.restart()
    this.#inMessages.restart()
  }

  detach(): void {
    this.#stream = undefined
    this.#isReady = false
    this.#isEndSent = false
    this.#isAckRequested = false
    this.#hasRequestedAck = false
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
    this.#hasRequestedAck = false
    if (!this.#isReady) {
      this.#isReady = true
      this.#outSignals.restart()
      this.#outMessages.restart()
    }
    this.notifyWritable()
    if (this.#isHeldUp) this.#flushLater()
    return undefined
  }

  segment(flags: number, number: number, length: number): Malformed | undefined {
    this.#receiving = (flags & 1) === 0 ? this.#inSignals : this.#inMessages
    return this.#receiving.begin(flags, number, length)
  }

  piece(bytes: Uint8Array): Malformed | undefined {
    return this.#receiving.piece(bytes)
  }

  /** The peer is blocked: send the next acknowledgement without delay. */
  ackRequested(): void {
    this.#isAckRequested = true
  }

  /** Sends or schedules an acknowledgement after a chunk was read. */
  read(): void {
    const { needsAckNow: signalsNeedAckNow, needsAck: signalsNeedAck } = this.#inSignals
    const { needsAckNow, needsAck } = this.#inMessages
    if (!needsAck && !signalsNeedAck) return
    if (signalsNeedAckNow || needsAckNow || this.#isAckRequested) this.sendAck()
    else this.#scheduleAck(needsAck ? ackMsMax : signalAckMsMax)
  }

  #scheduleAck(ms: number): void {
    if (ms >= this.#ackWaitMs) return
    this.#ackWaitMs = ms
    this.#ackAlarm?.cancel()
    this.#ackAlarm = this.#clock.alarm(this.#clock.now() + ms, () => {
      this.#ackWaitMs = Infinity
      if (this.#inSignals.needsAck || this.#inMessages.needsAck) this.sendAck()
    })
  }

  /** Encodes the receive state and marks it as acknowledged. */
  acknowledgement(): Uint8Array {
    const bytes = acknowledge({ signals: this.#inSignals.state, messages: this.#inMessages.state })
    this.#inSignals.markAcknowledged()
    this.#inMessages.markAcknowledged()
    this.#isAckRequested = false
    return bytes
  }

  sendAck(): void {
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
    if (this.isWaiting) stream.armReadTimeout()
    if (!this.#hasRequestedAck && (this.#outSignals.isStarved || this.#outMessages.isStarved)) {
      this.#hasRequestedAck = true
      stream.write(controlPacket(kinds.prompt))
    }
    if (this.#isEnding && !this.#isEndSent && this.#outSignals.isSent && this.#outMessages.isSent) {
      this.#isEndSent = true
      stream.write(controlPacket(kinds.end))
    }
  }

  /** Notifies the listener of blocked lanes that have credit again. */
  notifyWritable(): void {
    if (this.#listener === undefined) return
    for (const lane of [this.#outSignals, this.#outMessages]) {
      const { blocked } = lane
      const isPassed = lane === this.#outMessages && this.#outSignals.blocked !== undefined
      if (blocked === undefined || isPassed || this.#isEnding || this.#isOver || !lane.allows(blocked))
        continue
      lane.blocked = undefined
      this.#listener.room(lane.lane)
    }
  }

  /** Shuts down all lanes. @param isInOrder the peer delivered every frame */
  finish(isInOrder: boolean): void {
    this.detach()
    this.#isOver = true
    this.#ackAlarm?.cancel()
    for (const lane of [this.#outSignals, this.#outMessages]) lane.finish(isInOrder)
    this.#inSignals.finish()
    this.#inMessages.finish()
  }

  /** Whether an acknowledgement may unblock unsent data. */
  get #isHeldUp(): boolean {
    const lanes = [this.#outSignals, this.#outMessages]
    return this.#isEnding || lanes.some(({ isSent, blocked }) => !isSent || blocked !== undefined)
  }

  #flushLater(): void {
    if (this.#isFlushDue || !this.#isReady) return
    this.#isFlushDue = true
    this.#clock.later(this.#flushNow)
  }
}
