// Restarts a group of siblings: halts them in reverse order, then starts them in order, one at a time.
import { startIncarnation } from '../runtime/lifecycle/start.ts'
import { down, ended, halting, stopOrdered } from '../runtime/cell/cell-flags.ts'
import { Deadline } from '../runtime/time/timer-queue.ts'
import { finish, halt, cancelNextStart } from '../runtime/lifecycle/termination.ts'
import { STOPPED } from '../runtime/protocol/exit.ts'
import { withoutMessageContext } from '../runtime/cell/hook.ts'
import { queueBehindUnready } from '../runtime/lifecycle/start-order.ts'
import type { Cell, StartCallback } from '../runtime/cell/cell.ts'
import type { Exit } from '../runtime/protocol/exit.ts'

/** An incarnation to halt, and the reason. */
export interface Halting {
  readonly cell: Cell
  readonly exit: Exit
  /** For `failure` and `itself` it has already ended and only needs cleanup. */
  readonly by: 'failure' | 'itself' | 'sibling' | 'order'
}

/** The children affected by a restart strategy. */
export interface GroupPlan {
  readonly cause: Halting
  readonly halt: readonly Cell[]
  readonly begin: readonly Cell[]
  readonly drop: readonly Cell[]
}

/** A group's backoff, serialized for a move. */
export interface CapturedGroup {
  /** Indexes of the children to start afterwards. */
  readonly toBegin: readonly number[]
  readonly pauseMs: number
}

/** Keeps a just-expired backoff pending until the next timer check. */
const minPauseMs = 0.001

export interface GroupSupervisor {
  /** An incarnation has ended. */
  halted(halting: Halting, how: Exit): void
  /** An incarnation is about to start. */
  beginning(cell: Cell): void
}

/**
 * Merges overlapping failures into one restart and awaits each halt and start. Every failure, including a failed
 * start, is decided immediately and its work is queued.
 */
export class RestartGroup {
  readonly #parent: Cell
  readonly #supervisor: GroupSupervisor
  readonly #pause: Deadline
  /** Backoff delay that is not yet scheduled. */
  #pauseMs = 0
  readonly #causes: Halting[] = []
  /** Siblings to halt, in start order; popped from the end. */
  #toHalt: Cell[] = []
  readonly #toDrop = new Set<Cell>()
  readonly #toBegin = new Set<Cell>()
  /** Children to start, reversed; built after the last halt. */
  #startQueue: Cell[] | undefined = undefined
  #isStepping = false
  #isAdvancing = false

  constructor(parent: Cell, supervisor: GroupSupervisor) {
    this.#parent = parent
    this.#supervisor = supervisor
    this.#pause = new Deadline(() => this.#advance())
  }

