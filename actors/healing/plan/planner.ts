// The loop stage that opens incidents, chooses actions, follows their votes and verifies their effect.
import { Fault } from 'troupe'
import { isUnder, keyOf } from '../finding.ts'
import { activeAttempt, endAttempt, newIncident, setStatus, updateAttempt } from '../incident.ts'
import { storePath } from '../knowledge/store.ts'
import { monitor } from '../monitor/monitor.ts'
import { isWithin } from '../monitor/usual-range.ts'
import { stagePath } from '../service.ts'
import { defineStage } from '../stage.ts'
import { followChoice } from './choice.ts'
import { attachProfile, extendEvidence } from './evidence.ts'
import { rankOptions } from './options.ts'
import { planRepair, planRequest } from './policy.ts'
import { hasRecovered, lacksData, noProgress, trackProgress, verify } from './verification.ts'
import { voteOn, withdrawVote } from './votes.ts'
import type { Analysis, Diagnosis, Finding } from '../finding.ts'
import type { Attempt, Incident } from '../incident.ts'
import type { StoreView } from '../knowledge/store.ts'
import type { Service } from '../service.ts'
import type { Stage } from '../stage.ts'
import type { Progress } from './verification.ts'

class Planner implements Stage {
  readonly #service: Service
  /** By incident and revision. It is not stored: a new leader verifies from the start. */
  #progress = new Map<string, Progress>()
  #analysis: Analysis | undefined
  #hasPlacedStore = false

  constructor(service: Service) {
    this.#service = service
  }

  async run(nowMs: number): Promise<void> {
    const { store, latest, isLeader } = this.#service
    if (!isLeader) this.#hasPlacedStore = false
    if (!isLeader || latest === undefined || latest === this.#analysis) return
    this.#analysis = latest
    await this.#tolerate(() => this.#placeStore())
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

    const previous = this.#progress
    this.#progress = new Map()
    for (const incident of open) {
      const key = `${incident.id} ${incident.revision}`
      const progress = trackProgress(previous.get(key) ?? noProgress, incident, analysis)
      this.#progress.set(key, progress)
      await this.#tolerate(async () => {
        const next = await this.#advance(incident, progress, analysis, view)
        if (next === incident) return
        const isClosed = next.closedMs !== undefined
        await store.save(
          isClosed
            ? { ...next, evidence: await extendEvidence(this.#service, next.cause, next.evidence) }
            : next,
        )
      })
    }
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

  async #advance(
    incident: Incident,
    progress: Progress,
    analysis: Analysis,
    view: Required<StoreView>,
  ): Promise<Incident> {
    const { config, actions, store, app } = this.#service
    const { verifySamples, cooldownMs } = config
    const { atMs } = analysis
    const attempt = activeAttempt(incident)
    const isRequest = incident.cause.kind === 'request'
    if (attempt?.phase === 'running' || attempt?.phase === 'undoing') return incident
    if (attempt?.phase === 'verifying')
      return verify(incident, attempt, {
        progress,
        analysis,
        verifySamples,
        action: actions.get(attempt.option.action),
      })
    // An open warning must not hide the outage that it has become.
    const { finding } = progress
    const isOutgrown =
      finding?.kind === 'service-errors' &&
      finding.isConfirmed === true &&
      finding.severity === 'critical' &&
      incident.cause.severity !== 'critical'
    if (isOutgrown || (!isRequest && hasRecovered(progress, verifySamples))) {
      if (attempt?.phase === 'voting') await withdrawVote(app, attempt)
      const idle =
        attempt === undefined
          ? incident
          : endAttempt(incident, 'cancelled', { atMs, text: 'The action is no longer needed' })
      if (isOutgrown)
        return setStatus(idle, 'failed', {
          atMs,
          text: 'It has become an outage, which gets its own incident',
        })
      return setStatus(idle, 'resolved', { atMs, text: 'The symptom has ended' })
    }
    if (attempt?.phase === 'voting')
      return isRequest || progress.healthy === 0 ? this.#followVote(incident, attempt, atMs) : incident
    if (attempt !== undefined || incident.status === 'dismissed') return incident
    if (isRequest) return planRequest(incident, atMs)

    const diagnosis = analysis.diagnoses.find(({ cause }) => keyOf(cause) === keyOf(incident.cause))
    if (diagnosis === undefined) {
      const waitingFor = 'No traffic or reading shows that the symptom has ended'
      const isNews = lacksData(progress, verifySamples) && incident.waitingFor !== waitingFor
      return isNews ? { ...incident, waitingFor } : incident
    }
    if (diagnosis.cause.isReportOnly === true) {
      const waitingFor =
        incident.cause.kind === 'pool-overload'
          ? 'New workers are taking over their keys'
          : 'No handler has held up other messages for long enough to be ended'
      return incident.waitingFor === waitingFor ? incident : { ...incident, waitingFor }
    }
    if (incident.cause.kind === 'metric' && hasLearnedAnomaly(incident.cause, diagnosis.cause)) {
      const { node, series = '' } = diagnosis.cause
      app.node.lookup(monitor, stagePath(node, 'monitor')).tell('relearn', series)
      return incident
    }
    const history = await store.ref.ask('attempts')
    const options = rankOptions(this.#service, diagnosis.cause, analysis, history)
    const next = planRepair(incident, options, {
      atMs,
      mode: view.mode,
      budget: view.budget,
      cooldownMs,
      history,
      offersChoice: config.choiceMs !== undefined,
      actions,
    })
    return next === incident ? incident : { ...next, ...diagnosis }
  }

  async #followVote(incident: Incident, attempt: Attempt, atMs: number): Promise<Incident> {
    if (attempt.candidates !== undefined) return followChoice(this.#service.app, incident, attempt, atMs)
    const { status, text } = await voteOn(this.#service.app, incident, attempt)
    if (status === 'open') return incident.waitingFor === text ? incident : { ...incident, waitingFor: text }
    const decided = { ...incident, waitingFor: undefined }
    if (status === 'rejected') return endAttempt(decided, 'rejected', { atMs, text })
    return updateAttempt(decided, { phase: 'approved' }, { atMs, event: 'approved', text })
  }

  /** After a failover the store starts in a worker thread, where a faulty actor could block it. */
  async #placeStore(): Promise<void> {
    if (this.#hasPlacedStore) return
    const { admin } = this.#service.node
    if ((await admin.actor(storePath))?.thread !== 0) await admin.move(storePath, { thread: 0 })
    this.#hasPlacedStore = true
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

/** A monitor that restarts during an anomaly learns it as normal, and would report the recovery as an anomaly. */
function hasLearnedAnomaly({ usual: original }: Finding, { usual }: Finding): boolean {
  return original !== undefined && usual !== undefined && !isWithin((usual.low + usual.high) / 2, original)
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
