// A captured subtree on the source of a move. It is reattached on abort and discarded on commit.
import { detached, closed, down, ended, paused, quiescePending } from '../cell/cell-flags.ts'
import { STOPPED, SUPERSEDED } from '../protocol/exit.ts'
import { stopPermanently } from '../lifecycle/termination.ts'
import { unpause } from './quiesce.ts'
import { cancelAllTimers, timersOf } from '../handlers/actor-timer.ts'
import { Watch, watcherOf } from '../messaging/watches.ts'
import { abortActivities } from '../handlers/activities.ts'
import type { Captured } from './captured.ts'
import type { Cell, Host, Signal } from '../cell/cell.ts'
import type { Envelope } from '../protocol/envelope.ts'
import type { Exit } from '../protocol/exit.ts'
import type { TimerEntry } from '../time/timer-queue.ts'

/** Callbacks that hand watches, signals and offers over to remoting. */
export interface HandoffContext {
  /**
   * Called during capture for each outside watcher. When the actor terminates remotely, notify an actor
   * (`watcherOf`) through `notifyRemoteExit` and an observer through its callback.
   * @returns an unsubscribe function
   */
  watchedBy(cell: Cell, token: object, onExit: (exit: Exit) => void): () => void
  /** Registers the moved actor at `path` as a remote watcher of the local `target`. */
  watches(path: string, target: Cell): void
  /** Forwards a signal that arrived after the capture. */
  signal(path: string, signal: Signal): void
  /** Forwards a pending offer. */
  offer(envelope: Envelope, timeoutMs: number): Promise<void>
}

/** A timer that was taken out of the queue. */
interface HeldTimer {
  readonly entry: TimerEntry
  readonly dueMs: number
}

/** An outside watch that is also registered remotely. */
interface HeldWatch {
  readonly cell: Cell
  readonly token: object
  readonly unsubscribe: () => void
}

export class CapturedSubtree {
  readonly captured: Captured
  readonly #cells: readonly Cell[]
  readonly #context: HandoffContext
  readonly #held: HeldTimer[] = []
  readonly #watches: HeldWatch[] = []
  /** Number of captured signals per cell; later ones are forwarded. */
  readonly #signals = new Map<Cell, number>()
  /** The root's next sibling, to restore its position on abort. */
  readonly #next: Cell | undefined
  #isOver = false

  /** @param cells in capture order */
  constructor(captured: Captured, cells: readonly Cell[], context: HandoffContext) {
    this.captured = captured
    this.#cells = cells
    this.#context = context
    for (const cell of cells) this.#detach(cell)
    const [root] = cells
    this.#next = root?.next
    if (root !== undefined) root.parent?.unlink(root)
  }

