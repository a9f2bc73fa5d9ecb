// Tells without a lookup that the index has no head for an actor, which is the case for every new key.
//
// It is never stored, so it cannot be out of date. It gets each head before the table does, and lists the earlier heads
// as lookups of new keys pay for that. A start therefore reads nothing, and until the list has ended it excludes nothing.
import { BloomFilter } from '../../../runtime/base/bloom-filter.ts'
import { headId, headsAfter } from './keys.ts'
import type { Table } from './table.ts'

/** Listing this many heads costs about as much as one lookup. */
const headsPerMiss = 16
const headsAtOnce = 1_024

export class HeadFilter {
  readonly #filter = new BloomFilter()
  #listed: { readonly phase: 'listing'; readonly after?: string } | { readonly phase: 'complete' } = {
    phase: 'listing',
  }
  /** Heads that may be listed. The first miss completes the filter of a small journal. */
  #credit = headsAtOnce

  /** Call before the table gets the actor's head. */
  add(id: string): void {
    const [first, second] = [hashOf(id, firstSeed), hashOf(id, secondSeed)]
    if (this.#filter.lacks(first, second)) this.#filter.add(first, second)
  }

  lacks(id: string): boolean {
    return (
      this.#listed.phase === 'complete' && this.#filter.lacks(hashOf(id, firstSeed), hashOf(id, secondSeed))
    )
  }

  /** Call under the index's lock, after lookups have found no head. Never rejects. */
  async noteMisses(count: number, table: Table): Promise<void> {
    if (this.#listed.phase === 'complete' || this.#filter.isFull) return
    this.#credit += count * headsPerMiss
    if (this.#credit < headsAtOnce) return
    const limit = this.#credit
    this.#credit = 0
    // Whoever needs a damaged head repairs the index, which then begins a new filter.
    const chunks = await Array.fromAsync(table.range({ ...headsAfter(this.#listed.after), limit })).catch(
      () => undefined,
    )
    if (chunks === undefined) return
    const ids = chunks.flat().map(([key]) => headId(key))
    for (const id of ids) this.add(id)
    const after = ids.length === limit ? ids.at(-1) : undefined
    this.#listed = after === undefined ? { phase: 'complete' } : { phase: 'listing', after }
  }
}

const firstSeed = 0x81_1c_9d_c5
const secondSeed = 0x97_47_b2_8c

/** Mixes as MurmurHash2 does, a character at a time. */
function hashOf(id: string, seed: number): number {
  let hash = seed
  for (let at = 0; at < id.length; at++) {
    hash = Math.imul(hash ^ id.charCodeAt(at), 0x5b_d1_e9_95)
    hash ^= hash >>> 15
  }
  return hash
}
