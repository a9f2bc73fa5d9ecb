// Lets the callers of equal queries share a read.
//
// A read that is already running may have missed a write that was acknowledged before a later call. Later callers therefore
// share the next read, which starts when the running one ends. A burst costs two reads, and the second is often cached.
import { resultKey } from '../plan/query-text.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { QueryPlan } from '../plan/query-plan.ts'

export class SharedReads<Result> {
  readonly #clock: Clock
  /** For each running read, the callers that wait for the next one. */
  readonly #running = new Map<
    string,
    { next?: { read: () => Promise<Result> } & PromiseWithResolvers<Result> }
  >()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /**
   * The shared read ends with the first caller's timeout, after which the other callers ask again.
   * @param read must include the check for new writes; `hasWaited` tells it that it also serves later callers
   */
  run(
    type: string,
    plan: QueryPlan,
    read: (plan: QueryPlan, hasWaited: boolean) => Promise<Result>,
  ): Promise<Result> {
    const key = `${type} ${plan.staleMs} ${plan.allowIncomplete} ${Math.ceil(plan.timeoutMs / 1_000)} ${plan.deadlineMs} ${resultKey(plan, 'all')}`
    const running = this.#running.get(key)
    if (running === undefined) return this.#start(key, () => read(plan, false))
    const untilMs = this.#clock.now() + plan.timeoutMs
    running.next ??= {
      read: () => read({ ...plan, timeoutMs: Math.max(0, untilMs - this.#clock.now()) }, true),
      ...Promise.withResolvers<Result>(),
    }
    return running.next.promise
  }

  async #start(key: string, read: () => Promise<Result>): Promise<Result> {
    this.#running.set(key, {})
    try {
      return await read()
    } finally {
      const { next } = this.#running.get(key) ?? {}
      if (next === undefined) this.#running.delete(key)
      else next.resolve(this.#start(key, next.read))
    }
  }
}
