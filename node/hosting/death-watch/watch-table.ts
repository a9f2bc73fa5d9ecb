// The node's one table of remote watches: by path, the watchers with the claim that each means, and who reports the exit.
import { isNode } from '../../../transports/link/id-translation.ts'
import type { Exit } from '../../../runtime/protocol/exit.ts'

/** A serializable watcher: an actor by path, a callback by thread and id, or a node with its latest request id. */
export type RemoteWatcher =
  | { readonly path: string; readonly thread?: undefined; readonly id?: undefined }
  | { readonly path?: undefined; readonly thread: number; readonly id: number }

/** The thread or node that must report an exit. */
export interface Reporter {
  readonly thread: number
  /** Request id, used to discard stale responses. */
  readonly id: number
  /** The claim of the observed incarnation. */
  readonly claim: number | undefined
}

interface Watch {
  readonly watcher: RemoteWatcher
  /** The claim of the incarnation being watched. */
  readonly claim: number | undefined
  /** Added after the exit report was requested. */
  readonly hasJoined: boolean
}

/** Exists while the path has a watcher. */
export interface WatchedPath {
  readonly path: string
  readonly watches: Map<string, Watch>
  /** Undefined while the actor is being located. */
  reporter: Reporter | undefined
}

/** Moves of either side do not affect the watchers. */
export class WatchTable {
  readonly #paths = new Map<string, WatchedPath>()

  get(path: string): WatchedPath | undefined {
    return this.#paths.get(path)
  }

  /** A snapshot, since callers end watches while they iterate. */
  list(): WatchedPath[] {
    return [...this.#paths.values()]
  }

  /** Number of watches. */
  get count(): number {
    return this.#paths.values().reduce((sum, { watches }) => sum + watches.size, 0)
  }

  /** Adds or replaces a watch. Returns whether it is the path's first, which needs a reporter. */
  add(path: string, watcher: RemoteWatcher, claim: number | undefined): boolean {
    const known = this.#paths.get(path)
    const watched = known ?? { path, watches: new Map(), reporter: undefined }
    watched.watches.set(keyOf(watcher), { watcher, claim, hasJoined: known !== undefined })
    this.#paths.set(path, watched)
    return known === undefined
  }

  /** Returns whether that was the path's last watch. */
  remove(watched: WatchedPath, watcher: RemoteWatcher): boolean {
    return (
      watched.watches.delete(keyOf(watcher)) && watched.watches.size === 0 && this.#paths.delete(watched.path)
    )
  }

  /**
   * Removes and returns the watchers that an exit concerns. The others need a new reporter.
   * @param claim the ended actor's claim; watches on later claims stay
   */
  takeEnded(path: string, exit: Exit, claim: number | undefined): RemoteWatcher[] {
    const watched = this.#paths.get(path)
    if (watched === undefined) return []
    // `never-existed` is stale for watchers added after the request: the actor may have started since.
    const stays = (watch: Watch): boolean =>
      exit.cause === 'never-existed' ? watch.hasJoined : claim !== undefined && (watch.claim ?? 0) > claim
    const ended: RemoteWatcher[] = []
    watched.reporter = undefined
    for (const [key, watch] of watched.watches)
      if (stays(watch)) watched.watches.set(key, { ...watch, hasJoined: false })
      else ended.push(watch.watcher)
    for (const watcher of ended) this.remove(watched, watcher)
    return ended
  }

  /** The highest claim watched at a path; 0 if unknown. */
  claimFor(path: string): number {
    const watches = this.#paths.get(path)?.watches.values()
    return watches?.reduce((latest, { claim = 0 }) => Math.max(latest, claim), 0) ?? 0
  }
}

function keyOf({ path, thread = 0, id }: RemoteWatcher): string {
  return path ?? (isNode(thread) ? `${thread}` : `${thread}:${id}`)
}
