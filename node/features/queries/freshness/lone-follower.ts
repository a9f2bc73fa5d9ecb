// Follows the writes of a node without a cluster. Its journal tells only whether a type has been written.
import type { Journal } from '../../../../runtime/contracts/journal.ts'
import type { ChangeFollower, FollowedTypes } from './change-follower.ts'

export class LoneFollower implements ChangeFollower {
  readonly #types: FollowedTypes
  readonly #journal: Journal | undefined
  readonly #ends = new Map<string, number>()

  constructor(types: FollowedTypes, journal: Journal | undefined) {
    this.#types = types
    this.#journal = journal
  }

  check(type: string): Promise<boolean> {
    return Promise.resolve(this.covers(type))
  }

  covers(type: string): boolean {
    const end = this.#journal?.endOf?.(type)
    // A write that is under way will become visible without changing the end again.
    if (end === undefined || end > (this.#journal?.tip ?? 0)) return false
    if (this.#ends.get(type) !== end) this.#types.reset(type)
    this.#ends.set(type, end)
    return true
  }
}
