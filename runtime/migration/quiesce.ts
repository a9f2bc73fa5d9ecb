// Pauses a subtree so that it can be captured between messages.
import { askChainMax } from '../messaging/ask-chain.ts'
import { Cell } from '../cell/cell.ts'
import {
  detached,
  busy,
  committing,
  killPending,
  ended,
  halting,
  stopOrdered,
  paused,
  quiescePending,
  starting,
} from '../cell/cell-flags.ts'
import { outsideOfActors } from '../cell/context.ts'
import { Deadline } from '../time/timer-queue.ts'
import { Fault } from '../faults/fault.ts'
import { afterActorCode } from '../cell/hook.ts'
import { invariant } from '../base/invariant.ts'
import { descendants } from '../cell/lookup.ts'
import { deadLetterFault } from '../messaging/router.ts'
import { closeResources } from '../lifecycle/start.ts'
import { handOverActivities, hasUninterruptibleTask } from '../handlers/activities.ts'
import type { Host, QuiescenceListener } from '../cell/cell.ts'
import type { Envelope } from '../protocol/envelope.ts'

/** Roots that refuse to pause for a move while that would interrupt a task. */
export const keepsTasksUntilMs: WeakMap<Cell, number> = new WeakMap()

/**
 * Pauses a subtree and calls `done` once. The result is `still` as soon as no handler, hook, start, halt or group
 * restart is running; synchronously if already idle and no actor code is on the stack. Capture inside that
 * callback, because a backoff could expire afterwards. On timeout the subtree resumes and `done` receives a fault.
 *
 * A paused actor that receives a message from a running handler in the subtree is allowed to drain its mailbox,
 * since the handler may be awaiting it.
 *
 * @returns a function that resumes the subtree without calling `done`; it has no effect after capture
 */
export function quiesce(
  root: Cell,
  options: Pick<QuiescenceDeps, 'deadlineMs' | 'keepsResources'>,
  done: (result: 'still' | Fault) => void,
): () => void {
  const { host } = root
  const pauses =
    host.quiescence instanceof QuiescenceRegistry ? host.quiescence : new QuiescenceRegistry(host)
  const quiescence = new Quiescence(root, { ...options, done, over: () => pauses.remove(root) })
  pauses.add(root, quiescence)
  quiescence.start()
  return () => quiescence.cancel()
}

/** Pauses an idle subtree that is in transit, until `unpause` or a capture. */
export function pauseSubtree(root: Cell): void {
  for (const cell of subtree(root)) cell.flags |= paused
}

export function unpause(cells: readonly Cell[]): void {
  for (const cell of cells) cell.flags &= ~(paused | quiescePending)
  for (const cell of cells) cell.wake()
}

/** A root and all below it, parents before children. */
export function subtree(root: Cell): Cell[] {
  return [root, ...descendants(root)]
}

/** A runtime's active quiescences, by root. */
class QuiescenceRegistry implements QuiescenceListener {
  readonly #host: Host
  readonly #byRoot = new Map<Cell, Quiescence>()

  constructor(host: Host) {
    this.#host = host
  }

  add(root: Cell, quiescence: Quiescence): void {
    invariant(!this.#byRoot.has(root), 'The root is already quiescing')
    this.#byRoot.set(root, quiescence)
    this.#host.quiescence = this
  }

  remove(root: Cell): void {
    this.#byRoot.delete(root)
    if (this.#byRoot.size === 0) this.#host.quiescence = undefined
  }

  arrived(cell: Cell, envelope: Envelope): void {
    this.#of(cell)?.arrived(cell, envelope)
  }

  spawned(cell: Cell): void {
    this.#of(cell)?.spawned(cell)
  }

  stateChanged(cell: Cell): void {
    this.#of(cell)?.stirred(cell)
  }

  #of(cell: Cell): Quiescence | undefined {
    return this.#byRoot.get(rootOf(cell))
  }
}

interface QuiescenceDeps {
  readonly deadlineMs: number
  /** Leaves resources open, for a subtree that will be stopped instead of captured. */
  readonly keepsResources?: boolean
  readonly done: (result: 'still' | Fault) => void
  /** Called on completion or cancellation. */
  readonly over: () => void
}

class Quiescence {
  readonly #root: Cell
  readonly #deps: QuiescenceDeps
  readonly #deadline: Deadline
  readonly #dueMs: number
  /** Number of cells flagged `quiescePending`. */
  #pendingCount = 0
  #isChecking = false
  #isOver = false
  readonly #checkSoon: () => void = outsideOfActors(() => this.#checkIfIdle())

