// Ends an incarnation within its shutdown timeout: awaits the handler, stops the children, then runs the hook.
import {
  busy,
  down,
  ended,
  halting,
  resourcesClosed,
  starting,
  stashing,
  working,
} from '../cell/cell-flags.ts'
import { asOwner } from '../cell/context.ts'
import { releaseDurableContext } from '../durable/durable-context.ts'
import { lockedName } from '../protocol/transaction-messages.ts'
import { Deadline } from '../time/timer-queue.ts'
import { Fault } from '../faults/fault.ts'
import { runHook } from '../cell/hook.ts'
import { drop } from '../messaging/router.ts'
import { addToStash, unstashAll } from '../messaging/stash.ts'
import { isThenable, whenSettled } from '../base/thenable.ts'
import { cancelAllTimers } from '../handlers/actor-timer.ts'
import { unwatchAll, whenEnded } from '../messaging/watches.ts'
import { KILLED } from '../protocol/exit.ts'
import { destroyResources, disposeResources } from '../cell/resources/resources.ts'
import { abortActivities, abortSignalForDisposal } from '../handlers/activities.ts'
import { descendants } from '../cell/lookup.ts'
import type { Cell } from '../cell/cell.ts'
import type { Exit } from '../protocol/exit.ts'

/** Entities that a node's stop waits for at once. More would use up their shutdown timeouts waiting for each other. */
export const concurrentStopsMax = 256

/** Callbacks supplied by termination.ts. */
export interface HaltSteps {
  /** Stops a child gracefully and permanently; synchronous if it is idle. */
  stopChild(child: Cell): void
  /** Kills a child permanently. */
  killChild(child: Cell): void
  /** State, timers and watches are cleared; the mailbox is preserved. */
  done(exit: Exit): void
}

/** The asynchronous path of `halt`. One shutdown timeout covers all steps and starts at the first wait. */
export class Halt {
  readonly #cell: Cell
  readonly #steps: HaltSteps
  readonly #deadline: Deadline
  #listeners: (() => void)[] | undefined = undefined
  #exit: Exit
  #isCut = false
  #isOver = false

