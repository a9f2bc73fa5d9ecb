// Follows the writes of a node without a cluster, from the records that its journal has in memory.
import type { Journal } from '../../../../runtime/contracts/journal.ts'
import type { ChangeFollower, FollowedTypes } from '../cache/change-follower.ts'

export class LoneFollower implements ChangeFollower {
  readonly #types: FollowedTypes
  readonly #journal: Journal | undefined
  /** By type: the writes before this position have been reported. */
  readonly #ends = new Map<string, number>()

  constructor(types: FollowedTypes, journal: Journal | undefined) {
    this.#types = types
    this.#journal = journal
  }

  check(type: string): Promise<boolean> {
    return Promise.resolve(this.covers(type))
  }

  covers(type: string): boolean {
    const journal = this.#journal
    if (journal?.endOf === undefined) return false
    const from = this.#ends.get(type) ?? 0
    if (from >= Math.min(journal.tip, journal.endOf(type))) return true
    this.#ends.set(type, journal.tip)
    // The index keeps the results of queries current by itself, so no listener needs the fields.
    const writes = journal.recent?.(type, from)?.map(({ id, seq }) => ({ path: id, seq, fields: undefined }))
    if (writes === undefined) this.#types.reset(type)
    else this.#types.report(this.#types.current, { writes, overflowed: [] })
    return true
  }
}
