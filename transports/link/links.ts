// A runtime's links by remote runtime id, with callbacks waiting for links that are not connected yet.
import { isNode } from './id-translation.ts'
import { nodeTagMask, workerTagMask } from './record.ts'
import type { Link } from './link.ts'

/**
 * Callbacks queued per link. A link connects within a turn or two of a thread's start, so overflow is a bug; the
 * oldest are kept.
 */
export const linkCallbacksMax = 10_000

export class LinkRegistry {
  readonly #links = new Map<number, Link>()
  readonly #byTag = new Map<number, Link>()
  /** The last tag assigned under each mask. */
  readonly #lastTags = new Map<number, number>()
  /** Runtimes known to be lost. */
  readonly #lost = new Set<number>()
  readonly #awaited = new Map<number, ((link: Link | undefined) => void)[]>()

  get size(): number {
    return this.#links.size
  }

  get(thread: number): Link | undefined {
    return this.#links.get(thread)
  }

  withTag(tag: number): Link | undefined {
    return this.#byTag.get(tag)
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
    this.#byTag.delete(this.#links.get(link.thread)?.tag ?? 0)
    link.tag = this.#nextTag(isNode(link.thread) ? nodeTagMask : workerTagMask)
    this.#byTag.set(link.tag, link)
    this.#links.set(link.thread, link)
    this.#notify(link.thread, link)
  }

  delete(thread: number): void {
    this.#byTag.delete(this.#links.get(thread)?.tag ?? 0)
    this.#links.delete(thread)
    this.#notify(thread, undefined)
  }

  /** Marks a runtime as lost. */
  lose(thread: number): void {
    this.#lost.add(thread)
    if (!this.#links.has(thread)) this.#notify(thread, undefined)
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

  /** Round robin, so that a lost link's tag stays unused while its messages may still return. */
  #nextTag(mask: number): number {
    const step = mask & -mask
    let tag = this.#lastTags.get(mask) ?? 0
    do tag = (tag + step) & mask
    while (tag === 0 || this.#byTag.has(tag))
    this.#lastTags.set(mask, tag)
    return tag
  }

  #notify(thread: number, link: Link | undefined): void {
    const waiting = this.#awaited.get(thread) ?? []
    this.#awaited.delete(thread)
    for (const run of waiting) run(link)
  }
}
