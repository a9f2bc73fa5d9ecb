// One in-memory execution of a workflow function: collects the steps that it requests and delivers their outcomes.
import { transactStep } from '../steps/step-transact.ts'
import { hasCompensation } from '../steps/step-request.ts'
import { copyData } from '../../../../runtime/base/copy-data.ts'
import { askStep } from '../steps/step-ask.ts'
import { asOwner, contextOwner } from '../../../../runtime/cell/context.ts'
import { durableDelayMsMax } from '../../../../runtime/durable/timers/durable-timer.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { checkRetry } from '../../patterns/retry.ts'
import { childStep } from '../children/child.ts'
import { checkWorkflowName, workflowFull, workflowInvalid, workflowStepsMax } from '../faults.ts'
import { checkQueued } from '../tickets.ts'
import { watchRaces } from './races.ts'
import { failureObservers, stepObservers } from '../steps/step-failpoint.ts'
import { rulesOf } from '../history/rules.ts'
import type { StepRequest } from '../steps/step-request.ts'
import type { Owner } from '../../../../runtime/cell/context.ts'
import type { History, StepRecord } from '../history/history.ts'
import type { Flow } from '../types.ts'

/** Signal names in one `waitForAny`. */
export const workflowSignalNamesMax = 32

interface Pending extends PromiseWithResolvers<unknown> {
  /** How many outcomes the function had received when it made the request. */
  readonly turn: number
}

export class Execution {
  /** Every request so far, by key. */
  readonly requests: Map<string, StepRequest> = new Map()
  /** The same requests, in call order. */
  readonly inOrder: StepRequest[] = []
  /** The answers of `patched`, by name. */
  readonly patches: Map<string, boolean> = new Map()
  /** How many finished steps the function has received. */
  delivered = 0
  /** The steps with a compensation that ended only after the function had returned without them. */
  readonly abandoned: Set<string> = new Set()
  /** Counts the entrants that were fulfilled after their race had ended. */
  lateEntrants = 0
  /** With `continues`, the result is the next input. */
  outcome: { readonly result: unknown; readonly continues?: true } | { readonly error: unknown } | undefined =
    undefined
  readonly #history: History
  readonly #pending = new Map<StepRequest, Pending>()
  readonly #turns = new Map<string, number>()
  readonly #occurrences = new Map<string, number>()
  /** The turns that started a race which has ended. */
  readonly #racedTurns = new Set<number>()
  /** The turn in which the function returned. */
  #lastTurn = Infinity
  /** Undefined where an earlier version of Troupe has recorded no time. */
  #nowMs: number | undefined
  readonly #senders = new Map<string, string | undefined>()
  /** Finished asks whose outcome went to a call with another payload, unless an operator has accepted that. */
  readonly alteredAsks: StepRecord[] = []
  /** Completed asks whose result went to a call with another payload. */
  readonly #changedAsks: StepRecord[] = []

