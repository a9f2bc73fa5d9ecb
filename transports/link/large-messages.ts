// Restores the order between large messages, which use the bulk wire, and a link's other messages.
import * as record from './record.ts'
import type { InboundRecord } from './lane-reader.ts'

/** Payloads of at least this size use the bulk wire: about 0.1 ms on a fast network. */
export const largeMessageBytesMin = 131_072
/** Records buffered per link. Exceeding this cuts the link. */
export const reorderRecordsMax = 100_000
/** Total size of the frames that have buffered records. */
export const reorderBytesMax = 268_435_456

/** A placeholder (the id of a large message) or a record queued behind one. */
type QueueEntry<P> = number | BufferedRecord<P>

interface BufferedRecord<P> extends InboundRecord<P> {
  readonly bytes: number
}

/**
 * The two wires are not ordered with each other, so a placeholder on the main wire marks each large message's
 * position. Later records for the same target, fences included, wait for the large message, and a large message waits for its
 * placeholder. Other targets are not blocked.
 */
export class LargeMessageSequencer<P extends { readonly path: string }> {
  readonly #deliver: (received: InboundRecord<P>) => void
  /** Queues by target path. */
  readonly #queues = new Map<string, QueueEntry<P>[]>()
  /** Large messages that cannot be delivered yet. */
  readonly #early = new Map<number, BufferedRecord<P> | 'missing'>()
  /** The target path of each pending placeholder. */
  readonly #placeholders = new Map<number, string>()
  #held = 0
  /** Reset whenever nothing is buffered. */
  #heldBytes = 0
  /** Size of the current frame, charged to the first of its records that is buffered. */
  frameBytes = 0

  constructor(deliver: (received: InboundRecord<P>) => void) {
    this.#deliver = deliver
  }

  /** Whether the buffer exceeds limits that a correct sender never reaches. */
  get isOverLimit(): boolean {
    const waiting = this.#held + this.#early.size + this.#placeholders.size
    if (waiting === 0) this.#heldBytes = 0
    return waiting >= reorderRecordsMax || this.#heldBytes > reorderBytesMax
  }

  /** Handles a record from the main wire. */
  take(received: InboundRecord<P>): void {
    const { kind, to, id } = received
    if (kind === record.parcel) this.#addPlaceholder(to?.path ?? '', id)
    else if (this.#placeholders.size === 0) this.#deliver(received)
    else {
      const queue = to === undefined ? undefined : this.#queues.get(to.path)
      if (queue === undefined) this.#deliver(received)
      else {
        this.#held++
        queue.push(this.#buffer(received))
      }
    }
  }

  /** Handles a record from the bulk wire. */
  takeLarge(received: InboundRecord<P>): void {
    const largeId = received.beside?.parcel
    if (largeId === undefined) return
    this.#arrive(largeId, this.#buffer(received))
  }

  /** Skips a large message that the sender failed to encode. */
  missing(largeId: number): void {
    this.#arrive(largeId, 'missing')
  }

  #buffer(received: InboundRecord<P>): BufferedRecord<P> {
    const bytes = this.frameBytes
    this.frameBytes = 0
    this.#heldBytes += bytes
    return { ...received, bytes }
  }

  #arrive(largeId: number, received: BufferedRecord<P> | 'missing'): void {
    this.#early.set(largeId, received)
    const path = this.#placeholders.get(largeId)
    if (path !== undefined) this.#drain(path)
  }

  #addPlaceholder(path: string, largeId: number): void {
    this.#placeholders.set(largeId, path)
    const queue = this.#queues.get(path)
    if (queue === undefined) this.#queues.set(path, [largeId])
    else queue.push(largeId)
    this.#drain(path)
  }

  /** Delivers records up to the first large message that has not arrived. */
  #drain(path: string): void {
    const queue = this.#queues.get(path) ?? []
    let done = 0
    for (const entry of queue) {
      const received = typeof entry === 'number' ? this.#early.get(entry) : entry
      if (received === undefined) break
      done++
      if (typeof entry === 'number') {
        this.#early.delete(entry)
        this.#placeholders.delete(entry)
      } else this.#held--
      if (received === 'missing') continue
      this.#heldBytes -= received.bytes
      this.#deliver(received)
    }
    queue.splice(0, done)
    if (queue.length === 0) this.#queues.delete(path)
  }
}
