// Applies an operator's `resume` to a run, according to its phase. It only records; the driver then moves the run on.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { compensationPrefix, effectsInTheWay, lastingStep, uncertainStep } from '../replay/compensation.ts'
import { decisionMissing, stepEnded, workflowEnded, workflowInvalid } from '../faults.ts'
import { invariant } from '../../../../runtime/base/invariant.ts'
import { isActive } from '../history/history.ts'
import { phaseOf } from '../history/phase.ts'
import { reopened, retryConflict, retryOf } from './reopen.ts'
import type { Execution } from '../replay/execution.ts'
import type { RunDriver } from '../driver.ts'
import type { RunLog } from '../history/run-log.ts'
import type { RunPhase } from '../history/phase.ts'
import type { StepRecord, WorkflowSelf } from '../history/history.ts'

const usage =
  '"resume" takes nothing, or one of { result }, { forget: true }, { end: true }, { correctedResult }, { undone: true }, { accept: true } and { endStep }'

export class Resumption {
  readonly #self: WorkflowSelf
  readonly #driver: RunDriver
  readonly #log: RunLog
  readonly #phase: RunPhase

  constructor(self: WorkflowSelf, driver: RunDriver) {
    this.#self = self
    this.#driver = driver
    this.#log = driver.log
    this.#phase = phaseOf(driver.log.history)
  }

  /** @throws {Fault} `workflow-invalid` `retry-conflict` */
  async take(given: unknown): Promise<void> {
    const decision = Object(given) as Record<string, unknown>
    if (given === undefined || given === null) this.#continue()
    else if (Object.hasOwn(decision, 'result')) await this.#supply(this.#log.copy(decision['result']))
    else if (Object.hasOwn(decision, 'correctedResult'))
      this.#correct(this.#log.copy(decision['correctedResult']))
    else if (decision['forget'] === true) await this.#forget()
    else if (decision['undone'] === true) this.#markUndone()
    else if (decision['end'] === true) this.#endAsItIs()
    else if (decision['accept'] === true) await this.#accept()
    else if (typeof decision['endStep'] === 'string') this.#endStep(decision['endStep'])
    else throw workflowInvalid(usage)
    this.#driver.replayer.discard()
  }

  /** Reopens only the step that the status names, so that no effect is repeated unnoticed. */
  #continue(): void {
    const [phase, log, { path }] = [this.#phase, this.#log, this.#self]
    if (phase.kind === 'needs-outcome') throw decisionMissing('resume', path, phase.fault)
    if (!isActive(log.history)) throw workflowEnded('resume', path, log.history.status)
    if (log.history.pause !== undefined) log.record('pauseChanged', undefined)
    if ('step' in phase && phase.step?.blocked !== undefined)
      log.record('stepChanged', reopened(phase.step, this.#self.now()))
  }

  async #supply(result: unknown): Promise<void> {
    const [phase, log] = [this.#phase, this.#log]
    if (phase.kind === 'undo-failing')
      throw new Fault(
        'retry-conflict',
        `Cannot resume "${this.#self.path}" with a result: the undoing of "${phase.step.name}" fails`,
        {
          hint: 'Send { correctedResult } to try again with that result of the step, or { undone: true } once you have undone it by hand.',
        },
      )
    if (phase.kind !== 'needs-outcome') {
      const step = 'step' in phase ? phase.step : undefined
      if (step === undefined)
        throw workflowInvalid(`no step has paused "${this.#self.path}", so it takes no result`)
      return log.record('stepChanged', completedByOperator(step, result))
    }
    const execution = await this.#driver.replayer.replay()
    const step = this.#uncertain(execution)
    const isLasting =
      step === lastingStep(log.history, execution) || effectsInTheWay(log.history, execution).includes(step)
    if (isLasting) this.#continueFrom(step, result)
    else log.record('stepSettled', { key: step.key, hadEffect: true, result })
  }

  /** Takes back the failure or cancellation, because a step that cannot be undone has taken effect. */
  #continueFrom(step: StepRecord, result: unknown): void {
    const [log, { path }] = [this.#log, this.#self]
    const retried = retryOf(log.history, path, this.#self.now())
    if (step.status === 'failed' && !retried.steps.some(({ key }) => key === step.key))
      throw retryConflict(path, `its function has gone on after the failure of "${step.name}"`)
    log.record('retried', retried)
    if (step.status !== 'completed') log.record('stepChanged', completedByOperator(step, result))
  }

  /** For the step that is uncertain, or that the code does not reach. */
  async #forget(): Promise<void> {
    const [phase, log, { replayer }] = [this.#phase, this.#log, this.#driver]
    const execution = await replayer.replay()
    if (phase.kind === 'needs-outcome') {
      // One decision covers all the effects that are known to stay.
      const steps =
        phase.effect === 'done' ? effectsInTheWay(log.history, execution) : [this.#uncertain(execution)]
      for (const { key } of steps) log.record('stepSettled', { key, hadEffect: false })
      return
    }
    const isDiverged = phase.kind === 'needs-fix' && phase.fault.code === 'workflow-diverged'
    const missing = isDiverged ? replayer.missingStep(execution) : undefined
    if (missing === undefined) throw workflowInvalid(`"${this.#self.path}" has no step to forget`)
    log.record('stepForgotten', missing.key)
  }

  #uncertain(execution: Execution): StepRecord {
    const step = uncertainStep(this.#log, execution)
    if (step === undefined) throw workflowInvalid(`"${this.#self.path}" has no step to decide about`)
    return step
  }

  #correct(result: unknown): void {
    const compensation = this.#reopenedCompensation()
    this.#log.record('stepSettled', {
      key: compensation.key.slice(compensationPrefix.length),
      corrected: { result },
    })
    this.#log.record('stepChanged', reopened(compensation, this.#self.now()))
  }

  #markUndone(): void {
    this.#log.record('stepChanged', completedByOperator(this.#reopenedCompensation(), undefined))
  }

