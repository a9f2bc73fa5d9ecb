// Counts unhandled messages by reason and retains the newest for replay.
import type { Fault } from '../faults/fault.ts'
import type { Envelope } from '../protocol/envelope.ts'

/** Dead letters retained for inspection and replay; older ones are only counted. */
export const deadLettersKeptMax = 1_000
/** Quarantined messages retained separately, so other dead letters cannot evict them. */
export const quarantineKeptMax = 100
/** Estimated bytes of the large payloads among a thread's retained dead letters. The oldest of those letters go first. */
export const deadLetterBytesMax = 16_777_216
/** Only the number of smaller letters is limited, so that a few large ones cannot evict them. */
const largeBytesLeast = 8_192

/** Why a message was not handled. */
export type DeadReason =
  | 'actor-unknown'
  | 'actor-stopped'
  | 'actor-failed'
  | 'actor-killed'
  | 'mailbox-full'
  | 'message-dropped'
  | 'message-unknown'
  | 'message-unwanted'
  | 'handler-failed'
  | 'message-poisoned'
  | 'handler-abandoned'
  | 'wire-full'
  | 'payload-unencodable'
  | 'thread-lost'
  | 'node-lost'
  | 'entities-full'
  | 'entity-cooling'
  | 'entity-unhosted'
  | 'senders-full'
  | 'sender-elsewhere'
  | 'message-denied'

export interface DeadLetter {
  readonly id: number
  readonly reason: DeadReason
  readonly atMs: number
  readonly envelope: Envelope
  readonly fault: Fault | undefined
}

/** Counts each dead letter; keeps the newest. */
export class DeadLetters {
  readonly #kept = new DeadLetterRing(deadLettersKeptMax)
  readonly #quarantine = new DeadLetterRing(quarantineKeptMax)
  readonly #counts = new Map<DeadReason, number>()
  readonly #nowMs: () => number
  readonly #bytesOf: (payload: unknown) => number
  /** The bytes of the large letters by their ids, the oldest first. */
  readonly #large = new Map<number, number>()
  #largeBytes = 0
  #total = 0

  constructor(nowMs: () => number, bytesOf: (payload: unknown) => number) {
    this.#nowMs = nowMs
    this.#bytesOf = bytesOf
  }

  get total(): number {
    return this.#total
  }

  /** Counts by reason. */
  counts(): Record<string, number> {
    return Object.fromEntries(this.#counts)
  }

  add(reason: DeadReason, envelope: Envelope, fault: Fault | undefined): void {
    const id = ++this.#total
    this.#counts.set(reason, (this.#counts.get(reason) ?? 0) + 1)
    const ring = reason === 'message-poisoned' ? this.#quarantine : this.#kept
    ring.add({ id, reason, atMs: this.#nowMs(), envelope, fault })
    if (ring === this.#kept) this.#limitBytes(id, this.#bytesOf(envelope.payload))
  }

  /** A client that retries a large message leaves a letter at each refusal. The newest letter always stays. */
  #limitBytes(id: number, bytes: number): void {
    if (bytes < largeBytesLeast) return
    this.#largeBytes += bytes
    for (const [oldest, itsBytes] of this.#large) {
      if (this.#largeBytes <= deadLetterBytesMax) break
      this.#kept.take(oldest)
      this.#large.delete(oldest)
      this.#largeBytes -= itsBytes
    }
    this.#large.set(id, bytes)
  }

  /** Retained dead letters, oldest first. */
  list(): DeadLetter[] {
    return [...this.#kept.letters(), ...this.#quarantine.letters()].toSorted((a, b) => a.id - b.id)
  }

  /** They still count. */
  remove(isRemoved: (envelope: Envelope) => boolean): void {
    for (const { id, envelope } of this.list()) if (isRemoved(envelope)) this.take(id)
  }

  /** Removes a dead letter for replay. */
  take(id: number): DeadLetter | undefined {
    return this.#kept.take(id) ?? this.#quarantine.take(id)
  }
}

/**
 * A ring buffer. A Map with constant eviction rehashes regularly, and its old tables keep evicted entries from
 * being collected.
 */
class DeadLetterRing {
  readonly #slots: (DeadLetter | undefined)[] = []
  readonly #max: number
  #added = 0

  constructor(max: number) {
    this.#max = max
  }

  add(letter: DeadLetter): void {
    this.#slots[this.#added++ % this.#max] = letter
  }

  letters(): DeadLetter[] {
    return this.#slots.filter((letter) => letter !== undefined)
  }

  take(id: number): DeadLetter | undefined {
    const index = this.#slots.findIndex((letter) => letter?.id === id)
    const letter = this.#slots[index]
    if (letter !== undefined) this.#slots[index] = undefined
    return letter
  }
}
