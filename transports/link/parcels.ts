// Restores the order between large messages, which use the bulk wire, and a link's other messages.
import * as record from './record.ts'
import type { Arrival } from './lane-reader.ts'

/** Payloads of at least this size use the bulk wire: about 0.1 ms on a fast network. */
export const parcelBytesMin = 131_072
/** Records buffered per link. Exceeding this cuts the link. */
export const parcelsHeldMax = 100_000
/** Total size of the frames that have buffered records. */
export const parcelsHeldBytesMax = 268_435_456

/** A placeholder (the id of a large message) or a record queued behind one. */
type Place<P> = number | Kept<P>

interface Kept<P> extends Arrival<P> {
  readonly bytes: number
}

/**
 * The two wires are not ordered with each other, so a placeholder on the main wire marks each large message's
 * position. Later records for the same target wait for the large message, and a large message waits for its
 * placeholder. Other targets are not blocked.
 */
export class Parcels<P extends { readonly path: string }> {
  readonly #deliver: (arrival: Arrival<P>) => void
  /** Queues by target path. */
  readonly #queues = new Map<string, Place<P>[]>()
  /** Large messages that cannot be delivered yet. */
  readonly #early = new Map<number, Kept<P> | 'missing'>()
  /** The target path of each pending placeholder. */
  readonly #marked = new Map<number, string>()
  /** Barriers, which wait for all pending large messages. */
  readonly #last: Arrival<P>[] = []
  #held = 0
  /** Reset whenever nothing is buffered. */
  #heldBytes = 0
  /** Size of the current frame, charged to the first of its records that is buffered. */
  frameBytes = 0

  constructor(deliver: (arrival: Arrival<P>) => void) {
    this.#deliver = deliver
  }

  /** Whether the buffer exceeds limits that a correct sender never reaches. */
  get isCrowded(): boolean {
    const waiting = this.#held + this.#early.size + this.#marked.size + this.#last.length
    if (waiting === 0) this.#heldBytes = 0
    return waiting >= parcelsHeldMax || this.#heldBytes > parcelsHeldBytesMax
  }

  /** Handles a record from the main wire. */
  take(arrival: Arrival<P>): void {
    const { kind, to, id } = arrival
    if (kind === record.parcel) this.#mark(to?.path ?? '', id)
    else if (this.#marked.size === 0) this.#deliver(arrival)
    else if (kind === record.echo) this.#last.push({ ...arrival })
    else {
      const queue = to === undefined ? undefined : this.#queues.get(to.path)
      if (queue === undefined) this.#deliver(arrival)
      else {
        this.#held++
        queue.push(this.#kept(arrival))
      }
    }
  }

  /** Handles a record from the bulk wire. */
  came(arrival: Arrival<P>): void {
    const parcel = arrival.beside?.parcel
    if (parcel === undefined) return
    this.#arrive(parcel, this.#kept(arrival))
  }

  /** Skips a large message that the sender failed to encode. */
  missing(parcel: number): void {
    this.#arrive(parcel, 'missing')
  }

  #kept(arrival: Arrival<P>): Kept<P> {
    const bytes = this.frameBytes
    this.frameBytes = 0
    this.#heldBytes += bytes
    return { ...arrival, bytes }
  }

  #arrive(parcel: number, arrival: Kept<P> | 'missing'): void {
    this.#early.set(parcel, arrival)
    const path = this.#marked.get(parcel)
    if (path !== undefined) this.#goOn(path)
  }

  #mark(path: string, parcel: number): void {
    this.#marked.set(parcel, path)
    const queue = this.#queues.get(path)
    if (queue === undefined) this.#queues.set(path, [parcel])
    else queue.push(parcel)
    this.#goOn(path)
  }

  /** Delivers records up to the first large message that has not arrived. */
  #goOn(path: string): void {
    const queue = this.#queues.get(path) ?? []
    let done = 0
    for (const place of queue) {
      const arrival = typeof place === 'number' ? this.#early.get(place) : place
      if (arrival === undefined) break
      done++
      if (typeof place === 'number') {
        this.#early.delete(place)
        this.#marked.delete(place)
      } else this.#held--
      if (arrival === 'missing') continue
      this.#heldBytes -= arrival.bytes
      this.#deliver(arrival)
    }
    queue.splice(0, done)
    if (queue.length === 0) this.#queues.delete(path)
    if (this.#marked.size === 0) for (const arrival of this.#last.splice(0)) this.#deliver(arrival)
  }
}
