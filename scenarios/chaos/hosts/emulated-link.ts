// Computes delay, loss and duplication for each packet on a one-way link.
import type { Random } from '../../../runtime/contracts/random.ts'

/** Omitted impairments are disabled. */
export interface NetworkConditions {
  /** Impairs only the links from and to this host. Default: all links. */
  readonly host?: number
  readonly delayMs?: number
  /** Maximum random extra delay per packet; causes reordering. */
  readonly jitterMs?: number
  /** Probabilities, 0 to 1. */
  readonly loss?: number
  readonly duplicates?: number
  readonly bytesPerSecond?: number
  /** Holds packets and releases them in bursts at this interval. */
  readonly jamMs?: number
}

/** A rate-limited link drops packets that would queue longer than this. */
const queueMsMax = 500

export class EmulatedLink {
  readonly #conditions: NetworkConditions
  readonly #random: Random
  /** When the send queue becomes empty. */
  #freeAtMs = 0

  constructor(conditions: NetworkConditions, random: Random) {
    this.#conditions = conditions
    this.#random = random
  }

  /** @returns the arrival times; empty if the packet is lost */
  arrivals(nowMs: number, bytes: number): number[] {
    const { loss = 0, duplicates = 0 } = this.#conditions
    if (this.#random.next() < loss) return []
    const sentMs = this.#sentMs(nowMs, bytes)
    if (sentMs - nowMs > queueMsMax) return []
    const copies = this.#random.next() < duplicates ? 2 : 1
    return Array.from({ length: copies }, () => this.#arrivalMs(sentMs))
  }

  #sentMs(nowMs: number, bytes: number): number {
    const { bytesPerSecond } = this.#conditions
    if (bytesPerSecond === undefined) return nowMs
    const sentMs = Math.max(nowMs, this.#freeAtMs) + (1_000 * bytes) / bytesPerSecond
    if (sentMs - nowMs <= queueMsMax) this.#freeAtMs = sentMs
    return sentMs
  }

  #arrivalMs(sentMs: number): number {
    const { delayMs = 0, jitterMs = 0, jamMs = 0 } = this.#conditions
    const atMs = sentMs + delayMs + this.#random.next() * jitterMs
    return jamMs === 0 ? atMs : Math.ceil(atMs / jamMs) * jamMs
  }
}
