// Moves a run forward as far as it can go: replays its function, advances its steps, and compensates after a failure.
import { classifyAppFault } from '../../../runtime/handlers/look-alikes.ts'
import { isWindingDown } from '../../../runtime/handlers/running-work.ts'
import { childDueMs } from './children/child.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { rejectionLine } from '../../../runtime/lifecycle/actor-owner.ts'
import { secretId } from '../../../runtime/messaging/outgoing-call.ts'
import { localRef } from '../../../runtime/messaging/ref.ts'
import {
  endAfterCompensation,
  lastingStep,
  needsNoResult,
  nextCompensation,
  stuckCompensations,
  uncertainStep,
  effectsInTheWay,
  hasEffects,
} from './replay/compensation.ts'
import {
  askMoved,
  isBugInBody,
  patchMissing,
  stepLasting,
  stepUncertain,
  workflowBroken,
  workflowDiverged,
  askChanged,
  stepDone,
} from './faults.ts'
import { hasEnded, isActive, isOpen, wasNeverDelivered } from './history/history.ts'
import {
  addConcernedParents,
  hasUnsentReports,
  nextReportsMs,
  sendReports,
} from './children/parent-reports.ts'
import { reopened } from './operator/reopen.ts'
import { Replayer, alteredAskOf } from './replay/replayer.ts'
import { RunLog } from './history/run-log.ts'
import { SignalTaker } from './replay/signal-taker.ts'
import { StepRunner } from './steps/step-runner.ts'
import { checkQueued, requestRepeatMs } from './tickets.ts'
import { describeThrown } from '../../../runtime/faults/thrown.ts'
import { brokenRetryMs, codeIdOf } from '../patterns/code-id.ts'
import { durableDelayMsMax } from '../../../runtime/durable/timers/durable-timer.ts'
import { invariant } from '../../../runtime/base/invariant.ts'
import { adviseAuthor } from './replay/author-advice.ts'
import { awaitsOtherCode, phaseOf } from './history/phase.ts'
import type { Owner } from '../../../runtime/cell/context.ts'
import type { FaultRecord } from '../../../runtime/faults/fault.ts'
import type { Execution } from './replay/execution.ts'
import type { StepRequest } from './steps/step-request.ts'
import type { Ticket, WorkflowSelf } from './history/history.ts'
import type { RunOptions } from './types.ts'
import type { WorkflowBody } from './replay/replayer.ts'

/** While a workflow step runs, a durable timer with this delay reactivates the run after a crash. */
export const workflowResumeMsMax = 5_000

/** How soon a run that has postponed a step looks again, here or on its next node. */
const postponedRetryMs = 500

/** One load of a workflow's function. */
export interface WorkflowCode {
  readonly body: WorkflowBody
  readonly options: RunOptions
}

export class RunDriver {
  readonly log: RunLog
  readonly steps: StepRunner
  readonly replayer: Replayer
  readonly #signals: SignalTaker
  readonly #self: WorkflowSelf
  readonly #options: RunOptions
  /** Why the last transition could not continue. */
  #obstacle: FaultRecord | undefined = undefined
  /** The keys of the only steps that a run still waits for, once it is aborted or its function has returned. */
  #awaited: ReadonlySet<string> | undefined = undefined
  #hasContinued = false
  /** Whether the last transition left a step for the run's next node. */
  #hasPostponed = false

  constructor(self: WorkflowSelf, code: WorkflowCode) {
    const { host } = localRef(self.ref)
    const { clock } = host
    const owner = ownerOfRun(self)
    const codeId = codeIdOf(code, host)
    this.#self = self
    this.#options = code.options
    this.log = new RunLog(self)
    this.steps = new StepRunner(self, this.log, owner, codeId)
    this.replayer = new Replayer(this.log, code.body, clock, owner)
    this.#signals = new SignalTaker(this.log, this.replayer)
  }

  /**
   * Makes all possible progress and commits it together with the events that `change` records.
   * @throws {Fault} those of `change` and `Self.persistAll`
   */
  async advance(change?: () => unknown): Promise<void> {
    const { log, steps, replayer } = this
    this.#hasContinued = false
    try {
      steps.claims.record(log)
      await change?.()
      await this.catchUp()
      this.#recordObstacle()
      this.#declineOffer()
      await this.#commit(this.#nextDelayMs())
    } catch (error) {
      log.rollBack()
      steps.rollBack()
      replayer.discard()
      throw error
    }
    steps.tickets.send()
    if (!hasEnded(log.history)) return
    steps.cancelAll()
    replayer.discard()
  }

