// Tracks names that this node is claiming in the cluster, so that lookups can wait for the result.
import { findInAncestors } from '../../../runtime/contracts/path.ts'

interface PendingClaim {
  /** Concurrent claims of the name; at most one succeeds. */
  claims: number
  /** Bounded by the number of watches. */
  readonly waiting: (() => void)[]
}

export class PendingClaims {
  readonly #pending = new Map<string, PendingClaim>()

  /** @param claim settles when the root has a local home or the claim has failed */
  async during<T>(rootPath: string, claim: () => Promise<T>): Promise<T> {
    const pending = this.#pending.get(rootPath) ?? { claims: 0, waiting: [] }
    this.#pending.set(rootPath, pending)
    pending.claims++
    try {
      return await claim()
    } finally {
      pending.claims--
      if (pending.claims === 0) {
        this.#pending.delete(rootPath)
        for (const run of pending.waiting) run()
      }
    }
  }

  /**
   * Calls back once the pending claims that cover a path have settled. Returns false, without calling, if there are
   * none.
   */
  after(path: string, run: () => void): boolean {
    const pending = findInAncestors(path, (rootPath) => this.#pending.get(rootPath))
    pending?.waiting.push(run)
    return pending !== undefined
  }
}
