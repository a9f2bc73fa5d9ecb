// Applies restart decisions to the children of one incarnation.
import { startIncarnation } from '../runtime/lifecycle/start.ts'
import { closed, down, ended, halting, queued } from '../runtime/cell/cell-flags.ts'
import { Deadline } from '../runtime/time/timer-queue.ts'
import { cancelNextStart, finish, halt } from '../runtime/lifecycle/termination.ts'
import { requestStop } from '../runtime/cell/request-stop.ts'
import { failedExit, STOPPED } from '../runtime/protocol/exit.ts'
import { Fault } from '../runtime/faults/fault.ts'
import { describeThrown } from '../runtime/faults/thrown.ts'
import { withoutMessageContext } from '../runtime/cell/hook.ts'
import { backoff, backoffDelay, nextAttempt } from './backoff.ts'
import { RestartGroup } from './restart-group.ts'
import { RestartWindow } from './restart-window.ts'
import { restarts } from './restart-type.ts'
import { shutsDown } from './significance.ts'
import { affected } from './strategy.ts'
import { noteFailure } from '../runtime/cell/diagnostics/crash-loop.ts'
import { takeKiller } from '../runtime/lifecycle/killer.ts'
import type { Cell } from '../runtime/cell/cell.ts'
import type { Exit } from '../runtime/protocol/exit.ts'
import type { Halted } from '../runtime/cell/diagnostics/event-log.ts'
import type { Backoff, SupervisionSpec } from '../runtime/definitions/supervision.ts'
import type { CapturedGroup, Halting } from './restart-group.ts'

/** A child's restart history. */
interface ChildRecord {
  attempt: number
  begunMs: number
  readonly window: RestartWindow
}

/** After a stop request the exit counts as a stop, whatever its actual cause. */
export function shouldRestart(cell: Cell, exit: Exit): boolean {
  const { flags, parent, spec } = cell
  if (cell.isStopOrdered || parent === undefined || (parent.flags & (down | halting | ended)) !== 0)
    return false
  return restarts(spec.restart, (flags & closed) === 0 ? exit : STOPPED)
}

/** A child's serialized restart history, with relative times. */
export interface CapturedChild {
  readonly attempt: number
  /** Time since its last start. */
  readonly upMs: number
  /** Restart ages, oldest first. */
  readonly agesMs: readonly number[]
}

/** Serialized state shared by all children. */
export interface CapturedSupervisor {
  readonly agesMs: readonly number[]
  readonly group: CapturedGroup | undefined
}

/** Terminates `child` with `exit` and fails its parent. */
export type Escalate = (child: Cell, exit: Exit, fault: Fault) => void

/** Behind an output gate these force a restart. They are not the actor's failures, so they do not use up its budget. */
const refusedWrites: ReadonlySet<string> = new Set(['journal-full', 'journal-busy'])
const refusedWriteBackoff = backoff({ minMs: 50, maxMs: 1_000 })

/** For a pool's worker that has exhausted its budget. */
const replacementBackoff = backoff({ minMs: 100, maxMs: 5_000, resetAfterMs: 5_000 })

export class Supervisor {
  readonly spec: SupervisionSpec
  readonly #parent: Cell
  readonly #escalate: Escalate
  #window: RestartWindow
  readonly #records = new Map<Cell, ChildRecord>()
  #group: RestartGroup | undefined = undefined

  constructor(parent: Cell, spec: SupervisionSpec, escalate: Escalate) {
    this.#parent = parent
    this.spec = spec
    this.#escalate = escalate
    this.#window = new RestartWindow(spec)
  }

