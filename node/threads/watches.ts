// Manages a node's remote watches and tracks which thread or node must report each exit.
import { isNode } from '../../transports/link/border.ts'
import { NEVER_EXISTED, NODE_LOST } from '../../runtime/exit.ts'
import { WatchBroker } from './watch-broker.ts'
import type { Beyond } from './beyond.ts'
import type { Comings } from './comings.ts'
import type { Exit } from '../../runtime/exit.ts'
import type { FarAwakener } from '../entities/far-awakener.ts'
import type { FarWatcher } from './watch-broker.ts'
import type { Home } from '../../transports/link/record.ts'
import type { HomeEntry, Homes } from './homes.ts'
import type { Notes } from './orders.ts'

export type WatchOrder = 'observe' | 'unobserve' | 'ended' | 'hear' | 'heard'

export interface WatchesParts {
  readonly homes: Homes
  readonly comings: Comings
  /** The cluster directory; undefined on a standalone node. */
  beyond(): Beyond | undefined
  /** The entity activator, if any. */
  sleepers(): FarAwakener<Home> | undefined
  /** The exit of the last local root at this path, unless the name was reused here. */
  endOf(top: string): Exit | undefined
  /** How the last one at a path ended. */
  lastExitAt(path: string): Exit
  tellEnd(watcher: string, path: string, exit: Exit): void
  /** Sends a notification to a thread or node. */
  order<V extends WatchOrder>(thread: number, verb: V, input: Notes[V]): void
}

/** The thread or node that must report an exit. */
interface Reporter {
  readonly thread: number
  /** Request id, used to discard stale responses. */
  readonly id: number
  /** The claim of the observed incarnation. */
  readonly claim: number | undefined
}

