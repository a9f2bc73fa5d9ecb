// Manages a node's remote watches and tracks which thread or node must report each exit.
import { isNode } from '../../transports/link/id-translation.ts'
import { NEVER_EXISTED, NODE_LOST } from '../../runtime/lifecycle/exit.ts'
import { WatchBroker } from './watch-broker.ts'
import type { ClusterDirectory } from '../threads/directory/cluster-directory.ts'
import type { PendingClaims } from '../threads/directory/pending-claims.ts'
import type { Exit } from '../../runtime/lifecycle/exit.ts'
import type { ThreadedActivator } from '../entities/threaded-activator.ts'
import type { RemoteWatcher } from './watch-broker.ts'
import type { Home } from '../../transports/link/record.ts'
import type { HomeEntry, HomeTable } from '../threads/directory/home-table.ts'
import type { ThreadNotifications } from '../rpc/thread-protocol.ts'

export type WatchMethod = 'observe' | 'unobserve' | 'ended' | 'hear' | 'heard'

export interface NodeWatchesDeps {
  readonly homes: HomeTable
  readonly pendingClaims: PendingClaims
  /** The cluster directory; undefined on a standalone node. */
  clusterDirectory(): ClusterDirectory | undefined
  /** The entity activator, if any. */
  sleepers(): ThreadedActivator<Home> | undefined
  /** The exit of the last local root at this path, unless the name was reused here. */
  endOf(rootPath: string): Exit | undefined
  /** How the last one at a path ended. */
  lastExitAt(path: string): Exit
  tellEnd(watcher: string, path: string, exit: Exit): void
  /** Sends a notification to a thread or node. */
  order<V extends WatchMethod>(thread: number, method: V, input: ThreadNotifications[V]): void
}

/** The thread or node that must report an exit. */
interface Reporter {
  readonly thread: number
  /** Request id, used to discard stale responses. */
  readonly id: number
  /** The claim of the observed incarnation. */
  readonly claim: number | undefined
}