  /** Aborts the move and resumes the subtree. */
  release(): void {
    if (this.#end()) return
    const [root] = this.#cells
    const isNextThere = this.#next !== undefined && (this.#next.flags & (ended | detached)) === 0
    if (root !== undefined) root.parent?.link(root, isNextThere ? this.#next : undefined)
    for (const watch of this.#watches) this.#restoreWatch(watch)
    for (const cell of this.#cells) reattach(cell)
    const { timers } = this.#host
    for (const { entry, dueMs } of this.#held) timers.add(entry, dueMs)
    for (const cell of this.#cells) cell.host.supervision.resume(cell)
    unpause(this.#cells)
    // The runtime may have stopped while the subtree was detached.
    if (root?.parent !== undefined && (root.parent.flags & (closed | ended)) !== 0)
      stopPermanently(root, STOPPED)
  }

  /** Commits the move. Watchers are not notified, because the actors have not terminated. */
  discard(): void {
    if (this.#end()) return
    const [root] = this.#cells
    for (const { cell, token } of this.#watches) this.#makeWatchRemote(cell, token)
    for (const cell of this.#cells) this.#discardCell(cell)
    if (root?.parent === undefined) return
    this.#host.events.emit('moved-away', root)
    this.#host.supervision.childRemoved(root.parent, root, SUPERSEDED)
  }

  get #host(): Host {
    // A capture always contains its root.
    return (this.#cells[0] as Cell).host
  }

  #end(): boolean {
    const wasOver = this.#isOver
    this.#isOver = true
    return wasOver
  }

  #detach(cell: Cell): void {
    const { host } = cell
    const extras = cell.extrasIfAny
    if (cell.hasName) host.registry.delete(cell.path)
    cell.retainRef()
    cell.flags = (cell.flags | detached | paused) & ~quiescePending
    countCell(cell, -1)
    if (extras === undefined) return
    for (const tick of timersOf(cell)) this.#hold(host, tick)
    if (extras.nextStart !== undefined) this.#hold(host, extras.nextStart)
    this.#signals.set(cell, cell.signals?.list().length ?? 0)
    for (const [token, onExit] of extras.watchers ?? []) {
      const watcher = watcherOf(token)
      if (watcher === undefined || !this.#isOwn(watcher)) this.#watch(cell, token, onExit)
    }
  }

  #hold(host: Host, entry: TimerEntry): void {
    const { dueMs } = entry
    if (host.timers.remove(entry)) this.#held.push({ entry, dueMs })
  }

  #watch(cell: Cell, token: object, onExit: (exit: Exit) => void): void {
    const unsubscribe = this.#context.watchedBy(cell, token, onExit)
    if (token instanceof Watch) token.unsubscribe = unsubscribe
    this.#watches.push({ cell, token, unsubscribe })
  }

  /** Makes a watch local again, unless the watcher has moved or unsubscribed. */
  #restoreWatch({ cell, token, unsubscribe }: HeldWatch): void {
    if (cell.extrasIfAny?.watchers?.has(token) === true) {
      unsubscribe()
      if (token instanceof Watch) token.unsubscribe = undefined
      return
    }
    const watcher = watcherOf(token)
    if (watcher !== undefined && (watcher.flags & detached) !== 0) this.#context.watches(watcher.path, cell)
  }

  #isOwn(cell: Cell): boolean {
    const [root] = this.#cells
    let above: Cell | undefined = cell
    while (above !== undefined && above !== root) above = above.parent
    return above !== undefined
  }

  /** Converts a local actor's watch to a remote one, unless it has unsubscribed. */
  #makeWatchRemote(cell: Cell, token: object): void {
    if (cell.extrasIfAny?.watchers?.has(token) !== true || !(token instanceof Watch)) return
    const { watcher, ref, unsubscribe } = token
    watcher.extrasIfAny?.watching?.delete(cell)
    if (unsubscribe !== undefined)
      (watcher.extras.watchingRemote ??= new Map()).set(ref.path, { ref, unsubscribe })
  }

  #discardCell(cell: Cell): void {
    const { path } = cell
    const extras = cell.extrasIfAny
    const capturedCount = this.#signals.get(cell) ?? 0
    for (const signal of cell.signals?.list().slice(capturedCount) ?? []) this.#context.signal(path, signal)
    for (const [target, token] of extras?.watching ?? []) {
      target.extrasIfAny?.watchers?.delete(token)
      // A target that is also moving hands over its own watches.
      const staysHere = (target.flags & (ended | detached)) === 0
      if (staysHere) this.#context.watches(path, target)
    }
    for (const offer of extras?.offers ?? [])
      offer.forward((envelope, timeoutMs) => this.#context.offer(envelope, timeoutMs))
    clearCell(cell)
  }
}

function reattach(cell: Cell): void {
  cell.flags &= ~detached
  cell.extrasIfAny?.durable?.start()
  if (cell.hasName) cell.host.registry.set(cell.path, cell)
  countCell(cell, 1)
}

/** Clears a moved cell so that it can never run here again. */
function clearCell(cell: Cell): void {
  cell.flags |= ended | closed | down
  cell.incarnation++
  abortActivities(cell)
  cell.self = undefined
  cell.state = undefined
  cell.signals = undefined
  while (cell.mailbox.shift() !== undefined);
  const extras = cell.extrasIfAny
  if (extras === undefined) return
  extras.exit = SUPERSEDED
  cancelAllTimers(cell)
  extras.timers = undefined
  extras.stash = undefined
  extras.watchers = undefined
  extras.watching = undefined
  extras.watchingRemote = undefined
  extras.offers = undefined
  extras.supervisor = undefined
  // Do not release the claim: the target continues to write under it.
  extras.durable = undefined
  extras.inbox = undefined
  extras.failing = undefined
  extras.nextStart = undefined
  extras.nextStartMs = undefined
}

/** Adds a cell to the runtime's totals, or subtracts it. */
export function countCell(cell: Cell, sign: 1 | -1): void {
  const { totals } = cell.host
  totals.actors += sign
  totals.handledElsewhere += sign * cell.handled
  totals.onTransfer?.(cell, sign)
  const extras = cell.extrasIfAny
  if (extras === undefined) return
  for (const letters of extras.dead.values()) totals.deadElsewhere += sign * letters
}
