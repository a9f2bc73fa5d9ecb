// A runtime's links by remote runtime id, with callbacks waiting for links that are not connected yet.
import type { Link } from './link.ts'

/**
 * Callbacks queued per link. A link connects within a turn or two of a thread's start, so overflow is a bug; the
 * oldest are kept.
 */
export const linkCallbacksMax = 10_000

export class LinkRegistry {
  readonly #links = new Map<number, Link>()
  /** Runtimes known to be lost. */
  readonly #lost = new Set<number>()
  readonly #awaited = new Map<number, ((link: Link | undefined) => void)[]>()

  get size(): number {
    return this.#links.size
  }

  get(thread: number): Link | undefined {
    return this.#links.get(thread)
  }

  has(thread: number): boolean {
    return this.#links.has(thread)
  }

  values(): MapIterator<Link> {
    return this.#links.values()
  }

  set(link: Link): void {
    // A removed node that rejoins reconnects to its peers under their old ids.
    this.#lost.delete(link.thread)
    this.#links.set(link.thread, link)
    this.#notify(link.thread, link)
  }

  delete(thread: number): void {
    this.#links.delete(thread)
    this.#notify(thread, undefined)
  }

  /** Marks a runtime as lost. */
  lose(thread: number): void {
    this.#lost.add(thread)
    if (!this.#links.has(thread)) this.#notify(thread, undefined)
  }

  isLost(thread: number): boolean {
    return this.#lost.has(thread)
  }

  /** Calls `run` with the link as soon as it exists, or with undefined if the runtime is lost. */
  when(thread: number, run: (link: Link | undefined) => void): void {
    const link = this.#links.get(thread)
    if (link !== undefined || this.#lost.has(thread)) {
      run(this.#lost.has(thread) ? undefined : link)
      return
    }
    const waiting = this.#awaited.get(thread) ?? []
    this.#awaited.set(thread, waiting)
    if (waiting.length < linkCallbacksMax) waiting.push(run)
    else run(undefined)
  }

  #notify(thread: number, link: Link | undefined): void {
    const waiting = this.#awaited.get(thread) ?? []
    this.#awaited.delete(thread)
    for (const run of waiting) run(link)
  }
}
