// A deterministic wire within one JavaScript thread, used to simulate a multi-threaded node.
import { invariant } from '../../runtime/base/invariant.ts'
import { MemoryDirection } from './memory-direction.ts'
import type { Alarm, Clock } from '../../runtime/contracts/clock.ts'
import type { Frame, Lane, Wire, WireCounts, WireListener } from '../../runtime/contracts/wire.ts'
import type { MemoryWireOptions } from './memory-direction.ts'
import type { MemoryLane } from './memory-lane.ts'

/** Records delivered per turn. */
export const turnRecordsMax = 1_024

/**
 * Creates two connected ends. Cutting either drops the frames in flight in both directions.
 * @param clock shared, or one per end; each end calls its listener on its own clock
 */
export function memoryWires(
  clock: Clock | readonly [Clock, Clock],
  options: MemoryWireOptions = {},
): [Wire, Wire] {
  const [oneClock, otherClock] = 'now' in clock ? [clock, clock] : clock
  const there = new MemoryDirection(options)
  const back = new MemoryDirection(options)
  const one = new MemoryWire(oneClock, back, there)
  const other = new MemoryWire(otherClock, there, back)
  one.join(other)
  other.join(one)
  return [one, other]
}

class MemoryWire implements Wire {
  readonly #clock: Clock
  readonly #incoming: MemoryDirection
  readonly #outgoing: MemoryDirection
  #other: MemoryWire = this
  #listener: WireListener | undefined = undefined
  #ended: 'closed' | 'cut' | undefined = undefined
  /** Whether a turn is scheduled. The alarm schedules another when the next frame is due. */
  #isDue = false
  #alarm: Alarm | undefined = undefined

  constructor(clock: Clock, incoming: MemoryDirection, outgoing: MemoryDirection) {
    this.#clock = clock
    this.#incoming = incoming
    this.#outgoing = outgoing
  }

  join(other: MemoryWire): void {
    this.#other = other
  }

  write(lane: Lane, frame: Frame): boolean {
    if (this.#ended !== undefined || this.#outgoing.isEnding) return false
    const { delayMs } = this.#outgoing.options
    const atMs = delayMs === undefined ? 0 : this.#clock.now() + delayMs(lane)
    const isTaken = this.#outgoing.put(lane, frame, atMs)
    if (isTaken) this.#other.turnLater()
    return isTaken
  }

  listen(listener: WireListener): void {
    invariant(this.#listener === undefined, 'A wire was given a second listener')
    this.#listener = listener
    if (this.#ended !== undefined) this.#notifyClosed(this.#ended)
    else this.turnLater()
  }

  close(): void {
    if (this.#ended !== undefined) return
    this.#outgoing.isEnding = true
    this.#other.turnLater()
  }

  cut(): void {
    if (this.#ended !== undefined) return
    this.end('cut')
    this.#incoming.lose()
    this.#outgoing.lose()
    this.#other.#clock.later(() => this.#other.end('cut'))
  }

  counts(lane: Lane): WireCounts {
    return this.#outgoing.laneOf(lane).counts
  }

  turnLater(): void {
    if (this.#isDue || this.#listener === undefined || this.#ended !== undefined) return
    this.#isDue = true
    this.#clock.later(() => this.#turn())
  }

  #turn(): void {
    this.#isDue = false
    if (this.#ended !== undefined) return
    this.#deliver()
    this.#notifyWritable()
    if (this.#ended === undefined) this.#waitForNext()
    if (this.#ended === undefined) this.#endIfDone()
  }

  #deliver(): void {
    const nowMs = this.#incoming.options.delayMs === undefined ? 0 : this.#clock.now()
    let records = 0
    while (records < turnRecordsMax && this.#ended === undefined) {
      const lane = this.#incoming.dueLane(nowMs)
      if (lane === undefined) break
      records += Math.max(this.#deliverFrom(lane), 1)
    }
    if (records > 0) this.#other.turnLater()
  }

  #deliverFrom(lane: MemoryLane): number {
    const flight = lane.shift()
    if (flight === undefined) return 0
    this.#listener?.frame(lane.name, flight.frame)
    lane.delivered(flight)
    return flight.frame.count
  }

  /** Notifies the writer of credit released by the peer. */
  #notifyWritable(): void {
    for (const lane of this.#outgoing.lanes) {
      if (this.#ended !== undefined || this.#outgoing.isEnding) return
      if (this.#outgoing.hasRoomAgain(lane)) this.#listener?.room(lane.name)
    }
  }

  #waitForNext(): void {
    const atMs = this.#incoming.nextMs
    this.#alarm?.cancel()
    this.#alarm = undefined
    if (atMs === undefined) return
    if (this.#incoming.options.delayMs === undefined) this.turnLater()
    else this.#alarm = this.#clock.alarm(atMs, () => this.turnLater())
  }

  /** Once the peer has closed and its frames are delivered, closes this side after its remaining frames. */
  #endIfDone(): void {
    if (!this.#incoming.isEnding || !this.#incoming.isEmpty) return
    this.#outgoing.isEnding = true
    if (!this.#outgoing.isEmpty) return this.#other.turnLater()
    this.end('closed')
    this.#other.end('closed')
  }

  end(why: 'closed' | 'cut'): void {
    if (this.#ended !== undefined) return
    this.#ended = why
    this.#alarm?.cancel()
    if (this.#listener !== undefined) this.#notifyClosed(why)
  }

  #notifyClosed(why: 'closed' | 'cut'): void {
    this.#clock.later(() => this.#listener?.closed(why))
  }
}