  /** @param delayMs backoff between the last halt and the first start; replaces any current backoff */
  restart(plan: GroupPlan, delayMs: number): void {
    this.#causes.push(plan.cause)
    const others = new Set([...this.#toHalt, ...plan.halt])
    if (plan.halt.length > 0) this.#toHalt = this.#parent.children().filter((child) => others.has(child))
    for (const cell of plan.drop) this.#toDrop.add(cell)
    for (const cell of plan.begin) {
      cancelNextStart(cell)
      this.#toBegin.add(cell)
    }
    this.#startQueue = undefined
    this.#parent.host.timers.remove(this.#pause)
    this.#pauseMs = delayMs
    this.#advance()
  }

  skipBackoff(): void {
    this.#parent.host.timers.remove(this.#pause)
    this.#pauseMs = 0
    this.#advance()
  }

  /** Whether a halt or start is in progress. */
  get isStepping(): boolean {
    return this.#isStepping || this.#isAdvancing
  }

  /** Pauses the backoff and serializes the pending starts. */
  capture(): CapturedGroup | undefined {
    const { timers, clock } = this.#parent.host
    if (timers.remove(this.#pause)) this.#pauseMs = Math.max(minPauseMs, this.#pause.dueMs - clock.now())
    if (this.#toBegin.size === 0) return undefined
    const toBegin = [...this.#parent.children().entries()].flatMap(([index, child]) =>
      this.#toBegin.has(child) ? [index] : [],
    )
    return { toBegin, pauseMs: this.#pauseMs }
  }

  /** Nothing starts before `resume`. */
  restore({ toBegin, pauseMs }: CapturedGroup): void {
    const children = this.#parent.children()
    for (const index of toBegin) {
      const child = children[index]
      if (child !== undefined) this.#toBegin.add(child)
    }
    this.#pauseMs = pauseMs
  }

  /** Continues after `capture` or `restore`. */
  resume(): void {
    this.#advance()
  }

  /** Resets the group when no children remain. */
  clear(): void {
    this.#parent.host.timers.remove(this.#pause)
    this.#pauseMs = 0
    this.#causes.length = 0
    this.#toHalt = []
    this.#toDrop.clear()
    this.#toBegin.clear()
    this.#startQueue = undefined
  }

  #advance(): void {
    if (this.#isAdvancing) return
    this.#isAdvancing = true
    while (!this.#isStepping && this.#next());
    this.#isAdvancing = false
    if (!this.#isStepping) this.#parent.wake()
  }

  /** Runs the next step; false if none is ready. */
  #next(): boolean {
    const next = this.#nextToHalt()
    if (next !== undefined) {
      this.#halt(next)
      return true
    }
    if (this.#isPausing()) return false
    const cell = this.#nextToBegin()
    if (cell === undefined) return false
    this.#begin(cell)
    return true
  }

  /** Schedules any pending backoff and returns whether one is active. */
  #isPausing(): boolean {
    const { timers, clock } = this.#parent.host
    if (this.#pauseMs > 0) timers.add(this.#pause, clock.now() + this.#pauseMs)
    this.#pauseMs = 0
    return this.#pause.heapIndex >= 0
  }

  #stepped(): void {
    this.#isStepping = false
    this.#advance()
  }

  #halt(next: Halting): void {
    const { cell, exit, by } = next
    const isHalting = (cell.flags & halting) !== 0
    const isDown = (cell.flags & down) !== 0 && !isHalting
    if ((cell.flags & ended) !== 0 || (isDown && (by === 'sibling' || by === 'order'))) return
    this.#isStepping = true
    // Wait for a halt already in progress; it makes its own restart decision.
    if (isHalting) cell.extrasIfAny?.halt?.after(() => this.#stepped())
    else {
      halt(cell, exit, (how) => {
        this.#halted(next, how)
        this.#stepped()
      })
    }
  }

  #nextToHalt(): Halting | undefined {
    const cause = this.#causes.shift()
    if (cause !== undefined) return cause
    const cell = this.#toHalt.pop()
    return cell === undefined ? undefined : { cell, exit: STOPPED, by: 'sibling' }
  }

  #halted(next: Halting, how: Exit): void {
    const { cell } = next
    if (this.#toDrop.delete(cell)) {
      // A dropped sibling must not trigger auto-shutdown.
      cell.flags |= stopOrdered
      finish(cell, how)
    } else {
      this.#supervisor.halted(next, how)
      // A move may be waiting for this child, whose next successful start can be far away.
      cell.wake()
    }
  }

  #nextToBegin(): Cell | undefined {
    if (this.#toBegin.size === 0) return undefined
    if ((this.#parent.flags & (down | halting | ended)) !== 0) {
      this.#toBegin.clear()
      return undefined
    }
    this.#startQueue ??= this.#parent
      .children()
      .filter((child) => this.#toBegin.has(child))
      .toReversed()
    const cell = this.#startQueue.pop()
    if (cell === undefined) this.#toBegin.clear()
    else this.#toBegin.delete(cell)
    return cell
  }

  #begin(cell: Cell): void {
    if ((cell.flags & (ended | halting | down)) !== down || queueBehindUnready(cell)) return
    this.#isStepping = true
    this.#supervisor.beginning(cell)
    const { host } = cell
    const onStarted: StartCallback = (result) => {
      if (result === 'begun') this.#stepped()
      // Defer until the supervisor has decided, and so that repeated start failures cannot overflow the stack.
      else host.clock.later(() => this.#stepped())
    }
    withoutMessageContext(host, () => startIncarnation(cell, onStarted))
  }
}
