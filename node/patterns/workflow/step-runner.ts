// Runs the individual steps of a workflow: attempts, retries, timeouts, sleeps and signals.
import { Fault } from '../../../runtime/fault.ts'
import { invariant } from '../../../runtime/invariant.ts'
import { isOpen } from './history.ts'
import { localRef } from '../../../runtime/messaging/ref.ts'
import { retryDelayMs } from '../retry.ts'
import { workflowInvalid } from './execution.ts'
import type { StepContext } from './types.ts'
import type { StepRecord, WorkflowSelf } from './history.ts'
import type { StepRequest } from './execution.ts'

/** Serialized size of a workflow's input or result, a step's result or a signal. */
export const workflowValueBytesMax = 1_048_576

/** The message from a step's task; `context` is the attempt. */
export interface AttemptResult {
  readonly key: string
  readonly context: number
  readonly value?: unknown
  readonly fault?: Fault
}

/** Copies a value through the journal's codec, so that a first execution sees what a replay will see. */
export function storedCopy<T>(self: WorkflowSelf, value: T): T {
  const codec = localRef(self.ref).host.durability?.codec
  invariant(codec !== undefined, 'A workflow runs without a journal')
  const bytes = codec.encode({ events: [['value', value, 1]] }, `record a value of "${self.path}"`)
  if (bytes.byteLength > workflowValueBytesMax)
    throw workflowInvalid(`a value takes ${bytes.byteLength} bytes, more than ${workflowValueBytesMax}`)
  return codec.decode(bytes.slice()).events?.[0]?.[1] as T
}

export class StepRunner {
  readonly #self: WorkflowSelf
  /** Attempts that this incarnation has started, by step key. */
  readonly #running = new Map<string, AbortController>()
  /** Outcomes that are not recorded yet. */
  readonly #results = new Map<string, AttemptResult>()

  constructor(self: WorkflowSelf) {
    this.#self = self
  }

  attemptEnded(result: AttemptResult): void {
    if (this.#self.state.steps.get(result.key)?.attempts !== result.context) return
    this.#running.delete(result.key)
    if (result.fault?.code !== 'task-interrupted') this.#results.set(result.key, result)
  }

  /** Asks the running attempts to stop; their outcomes are still recorded. */
  abort(reason: Fault): void {
    for (const controller of this.#running.values()) controller.abort(reason)
  }

  cancelAll(): void {
    for (const key of this.#running.keys()) this.#self.cancel(key)
    this.#running.clear()
  }

  /** Records a step's next transition, and returns whether there was one. */
  async advance(request: StepRequest): Promise<boolean> {
    const self = this.#self
    const { key, run } = request
    const current = self.state.steps.get(key)
    if (current !== undefined && !isOpen(current)) return false
    const next = run === undefined ? this.#nextOfWait(request, current) : this.#nextOfAction(request, current)
    if (next === undefined) return false
    await self.persist('stepChanged', next)
    this.#results.delete(key)
    if (this.#running.delete(key)) self.cancel(key)
    if (run !== undefined && next.status === 'running') this.#start(next, run)
    return true
  }

  #nextOfWait(request: StepRequest, current: StepRecord | undefined): StepRecord | undefined {
    const { key, name, kind } = request
    const step = { key, name, kind, attempts: 0 }
    const signal = kind === 'signal' ? this.#self.state.signals.find((one) => one.name === name) : undefined
    if (signal !== undefined) return { ...step, status: 'completed', result: signal.payload }
    if (current === undefined) return { ...step, status: 'waiting', dueMs: this.#deadline(request) }
    if (!this.#isDue(current)) return undefined
    if (kind === 'sleep') return { ...step, status: 'completed' }
    const fault = new Fault(
      'signal-timeout',
      `Signal "${name}" did not reach "${this.#self.path}" within ${request.options.timeoutMs} ms`,
      {
        hint: 'Catch this fault in the workflow, or raise timeoutMs.',
      },
    )
    return { ...step, status: 'failed', fault: fault.toJSON() }
  }

  #nextOfAction(request: StepRequest, current: StepRecord | undefined): StepRecord | undefined {
    const { key, name, kind } = request
    const step: StepRecord = { key, name, kind, status: 'running', attempts: current?.attempts ?? 0 }
    const result = this.#results.get(key)
    if (current?.status === 'waiting' && !this.#isDue(current)) return undefined
    if (current?.status === 'running') {
      if (result?.fault !== undefined) return this.#failed(request, step, result.fault)
      if (result !== undefined) return this.#completed(step, result.value)
      if (this.#running.has(key))
        return this.#isDue(current) ? this.#failed(request, step, stepTimeout(request)) : undefined
    }
    // The step is new, is due for a retry, or was interrupted by a crash or move.
    return { ...step, attempts: step.attempts + 1, dueMs: this.#deadline(request) }
  }

  #completed(step: StepRecord, value: unknown): StepRecord {
    try {
      return { ...step, status: 'completed', result: storedCopy(this.#self, value) }
    } catch (error) {
      // A retry would repeat the effect and fail in the same way.
      return { ...step, status: 'failed', fault: stepFault(error, step.name).toJSON() }
    }
  }

  #failed({ options }: StepRequest, step: StepRecord, fault: Fault): StepRecord {
    const self = this.#self
    const mayRetry = step.kind === 'compensation' || self.state.abort === undefined
    const delayMs = mayRetry ? retryDelayMs(options.retry, step.attempts, fault) : undefined
    if (delayMs === undefined) return { ...step, status: 'failed', fault: fault.toJSON() }
    return { ...step, status: 'waiting', dueMs: self.now() + delayMs, fault: fault.toJSON() }
  }

  #start({ key, name, attempts }: StepRecord, run: (context: StepContext) => unknown): void {
    const self = this.#self
    const controller = new AbortController()
    const context = {
      idempotencyKey: process
        .getBuiltinModule('node:crypto')
        .hash('sha256', `${self.path} ${self.state.runId} ${key}`, 'base64url'),
      attempt: attempts,
      node: self.node,
      log: self.log,
      entity: self.entity.bind(self),
      lookup: self.lookup.bind(self),
    }
    const attempt = async (signal: AbortSignal): Promise<unknown> => {
      try {
        return await run({ ...context, signal: AbortSignal.any([signal, controller.signal]) })
      } catch (error) {
        throw stepFault(error, name)
      }
    }
    self.task(attempt, { key, done: 'attemptEnded', failed: 'attemptEnded', context: attempts })
    this.#running.set(key, controller)
  }

  #deadline({ options }: StepRequest): number | undefined {
    return options.timeoutMs === undefined ? undefined : this.#self.now() + options.timeoutMs
  }

  #isDue({ dueMs = Infinity }: StepRecord): boolean {
    return dueMs <= this.#self.now()
  }
}

function stepFault(error: unknown, name: string): Fault {
  return Fault.wrap(error, 'step-failed', `Cannot finish the step "${name}"`)
}

function stepTimeout({ name, options }: StepRequest): Fault {
  return new Fault('step-timeout', `Step "${name}" timed out after ${options.timeoutMs} ms`, {
    hint: 'Raise timeoutMs, and make the step idempotent.',
    outcome: 'unknown',
  })
}
