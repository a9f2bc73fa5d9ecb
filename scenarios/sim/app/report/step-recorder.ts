// Records the attempts of workflow steps, and how each run has ended. Like the message recorder, it only observes.
import { contextOwner } from '../../../../runtime/cell/context.ts'
import {
  attemptObserver,
  failureObservers,
  stepObservers,
} from '../../../../node/features/workflows/steps/step-failpoint.ts'
import { hasCompensation } from '../../../../node/features/workflows/steps/step-request.ts'
import { brief } from '../timeline.ts'
import { CallSite } from './call-site.ts'
import { messageOf } from './recording.ts'
import type { Owner } from '../../../../runtime/cell/context.ts'
import type { History } from '../../../../node/features/workflows/history/history.ts'
import type { StepRequest } from '../../../../node/features/workflows/steps/step-request.ts'
import type { Attempt, Failed, Moment, Recording, Run } from './recording.ts'

interface Call {
  readonly site: CallSite
  readonly canUndo: boolean
  readonly needsCompensation: boolean
  readonly child: string | undefined
}

export class StepRecorder implements Disposable {
  readonly #attempts: Attempt[] = []
  readonly #byOwner = new WeakMap<Owner, Attempt>()
  /** By run and key. An attempt starts later than the call of `flow`, from a stack without the workflow. */
  readonly #calls = new Map<string, Call>()
  readonly #throws = new Map<string | undefined, CallSite>()
  readonly #runs = new Map<string, { readonly moment: Moment; readonly history: History }>()

  readonly #noteCall = (request: StepRequest): void => {
    const step = `${contextOwner()?.path} ${request.key}`
    if (!this.#calls.has(step))
      this.#calls.set(step, {
        site: new CallSite(),
        canUndo: hasCompensation(request),
        needsCompensation: request.options.needsCompensation !== false,
        child: request.isChild === true ? request.target : undefined,
      })
  }

  readonly #noteThrow = (error: unknown): void => {
    if (error instanceof Error) this.#throws.set(contextOwner()?.path, new CallSite(error))
  }

  constructor(now: () => Moment) {
    stepObservers.add(this.#noteCall)
    failureObservers.add(this.#noteThrow)
    attemptObserver.begins = (run, { key, name, kind, isChild = false }) => {
      const attempt: Attempt = {
        ...now(),
        run,
        step: key.replace(/^compensation:/, ''),
        name,
        isCompensation: kind === 'compensation',
        isChild,
        place: undefined,
        outcome: 'running',
        error: '',
      }
      this.#attempts.push(attempt)
      const owner = contextOwner()
      if (owner !== undefined) this.#byOwner.set(owner, attempt)
      return (outcome, error) => void Object.assign(attempt, now(), { outcome, error: brief(error) })
    }
  }

  /** The attempt to which the calling code belongs. */
  get current(): Attempt | undefined {
    const owner = contextOwner()
    return owner && this.#byOwner.get(owner)
  }

  /** Call before each message of a run. The last one that finds it active has ended it. */
  noteRun(path: string, history: History, moment: Moment): void {
    const endedAt = hasEnded(history) ? this.#runs.get(path)?.moment : undefined
    this.#runs.set(path, { moment: endedAt ?? moment, history })
  }

  /** Call after the run. */
  read(): Pick<Recording, 'attempts' | 'runs'> {
    const placeOf = (run: string, step: string): string | undefined =>
      this.#calls.get(`${run} ${step.replace(/^compensation:/, '')}`)?.site.line()
    for (const one of this.#attempts) one.place = placeOf(one.run, one.step)
    const runs = Array.from(this.#runs, ([path, { moment, history }]): Run => ({
      ...moment,
      path,
      status: history.status,
      ...failureOf(history),
      input: history.generation === undefined ? messageOf(path, 'start', history.input) : undefined,
      signals: history.signals.map(({ name }) => name),
      thrownAt: this.#throws.get(path)?.line(),
      divergence: history.divergence,
      steps: Array.from(history.steps.values(), (step) => {
        const { key, name, kind, status } = step
        const { canUndo = false, needsCompensation = true, child } = this.#calls.get(`${path} ${key}`) ?? {}
        const place = placeOf(path, key)
        return {
          key,
          name,
          kind,
          status,
          ...failureOf(step),
          place,
          canUndo,
          needsCompensation,
          isChild: child !== undefined,
          child: step.child ?? child,
        }
      }),
    }))
    return { attempts: this.#attempts, runs: runs.filter(({ status }) => status !== 'new') }
  }

  [Symbol.dispose](): void {
    stepObservers.delete(this.#noteCall)
    failureObservers.delete(this.#noteThrow)
    attemptObserver.begins = undefined
  }
}

function failureOf({ fault }: { readonly fault?: History['fault'] }): Failed {
  return { faultCode: fault?.code, reason: fault?.message, hint: fault?.hint }
}

function hasEnded({ status }: History): boolean {
  return !['new', 'running', 'compensating'].includes(status)
}
