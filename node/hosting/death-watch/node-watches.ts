// Manages a node's remote watches and tracks which thread or node must report each exit.
import { isNode } from '../../../transports/link/id-translation.ts'
import { NEVER_EXISTED, NODE_LOST } from '../../../runtime/protocol/exit.ts'
import { WatchTable } from './watch-table.ts'
import type { ClusterDirectory } from '../directory/cluster-directory.ts'
import type { PendingClaims } from '../directory/pending-claims.ts'
import type { Exit } from '../../../runtime/protocol/exit.ts'
import type { ThreadedActivator } from '../entities/threaded-activator.ts'
import type { RemoteWatcher, WatchedPath } from './watch-table.ts'
import type { Home } from '../../../transports/link/record.ts'
import type { HomeEntry, HomeTable } from '../directory/home-table.ts'
import type { ThreadNotifications } from '../thread-rpc/thread-protocol.ts'

export type WatchMethod = 'observe' | 'unobserve' | 'ended' | 'hear' | 'heard'

export interface NodeWatchesDeps {
  readonly homes: HomeTable
  readonly pendingClaims: PendingClaims
  /** The cluster directory; undefined on a standalone node. */
  clusterDirectory(): ClusterDirectory | undefined
  /** The entity activator, if any. */
  activator(): ThreadedActivator<Home> | undefined
  /** The exit of the last local root at this path, unless the name was reused here. */
  endOf(rootPath: string): Exit | undefined
  startOnDemand?(path: string): void
  /** How the last one at a path ended. */
  lastExitAt(path: string): Exit
  tellEnd(watcher: string, path: string, exit: Exit): void
  /** Sends a notification to a thread or node. */
  order<V extends WatchMethod>(thread: number, method: V, input: ThreadNotifications[V]): void
}

export class NodeWatches {
  readonly #deps: NodeWatchesDeps
  readonly #table = new WatchTable()
  #lastId = 0

  constructor(deps: NodeWatchesDeps) {
    this.#deps = deps
  }

  /** Number of active watches. */
  get count(): number {
    return this.#table.count
  }

  /** The watched paths that match a predicate. */
  watched(of: (path: string) => boolean): string[] {
    return this.#table.list().flatMap(({ path }) => (of(path) ? [path] : []))
  }

  watch(path: string, watcher: RemoteWatcher): void {
    this.#deps.startOnDemand?.(path)
    if (this.#table.add(path, watcher, this.#claimOf(path))) this.#observe(path)
  }

  #claimOf(path: string): number | undefined {
    return this.#deps.clusterDirectory()?.claimOf(path)
  }

  /**
   * Adds a peer's watch. If that peer is our own reporter for the path, our view is stale: catch up with the
   * cluster before resolving again, or the two nodes would keep asking each other.
   */
  watchFor(node: number, { path, id, claim }: ThreadNotifications['observe']): void {
    this.#deps.startOnDemand?.(path)
    if (this.#table.add(path, { thread: node, id }, claim)) this.#observe(path)
    const watched = this.#table.get(path)
    if (watched?.reporter?.thread !== node) return
    watched.reporter = undefined
    this.#deps.clusterDirectory()?.catchUp(() => {
      if (this.#table.get(path)?.reporter === undefined) this.reobserve(path)
    })
  }

  unwatch(path: string, watcher: RemoteWatcher): void {
    const watched = this.#table.get(path)
    if (watched !== undefined && this.#table.remove(watched, watcher)) this.#unobserve(watched)
  }

  /** @param claim the ended actor's claim; the name may have been reused */
  ended(path: string, exit: Exit, claim?: number): void {
    // The entity passivated before it was observed: reactivate it.
    if (exit.cause === 'never-existed' && this.#deps.activator()?.owns(path) === true) this.#observe(path)
    else this.#ended(path, exit, claim)
  }

  #ended(path: string, exit: Exit, claim?: number): void {
    const watchers = this.#table.takeEnded(path, exit, claim)
    const hasLater = this.#table.get(path) !== undefined
    for (const watcher of watchers) this.#notify(watcher, path, exit, claim)
    if (hasLater) this.#observe(path, exit.cause === 'never-existed' ? undefined : exit)
  }

  /** Drops a lost thread's watches and reports its actors as ended, except roots that may respawn. */
  threadLost(thread: number, lost: readonly HomeEntry[]): void {
    const { homes } = this.#deps
    const rootPaths = new Set(lost.map(({ top: rootPath }) => rootPath))
    const wasThere = (path: string): boolean => rootPaths.has(homes.under(path)?.top ?? '')
    this.#dropWatchers((watcher) =>
      watcher.path === undefined ? watcher.thread === thread : wasThere(watcher.path),
    )
    for (const { path, reporter } of this.#table.list()) {
      const isHomeless = reporter?.thread === thread && homes.under(path) === undefined
      if (isHomeless || (wasThere(path) && !rootPaths.has(path))) this.ended(path, NODE_LOST)
    }
  }

