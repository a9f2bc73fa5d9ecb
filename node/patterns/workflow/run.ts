// Drives one workflow run: replays its history, advances its steps, and compensates after a failure.
import { checkWorkflowName, Execution, workflowFull, workflowStepsMax } from './execution.ts'
import { Fault } from '../../../runtime/fault.ts'
import { hasEnded, isActive, isOpen } from './history.ts'
import { localRef } from '../../../runtime/messaging/ref.ts'
import { randomId } from '../../../runtime/messaging/outgoing-call.ts'
import { StepRunner, storedCopy } from './step-runner.ts'
import type { AttemptResult } from './step-runner.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { Flow, WorkflowSignal, WorkflowStatus } from './types.ts'
import type { StepRecord, WorkflowSelf } from './history.ts'
import type { StepRequest } from './execution.ts'

/** While a workflow step runs, a durable timer with this delay reactivates the run after a crash. */
export const workflowResumeMsMax = 5_000
/** Callers that can wait for the end of one workflow run; the oldest times out. */
export const workflowWaitersMax = 1_000
/** How often a run that does not match its code tries again, in case the code was fixed. */
const divergedRetryMs = 60_000

export type WorkflowBody = (flow: Flow, input: unknown) => unknown

/** Belongs to one incarnation. Its methods run in the actor's handlers, so they never overlap. */
export class WorkflowRun {
  readonly #self: WorkflowSelf
  readonly #body: WorkflowBody
  readonly #steps: StepRunner
  readonly #waiters: string[] = []
  #execution: Execution | undefined = undefined
  /** The execution has requested every step of the history. */
  #isReplayed = false
  #diverged: Fault | undefined = undefined

  constructor(self: WorkflowSelf, body: WorkflowBody) {
    this.#self = self
    this.#body = body
    this.#steps = new StepRunner(self)
  }

