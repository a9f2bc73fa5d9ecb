// Follows the writes of all nodes in a shared store, where one statement sees every acknowledged record.
import { writesOf } from '../indexes/record-writes.ts'
import { SharedCheck } from './shared-check.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { RecordTail } from '../indexes/index-database.ts'
import type { ChangeFollower, FollowedTypes, ReadScope } from '../cache/change-follower.ts'
import type { RecordDecoder } from '../indexes/record-writes.ts'

export class StoreFollower implements ChangeFollower {
  readonly #types: FollowedTypes
  readonly #check: SharedCheck
  /** Checks are numbered from 1, and run one at a time. */
  #lastBegun = 0
  #lastReported = 0

  constructor(types: FollowedTypes, tail: RecordTail, deps: RecordDecoder & { readonly clock: Clock }) {
    this.#types = types
    this.#check = new SharedCheck(deps.clock, async () => {
      const number = ++this.#lastBegun
      const asked = types.current
      const records = await tail.read([...asked.keys()])
      if (records === 'skipped') types.resetAll()
      else types.report(asked, writesOf(records, deps))
      this.#lastReported = number
    })
  }

  async check(type: string, { staleMs }: ReadScope): Promise<boolean> {
    const following = this.#types.follow(type)
    await this.#check.wait(staleMs)
    return this.#types.current.get(type) === following
  }

  afterRead(): () => boolean {
    const begun = this.#lastBegun
    return () => this.#lastReported > begun
  }

  covers(type: string): boolean {
    this.#types.follow(type)
    return true
  }
}
