// The main thread's directory of the node's roots. Serves lookups, activation and watches for all threads.
import { capturedPaths } from '../../../runtime/migration/captured.ts'
import { threadEpochs } from './cluster-directory.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { PendingClaims } from './pending-claims.ts'
import { CommitFlags } from '../root-moves/thread/commit-flags.ts'
import { RecentMoves } from '../root-moves/recent-moves.ts'
import { HomeTable } from './home-table.ts'
import { LastExits } from '../death-watch/last-exits.ts'
import { watchOwner } from '../death-watch/owner-watch.ts'
import { NODE_LOST } from '../../../runtime/protocol/exit.ts'
import { NodeWatches } from '../death-watch/node-watches.ts'
import { CarriedWatches, watchesIn, watchOverlapMs, watchKey } from '../death-watch/carried-watches.ts'
import { withLastKnownExit } from '../../../runtime/messaging/watches.ts'
import type { WatchMethod } from '../death-watch/node-watches.ts'
import type { Captured } from '../../../runtime/migration/captured.ts'
import type { DeadReason } from '../../../runtime/messaging/dead-letters.ts'
import type { Exit } from '../../../runtime/protocol/exit.ts'
import type { Home } from '../../../transports/link/record.ts'
import type { ThreadedActivator } from '../entities/threaded-activator.ts'
import type { ClusterDirectory } from './cluster-directory.ts'
import type { HomeEntry } from './home-table.ts'
import type { DirectoryClient } from './directory-client.ts'
import type { ThreadNotifications } from '../thread-rpc/thread-protocol.ts'
import type { RootHost } from '../root-host.ts'
import type { RemoteWatcher } from '../death-watch/watch-table.ts'

export class NodeDirectory implements DirectoryClient {
  readonly homes: HomeTable = new HomeTable()
  readonly pendingClaims: PendingClaims = new PendingClaims()
  readonly decisions: CommitFlags = new CommitFlags()
  readonly recentMoves: RecentMoves = new RecentMoves(() => this.#rootHost().endpoint.runtime.host.clock)
  /** The entity activator, if any. */
  activator: ThreadedActivator<Home> | undefined = undefined
  /** The cluster directory; undefined on a standalone node. */
  clusterDirectory: ClusterDirectory | undefined = undefined
  /** Called before each lookup. A root that it spawns has its home when it returns. */
  startOnDemand: ((path: string) => void) | undefined = undefined
  readonly #rootHost: () => RootHost
  #activations = 0
  /** Exits that wait for their watcher's move. An unwatch removes its exit, which would otherwise end the next watch. */
  readonly #waitingExits = new Map<string, Exit>()
  readonly watches: NodeWatches
  readonly lastExits: LastExits = new LastExits()
  /** A watcher's request can reach a tree after the child has ended and the tree has left that thread. */
  readonly #childExits = new LastExits()
  /** @internal */
  readonly carriedWatches: CarriedWatches = new CarriedWatches({
    timers: () => this.#rootHost().endpoint.runtime.host.timers,
    unwatch: ({ watcher, path }) => this.watches.unwatch(path, { path: watcher }),
    deliver: ({ watcher, path }, exit) => this.tellEnd(watcher, path, exit),
  })

  /** @param rootHost returns the main thread's root host, which is constructed later */
  constructor(rootHost: () => RootHost) {
    this.#rootHost = rootHost
    this.watches = new NodeWatches({
      homes: this.homes,
      pendingClaims: this.pendingClaims,
      clusterDirectory: () => this.clusterDirectory,
      activator: () => this.activator,
      startOnDemand: (path) => this.startOnDemand?.(path),
      endOf: (rootPath) => this.lastExits.at(rootPath),
      lastExitAt: (path) => this.lastExits.at(path) ?? rootHost().lastExitAt(path),
      tellEnd: (watcher, path, exit) => this.carriedWatches.heard({ watcher, path }, exit),
      order: (thread, method, input) => this.#send(thread, method, input),
    })
    this.homes.begun = (entry) => {
      this.lastExits.forget(entry.top)
      watchOwner(rootHost().endpoint.runtime.host, entry)
      this.watches.began(entry)
    }
  }

  resolve(path: string, answer: (home: Home | undefined) => void): void {
    this.startOnDemand?.(path)
    if (this.clusterDirectory === undefined) this.homes.resolve(path, answer)
    // The root may move to another node before the lookup completes.
    else if (this.homes.under(path) !== undefined)
      this.homes.resolve(path, (home) => {
        if (home === undefined) this.#resolveInCluster(path, answer)
        else answer(home)
      })
    else this.#resolveInCluster(path, answer)
  }

  #resolveInCluster(path: string, answer: (home: Home | undefined) => void): void {
    this.clusterDirectory?.resolve(path, (home) => {
      // The root may have moved here during the lookup.
      if (home === undefined) this.homes.resolve(path, answer)
      else answer(home)
    })
  }

