// Tracks names that this node is claiming in the cluster, so that lookups can wait for the result.
import { upwards } from '../../runtime/path.ts'

interface Coming {
  /** Concurrent claims of the name; at most one succeeds. */
  claims: number
  /** Bounded by the number of watches. */
  readonly waiting: (() => void)[]
}

export class Comings {
  readonly #comings = new Map<string, Coming>()

  /** @param claim settles when the root has a local home or the claim has failed */
  async during<T>(top: string, claim: () => Promise<T>): Promise<T> {
    const coming = this.#comings.get(top) ?? { claims: 0, waiting: [] }
    this.#comings.set(top, coming)
    coming.claims++
    try {
      return await claim()
    } finally {
      coming.claims--
      if (coming.claims === 0) {
        this.#comings.delete(top)
        for (const run of coming.waiting) run()
      }
    }
  }

  /**
   * Calls back once the pending claims that cover a path have settled. Returns false, without calling, if there are
   * none.
   */
  after(path: string, run: () => void): boolean {
    const coming = upwards(path, (top) => this.#comings.get(top))
    coming?.waiting.push(run)
    return coming !== undefined
  }
}