  #dropWatchers(isGone: (watcher: RemoteWatcher) => boolean): void {
    for (const { path, watches } of this.#table.list())
      for (const { watcher } of watches.values()) if (isGone(watcher)) this.unwatch(path, watcher)
  }

  /** The watched paths whose reporter is one of these threads or nodes. */
  #reportedBy(matches: (thread: number) => boolean): WatchedPath[] {
    return this.#table.list().filter(({ reporter }) => reporter !== undefined && matches(reporter.thread))
  }

  /** Subscribes again after a watched actor has changed homes. */
  reobserve(path: string): void {
    if (this.#table.get(path) !== undefined) this.#observe(path)
  }

  /**
   * Follows an actor to another node. If it has already ended there, only that node knows how.
   * @param node undefined if it was lost meanwhile
   */
  movedTo(path: string, node: number | undefined): void {
    if (this.#table.get(path) === undefined) return
    if (node === undefined) this.#observe(path, NODE_LOST)
    else if (this.#claimOf(path) === undefined) this.#subscribe(path, node)
    else this.#observe(path)
  }

  /**
   * Observes a watched root that has started here. A remote reporter may forward the request back to this node, and
   * a pending lookup may finish after the root has ended. The first report wins.
   */
  began(entry: HomeEntry): void {
    const { top: rootPath } = entry
    const watched = this.#table.get(rootPath)
    const reporter = watched?.reporter
    if (watched === undefined || (reporter !== undefined && !isNode(reporter.thread))) return
    entry.whenSettled(() => {
      if (this.#deps.homes.get(rootPath) !== entry) return
      if (reporter === undefined) this.reobserve(rootPath)
      else this.#deps.order(entry.thread, 'observe', { path: rootPath, id: reporter.id })
    })
  }

  /** Subscribes again for a subtree that left its thread just before that thread was lost. */
  outlived(rootPath: string): void {
    const isHere = (path: string): boolean => this.#deps.homes.under(path)?.top === rootPath
    for (const path of this.watched(isHere)) this.#observe(path)
  }

  /** @param last the exit to report if no actor exists; defaults to the last local exit */
  #observe(path: string, last?: Exit): void {
    const entry = this.#deps.homes.under(path)
    if (entry === undefined) this.#observeInCluster(path, last)
    else if (entry.state === 'settled') this.#subscribe(path, entry.thread)
    else
      entry.whenSettled(() => {
        // It may have ended meanwhile, and its path may have been reused.
        const exit = path === entry.top ? this.#deps.endOf(path) : undefined
        if (exit === undefined) this.#observe(path, last)
        else this.ended(path, exit, this.#claimOf(path))
      })
  }

  #observeInCluster(path: string, last?: Exit): void {
    const clusterDirectory = this.#deps.clusterDirectory()
    if (clusterDirectory === undefined) {
      this.#observeInactive(path)
      return
    }
    const claim = this.#table.claimFor(path)
    const found = (home: Home | undefined): void => {
      if (this.#table.get(path) === undefined) return
      const again = (): void => this.#observe(path, last)
      if (this.#deps.homes.under(path) !== undefined) again()
      else if (home !== undefined) this.#subscribe(path, home.thread)
      else if (!this.#deps.pendingClaims.after(path, again))
        this.#observeInactive(path, last, Math.max(claim, clusterDirectory.lastClaim()))
    }
    clusterDirectory.seek(path, found, claim)
  }

  #subscribe(path: string, thread: number): void {
    const watched = this.#table.get(path)
    if (watched === undefined) return
    const id = ++this.#lastId
    const claim = this.#claimOf(path)
    watched.reporter = { thread, id, claim }
    this.#deps.order(thread, 'observe', { path, id, claim })
  }

  /** Handles an exit report from a peer. */
  reported(node: number, { path, exit, id, claim }: ThreadNotifications['ended']): void {
    const reporter = this.#table.get(path)?.reporter
    if (reporter?.thread === node && reporter.id === id) this.ended(path, exit, claim)
  }

  /**
   * Call before disowning the local actors. They may restart elsewhere, which peers learn from the council when this
   * node's membership ends, so peers must not hear of the local kills.
   */
  dropPeerWatches(): void {
    this.#dropWatchers(({ thread = 0 }) => isNode(thread))
  }

  /** Ends this node's watches on local actors with `node-lost`, after it has disowned them. */
  disowned(): void {
    for (const { path } of this.#reportedBy((thread) => !isNode(thread))) this.ended(path, NODE_LOST)
  }

  /** Redirects watches on disowned local actors to their new homes. */
  handedOn(): void {
    for (const watched of this.#reportedBy((thread) => !isNode(thread))) this.#seek(watched)
  }

  /** Resends all subscriptions to a node, in case a report was lost. */
  observeAgain(node: number): void {
    for (const { path, reporter } of this.#table.list())
      if (reporter?.thread === node)
        this.#deps.order(node, 'observe', { path, id: reporter.id, claim: reporter.claim })
  }

  /** Drops a lost node's watches and relocates the actors that it was observing. */
  nodeLost(node: number): void {
    this.#dropWatchers(({ thread }) => thread === node)
    for (const watched of this.#reportedBy((thread) => thread === node)) this.#seek(watched)
  }

  /** After this node's removal, relocates the actors observed through a peer once membership is restored. */
  parted(node: number): void {
    this.#dropWatchers(({ thread }) => thread === node)
    for (const watched of this.#reportedBy((thread) => thread === node)) {
      watched.reporter = undefined
      this.#observeInCluster(watched.path, NODE_LOST)
    }
  }

  /** Handles the loss of a reporter. */
  #seek(watched: WatchedPath): void {
    const { path, reporter } = watched
    watched.reporter = undefined
    if (this.#deps.clusterDirectory()?.outlives(path) === true) this.#observeInCluster(path, NODE_LOST)
    else this.ended(path, NODE_LOST, reporter?.claim)
  }

  /** Cancels the subscription, because a watched entity cannot passivate. */
  #unobserve({ path, reporter }: WatchedPath): void {
    if (reporter !== undefined && isNode(reporter.thread))
      this.#deps.order(reporter.thread, 'unobserve', path)
    if (this.#deps.activator()?.owns(path) !== true) return
    const entry = this.#deps.homes.get(path)
    entry?.whenSettled(() => {
      const isHere = this.#deps.homes.get(path) === entry && this.#table.get(path) === undefined
      if (isHere) this.#deps.order(entry.thread, 'unobserve', path)
    })
  }

  /** Activates an entity in order to observe it; for other paths, reports the last exit. */
  #observeInactive(path: string, last: Exit = this.#deps.lastExitAt(path), claim?: number): void {
    const activator = this.#deps.activator()
    // Late and repeated watches get the recorded exit.
    if (activator?.owns(path) !== true) this.#ended(path, last, claim)
    else
      activator.activate(path, 0, (found) => {
        if (typeof found === 'object') this.#observe(path)
        else this.#ended(path, NEVER_EXISTED)
      })
  }

  #notify(watcher: RemoteWatcher, path: string, exit: Exit, claim = this.#claimOf(path)): void {
    if (watcher.path !== undefined) this.#deps.tellEnd(watcher.path, path, exit)
    else if (isNode(watcher.thread))
      this.#deps.order(watcher.thread, 'ended', { path, exit, id: watcher.id, claim })
    else this.#deps.order(watcher.thread, 'heard', { id: watcher.id, exit })
  }
}