  /** Whether the node holds its work, and no message has named this run. Its timer then waits for the next start. */
  get isHeld(): boolean {
    const { host, runningCell: cell } = localRef(this.#self.ref)
    return cell !== undefined && host.heldWork?.holdsRun(cell) === true
  }

  /** When a run that has ended is deleted. One that still owes a compensation is kept. */
  get expiresMs(): number {
    if (this.log.history.fault?.code === 'compensation-failed') return Infinity
    return (this.log.history.endedMs ?? Infinity) + (this.#options.retainMs ?? Infinity)
  }

  /** Records every transition that is possible now. Only for use within `advance`. */
  async catchUp(): Promise<void> {
    this.#obstacle = this.isHeld ? this.log.history.divergence : undefined
    if (this.isHeld) return
    while (isActive(this.log.history) && !this.#hasContinued && (await this.#transition()))
      if (this.log.isFull) await this.#commit(0)
  }

  /** The timer and the reports to parents commit with the events, so no crash loses them. */
  async #commit(wantedMs: number): Promise<void> {
    sendReports(this.#self, this.log)
    const delayMs = hasUnsentReports(this.log.history) ? nextReportsMs : wantedMs
    if (delayMs === Infinity) this.#self.cancel('advance')
    else this.#self.after(delayMs, 'advance', undefined, { durable: true })
    await this.log.commit()
  }

  /** Returns whether anything changed. The function receives each outcome before the next one is chosen. */
  async #transition(): Promise<boolean> {
    const { log, steps, replayer } = this
    this.#awaited = undefined
    this.#hasPostponed = false
    if (!this.#isAdmitted()) return false
    const execution = await replayer.replay()
    const missing = replayer.missingStep(execution)
    if (missing !== undefined && wasNeverDelivered(missing)) {
      log.record('stepForgotten', missing.key)
      replayer.discard()
      return true
    }
    this.#obstacle = this.#obstacleTo(execution)
    // Even a paused run records what its running steps have done, and cancels the children that it was told to.
    if (this.#obstacle !== undefined)
      return steps.recordAttempts() || steps.begin(this.#cancelledChildren(execution)) || this.#unblockFixed()
    if (log.history.abort !== undefined) return steps.recordAttempts() || this.#compensate(execution)
    for (const [name, isPatched] of execution.patches)
      if (isPatched && log.history.patches?.has(name) !== true) log.record('patched', name)
    const { outcome, pending } = execution
    const last = outcome !== undefined && 'result' in outcome ? this.#lastSteps(execution) : []
    if (last.length > 0) return steps.begin(last) || steps.recordAttempts() || steps.fireDue(last)
    if (outcome !== undefined && 'continues' in outcome)
      return (await this.#signals.keepNeededLoan(execution)) || this.#continue(outcome.result, execution)
    if (outcome !== undefined && 'result' in outcome)
      await adviseAuthor(this.#self, replayer, execution, log.history)
    if (outcome !== undefined) return this.#finish(outcome)
    this.#hasPostponed =
      this.#isAboutToMove() && pending.some(({ run, key }) => run !== undefined && !steps.isRunning(key))
    if (this.#hasPostponed) return steps.recordAttempts()
    if (steps.begin(pending) || (await this.#deliverEach(execution, steps.recordEachAttempt()))) return true
    if (await this.#signals.take(execution, this.#self.now())) return true
    return await this.#deliverEach(execution, steps.fireEachDue(pending))
  }

  /**
   * Gives the function each outcome that is recorded, and begins the steps that it then requests. A transition for each
   * outcome would do the same, but would look at all pending steps each time. So this stops wherever a transition has more
   * to decide. Returns whether anything was recorded.
   */
  async #deliverEach(execution: Execution, recorded: Iterable<string>): Promise<boolean> {
    const { log, steps, replayer } = this
    const patchCount = execution.patches.size
    let hasRecorded = false
    for (const key of recorded) {
      hasRecorded = true
      if (log.isFull || log.history.steps.get(key)?.blocked !== undefined || log.history.signals.length > 0)
        break
      const requestCount = execution.inOrder.length
      invariant((await replayer.replay()) === execution, 'An execution was replaced between two outcomes')
      if (execution.outcome !== undefined || execution.patches.size > patchCount) break
      if (execution.movedAsk !== undefined || this.#isAboutToMove()) break
      steps.begin(execution.inOrder.slice(requestCount))
      if (log.isFull) break
    }
    return hasRecorded
  }

  /** A step that began now could be interrupted and run twice. While the node keeps running, a queue's slot is used. */
  #isAboutToMove(): boolean {
    const { host } = localRef(this.#self.ref)
    const nowMs = host.clock.now()
    if (isWindingDown(host, nowMs)) return true
    const cell = host.cellAt(this.#self.path)
    return cell !== undefined && isWindingDown(cell, nowMs) && this.steps.tickets.offered === undefined
  }

  /** What a run waits for after its function has returned. */
  #lastSteps(execution: Execution): StepRequest[] {
    const { unstarted, pending } = execution
    const last = [
      ...unstarted,
      ...this.steps.cancelAbandoned(pending.filter((one) => !unstarted.includes(one))),
    ]
    const compensation = last.length === 0 ? nextCompensation(this.log, execution) : undefined
    if (compensation !== undefined) last.push(compensation)
    this.#awaited = new Set(last.map(({ key }) => key))
    return last
  }

  /** Whether the run needs no slot of a queue, or has one. */
  #isAdmitted(): boolean {
    const { log, steps } = this
    const { ticket, isQueued, abort, pause, input } = log.history
    const { queue, key, priority } = this.#options
    if (ticket === undefined && queue !== undefined && abort === undefined) {
      const queued = { queue, key: key?.(input), priority: priority?.(input) }
      checkQueued(this.#self.path, queued)
      log.record('queued', steps.tickets.issue(queued))
    } else if (isQueued === true && pause === undefined && ticket?.id === steps.tickets.offered)
      log.record('admitted', undefined)
    this.#obstacle = pause
    return log.history.isQueued !== true
  }

  /** A run that is paused or about to move gives back the slot that it is offered, and asks again when it continues. */
  #declineOffer(): void {
    const { log } = this
    const { tickets } = this.steps
    const { ticket, isQueued, steps } = log.history
    if (tickets.offered === undefined) return
    // The request of a postponed step would be admitted and declined again at once.
    const renew = (old: Ticket): Ticket => tickets.renew(old, { isDelayed: this.#hasPostponed })
    if (isQueued === true && ticket?.id === tickets.offered) log.record('queued', renew(ticket))
    for (const step of steps.values())
      if (step.status === 'waiting' && step.ticket?.id === tickets.offered)
        log.record('stepChanged', { ...step, ticket: renew(step.ticket) })
  }

  /** The new generation starts with the next message, so that a function that continues at once cannot block the actor. */
  #continue(input: unknown, execution: Execution): false {
    const { log, steps, replayer } = this
    log.record('continued', {
      ...(hasEffects(log.history, execution) && { hasEarlierEffects: true }),
      input: log.copy(input),
      runId: secretId(localRef(this.#self.ref).host.random),
    })
    log.afterCommit(() => steps.cancelAll())
    replayer.discard()
    this.#hasContinued = true
    return false
  }

  #obstacleTo(execution: Execution): FaultRecord | undefined {
    const { path } = this.#self
    const { pause, abort, steps } = this.log.history
    const { outcome, pending } = execution
    if (pause !== undefined) return pause
    const missing = this.replayer.missingStep(execution)
    if (outcome !== undefined && (abort === undefined || missing !== undefined)) {
      const bug = this.#bugIn(outcome)
      if (bug !== undefined) return workflowBroken(path, 'its function', bug).toJSON()
    }
    const reason =
      outcome !== undefined && 'error' in outcome
        ? `, because it throws: ${describeThrown(outcome.error).message}`
        : ''
    if (missing !== undefined)
      return workflowDiverged(
        path,
        `its history has the ${missing.kind} "${missing.name}"${missing.target === undefined ? '' : ` for "${missing.target}"`}, which the code does not reach${reason}`,
      ).toJSON()
    const moved = abort === undefined ? execution.movedAsk : undefined
    if (moved !== undefined) return askMoved(path, moved.name).toJSON()
    const altered = alteredAskOf(this.log.history, execution)
    if (altered !== undefined) return askChanged(path, altered.name).toJSON()
    const patch = this.replayer.missingPatch(execution)
    if (patch !== undefined) return patchMissing(path, patch).toJSON()
    if (outcome === undefined && abort === undefined && pending.length === 0)
      return workflowDiverged(
        path,
        'its function awaits something other than a step, sleep or signal',
      ).toJSON()
    const uncertain = uncertainStep(this.log, execution)
    if (uncertain !== undefined && uncertain === lastingStep(this.log.history, execution))
      return stepLasting(uncertain).toJSON()
    if (uncertain !== undefined) {
      const isDone = effectsInTheWay(this.log.history, execution).includes(uncertain)
      return (isDone ? stepDone(uncertain, abort?.fault) : stepUncertain(uncertain)).toJSON()
    }
    const candidates = abort === undefined ? pending.map(({ key }) => steps.get(key)) : [...steps.values()]
    return candidates.find(
      (step) => step?.blocked !== undefined && (abort === undefined || !needsNoResult(execution, step)),
    )?.fault
  }

  #bugIn(outcome: NonNullable<Execution['outcome']>): unknown {
    if ('error' in outcome) return isBugInBody(outcome.error) ? outcome.error : undefined
    try {
      this.log.copy(outcome.result)
      return undefined
    } catch (error) {
      return error
    }
  }

  #cancelledChildren({ pending }: Execution): StepRequest[] {
    return pending.filter(({ key }) => this.log.history.steps.get(key)?.cancellation !== undefined)
  }

  #unblockFixed(): boolean {
    const step = this.log.history.steps.values().find((one) => this.steps.mayBeFixed(one))
    if (step !== undefined) this.log.record('stepChanged', reopened(step, this.#self.now()))
    return step !== undefined
  }

  #finish(outcome: NonNullable<Execution['outcome']>): true {
    const { log } = this
    if ('result' in outcome) log.record('ended', { status: 'completed', result: log.copy(outcome.result) })
    else {
      classifyAppFault(outcome.error, localRef(this.#self.ref).host, this.#self.path)
      const fault = Fault.wrap(
        outcome.error,
        'workflow-failed',
        `Cannot finish the workflow "${this.#self.path}"`,
      )
      log.record('aborted', { fault: fault.toJSON(), isCancelled: false })
      log.afterCommit(() =>
        this.#self.log.warn(`The workflow failed: ${fault.message}`, { code: fault.code }),
      )
    }
    return true
  }

  #compensate(execution: Execution): boolean {
    const { log, steps } = this
    const unfinished = execution.pending.filter(({ key }) => {
      const step = log.history.steps.get(key)
      return step !== undefined && isOpen(step) && step.blocked === undefined
    })
    const compensation = unfinished.length > 0 ? undefined : nextCompensation(log, execution)
    const next = compensation === undefined ? unfinished : [compensation]
    this.#awaited = new Set(next.map(({ key }) => key))
    if (next.length > 0) return steps.begin(next) || steps.fireDue(next)
    const end = endAfterCompensation(log.history, execution, this.#self.path)
    const { fault } = end
    if (fault?.code !== 'compensation-failed') addConcernedParents(log)
    log.record('ended', end)
    if (fault?.code === 'compensation-failed') log.afterCommit(() => this.#self.log.error(fault.message))
    return true
  }

  #recordObstacle(): void {
    const { log } = this
    const obstacle = isActive(log.history) ? this.#obstacle : undefined
    const { divergence } = log.history
    if (
      obstacle?.message === divergence?.message &&
      obstacle?.details?.['step'] === divergence?.details?.['step']
    )
      return
    log.record('divergenceChanged', obstacle)
    if (obstacle !== undefined && log.history.pause === undefined)
      log.afterCommit(() =>
        this.#self.log.error(obstacle.message, { code: obstacle.code, ...obstacle.details }),
      )
  }

  #nextDelayMs(): number {
    const { steps, divergence, abort } = this.log.history
    const nowMs = this.#self.now()
    if (this.#hasContinued || this.isHeld) return 0
    if (stuckCompensations(this.log.history).length > 0) return brokenRetryMs
    if (hasEnded(this.log.history)) return Math.max(0, this.expiresMs - nowMs)
    if (this.#hasPostponed) return postponedRetryMs
    let delayMs = awaitsOtherCode(phaseOf(this.log.history)) ? brokenRetryMs : Infinity
    if (this.steps.tickets.awaitsAnswer(this.log.history)) delayMs = requestRepeatMs
    if (this.log.history.isQueued === true) return delayMs
    for (const step of steps.values()) {
      const { key, status, dueMs = Infinity } = step
      if (this.steps.isRunning(key) && status === 'running')
        delayMs = Math.min(delayMs, dueMs - nowMs, workflowResumeMsMax)
      else if (status === 'running' && divergence === undefined)
        delayMs = Math.min(
          delayMs,
          step.child === undefined ? (this.steps.lingersMs(key) ?? Infinity) : childDueMs(step) - nowMs,
        )
      else if (
        status === 'waiting' &&
        divergence === undefined &&
        (this.#awaited?.has(key) ?? abort === undefined)
      )
        delayMs = Math.min(delayMs, dueMs - nowMs)
    }
    return delayMs === Infinity ? delayMs : Math.min(durableDelayMsMax, Math.max(0, delayMs))
  }
}

/** A workflow may await a failed helper much later, and a restart would only repeat the same rejection. */
function ownerOfRun({ path, tenant, log }: WorkflowSelf): Owner {
  return {
    path,
    tenant,
    rejected(reason) {
      if (Fault.is(reason)) return
      const { message, details } = rejectionLine(reason)
      log.warn(message, details)
    },
  }
}