  /** @param parent receives the rejections that the function has not awaited yet */
  constructor(history: History, parent: Owner, body: (flow: Flow) => unknown) {
    this.#history = history
    this.#nowMs = history.generation === undefined ? history.startedMs : history.continuedMs
    const owner = { ...parent, isReplayed: true }
    watchRaces(owner, () => {
      const turn = this.delivered
      return { ended: () => void this.#racedTurns.add(turn), loserFulfilled: () => void this.lateEntrants++ }
    })
    const flow: Flow = {
      id: history.id,
      tenant: parent.tenant ?? '',
      caller: history.metadata?.['caller'],
      step: (name, run, options = {}) =>
        this.#request({
          kind: 'step',
          name,
          run: typeof run === 'function' ? (context) => run(context) : run,
          options,
        }),
      sleep: (name, delayMs) => this.#request({ kind: 'sleep', name, options: { timeoutMs: delayMs } }),
      sleepUntil: (name, time) =>
        this.#request({ kind: 'sleep', name, untilMs: timeOf(name, time), options: { timeoutMs: 0 } }),
      now: () => this.#now(),
      uuid: (name = '') => this.#uuid(name),
      senderOf: (signal) => this.#senders.get(signal),
      waitFor: (name, options = {}) => this.#request({ kind: 'signal', name, options }),
      waitForAny: (names, options = {}) => this.#request({ kind: 'signal', ...waitOf(names), options }),
      child: (workflow, key, ...[input, options]) =>
        this.#request(childStep({ workflow, key, input: copyData(input), given: input }, options)),
      ask: (entity, key, message, ...rest: unknown[]) =>
        this.#request(askStep([entity, key, message, copyData(rest[0])], rest[1] as never)),
      transact: (name, entities, run, options) => this.#request(transactStep(name, entities, run, options)),
      patched: (name) => this.#patched(name),
      continueAsNew: (input) => new Promise(() => this.#end({ result: copyData(input), continues: true })),
    }
    void asOwner(owner, () => this.#run(body, flow))
  }

  /** Requests that have no outcome yet, in call order. */
  get pending(): StepRequest[] {
    return [...this.#pending.keys()]
  }

  /** The pending waits for a signal in call order, except that those which have probably lost a race come last. */
  get waits(): StepRequest[] {
    const [fresh, raced]: [StepRequest[], StepRequest[]] = [[], []]
    for (const [request, { turn }] of this.#pending)
      if (request.kind === 'signal') (this.#racedTurns.has(turn) ? raced : fresh).push(request)
    return [...fresh, ...raced]
  }

  /** The steps that the function requested as it returned, or afterwards, outside any race. */
  get unstarted(): StepRequest[] {
    const isLate = ({ turn }: Pending): boolean => turn >= this.#lastTurn && !this.#racedTurns.has(turn)
    return [...this.#pending].flatMap(([request, pending]) =>
      request.kind === 'step' && isLate(pending) ? request : [],
    )
  }

  /**
   * A payload may change between releases. But if another call now has the old payload, the code has moved that ask, and
   * would repeat it or give it another's result.
   */
  get movedAsk(): StepRecord | undefined {
    if (this.#changedAsks.length === 0) return undefined
    const { steps } = this.#history
    const isMatched = ({ key, digest }: StepRequest): boolean =>
      steps.has(key) && (steps.get(key)?.digest ?? digest) === digest
    const unmatched = new Set(this.inOrder.filter((request) => !isMatched(request)).map(askOf))
    return this.#changedAsks.find((done) => unmatched.has(askOf(done)))
  }

  /** How many outcomes the function had received when it made this request. */
  turnOf(key: string): number {
    return this.#turns.get(key) ?? 0
  }

  /** The call that a record belongs to, if the function has made it. */
  requestOf({ key, target }: StepRecord): StepRequest | undefined {
    const request = this.requests.get(key)
    return target === undefined || target === request?.target ? request : undefined
  }

  /** Returns false if the function has not requested this step. */
  deliver(step: StepRecord): boolean {
    const { result, fault } = step
    const request = this.requestOf(step)
    if (request === undefined) return false
    const resolvers = this.#pending.get(request)
    const hasReturned = this.outcome !== undefined && 'result' in this.outcome
    const isAbandoned =
      hasReturned && hasCompensation(request) && request.isChild !== true && !this.unstarted.includes(request)
    this.#pending.delete(request)
    if (fault === undefined) request.completed?.()
    this.delivered++
    if (fault === undefined && (step.digest ?? request.digest) !== request.digest)
      this.#changedAsks.push(step)
    if (request.isAsk === true && step.digest !== request.digest && step.isChangeAccepted !== true)
      this.alteredAsks.push(step)
    this.#nowMs = step.atMs === undefined ? undefined : Math.max(step.atMs, this.#nowMs ?? 0)
    if (step.kind === 'signal' && fault === undefined)
      this.#senders.set(step.signal ?? step.name, step.caller)
    if (isAbandoned) this.abandoned.add(step.key)
    else if (fault === undefined) resolvers?.resolve(result)
    else resolvers?.reject(Fault.from(fault))
    return true
  }

  async #run(body: (flow: Flow) => unknown, flow: Flow): Promise<void> {
    try {
      this.#end({ result: await body(flow) })
    } catch (error) {
      for (const observe of failureObservers) observe(error)
      this.#end({ error })
    }
  }

  #end(outcome: Execution['outcome']): void {
    this.outcome ??= outcome
    this.#lastTurn = Math.min(this.#lastTurn, this.delivered)
  }

  #request<T>(step: Omit<StepRequest, 'key'>): Promise<T> {
    contextOwner()?.usedFlow?.(`the ${step.kind} "${step.name}"`)
    checkStep(step)
    if (this.requests.size >= workflowStepsMax) throw workflowFull('steps')
    const prefix =
      step.anyOf === undefined ? `${step.kind}:${step.name}` : `any:${JSON.stringify(step.anyOf)}`
    if ((step.options.timeoutMs ?? 0) < 0 && this.#refusesNegativeDelay(prefix))
      throw workflowInvalid(
        `the time of "${step.name}" is ${step.options.timeoutMs}, not 0 to ${durableDelayMsMax} ms`,
      )
    const request = { ...step, options: copyOptions(step.options), key: this.#nextKey(prefix) }
    const resolvers = Promise.withResolvers<unknown>()
    this.requests.set(request.key, request)
    this.inOrder.push(request)
    this.#turns.set(request.key, this.delivered)
    for (const observe of stepObservers) observe(request)
    this.#pending.set(request, { ...resolvers, turn: this.delivered })
    // The function may await this step only after it has failed.
    resolvers.promise.catch(() => undefined)
    return resolvers.promise as Promise<T>
  }

  /** The refusal is not recorded, so a run that has caught it must meet it again in a replay. */
  #refusesNegativeDelay(prefix: string): boolean {
    const { steps } = this.#history
    if (!rulesOf(this.#history).mayRefuseDelays) return false
    if (steps.has(`${prefix}:${(this.#occurrences.get(prefix) ?? 0) + 1}`)) return false
    return !this.#isAtEnd
  }

  #nextKey(prefix: string): string {
    const occurrence = (this.#occurrences.get(prefix) ?? 0) + 1
    this.#occurrences.set(prefix, occurrence)
    return `${prefix}:${occurrence}`
  }

  #now(): number {
    if (this.#nowMs !== undefined) return this.#nowMs
    // Unlike a Fault, this pauses the run.
    throw new TypeError(
      'flow.now has no time here, because an earlier version of Troupe recorded none. Guard the call with flow.patched.',
    )
  }

  #uuid(name: string): string {
    // A replay skips the step, so counting this call would change the ids after it.
    if (contextOwner()?.usedFlow !== undefined)
      throw new TypeError(
        'flow.uuid was called inside a step. Call it before the step, or use the idempotencyKey of the step.',
      )
    const hex = process
      .getBuiltinModule('node:crypto')
      .hash('sha256', `${this.#history.runId} ${this.#nextKey(`uuid:${name}`)}`)
    return hex.replace(/^(.{8})(.{4})(.{3})(.{3})(.{12}).*/, '$1-$2-4$3-8$4-$5')
  }

  /** Whether the function has made all the calls that its history has. */
  get #isAtEnd(): boolean {
    const { finished, steps, abort } = this.#history
    return (
      abort === undefined &&
      this.delivered >= finished.length &&
      steps.keys().every((key) => this.requests.has(key))
    )
  }

  /** A run takes the new path unless its history already goes past this point without the patch. */
  #patched(name: string): boolean {
    checkWorkflowName('the name of a patch', name)
    const { patches } = this.#history
    const isPatched = this.patches.get(name) ?? (patches?.has(name) === true || this.#isAtEnd)
    this.patches.set(name, isPatched)
    return isPatched
  }
}

function askOf({ name, target, digest }: Pick<StepRecord, 'name' | 'target' | 'digest'>): string {
  return JSON.stringify([name, target, digest])
}

/** A step begins after the function has gone on, and may have changed the object. Queues and functions are not copied. */
function copyOptions(options: StepRequest['options']): StepRequest['options'] {
  if (Object.getPrototypeOf(options) !== Object.prototype) return options
  const { retry, compensationRetry } = options
  return {
    ...options,
    ...(retry && { retry: copyData(retry) }),
    ...(compensationRetry && { compensationRetry: copyData(compensationRetry) }),
  }
}

function timeOf(name: string, time: unknown): number {
  const ms = time instanceof Date ? time.getTime() : time
  if (typeof ms === 'number' && Number.isFinite(ms)) return ms
  // Unlike a Fault, this pauses the run.
  throw new TypeError(
    `The time of the sleep "${name}" is ${String(time)}, not a Date or milliseconds since 1970`,
  )
}

function waitOf(names: readonly string[]): Pick<StepRequest, 'name' | 'anyOf'> {
  const list: unknown = names
  if (!Array.isArray(list) || names.length === 0 || names.length > workflowSignalNamesMax)
    throw workflowInvalid(`waitForAny needs a list of 1 to ${workflowSignalNamesMax} names`)
  return { name: names.join(' | '), anyOf: [...names] }
}

function checkStep({ kind, name, run, options, anyOf = [name] }: Omit<StepRequest, 'key'>): void {
  for (const one of anyOf) checkWorkflowName(`the name of a ${kind}`, one)
  if (kind === 'step' && typeof run !== 'function')
    throw workflowInvalid(`the step "${name}" has no function`)
  if (options.isRefusal !== undefined && typeof options.isRefusal !== 'function')
    throw workflowInvalid(`isRefusal of "${name}" is not a function`)
  checkQueued(name, options)
  checkRetry(name, options.retry)
  checkRetry(name, options.compensationRetry)
  const { timeoutMs } = options
  if (timeoutMs === undefined && kind !== 'sleep') return
  // A wait until a date is computed again in a replay, when that date may have passed.
  if (typeof timeoutMs === 'number' && (timeoutMs >= 0 || kind !== 'step') && timeoutMs <= durableDelayMsMax)
    return
  throw workflowInvalid(
    `the time of "${name}" is ${String(timeoutMs)}, not 0 to ${durableDelayMsMax} ms`,
    timeoutMs === undefined || Number.isNaN(timeoutMs),
  )
}