  /** The failing compensation, in a run that is active again. */
  #reopenedCompensation(): StepRecord {
    const [phase, log, { path }] = [this.#phase, this.#log, this.#self]
    if (phase.kind !== 'undo-failing' || phase.step.kind !== 'compensation')
      throw workflowInvalid(`"${path}" has no failing compensation of its own`)
    if (phase.progress === 'failed') {
      const retried = retryOf(log.history, path, this.#self.now())
      log.record('retried', { ...retried, steps: retried.steps.filter(({ key }) => key === phase.step.key) })
    }
    invariant(isActive(log.history), 'A compensation was reopened in a run that has ended')
    return phase.step
  }

  #endAsItIs(): void {
    const [phase, log, { path }] = [this.#phase, this.#log, this.#self]
    const { steps, abort, endsCancelled } = log.history
    if (!isActive(log.history))
      throw new Fault('retry-conflict', `Cannot end "${path}": it has ended, and still owes a compensation`, {
        hint: 'Send "retry", or "resume" with { undone: true }, or delete the run to give up.',
      })
    if (!('fault' in phase))
      throw workflowInvalid(`"${path}" waits for no operator, so it can only be cancelled`)
    const running = steps
      .values()
      .find(
        ({ key, status, child }) =>
          status === 'running' && (child !== undefined || this.#driver.steps.isRunning(key)),
      )
    if (running !== undefined)
      throw new Fault('retry-conflict', `Cannot end "${path}": its step "${running.name}" is still running`, {
        hint: 'Wait for that step, or end it first.',
      })
    const { details, ...cause } = abort?.fault ?? phase.fault
    if (abort === undefined) log.record('aborted', { fault: phase.fault, isCancelled: false })
    // A parent must not undo its own steps behind what stays here.
    const fault = { ...cause, details: { ...details, hasLastingStep: true, isEndedByOperator: true } }
    log.record('ended', {
      status: abort?.isCancelled === true || endsCancelled === true ? 'cancelled' : 'failed',
      fault,
    })
  }

  /** A run that sleeps has not paused yet, so this works in any phase. */
  async #accept(): Promise<void> {
    const { alteredAsks } = await this.#driver.replayer.replay()
    for (const { key } of alteredAsks) this.#log.record('stepSettled', { key, isChangeAccepted: true })
  }

  #endStep(name: string): void {
    const { steps } = this.#driver
    const hung = [...this.#log.history.steps.values()].filter(
      (step) => step.name === name && step.target === undefined && steps.isRunning(step.key),
    )
    if (hung.length === 0) throw workflowInvalid(`"${this.#self.path}" has no running step "${name}"`)
    for (const { key, attempts } of hung)
      steps.attemptEnded({ key, context: attempts, fault: stepEnded(name) })
  }
}

function completedByOperator(step: StepRecord, result: unknown): StepRecord {
  return {
    ...step,
    status: 'completed',
    result,
    fault: undefined,
    blocked: undefined,
    dueMs: undefined,
    isByOperator: true,
  }
}