  /** Restarts a failed child according to the strategy, or terminates it. */
  failed(cell: Cell, fault: Fault): void {
    const exit = failedExit(fault)
    noteFailure(cell)
    if (!shouldRestart(cell, exit)) this.end(cell, exit)
    else if (cell.definition.hasOutputGate && refusedWrites.has(fault.code))
      this.#restart({ cell, exit, by: 'failure' }, cell.spec.backoff ?? refusedWriteBackoff)
    else if (this.#isExhausted(cell)) this.#exhausted({ cell, exit, by: 'failure' }, fault)
    else this.#restart({ cell, exit, by: 'failure' })
  }

  /** Restarts a child that stopped or was killed, if the budget allows. */
  ended(cell: Cell, exit: Exit): void {
    const operator = takeKiller(cell)
    const isKilled = operator !== undefined && exit.cause === 'killed'
    emitHalted(cell, isKilled ? { by: 'order', operator, exit } : { by: 'itself', exit })
    if (this.#isExhausted(cell)) this.#exhausted({ cell, exit, by: 'itself' }, undefined)
    else this.#restart({ cell, exit, by: 'itself' })
  }

  /** Terminates a child permanently. */
  end(cell: Cell, exit: Exit): void {
    // A halt in progress makes its own decision when it completes.
    if ((cell.flags & (halting | ended)) === 0) halt(cell, exit, (how) => finish(cell, how))
  }

  /** Terminates a child that nothing will replace, and records that for operators. */
  giveUp(cell: Cell, fault: Fault): void {
    const { host, spec } = cell
    // An entity's next message activates it again.
    if (spec.restart !== 'temporary' && !cell.isStopOrdered && !host.isEntity(cell))
      host.givenUp.record(cell.path, fault)
    if (this.#parent.definition.pool !== undefined) this.#parent.extras.lastFault = fault
    this.end(cell, failedExit(fault))
  }

  /** Whether a child that exhausts its budget restarts after a backoff, as the workers of a pool do. */
  get replacesExhausted(): boolean {
    return this.#parent.definition.pool !== undefined && this.spec.budget !== 'shared'
  }

  /** Restarts one child without using the budget or the strategy. Skips any pending backoff. */
  restartManually(cell: Cell): void {
    if ((cell.flags & (halting | ended)) !== 0) return
    if ((cell.flags & down) === 0) this.#restartAs({ cell, exit: STOPPED, by: 'order' }, [cell], 0)
    else if (cell.extrasIfAny?.nextStart !== undefined) this.#beginAgain(cell)
    else this.#group?.skipBackoff()
  }

  /** Handles a stop between incarnations: terminates the child unless it is permanent. */
  stopDown(cell: Cell): void {
    if ((cell.flags & down) === 0) requestStop(cell)
    else if (!restarts(cell.spec.restart, STOPPED)) {
      cell.flags |= closed
      this.end(cell, STOPPED)
    }
  }

  /** The restart times in the child's budget window, and its last backoff attempt, counted from 1. */
  restartHistory(cell: Cell): { readonly restartsAt: readonly number[]; readonly attempt: number } {
    const record = this.#records.get(cell)
    const window = this.spec.budget === 'each' ? record?.window : this.#window
    return { restartsAt: window?.restartsAt() ?? [], attempt: record?.attempt ?? 0 }
  }

  /** Whether a group restart step is in progress. */
  get isActing(): boolean {
    return this.#group?.isStepping === true
  }

  /** Serializes shared state, if any, and pauses the group's backoff. */
  capture(): CapturedSupervisor | undefined {
    const nowMs = this.#parent.host.clock.now()
    const agesMs = agesOf(this.#window, nowMs)
    const group = this.#group?.capture()
    return agesMs.length === 0 && group === undefined ? undefined : { agesMs, group }
  }

  restore({ agesMs, group }: CapturedSupervisor): void {
    this.#window = this.#windowOf(agesMs)
    if (group === undefined) return
    this.#group = this.#newGroup()
    this.#group.restore(group)
  }

  /** Resumes the group's backoff after `capture` or `restore`. */
  resume(): void {
    this.#group?.resume()
  }

  captureChild(cell: Cell): CapturedChild | undefined {
    const record = this.#records.get(cell)
    if (record === undefined) return undefined
    const nowMs = this.#parent.host.clock.now()
    return { attempt: record.attempt, upMs: nowMs - record.begunMs, agesMs: agesOf(record.window, nowMs) }
  }

  restoreChild(cell: Cell, { attempt, upMs, agesMs }: CapturedChild): void {
    const begunMs = this.#parent.host.clock.now() - upMs
    this.#records.set(cell, { attempt, begunMs, window: this.#windowOf(agesMs) })
  }

  #windowOf(agesMs: readonly number[]): RestartWindow {
    const nowMs = this.#parent.host.clock.now()
    return new RestartWindow(
      this.spec,
      agesMs.map((ageMs) => nowMs - ageMs),
    )
  }

  /** Drops the child's history and applies auto-shutdown. */
  childRemoved(cell: Cell): void {
    const parent = this.#parent
    this.#records.delete(cell)
    if (parent.childCount === 0) this.#group?.clear()
    if (!cell.spec.significant || cell.isStopOrdered || (parent.flags & (down | ended)) !== 0) return
    let left = parent.firstChild
    while (left !== undefined && !left.spec.significant) left = left.next
    if (shutsDown(this.spec.autoShutdown, true, left === undefined ? 0 : 1)) requestStop(parent)
  }

  /** Charges one restart to the budget. Children with backoff are exempt and retry indefinitely. */
  #isExhausted(cell: Cell): boolean {
    if (cell.spec.backoff !== undefined) return false
    const window = this.spec.budget === 'each' ? this.#record(cell).window : this.#window
    return window.spend(this.#parent.host.clock.now())
  }

  #restart(cause: Halting, policy: Backoff | undefined = cause.cell.spec.backoff): void {
    const { cell } = cause
    if (policy === undefined && this.replacesExhausted) this.#resetReplacements(cell)
    const delayMs = policy === undefined ? 0 : this.#delayFor(cell, policy)
    const siblings = this.spec.strategy === 'one-for-one' ? [cell] : this.#parent.children()
    this.#restartAs(
      cause,
      siblings.filter(({ flags }) => (flags & queued) === 0),
      delayMs,
    )
  }

  /** @param siblings the children that the strategy may affect */
  #restartAs(cause: Halting, siblings: readonly Cell[], delayMs: number): void {
    if (this.spec.strategy === 'one-for-one') {
      this.#restartOne(cause, delayMs)
      return
    }
    const facts = siblings.map(({ flags, spec }) => ({
      restart: spec.restart,
      // A halting sibling must still be awaited.
      alive: (flags & down) === 0 || (flags & halting) !== 0,
    }))
    const plan = affected(this.spec.strategy, facts, siblings.indexOf(cause.cell))
    const cells = (indices: readonly number[]): Cell[] => indices.flatMap((index) => siblings[index] ?? [])
    this.#group ??= this.#newGroup()
    if (delayMs > 0) cause.cell.extras.nextStartMs = this.#parent.host.clock.now() + delayMs
    this.#group.restart(
      { cause, halt: cells(plan.halt), begin: cells(plan.begin), drop: cells(plan.drop) },
      delayMs,
    )
  }

  #newGroup(): RestartGroup {
    return new RestartGroup(this.#parent, {
      halted: (next, how) => void this.#finishIfStopped(next, how),
      beginning: (child) => this.#beginning(child),
    })
  }

  #restartOne(cause: Halting, delayMs: number): void {
    const { cell, exit } = cause
    // Retry a failed start from the event loop to avoid unbounded recursion.
    const neverStarted = cell.self === undefined
    halt(cell, exit, (how) => {
      if (this.#finishIfStopped(cause, how)) return
      if (delayMs > 0 || neverStarted) this.scheduleStart(cell, delayMs)
      else this.#beginAgain(cell)
    })
  }

  /** Terminates the child if a stop was requested during its halt. */
  #finishIfStopped({ cell, exit, by }: Halting, how: Exit): boolean {
    const isStopWanted = (cell.flags & closed) !== 0 && !restarts(cell.spec.restart, STOPPED)
    if (cell.isStopOrdered || isStopWanted) {
      finish(cell, how.cause === 'killed' ? how : STOPPED)
      return true
    }
    if (by === 'sibling' || by === 'order')
      emitHalted(cell, { by, exit: how.cause === 'killed' ? how : exit })
    return false
  }

  /** Schedules a restart, no earlier than the next event-loop iteration. */
  scheduleStart(cell: Cell, delayMs: number): void {
    const { host, extras } = cell
    const deadline = new Deadline(() => this.#beginAgain(cell))
    cancelNextStart(cell)
    extras.nextStart = deadline
    if (delayMs === 0) {
      host.clock.later(() => {
        if (extras.nextStart === deadline) deadline.due()
      })
      return
    }
    extras.nextStartMs = host.clock.now() + delayMs
    host.timers.add(deadline, extras.nextStartMs)
    cell.wake()
  }

  #beginAgain(cell: Cell): void {
    // A terminating parent will remove the child instead.
    if ((this.#parent.flags & (down | halting)) !== 0) return
    this.#beginning(cell)
    withoutMessageContext(cell.host, () => startIncarnation(cell))
  }

  #beginning(cell: Cell): void {
    const { extras, host } = cell
    cancelNextStart(cell)
    extras.nextStartMs = undefined
    // The first start of a cell that was queued is not a restart.
    if (cell.incarnation === 0) return
    extras.restarts++
    extras.exit = undefined
    host.totals.restarts++
    const record = this.#records.get(cell)
    if (record !== undefined) record.begunMs = host.clock.now()
    host.events.emit('restarted', cell, extras.restarts)
  }

  #delayFor(cell: Cell, policy: Backoff): number {
    const { host } = cell
    const record = this.#record(cell)
    const upMs = host.clock.now() - record.begunMs
    record.attempt = record.attempt === 0 ? 1 : nextAttempt(policy, record.attempt, upMs)
    const delayMs = backoffDelay(policy, record.attempt, host.random.next())
    host.events.emit('backoff', cell, { attempt: record.attempt, delayMs })
    return delayMs
  }

  /** The immediate restarts that precede a replacement would hide from `#delayFor` how long the worker had run. */
  #resetReplacements(cell: Cell): void {
    const record = this.#record(cell)
    if (cell.host.clock.now() - record.begunMs >= replacementBackoff.resetAfterMs) record.attempt = 0
  }

  #exhausted(end: Halting, cause: Fault | undefined): void {
    const { cell } = end
    if (this.replacesExhausted) {
      if (cause !== undefined) this.#parent.extras.lastFault = cause
      this.#restart(end, replacementBackoff)
      return
    }
    const { intensity, periodMs, budget } = this.spec
    const last = cause === undefined ? '' : `. Last failure: ${describeThrown(cause).message}`
    const fault = new Fault(
      'restarts-exhausted',
      `Cannot restart "${cell.path}": more than ${intensity} restarts within ${periodMs} ms${last}`,
      {
        hint: 'Find the failure with "why" and fix it, or raise intensity or add a backoff.',
        details: {
          child: cell.path,
          intensity,
          periodMs,
          ...(cause?.details?.['needsNewerCode'] === true && { needsNewerCode: true }),
        },
        ...(cause === undefined ? {} : { cause }),
      },
    )
    // Watchers see this child as failed and its siblings as stopped.
    const exit = failedExit(fault)
    if (budget === 'shared') {
      this.#escalate(cell, exit, fault)
      return
    }
    cell.host.events.emit('escalated', cell, fault)
    this.giveUp(cell, fault)
  }

  #record(cell: Cell): ChildRecord {
    let record = this.#records.get(cell)
    if (record === undefined) {
      record = { attempt: 0, begunMs: 0, window: new RestartWindow(this.spec) }
      this.#records.set(cell, record)
    }
    return record
  }
}

function agesOf(window: RestartWindow, nowMs: number): number[] {
  return window.restartsAt().map((atMs) => nowMs - atMs)
}

function emitHalted(cell: Cell, detail: Halted): void {
  cell.host.events.emit('halted', cell, detail)
}
