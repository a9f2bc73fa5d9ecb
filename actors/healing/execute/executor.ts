// The loop stage that runs and undoes approved actions. The start of each is durable before it changes anything.
import { errorText } from '../../shared/values.ts'
import { keyOf, knownProblems, measuredBy, regressions } from '../finding.ts'
import { activeAttempt, endAttempt, updateAttempt } from '../incident.ts'
import { defineStage } from '../stage.ts'
import type { Analysis, Finding } from '../finding.ts'
import type { Attempt, Incident } from '../incident.ts'
import type { Service } from '../service.ts'
import type { Stage } from '../stage.ts'
import type { ActionContext } from './action.ts'

/** How long a healing action may take unless it sets `timeoutMs`. */
const actionTimeoutMsDefault = 60_000

/** How long a pending attempt waits after a start for another app to register its action. */
const actionRegistrationMsMax = 60_000

type Step = 'prepare' | 'run' | 'undo'

export interface StepRequest extends Omit<ActionContext, 'node' | 'signal'> {
  readonly action: string
  readonly step: Step
}

/** Only the result of `prepare` is kept. */
export async function runStep(
  service: Service,
  { action, step, ...context }: StepRequest,
  signal: AbortSignal,
): Promise<unknown> {
  const result = await service.action(action)[step]?.({ ...context, node: service.node, signal })
  const { note } = Object(result) as { note?: unknown }
  if (step === 'run') return typeof note === 'string' ? note.slice(0, 500) : undefined
  return step === 'prepare' && result !== undefined
    ? (JSON.parse(JSON.stringify(result)) as unknown)
    : undefined
}

class Executor implements Stage {
  readonly #service: Service
  readonly #startedMs: number

  constructor(service: Service) {
    this.#service = service
    this.#startedMs = service.app.clock.wall()
  }

  async run(): Promise<void> {
    const { store, running, isLeader, actions } = this.#service
    if (!isLeader && running.size === 0) return
    const { mode, open } = await store.view()
    if (mode === 'off')
      for (const controller of running.values()) controller.abort(new Error('healing was switched off'))
    const { latest } = this.#service
    if (mode === 'off' || !isLeader || latest === undefined) return

    const isExclusive = ({ option }: Attempt): boolean => actions.get(option.action)?.isExclusive === true
    const hasStarted = ({ id, phase }: Attempt): boolean =>
      running.has(id) || !['voting', 'approved'].includes(phase)
    const attempts = open.flatMap((incident) => activeAttempt(incident) ?? [])
    for (const incident of open) {
      const attempt = activeAttempt(incident)
      if (attempt === undefined || running.has(attempt.id)) continue
      if (
        !actions.has(attempt.option.action) &&
        this.#service.app.clock.wall() - this.#startedMs < actionRegistrationMsMax
      )
        continue
      if (attempt.phase === 'approved') {
        const { cause } = incident
        const isWanted = cause.kind === 'request' || (mode === 'auto' && needsRepair(cause, latest, attempts))
        const isBlocked =
          isExclusive(attempt) && attempts.some((other) => isExclusive(other) && hasStarted(other))
        if (!isBlocked && isWanted) this.#launch(incident, attempt)
      } else if (['running', 'undoing'].includes(attempt.phase) && !(await this.#runsElsewhere(attempt))) {
        this.#launch(incident, attempt)
      }
    }
  }

  /** An action stays on its node when the loop moves. An unreachable member throws, so that nothing is assumed. */
  async #runsElsewhere({ id, executor }: Attempt): Promise<boolean> {
    const { members, peers } = this.#service
    return (
      executor !== undefined &&
      members.includes(executor) &&
      (await peers.call<boolean>(executor, 'is-running', id))
    )
  }

  #launch(incident: Incident, attempt: Attempt): void {
    const service = this.#service
    // A shutdown interrupts the running attempts, and the next leader decides whether to resume them.
    if (service.app.signal.aborted) return
    const controller = new AbortController()
    const execution = new Execution(
      service,
      incident,
      AbortSignal.any([controller.signal, service.app.signal]),
    )
    service.running.set(attempt.id, controller)
    void (attempt.phase === 'undoing' ? execution.undo() : execution.run())
      .catch((error: unknown) => service.warn('Cannot record the progress of an action', errorText(error)))
      .finally(() => service.running.delete(attempt.id))
  }
}

export const executor = defineStage('executor', (service) => new Executor(service))