  get status(): WorkflowStatus {
    const { state } = this.#self
    const steps = Array.from(state.steps.values(), ({ name, kind, status, attempts, dueMs, fault }) => ({
      name,
      kind,
      status,
      attempts,
      dueMs,
      fault,
    }))
    return {
      status: state.status,
      result: storedCopy(this.#self, state.result),
      fault: isActive(state) ? (state.divergence ?? state.fault) : state.fault,
      steps,
    }
  }

  async start(input: unknown): Promise<WorkflowStatus> {
    const self = this.#self
    if (self.state.status !== 'new') return this.status
    const started = { input: storedCopy(self, input), runId: randomId(localRef(self.ref).host.random) }
    await this.advance(() => self.persist('started', started))
    return this.status
  }

  async signal(signal: WorkflowSignal): Promise<WorkflowStatus> {
    const self = this.#self
    const { state } = self
    const { name, payload, id } = Object(signal) as WorkflowSignal
    checkWorkflowName('the name of a signal', name)
    if (id !== undefined) checkWorkflowName('the id of a signal', id)
    if (id !== undefined && state.signalIds.has(id)) return this.status
    if (hasEnded(state) || state.abort !== undefined) {
      throw new Fault('workflow-ended', `Cannot signal "${self.path}": its status is ${state.status}`, {
        hint: 'Start a new run under another key.',
      })
    }
    if (Math.max(state.signals.length, state.signalIds.size) >= workflowStepsMax)
      throw workflowFull('signals')
    const stored = storedCopy(self, { name, payload, id })
    await this.advance(() => self.persist('signalled', stored))
    return this.status
  }

  async cancel(reason: unknown): Promise<WorkflowStatus> {
    const self = this.#self
    const suffix = typeof reason === 'string' ? `: ${reason}` : ''
    const fault = new Fault('workflow-cancelled', `Workflow "${self.path}" was cancelled${suffix}`, {
      hint: 'Start a new run under another key.',
    })
    if (self.state.status === 'new')
      await this.advance(() => self.persist('ended', { status: 'cancelled', fault: fault.toJSON() }))
    else if (self.state.status === 'running') {
      await this.advance(async () => {
        await self.persist('aborted', { fault: fault.toJSON(), isCancelled: true })
        this.#steps.abort(fault)
      })
    }
    return this.status
  }

  /** Returns the final status, or defers the reply until there is one. */
  ended(): unknown {
    if (hasEnded(this.#self.state)) return this.status
    const id = this.#self.defer()
    if (this.#waiters.push(id) > workflowWaitersMax) this.#waiters.shift()
    return id
  }

  attemptEnded(result: AttemptResult): Promise<void> {
    this.#steps.attemptEnded(result)
    return this.advance()
  }

  /** Makes all possible progress, after recording an optional change. */
  async advance(record?: () => Promise<void>): Promise<void> {
    const self = this.#self
    // This timer commits with the first event, so no crash leaves an active run without one.
    self.after(workflowResumeMsMax, 'advance', undefined, { durable: true })
    await record?.()
    while (isActive(self.state) && (await this.#transition()));
    if (this.#diverged?.message !== self.state.divergence?.message)
      await self.persist('divergenceChanged', this.#diverged?.toJSON())
    const delayMs = this.#nextDelayMs()
    if (delayMs === Infinity) self.cancel('advance')
    else if (delayMs !== workflowResumeMsMax) self.after(delayMs, 'advance', undefined, { durable: true })
    if (!hasEnded(self.state)) return
    this.#steps.cancelAll()
    this.#execution = undefined
    for (const id of this.#waiters.splice(0)) self.reply(id, this.status)
  }

  /** Returns whether anything changed. */
  async #transition(): Promise<boolean> {
    this.#diverged = undefined
    const execution = await this.#replay()
    if (execution === undefined) return false
    if (this.#self.state.abort !== undefined) return await this.#compensate(execution)
    const { outcome, pending } = execution
    if (outcome !== undefined) {
      await this.#finish(outcome)
      return true
    }
    if (pending.length === 0)
      this.#diverge('its function awaits something other than a step, sleep or signal')
    return await this.#advanceAll(pending)
  }

  /** Delivers outcomes one at a time in recorded order, so that races end the same way in every execution. */
  async #replay(): Promise<Execution | undefined> {
    const self = this.#self
    const { id, input, steps, finished, abort } = self.state
    const { clock } = localRef(self.ref).host
    if (this.#execution === undefined) {
      this.#execution = new Execution(id, (flow) => this.#body(flow, storedCopy(self, input)))
      await drainMicrotasks(clock)
    }
    const execution = this.#execution
    for (const key of finished.slice(execution.delivered, abort?.visible)) {
      const step = steps.get(key) as StepRecord
      if (!execution.deliver({ ...step, result: storedCopy(self, step.result) })) break
      await drainMicrotasks(clock)
    }
    if (this.#isReplayed) return execution
    const missing = steps
      .values()
      .find(({ key, kind }) => kind !== 'compensation' && !execution.requests.has(key))
    this.#isReplayed = missing === undefined
    if (missing === undefined) return execution
    this.#diverge(`its history has the ${missing.kind} "${missing.name}", which the code does not reach`)
    return undefined
  }

  async #advanceAll(requests: readonly StepRequest[]): Promise<boolean> {
    let hasChanged = false
    for (const request of requests) if (await this.#steps.advance(request)) hasChanged = true
    return hasChanged
  }

  async #finish(outcome: NonNullable<Execution['outcome']>): Promise<void> {
    const self = this.#self
    let result: unknown
    try {
      if ('error' in outcome) throw outcome.error
      result = storedCopy(self, outcome.result)
    } catch (error) {
      const fault = Fault.wrap(error, 'workflow-failed', `Cannot finish the workflow "${self.path}"`)
      await self.persist('aborted', { fault: fault.toJSON(), isCancelled: false })
      self.log.warn(`The workflow failed: ${fault.message}`, { code: fault.code })
      return
    }
    await self.persist('ended', { status: 'completed', result })
  }

  async #compensate(execution: Execution): Promise<boolean> {
    const self = this.#self
    const { steps, finished } = self.state
    const running = execution.pending.filter(({ key }) => steps.get(key)?.status === 'running')
    if (running.length > 0) return await this.#advanceAll(running)
    for (const key of finished.toReversed()) {
      const request = compensationOf(self, execution.requests.get(key))
      if (request !== undefined) return await this.#steps.advance(request)
    }
    await this.#finishCompensation()
    return true
  }

  async #finishCompensation(): Promise<void> {
    const self = this.#self
    const { steps, abort, fault } = self.state
    const failed = [...steps.values()].filter(
      ({ kind, status }) => kind === 'compensation' && status === 'failed',
    )
    if (failed.length === 0) {
      await self.persist('ended', { status: abort?.isCancelled === true ? 'cancelled' : 'failed', fault })
      return
    }
    const names = failed.map(({ name }) => `"${name}"`).join(', ')
    const incomplete = new Fault(
      'compensation-failed',
      `Cannot undo ${names} of "${self.path}": every attempt failed`,
      {
        hint: 'Undo these steps manually; the status lists their faults.',
        details: { reason: fault },
      },
    )
    await self.persist('ended', { status: 'failed', fault: incomplete.toJSON() })
    self.log.error(incomplete.message)
  }

  #diverge(problem: string): void {
    this.#diverged = new Fault('workflow-diverged', `Cannot continue "${this.#self.path}": ${problem}`, {
      hint: 'Deploy code that matches the history and has all its effects in steps. The run then continues.',
    })
    this.#self.log.error(this.#diverged.message)
  }

  #nextDelayMs(): number {
    if (this.#diverged !== undefined) return divergedRetryMs
    const nowMs = this.#self.now()
    let delayMs = Infinity
    for (const { status, dueMs = Infinity } of this.#self.state.steps.values().filter(isOpen))
      delayMs = Math.min(delayMs, dueMs - nowMs, status === 'running' ? workflowResumeMsMax : Infinity)
    return Math.max(0, delayMs)
  }
}

/** Undefined if the step needs no compensation, or its compensation has finished. */
function compensationOf(self: WorkflowSelf, request: StepRequest | undefined): StepRequest | undefined {
  if (request?.options.compensate === undefined) return undefined
  const { name, options } = request
  const key = `compensation:${request.key}`
  const step = self.state.steps.get(request.key)
  const compensation = self.state.steps.get(key)
  if (step?.status !== 'completed' || (compensation !== undefined && !isOpen(compensation))) return undefined
  return {
    key,
    name,
    kind: 'compensation',
    async run(context) {
      await options.compensate?.(storedCopy(self, step.result), context)
    },
    options: { ...options, retry: { attemptsMax: 10, ...options.compensationRetry } },
  }
}

/** Lets the workflow function run until it waits again, without starving I/O during a long replay. */
async function drainMicrotasks(clock: Clock): Promise<void> {
  await new Promise<void>((resolve) => clock.later(resolve))
  // A manual clock calls back within a microtask. A tick queued from one runs only when none are left.
  await new Promise<void>((resolve) => process.nextTick(resolve))
}