  constructor(cell: Cell, exit: Exit, steps: HaltSteps) {
    this.#cell = cell
    this.#exit = exit
    this.#steps = steps
    this.#deadline = new Deadline(() => {
      logSkippedHooks(cell)
      this.cut()
    })
  }

  run(): void {
    const cell = this.#cell
    cell.flags |= down | halting
    cell.extras.halt = this
    // A start may be waiting for its children, so stop them first.
    if ((cell.flags & (busy | starting)) === busy) this.#whenIdle(() => this.#awaitReaders())
    else this.#awaitReaders()
  }

  /** Forces completion: abandons running code and kills the children. */
  cut(): void {
    if (this.#isCut || this.#isOver) return
    this.#isCut = true
    this.#exit = KILLED
    abandon(this.#cell)
    for (const child of this.#cell.children().toReversed()) this.#steps.killChild(child)
    this.#complete()
  }

  /** Calls `listener` on completion, after `done`. */
  after(listener: () => void): void {
    this.#listeners ??= []
    this.#listeners.push(listener)
  }

  #startDeadline(): void {
    const { host, spec, extras } = this.#cell
    if (this.#deadline.heapIndex >= 0 || spec.shutdownMs === Infinity) return
    const dueMs = host.clock.now() + spec.shutdownMs
    extras.killDueMs ??= dueMs
    host.timers.add(this.#deadline, dueMs)
  }

  #whenIdle(next: () => void): void {
    this.#startDeadline()
    this.#cell.extras.whenIdle = next
  }

  /** A graceful stop lets running read-only handlers answer, and an output gate release what it holds. */
  #awaitReaders(): void {
    const { work } = this.#cell.extras
    const gate = this.#cell.closedGate
    if (gate !== undefined) {
      this.#startDeadline()
      gate.hold(() => this.#cell.host.clock.soon(() => this.#isOver || this.#endChildren()))
    } else if (work === undefined || work.readers === 0 || this.#exit.cause !== 'stopped') this.#endChildren()
    else {
      this.#startDeadline()
      work.whenDrained = (): void => this.#endChildren()
    }
  }

  /** Stops children in reverse start order, iteratively to bound the stack depth. */
  #endChildren(): void {
    for (let child = this.#cell.lastChild; child !== undefined; child = this.#cell.lastChild) {
      if (this.#isCut) return
      this.#steps.stopChild(child)
      if ((child.flags & ended) === 0) {
        const stopping = [child, ...this.#stopAlongWith(child)].filter(({ flags }) => (flags & ended) === 0)
        let left = stopping.length
        if (left === 0) continue
        for (const one of stopping) {
          whenEnded(one, () => {
            if (--left === 0) this.#endChildren()
          })
        }
        this.#startDeadline()
        return
      }
    }
    if ((this.#cell.flags & busy) === 0) this.#runHook()
    else this.#whenIdle(() => this.#runHook())
  }

  /** Starts to stop the siblings that need not wait for a child that stops slowly, and returns them. */
  #stopAlongWith(newest: Cell): Cell[] {
    if (!stopsChildrenTogether(this.#cell)) return this.#stopOlderEntities(newest)
    const siblings = this.#cell.children().filter((child) => child !== newest)
    for (const sibling of siblings.toReversed()) this.#steps.stopChild(sibling)
    return siblings
  }

  /**
   * While one entity stops slowly, starts to stop the other slow ones, up to the next slow root that is not an
   * entity. Actors that can stop at once keep running until then, because the hooks may use them.
   */
  #stopOlderEntities(newest: Cell): Cell[] {
    const { host } = newest
    const slow: Cell[] = []
    if (!host.isEntity(newest)) return slow
    for (
      let root = newest.previous;
      root !== undefined && slow.length + 1 < concurrentStopsMax;
      root = root.previous
    ) {
      if (canHaltSynchronously(root)) continue
      if (!host.isEntity(root)) break
      slow.push(root)
    }
    for (const root of slow) this.#steps.stopChild(root)
    return slow
  }

  #runHook(): void {
    const cell = this.#cell
    const hook = cell.definition.spec.stopping
    if (this.#isCut) return
    if (hook === undefined || cell.self === undefined || this.#exit.cause === 'killed') {
      this.#dispose()
      return
    }
    const { self } = cell
    try {
      const result: unknown = asOwner(cell.host.ownerOf(cell), () =>
        runHook(cell.host, () => hook.call(cell.definition.spec, self, this.#exit)),
      )
      if (isThenable(result)) {
        this.#startDeadline()
        whenSettled(
          result,
          () => this.#dispose(),
          (error) => this.#hookFailed(error),
        )
        return
      }
    } catch (error) {
      this.#hookFailed(error)
      return
    }
    this.#dispose()
  }

  #hookFailed(error: unknown): void {
    const cell = this.#cell
    if (!this.#isOver) {
      const fault = Fault.wrap(error, 'hook-failed', `Cannot run the stopping hook of "${cell.path}"`)
      cell.host.events.emit('hook-failed', cell, fault)
    }
    this.#dispose()
  }

  /** Waits for disposal, so that the next incarnation can open the same files or ports. */
  #dispose(): void {
    const cell = this.#cell
    const complete = (): void => this.#complete()
    if (this.#isOver || cell.extras.resources === undefined || this.#exit.cause === 'killed') complete()
    else {
      this.#startDeadline()
      abortActivities(cell)
      abortSignalForDisposal(cell)
      whenSettled(disposeResources(cell), complete, complete)
    }
  }

  #complete(): void {
    if (this.#isOver) return
    this.#isOver = true
    const cell = this.#cell
    cell.host.timers.remove(this.#deadline)
    clearIncarnation(cell)
    cell.extras.halt = undefined
    cell.flags &= ~halting
    this.#steps.done(this.#exit)
    for (const listener of this.#listeners ?? []) listener()
    cell.wake()
  }
}

/** A list of children, or a strategy that restarts groups, declares that the children depend on each other. */
function stopsChildrenTogether({ parent, definition }: Cell): boolean {
  if (parent === undefined || definition.childList !== undefined) return false
  const { strategy = 'one-for-one' } = definition.spec.supervision ?? {}
  return strategy === 'one-for-one'
}

/** Call before an actor is killed for exceeding its shutdown timeout. */
export function logSkippedHooks(cell: Cell): void {
  const skipped = [cell, ...descendants(cell)].filter(
    ({ definition, self }) => definition.spec.stopping !== undefined && self !== undefined,
  )
  const example = skipped.at(-1)?.path
  if (example === undefined) return
  const hooks =
    skipped.length === 1
      ? `the stopping hook of "${example}"`
      : `${skipped.length} stopping hooks, such as that of "${example}"`
  const message = `Killed after its shutdownMs of ${cell.spec.shutdownMs}, which skipped or interrupted ${hooks}`
  cell.host.events.emit('log', cell, { level: 'warn', message, details: { skippedHooks: skipped.length } })
}

/** True if there is no running handler, child, resource or `stopping` hook to wait for. */
export function canHaltSynchronously(cell: Cell): boolean {
  if ((cell.flags & (busy | halting | working)) !== 0 || cell.firstChild !== undefined) return false
  if (cell.extrasIfAny?.resources !== undefined || cell.closedGate !== undefined) return false
  return cell.definition.spec.stopping === undefined || cell.self === undefined
}

/** Releases an incarnation's resources. The mailbox is preserved, with stashed messages in front. */
export function clearIncarnation(cell: Cell): void {
  cell.incarnation++
  cell.flags &= ~resourcesClosed
  cell.signals = undefined
  const extras = cell.extrasIfAny
  if (extras !== undefined) {
    abortActivities(cell)
    destroyResources(cell)
    extras.killDueMs = undefined
    cancelAllTimers(cell)
    unwatchAll(cell)
    unstashAll(cell)
    // The next incarnation gets a fresh restart budget.
    extras.supervisor = undefined
    releaseDurableContext(cell)
  }
  cell.state = undefined
  cell.self = undefined
}

/** Abandons the running async handler or hook: its result is ignored and its message becomes a dead letter. */
export function abandon(cell: Cell): void {
  if ((cell.flags & busy) === 0) return
  const { current, extras } = cell
  const { onStarted } = extras
  const isStashed = (cell.flags & stashing) !== 0
  cell.incarnation++
  cell.clearInFlight()
  extras.whenIdle = undefined
  extras.onStarted = undefined
  cell.flags &= ~(busy | starting | stashing)
  if (current !== undefined) cell.host.latencies?.end(cell, isStashed ? 'stashed' : 'failed')
  if (current !== undefined && isStashed) addToStash(cell, current)
  // A lock is nobody's message. Its transaction learns of the loss at the next step.
  else if (current?.name === lockedName) cell.handled++
  else if (current !== undefined) drop(cell, current, 'handler-abandoned')
  onStarted?.('abandoned')
}