export class Watches {
  readonly #parts: WatchesParts
  readonly #broker: WatchBroker = new WatchBroker({
    observe: (path, last) => this.#observe(path, last),
    tell: (...told) => this.#tell(...told),
  })
  /** By path. */
  readonly #observing = new Map<string, Reporter>()
  #lastId = 0

  constructor(parts: WatchesParts) {
    this.#parts = parts
  }

  /** Number of active watches. */
  get count(): number {
    return this.#broker.count
  }

  /** The watched paths that match a predicate. */
  watched(of: (path: string) => boolean): string[] {
    return this.#broker.watched(of)
  }

  watch(path: string, watcher: FarWatcher): void {
    this.#broker.watch(path, watcher, this.#claimOf(path))
  }

  #claimOf(path: string): number | undefined {
    return this.#parts.beyond()?.claimOf(path)
  }

  /**
   * Adds a peer's watch. If that peer is our own reporter for the path, our view is stale: catch up with the
   * cluster before resolving again, or the two nodes would keep asking each other.
   */
  watchFor(node: number, { path, id, claim }: Notes['observe']): void {
    this.#broker.watch(path, { thread: node, id }, claim)
    if (this.#observing.get(path)?.thread !== node) return
    this.#observing.delete(path)
    this.#parts.beyond()?.catchUp(() => {
      if (this.#broker.has(path) && !this.#observing.has(path)) this.#observe(path)
    })
  }

  unwatch(path: string, watcher: FarWatcher): void {
    this.#broker.unwatch(path, watcher)
    if (!this.#broker.has(path)) this.#unobserve(path)
  }

  /** @param claim the ended actor's claim; the name may have been reused */
  ended(path: string, exit: Exit, claim?: number): void {
    // The entity passivated before it was observed: reactivate it.
    if (exit.cause === 'never-existed' && this.#parts.sleepers()?.owns(path) === true) this.#observe(path)
    else this.#ended(path, exit, claim)
  }

  #ended(path: string, exit: Exit, claim?: number): void {
    this.#observing.delete(path)
    this.#broker.ended(path, exit, claim)
  }

  /** Drops a lost thread's watches and reports its actors as ended, except roots that may respawn. */
  threadLost(thread: number, lost: readonly HomeEntry[]): void {
    this.#broker.forgetThread(thread)
    const tops = new Set(lost.map(({ top }) => top))
    const wasThere = (path: string): boolean => tops.has(this.#parts.homes.under(path)?.top ?? '')
    this.#broker.forgetActors(wasThere)
    for (const path of this.#observing.keys()) if (!this.#broker.has(path)) this.#unobserve(path)
    for (const path of this.#broker.watched((watched) => wasThere(watched) && !tops.has(watched)))
      this.ended(path, NODE_LOST)
    // Actors that it was observing and that no longer have a home.
    for (const [path, reporter] of this.#observing)
      if (reporter.thread === thread && this.#parts.homes.under(path) === undefined)
        this.ended(path, NODE_LOST)
  }

  /** Subscribes again after a watched actor has changed homes. */
  observeAnew(path: string): void {
    if (this.#broker.has(path)) this.#observe(path)
  }

  /**
   * Observes a watched root that has started here. A remote reporter may forward the request back to this node, and
   * a pending lookup may finish after the root has ended. The first report wins.
   */
  began(entry: HomeEntry): void {
    const { top } = entry
    const reporter = this.#observing.get(top)
    if (reporter === undefined ? !this.#broker.has(top) : !isNode(reporter.thread)) return
    entry.whenSettled(() => {
      if (this.#parts.homes.get(top) !== entry) return
      if (reporter === undefined) this.observeAnew(top)
      else this.#parts.order(entry.thread, 'observe', { path: top, id: reporter.id })
    })
  }

  /** Subscribes again for a subtree that left its thread just before that thread was lost. */
  outlived(top: string): void {
    const isHere = (path: string): boolean => this.#parts.homes.under(path)?.top === top
    for (const path of this.#broker.watched(isHere)) this.#observe(path)
  }

  /** @param last the exit to report if no actor exists; defaults to the last local exit */
  #observe(path: string, last?: Exit): void {
    const entry = this.#parts.homes.under(path)
    if (entry === undefined) this.#observeBeyond(path, last)
    else if (entry.state === 'settled') this.#askFor(path, entry.thread)
    else
      entry.whenSettled(() => {
        // It may have ended meanwhile, and its path may have been reused.
        const exit = path === entry.top ? this.#parts.endOf(path) : undefined
        if (exit === undefined) this.#observe(path, last)
        else this.ended(path, exit, this.#claimOf(path))
      })
  }

  #observeBeyond(path: string, last?: Exit): void {
    const beyond = this.#parts.beyond()
    if (beyond === undefined) {
      this.#observeAsleep(path)
      return
    }
    const claim = this.#broker.claimFor(path)
    const found = (home: Home | undefined): void => {
      if (!this.#broker.has(path)) return
      const again = (): void => this.#observe(path, last)
      if (this.#parts.homes.under(path) !== undefined) again()
      else if (home !== undefined) this.#askFor(path, home.thread)
      else if (!this.#parts.comings.after(path, again))
        this.#observeAsleep(path, last, Math.max(claim, beyond.lastClaim()))
    }
    beyond.seek(path, found, claim)
  }

  #askFor(path: string, thread: number): void {
    const id = ++this.#lastId
    const claim = this.#claimOf(path)
    this.#observing.set(path, { thread, id, claim })
    this.#parts.order(thread, 'observe', { path, id, claim })
  }

  /** Handles an exit report from a peer. */
  reported(node: number, { path, exit, id, claim }: Notes['ended']): void {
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
      if (thread === node) this.#parts.order(node, 'observe', { path, id, claim })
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
      this.#observeBeyond(path, NODE_LOST)
    }
  }

  /** Handles the loss of a reporter. */
  #seek(path: string, { claim }: Reporter): void {
    this.#observing.delete(path)
    if (this.#parts.beyond()?.outlives(path) === true) this.#observeBeyond(path, NODE_LOST)
    else this.ended(path, NODE_LOST, claim)
  }

  /** Cancels the subscription, because a watched entity cannot passivate. */
  #unobserve(path: string): void {
    const { thread: reporter } = this.#observing.get(path) ?? { thread: 0 }
    this.#observing.delete(path)
    if (isNode(reporter)) this.#parts.order(reporter, 'unobserve', path)
    if (this.#parts.sleepers()?.owns(path) !== true) return
    const entry = this.#parts.homes.get(path)
    entry?.whenSettled(() => {
      const isHere = this.#parts.homes.get(path) === entry && !this.#broker.has(path)
      if (isHere) this.#parts.order(entry.thread, 'unobserve', path)
    })
  }

  /** Activates an entity in order to observe it; for other paths, reports the last exit. */
  #observeAsleep(path: string, last: Exit = this.#parts.lastExitAt(path), claim?: number): void {
    const sleepers = this.#parts.sleepers()
    // Late and repeated watches get the recorded exit.
    if (sleepers?.owns(path) !== true) this.#ended(path, last, claim)
    else
      sleepers.awaken(path, 0, (found) => {
        if (typeof found === 'object') this.#observe(path)
        else this.#ended(path, NEVER_EXISTED)
      })
  }

  #tell(watcher: FarWatcher, path: string, exit: Exit, claim = this.#claimOf(path)): void {
    if (watcher.path !== undefined) this.#parts.tellEnd(watcher.path, path, exit)
    else if (isNode(watcher.thread))
      this.#parts.order(watcher.thread, 'ended', { path, exit, id: watcher.id, claim })
    else this.#parts.order(watcher.thread, 'heard', { id: watcher.id, exit })
  }
}