  awaken(path: string, waitMs: number, answer: (found: Home | DeadReason | undefined) => void): void {
    if (this.#canActivate(path))
      this.activator?.activate(path, waitMs, (found) => {
        // The shard may have moved while the activation waited for capacity.
        if (found === undefined && this.clusterDirectory?.keeps(path) === false)
          this.awaken(path, waitMs, answer)
        else answer(found)
      })
    else if (this.clusterDirectory?.lacks(path) === true) answer('entity-unhosted')
    else
      this.resolve(path, (home) => {
        // This node may have acquired the shard, or learned of the entity type, during the lookup.
        if (home === undefined && this.#canActivate(path)) this.awaken(path, waitMs, answer)
        else answer(home)
      })
  }

  /** Gives an inactive entity a home on its worker, if it need not wait. @param thread the only worker that will do */
  reserve(path: string, thread?: number): HomeEntry | undefined {
    if (!this.isInactive(path) || this.#rootHost().handoffMail.has(path)) return undefined
    return this.activator?.reserve(path, thread) === true ? this.homes.get(path) : undefined
  }

  /** Whether a message would activate an entity on this node. */
  isInactive(path: string): boolean {
    return this.homes.get(path) === undefined && this.#canActivate(path)
  }

  /** True for a locally owned entity path that is not below another root. */
  #canActivate(path: string): boolean {
    const isHere = this.clusterDirectory?.keeps(path) !== false
    return isHere && this.activator?.owns(path) === true && (this.homes.under(path)?.top ?? path) === path
  }

  /**
   * The epoch of an entity's next home. In a cluster it derives from the shard's epoch, so it supersedes cached
   * routes to previous nodes.
   */
  epochFor(path: string): number {
    const { clusterDirectory, homes } = this
    return clusterDirectory === undefined
      ? homes.nextEpoch
      : clusterDirectory.epochOf(path) + (++this.#activations % threadEpochs)
  }

  watch(path: string, watcher: RemoteWatcher): void {
    this.watches.watch(path, watcher)
  }

  unwatch(path: string, watcher: RemoteWatcher): void {
    if (watcher.path !== undefined) {
      const pair = { watcher: watcher.path, path }
      this.carriedWatches.cancelled(pair)
      this.#waitingExits.delete(watchKey(pair))
    }
    this.watches.unwatch(path, watcher)
  }

  ended(path: string, reported: Exit): void {
    const isChild = (this.homes.under(path)?.top ?? path) !== path
    const exit = isChild ? withLastKnownExit(reported, this.#childExits.at(path)) : reported
    if (isChild) this.#childExits.record(path, exit)
    // During a respawn, only the spawn response tells an exit from a failed start: see `finishRespawn`.
    if (this.homes.get(path)?.respawnAttempt === undefined) this.watches.ended(path, exit)
  }

  tellEnd(watcher: string, path: string, exit: Exit): void {
    const entry = this.homes.under(watcher)
    if (entry === undefined) {
      // A watcher that is moving here has a cell before it has a home.
      if (this.#isHere(watcher)) this.#rootHost().notifyActor(watcher, path, exit)
      else this.clusterDirectory?.tellEnd(watcher, path, exit)
      return
    }
    const key = watchKey({ watcher, path })
    if (!this.#waitingExits.has(key)) this.#waitingExits.set(key, exit)
    // Wait for any move of the watcher, or the notification could reach its old home.
    entry.whenSettled(() => {
      if (this.#waitingExits.get(key) !== exit) return
      this.#waitingExits.delete(key)
      if (this.homes.under(watcher) === entry) this.#send(entry.thread, 'hear', { watcher, path, exit })
      else this.tellEnd(watcher, path, exit)
    })
  }

  /**
   * Records that a root has moved to another node. Watches on its subtree continue through this node; the target
   * re-creates the watches that the subtree holds.
   */
  movedAway(entry: HomeEntry, captured: Captured, node: number | undefined): void {
    this.homes.release(entry)
    // It has already moved back, with its watches.
    if (this.homes.get(entry.top) !== undefined) return
    this.#endWatchesOf(captured)
    for (const [index, path] of capturedPaths(captured).entries())
      if (captured.cells[index]?.isWatched === true) this.watches.movedTo(path, node)
  }

  /** Ends the watches of a departed subtree, once its new node has had time to register them. */
  #endWatchesOf(captured: Captured): void {
    const { timers } = this.#rootHost().endpoint.runtime.host
    const watches = watchesIn(captured)
    const end = (): void => {
      for (const { watcher, path } of watches)
        if (!this.#isHere(watcher)) this.watches.unwatch(path, { path: watcher })
    }
    if (watches.length === 0) end()
    else timers.alarm(timers.now() + watchOverlapMs, end)
  }

  #isHere(path: string): boolean {
    return (this.homes.under(path) ?? this.#rootHost().endpoint.runtime.cellAt(path)) !== undefined
  }

  placed(rootPath: string): void {
    const entry = this.homes.get(rootPath)
    if (entry === undefined || entry.state === 'moving') return
    // A route may lead to a previous root of this name, or wait for a cluster lookup. An entity is placed on behalf of
    // a route that is already resolving.
    if (!entry.isEntity) this.#rootHost().endpoint.router.invalidate(rootPath)
    entry.settle()
  }

  captured({ top: rootPath, epoch }: Home): void {
    const entry = this.homes.get(rootPath)
    if (entry?.state === 'moving' && entry.epoch === epoch) entry.isCaptured = true
  }

  /**
   * Activates an entity whose handoff mail is stored here, as soon as its shard opens. If the shard goes to another
   * node, the handoff has taken the mail by then.
   */
  deliverHandoffMail(entity: string): void {
    const { handoffMail, endpoint } = this.#rootHost()
    const mail = handoffMail.storedFor(entity)
    const awaken = (): void =>
      this.awaken(entity, 0, (found) => {
        // By now the entity may have taken this mail, and left new mail for its next handoff.
        if (handoffMail.storedFor(entity) === mail)
          handoffMail.fail(entity, typeof found === 'string' ? found : 'node-lost')
      })
    const entry = this.homes.get(entity)
    const isOpen = this.clusterDirectory?.keeps(entity) !== false
    // An entity that gives up its mailbox is stopping, even if the handoff has been cancelled meanwhile.
    if (entry !== undefined && (!isOpen || mail?.[0]?.to.path === entity)) entry.whenGone(awaken)
    // The rest of its mail is stored in this turn.
    else if (isOpen) endpoint.runtime.host.clock.later(awaken)
    // This node's replica may not show the handoff yet.
    else this.clusterDirectory?.catchUp(awaken)
  }

  gone({ top: rootPath, thread, epoch }: Home, exit: Exit): void {
    const entry = this.homes.get(rootPath)
    if (entry === undefined) return
    // An exit reported by the move's target implies that the move committed.
    if (thread === entry.move?.target && epoch === entry.epoch + 1)
      this.homes.change(entry, entry.epoch, thread)
    if (entry.epoch !== epoch || entry.thread !== thread) return
    if (entry.respawnAttempt === undefined) this.#leave(entry, exit)
    else {
      entry.respawnAttempt.exit = exit
      entry.state = 'returning'
    }
  }

  /** Finishes a respawn attempt: the root is running, has ended since, or was released for another node to try. */
  finishRespawn(entry: HomeEntry): void {
    const { top: rootPath, respawnAttempt: trial } = entry
    const isHere = this.homes.get(rootPath) === entry
    entry.respawnAttempt = undefined
    if (trial?.exit !== undefined && isHere) {
      this.ended(rootPath, trial.exit)
      this.#leave(entry, trial.exit)
      return
    }
    // This is the final exit unless a later attempt succeeds.
    if (trial?.exit !== undefined) this.lastExits.record(rootPath, trial.exit)
    this.watches.reobserve(rootPath)
  }

  handleNotification(method: string, input: unknown): void {
    switch (method) {
      case 'watch': {
        const { path, watcher } = input as ThreadNotifications['watch']
        this.watch(path, watcher)
        return
      }
      case 'unwatch': {
        const { path, watcher } = input as ThreadNotifications['unwatch']
        this.unwatch(path, watcher)
        return
      }
      case 'ended': {
        const { path, exit } = input as ThreadNotifications['ended']
        this.ended(path, exit)
        return
      }
      case 'tell-end': {
        const { watcher, path, exit } = input as ThreadNotifications['tell-end']
        this.tellEnd(watcher, path, exit)
        return
      }
      case 'placed':
        this.placed(input as ThreadNotifications['placed'])
        return
      case 'captured':
        this.captured(input as ThreadNotifications['captured'])
        return
      case 'gone':
        this.gone((input as ThreadNotifications['gone']).home, (input as ThreadNotifications['gone']).exit)
    }
  }

  /** Ends a root without respawning it. Emits the failure here, since its thread is gone. */
  abandon(entry: HomeEntry, exit: Exit): void {
    const { events, givenUp } = this.#rootHost().endpoint.runtime.host
    const { cause, fault } = exit
    if (cause === 'failed' && fault !== undefined)
      events.emit('failed', { path: entry.top }, Fault.from(fault))
    if (fault !== undefined && !entry.isEntity) givenUp.record(entry.top, fault)
    const isBelow = (path: string): boolean => path !== entry.top && this.homes.under(path) === entry
    const below = this.watches.watched(isBelow)
    // Threads may have cached its home before the start failed.
    const wasSeen = entry.respawnAttempt !== undefined
    entry.respawnAttempt = undefined
    // Notify before releasing the home; afterwards its descendants would resolve as never-existed.
    this.ended(entry.top, exit)
    for (const path of below) this.ended(path, NODE_LOST)
    if (wasSeen) this.#leave(entry, exit)
    else this.#release(entry, exit)
  }

  #leave(entry: HomeEntry, exit: Exit): void {
    this.#release(entry, exit)
    const { router } = this.#rootHost().endpoint
    for (const route of router.routes.under(entry.top)) router.drain(route)
  }

  #release(entry: HomeEntry, exit: Exit): void {
    // Entities have no last exit: watching one reactivates it.
    if (!entry.isEntity) this.lastExits.record(entry.top, exit)
    this.homes.release(entry, exit)
  }

  /** Sends a notification to a worker or to the main thread. */
  #send<V extends WatchMethod>(thread: number, method: V, input: ThreadNotifications[V]): void {
    const rootHost = this.#rootHost()
    if (thread === 0) rootHost.handleNotification(method, input)
    else rootHost.endpoint.control(thread, method, input)
  }
}