export class NodeWatches {
  readonly #deps: NodeWatchesDeps
  readonly #broker: WatchBroker = new WatchBroker({
    observe: (path, last) => this.#observe(path, last),
    tell: (...told) => this.#notify(...told),
  })
  /** By path. */
  readonly #observing = new Map<string, Reporter>()
  #lastId = 0

  constructor(deps: NodeWatchesDeps) {
    this.#deps = deps
  }

  /** Number of active watches. */
  get count(): number {
    return this.#broker.count
  }

  /** The watched paths that match a predicate. */
  watched(of: (path: string) => boolean): string[] {
    return this.#broker.watched(of)
  }

  watch(path: string, watcher: RemoteWatcher): void {
    this.#broker.watch(path, watcher, this.#claimOf(path))
  }

  #claimOf(path: string): number | undefined {
    return this.#deps.clusterDirectory()?.claimOf(path)
  }

  /**
   * Adds a peer's watch. If that peer is our own reporter for the path, our view is stale: catch up with the
   * cluster before resolving again, or the two nodes would keep asking each other.
   */
  watchFor(node: number, { path, id, claim }: ThreadNotifications['observe']): void {
    this.#broker.watch(path, { thread: node, id }, claim)
    if (this.#observing.get(path)?.thread !== node) return
    this.#observing.delete(path)
    this.#deps.clusterDirectory()?.catchUp(() => {
      if (this.#broker.has(path) && !this.#observing.has(path)) this.#observe(path)
    })
  }

  unwatch(path: string, watcher: RemoteWatcher): void {
    this.#broker.unwatch(path, watcher)
    if (!this.#broker.has(path)) this.#unobserve(path)
  }

  /** @param claim the ended actor's claim; the name may have been reused */
  ended(path: string, exit: Exit, claim?: number): void {
    // The entity passivated before it was observed: reactivate it.
    if (exit.cause === 'never-existed' && this.#deps.sleepers()?.owns(path) === true) this.#observe(path)
    else this.#ended(path, exit, claim)
  }

  #ended(path: string, exit: Exit, claim?: number): void {
    this.#observing.delete(path)
    this.#broker.ended(path, exit, claim)
  }

  /** Drops a lost thread's watches and reports its actors as ended, except roots that may respawn. */
  threadLost(thread: number, lost: readonly HomeEntry[]): void {
    this.#broker.forgetThread(thread)
    const rootPaths = new Set(lost.map(({ top: rootPath }) => rootPath))
    const wasThere = (path: string): boolean => rootPaths.has(this.#deps.homes.under(path)?.top ?? '')
    this.#broker.forgetActors(wasThere)
    for (const path of this.#observing.keys()) if (!this.#broker.has(path)) this.#unobserve(path)
    for (const path of this.#broker.watched((watched) => wasThere(watched) && !rootPaths.has(watched)))
      this.ended(path, NODE_LOST)
    // Actors that it was observing and that no longer have a home.
    for (const [path, reporter] of this.#observing)
      if (reporter.thread === thread && this.#deps.homes.under(path) === undefined)
        this.ended(path, NODE_LOST)
  }

  /** Subscribes again after a watched actor has changed homes. */
  reobserve(path: string): void {
    if (this.#broker.has(path)) this.#observe(path)
  }

  /**
   * Observes a watched root that has started here. A remote reporter may forward the request back to this node, and
   * a pending lookup may finish after the root has ended. The first report wins.
   */
  began(entry: HomeEntry): void {
    const { top: rootPath } = entry
    const reporter = this.#observing.get(rootPath)
    if (reporter === undefined ? !this.#broker.has(rootPath) : !isNode(reporter.thread)) return
    entry.whenSettled(() => {
      if (this.#deps.homes.get(rootPath) !== entry) return
      if (reporter === undefined) this.reobserve(rootPath)
      else this.#deps.order(entry.thread, 'observe', { path: rootPath, id: reporter.id })
    })
  }

  /** Subscribes again for a subtree that left its thread just before that thread was lost. */
  outlived(rootPath: string): void {
    const isHere = (path: string): boolean => this.#deps.homes.under(path)?.top === rootPath
    for (const path of this.#broker.watched(isHere)) this.#observe(path)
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
    const claim = this.#broker.claimFor(path)
    const found = (home: Home | undefined): void => {
      if (!this.#broker.has(path)) return
      const again = (): void => this.#observe(path, last)
      if (this.#deps.homes.under(path) !== undefined) again()
      else if (home !== undefined) this.#subscribe(path, home.thread)
      else if (!this.#deps.pendingClaims.after(path, again))
        this.#observeInactive(path, last, Math.max(claim, clusterDirectory.lastClaim()))
    }
    clusterDirectory.seek(path, found, claim)
  }

  #subscribe(path: string, thread: number): void {
    const id = ++this.#lastId
    const claim = this.#claimOf(path)
    this.#observing.set(path, { thread, id, claim })
    this.#deps.order(thread, 'observe', { path, id, claim })
  }

  /** Handles an exit report from a peer. */
  reported(node: number, { path, exit, id, claim }: ThreadNotifications['ended']): void {
    const reporter = this.#observing.get(path)
    if (reporter?.thread === node && reporter.id === id) this.ended(path, exit, claim)
  }

  /** Ends all watches on local actors with `node-lost`, after this node has disowned them. */
  disowned(): void {
    for (const [path, { thread }] of this.#observing) if (!isNode(thread)) this.ended(path, NODE_LOST)
  }

  /** Redirects watches on disowned local actors to their new homes. */
  handedOn(): void {
    for (const [path, reporter] of this.#observing) if (!isNode(reporter.thread)) this.#seek(path, reporter)
  }

  /** Resends all subscriptions to a node, in case a report was lost. */
  observeAgain(node: number): void {
    for (const [path, { thread, id, claim }] of this.#observing)
      if (thread === node) this.#deps.order(node, 'observe', { path, id, claim })
  }

  /** Drops a lost node's watches and relocates the actors that it was observing. */
  nodeLost(node: number): void {
    this.#broker.forgetThread(node)
    for (const [path, reporter] of this.#observing) if (reporter.thread === node) this.#seek(path, reporter)
  }

  /** After this node's removal, relocates the actors observed through a peer once membership is restored. */
  parted(node: number): void {
    this.#broker.forgetThread(node)
    for (const [path, { thread }] of this.#observing) {
      if (thread !== node) continue
      this.#observing.delete(path)
      this.#observeInCluster(path, NODE_LOST)
    }
  }

  /** Handles the loss of a reporter. */
  #seek(path: string, { claim }: Reporter): void {
    this.#observing.delete(path)
    if (this.#deps.clusterDirectory()?.outlives(path) === true) this.#observeInCluster(path, NODE_LOST)
    else this.ended(path, NODE_LOST, claim)
  }

  /** Cancels the subscription, because a watched entity cannot passivate. */
  #unobserve(path: string): void {
    const { thread: reporter } = this.#observing.get(path) ?? { thread: 0 }
    this.#observing.delete(path)
    if (isNode(reporter)) this.#deps.order(reporter, 'unobserve', path)
    if (this.#deps.sleepers()?.owns(path) !== true) return
    const entry = this.#deps.homes.get(path)
    entry?.whenSettled(() => {
      const isHere = this.#deps.homes.get(path) === entry && !this.#broker.has(path)
      if (isHere) this.#deps.order(entry.thread, 'unobserve', path)
    })
  }

  /** Activates an entity in order to observe it; for other paths, reports the last exit. */
  #observeInactive(path: string, last: Exit = this.#deps.lastExitAt(path), claim?: number): void {
    const sleepers = this.#deps.sleepers()
    // Late and repeated watches get the recorded exit.
    if (sleepers?.owns(path) !== true) this.#ended(path, last, claim)
    else
      sleepers.activate(path, 0, (found) => {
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
