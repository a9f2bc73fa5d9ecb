// An actor's message queue: an inline slot followed by a ring buffer.
import type { Envelope } from '../protocol/envelope.ts'

/** A larger ring is freed when empty, so a burst does not hold memory forever. */
const ringKeptMax = 1_024

type Ring = (Envelope | undefined)[]

const none: Ring = []

/**
 * FIFO. The slot avoids allocating a ring for a single message; the ring doubles when full. The caller enforces the
 * capacity.
 */
export class Mailbox {
  #slot: Envelope | undefined = undefined
  /** Its length is zero or a power of two. */
  #ring = none
  /** Index of the ring's first message. */
  #head = 0
  #ringCount = 0

  get count(): number {
    return this.#ringCount + (this.#slot === undefined ? 0 : 1)
  }

  get isEmpty(): boolean {
    return this.#slot === undefined && this.#ringCount === 0
  }

  push(envelope: Envelope): void {
    if (this.#ringCount === 0 && this.#slot === undefined) {
      this.#slot = envelope
      return
    }
    if (this.#ringCount === this.#ring.length) this.#ring = grown(this.#ring, this.#head)
    this.#ring[(this.#head + this.#ringCount) & (this.#ring.length - 1)] = envelope
    this.#ringCount++
  }

  shift(): Envelope | undefined {
    const first = this.#slot
    if (first !== undefined) {
      this.#slot = undefined
      return first
    }
    if (this.#ringCount === 0) return undefined
    const envelope = this.#ring[this.#head]
    this.#ring[this.#head] = undefined
    this.#head = (this.#head + 1) & (this.#ring.length - 1)
    this.#ringCount--
    if (this.#ringCount === 0 && this.#ring.length > ringKeptMax) {
      this.#ring = none
      this.#head = 0
    }
    return envelope
  }

  /** Puts a message back in front of all others. */
  unshift(envelope: Envelope): void {
    const first = this.#slot
    this.#slot = envelope
    if (first === undefined) return
    if (this.#ringCount === this.#ring.length) this.#ring = grown(this.#ring, this.#head)
    this.#head = (this.#head - 1) & (this.#ring.length - 1)
    this.#ring[this.#head] = first
    this.#ringCount++
  }

  /** Removes and returns those of the newest `count` messages that match, keeping the order of all. */
  extract(count: number, matches: (envelope: Envelope) => boolean): Envelope[] {
    const newest: Envelope[] = []
    while (newest.length < count) {
      const envelope = this.pop()
      if (envelope === undefined) break
      newest.push(envelope)
    }
    const found: Envelope[] = []
    for (const envelope of newest.toReversed()) {
      if (matches(envelope)) found.push(envelope)
      else this.push(envelope)
    }
    return found
  }

  /** Removes the newest message. */
  pop(): Envelope | undefined {
    if (this.#ringCount === 0) return this.shift()
    this.#ringCount--
    const index = (this.#head + this.#ringCount) & (this.#ring.length - 1)
    const envelope = this.#ring[index]
    this.#ring[index] = undefined
    return envelope
  }

  /** The message at that position, counted from the oldest. */
  at(position: number): Envelope | undefined {
    const index = this.#slot === undefined ? position : position - 1
    if (position < 0 || index >= this.#ringCount) return undefined
    return index < 0 ? this.#slot : this.#ring[(this.#head + index) & (this.#ring.length - 1)]
  }

  /** Returns up to `max` messages without removing them. */
  peek(max: number): Envelope[] {
    const seen: Envelope[] = this.#slot === undefined ? [] : [this.#slot]
    for (let i = 0; i < this.#ringCount && seen.length < max; i++) {
      const envelope = this.#ring[(this.#head + i) & (this.#ring.length - 1)]
      if (envelope !== undefined) seen.push(envelope)
    }
    return seen.slice(0, max)
  }
}

/** Doubles a full ring, moving the wrapped part so that the head index stays valid. */
function grown(ring: Ring, head: number): Ring {
  if (ring.length === 0) return [undefined, undefined, undefined, undefined]
  return ring
    .concat(ring)
    .fill(undefined, 0, head)
    .fill(undefined, ring.length + head)
}
