// Notifies watchers of changes to the local council state.
import type { Council, CouncilWatcher } from './council.ts'

export class CouncilWatchers {
  readonly #watchers = new Set<CouncilWatcher>()
  #notified = ''
  #notifiedApplied: number

  /** @param applied the initial index, which is not reported */
  constructor(applied: number) {
    this.#notifiedApplied = applied
  }

  /** @returns a function that unsubscribes */
  add(watcher: CouncilWatcher): () => void {
    this.#watchers.add(watcher)
    return () => void this.#watchers.delete(watcher)
  }

  notify(council: Council): void {
    const { applied } = council
    if (applied > this.#notifiedApplied) {
      this.#notifiedApplied = applied
      for (const watcher of this.#watchers) watcher.applied?.(applied)
    }
    const told = `${council.role} ${council.leader} ${council.term} ${council.voters.join()}`
    if (told === this.#notified) return
    this.#notified = told
    for (const watcher of this.#watchers) watcher.changed?.()
  }

  stopped(cause: Error | undefined): void {
    for (const watcher of this.#watchers) watcher.stopped?.(cause)
  }
}