  constructor(root: Cell, deps: QuiescenceDeps) {
    this.#root = root
    this.#deps = deps
    this.#dueMs = root.host.clock.now() + deps.deadlineMs
    this.#deadline = new Deadline(() => this.#expire())
  }

  start(): void {
    const { host } = this.#root
    host.timers.add(this.#deadline, this.#dueMs)
    const cells = subtree(this.#root)
    for (const cell of cells) this.#pause(cell)
    if (this.#pendingCount > 0) this.#unpauseAwaited(cells)
    this.#checkIfIdle()
  }

  cancel(): void {
    if ((this.#root.flags & detached) !== 0) return
    this.#end()
    unpause(subtree(this.#root))
  }

  /** Unpauses the receiver if a running handler may be transitively waiting for it. */
  arrived(cell: Cell, envelope: Envelope): void {
    if (this.#isAwaited(envelope)) this.#unpause(cell)
  }

  spawned(cell: Cell): void {
    this.#pause(cell)
  }

  stirred(cell: Cell): void {
    if (this.#isOver) return
    const mustRun = (cell.flags & (stopOrdered | ended)) === stopOrdered
    if (mustRun && (cell.flags & paused) !== 0) this.#unpause(cell)
    if ((cell.flags & quiescePending) === 0) {
      if (hasPendingWork(cell)) this.#mark(cell)
      return
    }
    if (hasPendingWork(cell)) return
    cell.flags = (cell.flags | paused) & ~quiescePending
    this.#pendingCount--
    // Defer the check: the cell may be partway through termination.
    if (this.#pendingCount === 0) this.#root.host.clock.soon(this.#checkSoon)
  }

  #pause(cell: Cell): void {
    // A cell that was told to stop must finish, because others may wait for it.
    if ((cell.flags & stopOrdered) === 0) cell.flags |= paused
    if (hasPendingWork(cell)) this.#mark(cell)
  }

  #mark(cell: Cell): void {
    if ((cell.flags & quiescePending) !== 0) return
    cell.flags |= quiescePending
    this.#pendingCount++
  }

  #unpause(cell: Cell): void {
    cell.flags &= ~paused
    this.#mark(cell)
    // With an empty mailbox the message is about to be queued; waking now would mark the cell idle.
    if (cell.wantsTurn) cell.wake()
  }

  /** Messages that came before the pause may be awaited as well. */
  #unpauseAwaited(cells: readonly Cell[]): void {
    for (const cell of cells) {
      if (cell.mailbox.isEmpty || (cell.flags & paused) === 0) continue
      if (cell.mailbox.peek(cell.mailbox.count).some((envelope) => this.#isAwaited(envelope)))
        this.#unpause(cell)
    }
  }

  #isAwaited(envelope: Envelope): boolean {
    let step: Envelope | undefined = envelope
    // A handler cannot be waiting for a tell to its own actor.
    let sender = envelope.from === envelope.to && envelope.origin === undefined ? undefined : envelope.from
    for (let steps = 0; steps < askChainMax; steps++) {
      if (this.#isPendingInSubtree(sender)) return true
      step = step.origin?.cause
      if (step === undefined) return false
      sender = step.to
    }
    return false
  }

  #isPendingInSubtree(party: unknown): boolean {
    return party instanceof Cell && (party.flags & quiescePending) !== 0 && rootOf(party) === this.#root
  }

  #checkIfIdle(): void {
    if (this.#pendingCount > 0 || this.#isChecking) return
    this.#isChecking = true
    afterActorCode(this.#root.host, () => this.#check())
  }

  /** Rescans the subtree, since a cell may have become busy without a notification. */
  #check(): void {
    const { host } = this.#root
    if (host.deferred > 0 && !this.#isOver) {
      // Wait for deferred stops and kills.
      host.clock.soon(() => this.#check())
      return
    }
    this.#isChecking = false
    if (this.#isOver || this.#pendingCount > 0) return
    if ((this.#root.flags & ended) !== 0) {
      this.#finish(deadLetterFault({ to: this.#root, name: 'move' }, 'actor-stopped'))
      return
    }
    for (const cell of subtree(this.#root)) this.#pause(cell)
    if (this.#pendingCount === 0 && this.#refusesForTask()) return
    if (this.#pendingCount === 0) this.#releaseLocalWork()
    if (this.#pendingCount === 0) this.#finish('still')
  }

  #refusesForTask(): boolean {
    const root = this.#root
    const untilMs = keepsTasksUntilMs.get(root)
    const cell =
      untilMs !== undefined && root.host.clock.now() < untilMs
        ? subtree(root).find(hasUninterruptibleTask)
        : undefined
    if (cell === undefined) return false
    this.cancel()
    this.#deps.done(
      new Fault('move-busy', `Cannot move "${root.path}": that would interrupt a task of "${cell.path}"`, {
        hint: 'Retry when the task has ended, or start it with isInterruptible: true.',
      }),
    )
    return true
  }

  /** Tasks and resources cannot be captured. Disposal makes a cell busy again, which leads to another check. */
  #releaseLocalWork(): void {
    for (const cell of subtree(this.#root).toReversed()) {
      if (cell.extrasIfAny === undefined) continue
      handOverActivities(cell)
      if (cell.extras.resources !== undefined && this.#deps.keepsResources !== true)
        closeResources(cell, this.#dueMs)
      this.#pause(cell)
    }
  }

  #expire(): void {
    const cell = subtree(this.#root).find((one) => (one.flags & quiescePending) !== 0) ?? this.#root
    const fault = busyFault(this.#root, cell, this.#deps.deadlineMs)
    this.cancel()
    this.#deps.done(fault)
  }

  #finish(result: 'still' | Fault): void {
    this.#end()
    this.#deps.done(result)
  }

  #end(): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#root.host.timers.remove(this.#deadline)
    this.#deps.over()
  }
}

/** Whether the cell must finish some work before capture. */
function hasPendingWork(cell: Cell): boolean {
  const { flags, host } = cell
  if ((flags & ended) !== 0) return false
  if ((flags & (busy | starting | halting | killPending | stopOrdered)) !== 0) return true
  if (host.current?.to === cell || cell.wantsTurn) return true
  if ((cell.extrasIfAny?.work?.readers ?? 0) > 0) return true
  // The capture would miss journal writes in flight.
  if ((flags & committing) !== 0 && cell.extrasIfAny?.durable !== undefined) return true
  const nextStart = cell.extrasIfAny?.nextStart
  // It begins in the next turn of the event loop.
  if (nextStart !== undefined && nextStart.heapIndex < 0) return true
  return host.supervision.isActing(cell)
}

function rootOf(cell: Cell): Cell {
  let root = cell
  while (root.parent?.parent !== undefined) root = root.parent
  return root
}

function busyFault(root: Cell, cell: Cell, deadlineMs: number): Fault {
  const { host, current, flags } = cell
  const busyMs = Math.max(0, Math.floor(host.clock.now() - (cell.busySinceMs ?? host.clock.now())))
  const what =
    current !== undefined
      ? `has handled "${current.name}" for ${busyMs} ms`
      : (flags & starting) !== 0
        ? `has been starting for ${busyMs} ms`
        : (flags & busy) !== 0
          ? `has run a hook for ${busyMs} ms`
          : 'is stopping, runs a read-only handler or has messages that another actor awaits'
  return new Fault('move-busy', `Cannot move "${root.path}": after ${deadlineMs} ms "${cell.path}" ${what}`, {
    hint: "Retry when the handler has completed, or increase the move's timeout.",
    details: { path: cell.path, deadlineMs, busyMs },
  })
}
