// One in-memory execution of a workflow function: collects the steps that it requests and delivers their outcomes.
import { checkRetry } from '../retry.ts'
import { durableDelayMsMax } from '../../../runtime/durable/durable-timer.ts'
import { Fault } from '../../../runtime/fault.ts'
import type { Flow, StepContext, StepOptions } from './types.ts'
import type { StepRecord } from './history.ts'

/** Steps, sleeps and waits of one workflow run, and also its stored signals. */
export const workflowStepsMax = 10_000
/** Characters in the name of a workflow step or signal, and in a signal's id. */
export const workflowNameMax = 200

export interface StepRequest extends Pick<StepRecord, 'key' | 'name' | 'kind'> {
  /** Undefined for a sleep or signal. */
  readonly run?: (context: StepContext) => unknown
  readonly options: StepOptions
}

export class Execution {
  /** Every request so far, by key. */
  readonly requests: Map<string, StepRequest> = new Map()
  /** How many finished steps the function has received. */
  delivered = 0
  outcome: { readonly result: unknown } | { readonly error: unknown } | undefined = undefined
  readonly #pending = new Map<StepRequest, PromiseWithResolvers<unknown>>()
  readonly #occurrences = new Map<string, number>()

  constructor(id: string, body: (flow: Flow) => unknown) {
    void this.#run(body, {
      id,
      step: (name, run, options = {}) => this.#request({ kind: 'step', name, run, options }),
      sleep: (name, delayMs) => this.#request({ kind: 'sleep', name, options: { timeoutMs: delayMs } }),
      waitFor: (name, options = {}) => this.#request({ kind: 'signal', name, options }),
    })
  }

  /** Requests that have no outcome yet, in call order. */
  get pending(): StepRequest[] {
    return [...this.#pending.keys()]
  }

  /** Returns false if the function has not requested this step. */
  deliver({ key, result, fault }: StepRecord): boolean {
    const request = this.requests.get(key)
    if (request === undefined) return false
    const resolvers = this.#pending.get(request)
    this.#pending.delete(request)
    this.delivered++
    if (fault === undefined) resolvers?.resolve(result)
    else resolvers?.reject(Fault.from(fault))
    return true
  }

  async #run(body: (flow: Flow) => unknown, flow: Flow): Promise<void> {
    try {
      this.outcome = { result: await body(flow) }
    } catch (error) {
      this.outcome = { error }
    }
  }

  #request<T>(step: Omit<StepRequest, 'key'>): Promise<T> {
    checkStep(step)
    if (this.requests.size >= workflowStepsMax) throw workflowFull('steps')
    const prefix = `${step.kind}:${step.name}`
    const occurrence = (this.#occurrences.get(prefix) ?? 0) + 1
    this.#occurrences.set(prefix, occurrence)
    const request = { ...step, key: `${prefix}:${occurrence}` }
    const resolvers = Promise.withResolvers<unknown>()
    this.requests.set(request.key, request)
    this.#pending.set(request, resolvers)
    // The function may await this step only after it has failed.
    resolvers.promise.catch(() => undefined)
    return resolvers.promise as Promise<T>
  }
}

function checkStep({ kind, name, run, options }: Omit<StepRequest, 'key'>): void {
  checkWorkflowName(`the name of a ${kind}`, name)
  if (kind === 'step' && typeof run !== 'function')
    throw workflowInvalid(`the step "${name}" has no function`)
  checkRetry(name, options.retry)
  checkRetry(name, options.compensationRetry)
  const { timeoutMs } = options
  if (timeoutMs === undefined && kind !== 'sleep') return
  if (typeof timeoutMs === 'number' && timeoutMs >= 0 && timeoutMs <= durableDelayMsMax) return
  throw workflowInvalid(`the time of "${name}" is ${String(timeoutMs)}, not 0 to ${durableDelayMsMax} ms`)
}

export function checkWorkflowName(subject: string, name: unknown): void {
  if (typeof name === 'string' && name !== '' && name.length <= workflowNameMax && name.isWellFormed()) return
  throw workflowInvalid(`${subject} is not a string of 1 to ${workflowNameMax} characters`)
}

export function workflowInvalid(problem: string): Fault {
  return new Fault('workflow-invalid', `Cannot run the workflow: ${problem}`, {
    hint: 'See docs/guides/workflows.md for the arguments and their limits.',
  })
}

export function workflowFull(items: string): Fault {
  return new Fault('workflow-full', `Cannot extend the workflow: it has ${workflowStepsMax} ${items}`, {
    hint: 'Split the work over several runs.',
  })
}
