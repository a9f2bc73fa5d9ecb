// The loop stage that opens incidents, and carries out the worker's decisions about them.
import { Fault } from 'troupe'
import { errorText } from '../../shared/values.ts'
import { traitsOf } from '../execute/action.ts'
import { isUnder, keyOf } from '../finding.ts'
import { endAttempt, newIncident, updateAttempt } from '../incident.ts'
import { monitor } from '../monitor/monitor.ts'
import { stagePath } from '../service.ts'
import { defineStage } from '../stage.ts'
import { followChoice } from './choice.ts'
import { attachProfile, extendEvidence } from './evidence.ts'
import { rankOptions } from './options.ts'
import { voteOn, withdrawVote } from './votes.ts'
import type { Analysis, Diagnosis, Finding } from '../finding.ts'
import type { Attempt, Incident } from '../incident.ts'
import type { StoreView } from '../knowledge/store.ts'
import type { Service } from '../service.ts'
import type { Stage } from '../stage.ts'
import type { Step } from './next-step.ts'

class Planner implements Stage {
  readonly #service: Service
  /** The incidents whose step waits for the governance app. */
  readonly #consulting = new Set<number>()
  #analysis: Analysis | undefined

  constructor(service: Service) {
    this.#service = service
  }

  async run(nowMs: number): Promise<void> {
    const { store, worker, actions, latest, isLeader } = this.#service
    if (!isLeader || latest === undefined || latest === this.#analysis) return
    this.#analysis = latest
    await this.#tolerate(() => worker.fetchStore())
    // Copied first, because the view may lack what these steps are about to save.
    const consulting = new Set(this.#consulting)
    const view = await store.view()
    if (view.mode === 'off') return
    const analysis = { ...latest, atMs: nowMs }
    const open = [...view.open]
    const unrecorded: Finding[] = []
    for (const diagnosis of analysis.diagnoses)
      await this.#tolerate(async () => {
        if (!(await this.#record(diagnosis, open, analysis))) unrecorded.push(diagnosis.cause)
      })
    this.#service.unrecorded = unrecorded

    if (open.length === 0) return
    const steps = await worker.ref.ask('plan', { open, analysis, actions: traitsOf(actions) })
    for (const [index, incident] of open.entries()) {
      if (consulting.has(incident.id)) continue
      const step = steps[index] as Step
      const advanced = this.#tolerate(() => this.#advance(incident, step, analysis, view))
      if (step.kind === 'follow-vote' || (step.kind === 'save' && step.withdrawn !== undefined))
        void this.#consult(incident.id, advanced)
      else await advanced
    }
  }

  /** Governance runs in the apps' threads, which may be blocked. Only the incident that needs the vote waits for it. */
  async #consult(id: number, advanced: Promise<void>): Promise<void> {
    this.#consulting.add(id)
    await advanced.catch((error: unknown) => this.#service.warn('Cannot follow a vote', errorText(error)))
    this.#consulting.delete(id)
  }

  async #advance(
    incident: Incident,
    step: Step,
    analysis: Analysis,
    view: Required<StoreView>,
  ): Promise<void> {
    const service = this.#service
    const next = await this.#carryOut(incident, step, analysis, view)
    if (next === incident) return
    const isClosed = next.closedMs !== undefined
    await service.store.save(
      isClosed ? { ...next, evidence: await extendEvidence(service, next.cause, next.evidence) } : next,
    )
  }

  /** Adds a diagnosis to `open`, as an incident or as an effect of one. Returns false if the store is full. */
  async #record(diagnosis: Diagnosis, open: Incident[], analysis: Analysis): Promise<boolean> {
    const { store } = this.#service
    const { cause } = diagnosis
    const own = open.find((incident) => keyOf(incident.cause) === keyOf(cause))
    const known = own ?? open.find((incident) => covers(incident, cause, analysis))
    if (known !== undefined) {
      const effects = own === undefined ? [cause.summary, ...diagnosis.effects] : diagnosis.effects
      // A change would take a running attempt from its executor.
      if (effects.length > known.effects.length && ['open', 'voting', 'escalated'].includes(known.status))
        open[open.indexOf(known)] = await store.save({ ...known, effects })
      return true
    }
    // Failures stay in their window after the end of a cause that had its own incident.
    if (cause.failures?.hasEased === true) return true
    const evidence = await extendEvidence(this.#service, cause)
    try {
      const incident = await store.save({ ...newIncident(diagnosis, analysis.atMs), evidence })
      open.push(incident)
      void attachProfile(this.#service, incident)
      return true
    } catch (error) {
      if (Fault.is(error) && error.code === 'incidents-full') return false
      throw error
    }
  }

  async #carryOut(
    incident: Incident,
    step: Step,
    analysis: Analysis,
    view: Required<StoreView>,
  ): Promise<Incident> {
    const { app } = this.#service
    switch (step.kind) {
      case 'wait':
        return incident
      case 'save':
        if (step.withdrawn !== undefined) await withdrawVote(app, step.withdrawn)
        return step.incident
      case 'follow-vote':
        return this.#followVote(incident, step.attempt, analysis.atMs)
      case 'relearn': {
        const { node, series = '' } = step.diagnosis.cause
        app.node.lookup(monitor, stagePath(node, 'monitor')).tell('relearn', series)
        return incident
      }
      case 'repair':
        return this.#repair(incident, step.diagnosis, analysis, view)
    }
  }

  /** The options are listed on the main thread, because apps register their actions there. */
  async #repair(
    incident: Incident,
    diagnosis: Diagnosis,
    analysis: Analysis,
    { mode, budget }: Required<StoreView>,
  ): Promise<Incident> {
    const { config, actions, store, worker } = this.#service
    const history = await store.ref.ask('attempts')
    const options = rankOptions(this.#service, diagnosis.cause, analysis, history)
    const policy = {
      atMs: analysis.atMs,
      mode,
      budget,
      cooldownMs: config.cooldownMs,
      history,
      offersChoice: config.choiceMs !== undefined,
      actions: traitsOf(actions),
    }
    const next = await worker.ref.ask('choose', { incident, options, policy })
    return next === undefined ? incident : { ...next, ...diagnosis }
  }

  async #followVote(incident: Incident, attempt: Attempt, atMs: number): Promise<Incident> {
    if (attempt.candidates !== undefined) return followChoice(this.#service.app, incident, attempt, atMs)
    const { status, text } = await voteOn(this.#service.app, incident, attempt)
    if (status === 'open') return incident.waitingFor === text ? incident : { ...incident, waitingFor: text }
    const decided = { ...incident, waitingFor: undefined }
    if (status === 'rejected') return endAttempt(decided, 'rejected', { atMs, text })
    return updateAttempt(decided, { phase: 'approved' }, { atMs, event: 'approved', text })
  }

  /** A fault with one incident must not hold up the others. */
  async #tolerate(step: () => Promise<unknown>): Promise<void> {
    try {
      await step()
    } catch (error) {
      if (!Fault.is(error)) throw error
      this.#service.warn(`The planner will retry after ${error.code}`, error.message)
    }
  }
}

/** Actors of one definition that fail or wait alike probably share a cause, so they get one incident at a time. */
function covers(
  { cause, status }: Incident,
  { kind, subject, actor, failures, isReportOnly }: Finding,
  { findings }: Analysis,
): boolean {
  if (status === 'dismissed') return false
  const isLasting = findings.some((finding) => keyOf(finding) === keyOf(cause))
  if (kind === 'service-slow' && cause.kind === kind) return isLasting
  if (kind === 'error-rate' || kind === 'service-slow')
    return subject === (cause.actor?.definition ?? cause.subject)
  if (failures !== undefined) {
    if (cause.failures === undefined)
      return cause.severity === 'critical' && failures.paths.every((path) => isUnder(path, cause.subject))
    return isLasting && cause.severity === 'critical' && failures.reason === cause.failures.reason
  }
  if (actor === undefined) return false
  const isFailure = kind === 'errors' || kind === 'crash-loop'
  if (cause.kind === 'service-errors')
    return (
      ((isFailure && cause.failures?.paths.length !== 1) || isReportOnly === true) &&
      cause.subject === actor.definition
    )
  // An incident that only reports must not hold up the repair of another actor.
  if (
    kind === 'stuck' &&
    isReportOnly !== true &&
    findings.some((one) => keyOf(one) === keyOf(cause) && one.isReportOnly === true)
  )
    return false
  const isShared =
    isFailure ||
    kind === 'backlog' ||
    (kind === 'stuck' && (actor.isDisposable !== true || isReportOnly === true))
  if (!isShared || cause.kind !== kind || cause.actor?.definition !== actor.definition) return false
  return isLasting
}

export const planner = defineStage('planner', (service) => new Planner(service))