/** A failure that began during an upgrade is left to its rollback, because a repair could hide it. */
function needsRepair(cause: Finding, analysis: Analysis, active: readonly Attempt[]): boolean {
  const isSame = (finding: Finding): boolean => keyOf(finding) === keyOf(cause)
  const baseline = active.find(({ option }) => option.action === 'upgrade')?.baseline
  return (
    analysis.findings.some(isSame) &&
    (baseline === undefined || !regressions(analysis, baseline.keys).some(isSame))
  )
}

/** One phase of one attempt. The store rejects its writes if another node has taken the attempt over. */
class Execution {
  readonly #service: Service
  readonly #signal: AbortSignal
  readonly #isResumed: boolean
  #incident: Incident

  constructor(service: Service, incident: Incident, signal: AbortSignal) {
    this.#service = service
    this.#incident = incident
    this.#signal = signal
    this.#isResumed = this.#attempt.executor !== undefined
  }

  get #attempt(): Attempt {
    return this.#incident.attempts.at(-1) as Attempt
  }

  get #mayRun(): boolean {
    return !this.#isResumed || this.#service.actions.get(this.#attempt.option.action)?.isIdempotent === true
  }

  async run(): Promise<void> {
    const { option, executor: previous } = this.#attempt
    const { name } = this.#service.node
    if (!this.#mayRun)
      return this.#record(
        { phase: 'verifying' },
        'interrupted',
        `The action was interrupted on ${previous} and is not repeated`,
      )
    if (this.#isResumed) await this.#record({ executor: name }, 'resumed', `Resumed on ${name}`)
    else {
      const { value: before, error } = await this.#step('prepare')
      if (error !== undefined) return this.#fail(error, false)
      const change = {
        phase: 'running',
        executor: name,
        before,
        baseline: await this.#baseline(),
        atMs: this.#service.app.clock.wall(),
      } as const
      await this.#record(change, 'started', option.title)
    }
    const { value, error } = await this.#step('run')
    if (error !== undefined)
      return this.#fail(error, this.#service.actions.get(option.action)?.undo !== undefined)
    const text = typeof value === 'string' ? value : 'The action has completed'
    await this.#record({ phase: 'verifying' }, 'applied', text)
  }

  async undo(): Promise<void> {
    if (!this.#mayRun)
      return this.#record({ phase: 'done' }, 'undo-failed', 'Undoing was interrupted and is not repeated')
    await this.#record({ executor: this.#service.node.name }, 'undoing', this.#attempt.option.title)
    const { error } = await this.#step('undo')
    await this.#record(
      { phase: 'done' },
      error === undefined ? 'undone' : 'undo-failed',
      error ?? 'The action is undone',
    )
  }

  async #baseline(): Promise<NonNullable<Attempt['baseline']>> {
    const { cause } = this.#incident
    const { latest, store } = this.#service
    const { value, throughput = 0 } = latest?.findings.find((one) => keyOf(one) === keyOf(cause)) ?? cause
    const subject = measuredBy(cause)
    const successRate = subject === undefined ? undefined : (latest?.successRates?.get(subject) ?? 0)
    return { value, throughput, successRate, keys: knownProblems(latest, (await store.view()).open) }
  }

  async #step(step: Step): Promise<{ value?: unknown; error?: string }> {
    const service = this.#service
    const { id, option, before } = this.#attempt
    const finding = this.#incident.cause
    const request = {
      action: option.action,
      step,
      id,
      args: option.args,
      before,
      finding,
      isResumed: this.#isResumed,
    }
    try {
      const { isLocal = false, timeoutMs = actionTimeoutMsDefault } = service.action(option.action)
      const value = await service.app.clock.withTimeout(
        timeoutMs,
        (signal) =>
          isLocal
            ? service.peers.run(finding.node, 'step', request, signal)
            : runStep(service, request, signal),
        this.#signal,
      )
      return { value }
    } catch (error) {
      // A shutdown is an interruption, which the next leader resumes, and not a failure.
      service.app.signal.throwIfAborted()
      return { error: errorText(error) }
    }
  }

  async #record(change: Partial<Attempt>, event: string, text: string): Promise<void> {
    this.#incident = await this.#service.store.save(
      updateAttempt(this.#incident, change, { atMs: this.#service.app.clock.wall(), event, text }),
    )
  }

  async #fail(text: string, shouldUndo: boolean): Promise<void> {
    await this.#service.store.save(
      endAttempt(this.#incident, 'failed', { atMs: this.#service.app.clock.wall(), text }, shouldUndo),
    )
  }
}
