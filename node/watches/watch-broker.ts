// The main thread's table of remote watchers by watched path.
import { isNode } from '../../transports/link/id-translation.ts'
import type { Exit } from '../../runtime/lifecycle/exit.ts'

/** A serializable watcher: an actor by path, a callback by thread and id, or a node with its latest request id. */
export type RemoteWatcher =
  | { readonly path: string; readonly thread?: undefined; readonly id?: undefined }
  | { readonly path?: undefined; readonly thread: number; readonly id: number }

export interface BrokerCallbacks {
  /**
   * Requests one exit report for a path, which may already have ended.
   * @param last the exit to report if no actor exists
   */
  observe(path: string, last?: Exit): void
  /**
   * Notifies a watcher.
   * @param claim the ended actor's claim, if known
   */
  tell(watcher: RemoteWatcher, path: string, exit: Exit, claim?: number): void
}

interface Watch {
  readonly watcher: RemoteWatcher
  /** The claim of the incarnation being watched. */
  readonly claim: number | undefined
  /** Added after the exit report was requested. */
  readonly hasJoined: boolean
}

/** Notifies each watcher once. Moves of either side do not affect the table. */
export class WatchBroker {
  readonly #watches = new Map<string, Map<string, Watch>>()
  readonly #callbacks: BrokerCallbacks

  constructor(callbacks: BrokerCallbacks) {
    this.#callbacks = callbacks
  }

  has(path: string): boolean {
    return this.#watches.has(path)
  }

  get count(): number {
    let count = 0
    for (const watchers of this.#watches.values()) count += watchers.size
    return count
  }

  /** @param claim the claim of the incarnation being watched */
  watch(path: string, watcher: RemoteWatcher, claim?: number): void {
    const watches = this.#watches.get(path)
    const watch = { watcher, claim, hasJoined: watches !== undefined }
    if (watches !== undefined) {
      watches.set(keyOf(watcher), watch)
      return
    }
    this.#watches.set(path, new Map([[keyOf(watcher), watch]]))
    this.#callbacks.observe(path)
  }

  unwatch(path: string, watcher: RemoteWatcher): void {
    const watchers = this.#watches.get(path)
    watchers?.delete(keyOf(watcher))
    // The hosting thread still reports the exit, which is then ignored.
    if (watchers?.size === 0) this.#watches.delete(path)
  }

  /**
   * Notifies watchers of an exit.
   * @param claim watches on later claims stay active
   */
  ended(path: string, exit: Exit, claim?: number): void {
    const watches = this.#watches.get(path)
    this.#watches.delete(path)
    if (watches === undefined) return
    const later = new Map<string, Watch>()
    // `never-existed` is stale for watchers added after the request: the actor may have started since.
    const neverExisted = exit.cause === 'never-existed'
    for (const [key, watch] of watches)
      if (neverExisted ? watch.hasJoined : isLater(watch, claim))
        later.set(key, { ...watch, hasJoined: false })
      else this.#callbacks.tell(watch.watcher, path, exit, claim)
    if (later.size === 0) return
    this.#watches.set(path, later)
    this.#callbacks.observe(path, neverExisted ? undefined : exit)
  }

  /** Removes a thread's watch callbacks. */
  forgetThread(thread: number): void {
    for (const [path, watchers] of this.#watches) {
      for (const [key, { watcher }] of watchers) if (watcher.thread === thread) watchers.delete(key)
      if (watchers.size === 0) this.#watches.delete(path)
    }
  }

  /** Removes the watches held by ended actors. */
  forgetActors(isGone: (path: string) => boolean): void {
    for (const [path, watchers] of this.#watches) {
      for (const [key, { watcher }] of watchers)
        if (watcher.path !== undefined && isGone(watcher.path)) watchers.delete(key)
      if (watchers.size === 0) this.#watches.delete(path)
    }
  }

  /** The highest claim watched at a path; 0 if unknown. */
  claimFor(path: string): number {
    let latest = 0
    for (const { claim = 0 } of this.#watches.get(path)?.values() ?? []) latest = Math.max(latest, claim)
    return latest
  }

  /** The watched paths that match a predicate. */
  watched(of: (path: string) => boolean): string[] {
    return [...this.#watches.keys()].filter(of)
  }
}

function isLater({ claim: meant }: Watch, claim: number | undefined): boolean {
  return meant !== undefined && claim !== undefined && meant > claim
}

function keyOf({ path, thread = 0, id }: RemoteWatcher): string {
  return path ?? (isNode(thread) ? `${thread}` : `${thread}:${id}`)
}
