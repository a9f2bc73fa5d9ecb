// A wire between two threads: a shared-memory ring per direction, and a MessagePort for wake-ups.
import { invariant } from '../../runtime/base/invariant.ts'
import { recordWords } from '../../runtime/contracts/wire.ts'
import { RingReader } from './ring-reader.ts'
import { RingWriter } from './ring-writer.ts'
import { SpinPolicy } from './spin-policy.ts'
import { WirePort } from './wire-port.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { Frame, Lane, Wire, WireCounts, WireListener } from '../../runtime/contracts/wire.ts'
import type { PortHandle } from './wire-port.ts'

/** How long a reader polls before sleeping. A wake-up takes 30 to 80 µs; a polling reader reacts in 5. */
export const spinMsDefault = 0.05
/** Records delivered per event loop turn. */
export const drainRecordsMax = 4_096
/** Time budget for delivery per turn. */
export const drainMsMax = 0.25
/** Records delivered between clock reads. */
export const lookRecordsMax = 64

export interface ThreadWireOptions {
  /** Milliseconds, default `spinMsDefault`; 0 where threads share a core. */
  readonly spinMs?: number
}

/** A ring for each direction, as one of two threads sees them. */
export interface RingPair {
  readonly incoming: SharedArrayBuffer
  readonly outgoing: SharedArrayBuffer
}

/**
 * The wire never keeps its thread alive. If the other thread dies, its undelivered frames are lost. Closing
 * completes only once the other side listens.
 */
export class ThreadWire implements Wire {
  readonly #clock: Clock
  readonly #spin: SpinPolicy
  readonly #reader: RingReader
  readonly #writer: RingWriter
  readonly #port: WirePort
  #listener: WireListener | undefined = undefined
  /** Closed for writing. */
  #isEnding = false
  #ended: 'closed' | 'cut' | undefined = undefined
  /** A free-space notification arrived before there was a listener. */
  #hasSpace = false
  /** A poll is scheduled for the next turn. */
  #isDue = false
  readonly #poll: () => void = () => this.#turn()

  constructor(rings: RingPair, port: PortHandle, clock: Clock, options: ThreadWireOptions) {
    this.#clock = clock
    this.#spin = new SpinPolicy(clock, options.spinMs ?? spinMsDefault)
    this.#reader = new RingReader(rings.incoming)
    this.#writer = new RingWriter(rings.outgoing)
    this.#port = new WirePort(port, {
      woken: () => this.#onWake(),
      space: () => this.#onSpace(),
      closed: () => this.#end(this.#isAllDelivered() ? 'closed' : 'cut'),
    })
  }

  write(lane: Lane, frame: Frame): boolean {
    if (this.#isEnding || this.#ended !== undefined) return false
    const isTaken =
      frame.attachments.length === 0 && this.#writer.isSmall(frame)
        ? this.#writer.write(lane, frame)
        : this.#writer.writeOnPort(lane, frame.count, portBytesOf(frame), () => this.#port.post(frame))
    if (isTaken && this.#writer.mustWake()) this.#port.wake()
    return isTaken
  }

  listen(listener: WireListener): void {
    invariant(this.#listener === undefined, 'A wire was given a second listener')
    this.#listener = listener
    if (this.#ended === undefined) this.#schedulePoll()
    else this.#notifyClosed(this.#ended)
    if (this.#hasSpace) this.#clock.later(() => this.#onSpace())
  }

  close(): void {
    if (this.#isEnding || this.#ended !== undefined) return
    this.#stopWriting()
    if (this.#listener !== undefined) this.#schedulePoll()
  }

  cut(): void {
    this.#end('cut')
  }

  counts(lane: Lane): WireCounts {
    return this.#writer.counts(lane)
  }

  #onWake(): void {
    if (!this.#isDue && this.#listener !== undefined) this.#turn()
  }

  #schedulePoll(): void {
    if (this.#isDue) return
    this.#isDue = true
    this.#clock.later(this.#poll)
  }

  #turn(): void {
    this.#isDue = false
    if (this.#ended !== undefined) return
    // Read the flag before draining, so that all frames written before the close are seen.
    const { isEnding } = this.#reader
    if (this.#drain()) {
      this.#spin.received()
      this.#schedulePoll()
    } else if (isEnding) this.#onPeerEnd()
    else if (this.#spin.continues()) this.#schedulePoll()
    else if (!this.#reader.sleep(false)) this.#schedulePoll()
  }

  /** Delivers frames within the turn's budget. Returns false if there were none. */
  #drain(): boolean {
    if (this.#reader.isEmpty) return false
    const startMs = this.#clock.now()
    let records = 0
    let nextLook = lookRecordsMax
    while (this.#ended === undefined && records < drainRecordsMax) {
      if (!this.#deliverNext()) break
      // Port frames and empty frames count against the budget too.
      records += this.#reader.portBytes > 0 ? lookRecordsMax : Math.max(this.#reader.count, 1)
      if (records < nextLook) continue
      nextLook = records + lookRecordsMax
      if (this.#clock.now() - startMs > drainMsMax) break
    }
    return records > 0
  }

  #deliverNext(): boolean {
    const found = this.#reader.next()
    if (found === 'nothing') return false
    const frame = this.#frameOf(found)
    if (frame === undefined) this.#end('cut')
    if (frame === undefined || this.#ended !== undefined) return false
    this.#listener?.frame(this.#reader.lane, frame)
    if (this.#reader.done() && this.#ended === undefined) this.#port.notifySpace()
    return true
  }

  #frameOf(found: 'frame' | 'place' | 'garbage'): Frame | undefined {
    if (found === 'garbage') return undefined
    if (found === 'frame') return this.#reader.frame
    const frame = this.#port.takeFrame(this.#reader.count)
    return frame !== undefined && portBytesOf(frame) === this.#reader.portBytes ? frame : undefined
  }

  #onSpace(): void {
    if (this.#ended !== undefined) return
    const listener = this.#listener
    this.#hasSpace = listener === undefined
    if (listener === undefined) return
    this.#writer.onSpace((lane) => {
      if (this.#ended === undefined && !this.#isEnding) listener.room(lane)
    })
  }

  /** The peer has closed and its frames are delivered: close this side too. */
  #onPeerEnd(): void {
    if (!this.#isEnding) this.#stopWriting()
    if (this.#isAllDelivered()) this.#end('closed')
    // Otherwise the other side reads the rest, and closes the port after it.
    else if (!this.#reader.sleep(true)) this.#schedulePoll()
  }

  #stopWriting(): void {
    this.#isEnding = true
    this.#writer.end()
    if (this.#writer.mustWake()) this.#port.wake()
  }

  #isAllDelivered(): boolean {
    return this.#isEnding && this.#reader.isEnding && this.#reader.isEmpty && this.#writer.isTaken
  }

  #end(why: 'closed' | 'cut'): void {
    if (this.#ended !== undefined) return
    this.#ended = why
    this.#port.close()
    if (this.#listener !== undefined) this.#notifyClosed(why)
  }

  #notifyClosed(why: 'closed' | 'cut'): void {
    this.#clock.later(() => this.#listener?.closed(why))
  }
}

/** The credit that a port frame consumes, clamped to a positive Int32. */
function portBytesOf({ count, body, attachments }: Frame): number {
  const attachedBytes = attachments.reduce((sum, { byteLength }) => sum + byteLength, 0)
  return Math.min(Math.max(count * recordWords * 4 + body.byteLength + attachedBytes, 1), 2_147_483_647)
}
