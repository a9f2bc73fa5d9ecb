// Judges from new samples whether a symptom is gone and whether an action helped.
import { isUnder, keyOf, measuredBy, regressions } from '../finding.ts'
import { endAttempt, setStatus } from '../incident.ts'
import { isWithin } from '../monitor/usual-range.ts'
import type { ActionTraits } from '../execute/action.ts'
import type { Analysis, Finding } from '../finding.ts'
import type { Attempt, Incident } from '../incident.ts'

/** Rules look back up to this many samples, so a symptom can outlast its repair or return that much later. */
const lookbackSamples = 10

/** The samples since an incident last changed. */
export interface Progress {
  /** Consecutive samples without the symptom. */
  readonly healthy: number
  /** Samples with the symptom and without improvement. */
  readonly unimproved: number
  /** Whether a measurement since the last symptom shows health. Silence does not. */
  readonly isProven: boolean
  /** The symptom's last throughputs. */
  readonly throughputs: readonly number[]
  /** The highest rate at which the callers' requests have succeeded. */
  readonly successRate?: number
  readonly finding?: Finding | undefined
}

export const noProgress: Progress = { healthy: 0, unimproved: 0, isProven: false, throughputs: [] }

export function trackProgress(progress: Progress, incident: Incident, analysis: Analysis): Progress {
  const rate = analysis.successRates?.get(measuredBy(incident.cause) ?? '') ?? 0
  return {
    ...trackSymptom(progress, incident, analysis),
    successRate: Math.max(rate, progress.successRate ?? 0),
  }
}

function trackSymptom(progress: Progress, incident: Incident, analysis: Analysis): Progress {
  const { cause, status } = incident
  const finding = analysis.findings.find((one) => keyOf(one) === keyOf(cause))
  // Membership says whether a node is down, and a member that runs no healing app never sends a sample.
  const needsSamples = cause.kind !== 'service-errors' && cause.kind !== 'node-down'
  const isStale = needsSamples && analysis.stale.includes((finding ?? cause).node)
  if (isStale || (finding?.kind === 'pool-overload' && finding.isReportOnly === true)) return progress
  if (finding !== undefined) {
    const isImproving = finding.value < (progress.finding?.value ?? 0)
    const throughputs = [...progress.throughputs, finding.throughput ?? []].flat().slice(-lookbackSamples)
    const unimproved = progress.unimproved + Number(!isImproving)
    return { healthy: 0, unimproved, isProven: false, throughputs, finding }
  }
  if (status === 'dismissed') return { ...progress, healthy: progress.healthy + 1, isProven: true }
  if (isBlind(cause, analysis)) return progress
  const isHealthy = measuredHealth(cause, analysis)
  if (isHealthy === false)
    return { ...progress, healthy: 0, unimproved: progress.unimproved + 1, isProven: false }
  return { ...progress, healthy: progress.healthy + 1, isProven: progress.isProven || isHealthy === true }
}

/** A thread that does not respond hides its actors, and a lost node hides its own symptoms. */
function isBlind({ kind, actor, node, subject }: Finding, { nodes, findings }: Analysis): boolean {
  if (actor !== undefined) return nodes.some((one) => one.node === node && !one.isComplete)
  return (
    kind !== 'node-down' &&
    subject === node &&
    findings.some((one) => one.kind === 'node-down' && one.node === node)
  )
}

/** Undefined without data. For symptoms that do not depend on traffic or a reading, their absence is enough. */
function measuredHealth(
  { kind, subject, actor, usual, failures, series = '' }: Finding,
  { nodes, traffic, levels }: Analysis,
): boolean | undefined {
  // The rule for failures ends its symptom only after successful traffic.
  if (failures?.series !== undefined) return true
  if (usual !== undefined && kind !== 'metric' && kind !== 'error-rate') {
    const level = levels?.get(series)
    return level === undefined ? undefined : isWithin(level, usual)
  }
  if (kind === 'metric' || kind === 'check-failed') {
    const values = nodes.flatMap(({ readings }) => readings[subject] ?? [])
    return values.some((value) => usual === undefined || isWithin(value, usual)) ? true : undefined
  }
  if (!['errors', 'error-rate', 'crash-loop', 'service-errors'].includes(kind)) return true
  const outcomes = traffic.get(actor?.definition ?? subject)
  if (outcomes === undefined || outcomes.succeeded === outcomes.failed) return undefined
  return outcomes.succeeded > outcomes.failed
}

export function hasRecovered({ healthy, isProven }: Progress, verifySamples: number): boolean {
  return isProven && healthy >= verifySamples + lookbackSamples
}

/** Whether the symptom is no longer seen, but nothing shows that it has ended. */
export function lacksData({ healthy, isProven }: Progress, verifySamples: number): boolean {
  return !isProven && healthy >= 2 * (verifySamples + lookbackSamples)
}

export interface Verification {
  readonly progress: Progress
  readonly analysis: Analysis
  readonly action: ActionTraits | undefined
  readonly verifySamples: number
}

/** Returns the same object while the result is open. */
export function verify(
  incident: Incident,
  attempt: Attempt,
  { progress, analysis, action, verifySamples }: Verification,
): Incident {
  const { atMs } = analysis
  const canUndo = action?.canUndo === true
  const damage = canUndo ? sideEffect(attempt, analysis) : undefined
  if (damage !== undefined)
    return endAttempt(incident, 'harmful', { atMs, text: `A new problem appeared: ${damage.summary}` }, true)

  // Side effects take time to be confirmed. Spare capacity is a symptom that returns by design.
  const isRequest = incident.cause.kind === 'request'
  const watchesLonger = canUndo && (isRequest || incident.cause.severity !== 'info')
  const isOver = watchesLonger
    ? hasRecovered(progress, verifySamples)
    : progress.isProven && progress.healthy >= verifySamples
  const isDue = progress.unimproved >= verifySamples + lookbackSamples + (action?.settleSamples ?? 0)
  if (action?.raisesThroughput === true && (isOver || isDue) && gainedNothing(progress, attempt))
    return endAttempt(incident, 'harmful', { atMs, text: 'The throughput did not rise' }, canUndo)
  const shortfall =
    isOver && !isRequest ? callersShortfall(incident.cause, attempt, progress, analysis) : undefined
  if (shortfall !== undefined) return endAttempt(incident, 'ineffective', { atMs, text: shortfall }, canUndo)
  if (isOver) {
    const text = `${isRequest ? 'No new problem' : 'No symptom'} in ${progress.healthy} consecutive samples`
    const verified = endAttempt(incident, 'succeeded', { atMs, text })
    return setStatus(verified, 'resolved', {
      atMs,
      text: `${isRequest ? 'Done' : 'Recovered after'}: ${attempt.option.title}`,
    })
  }
  if (lacksData(progress, verifySamples))
    return endAttempt(incident, 'ineffective', { atMs, text: 'No traffic or reading shows that it helped' })
  if (!isDue || progress.healthy > 0) return incident
  const finding = progress.finding ?? incident.cause
  if (isWorse(finding, attempt))
    return endAttempt(incident, 'harmful', { atMs, text: `It got worse: ${finding.summary}` }, canUndo)
  const text = `The symptom remains: ${finding.summary}`
  return endAttempt(incident, 'ineffective', { atMs, text }, canUndo && !action.isCumulative)
}

/** A symptom also ends when requests fail faster or stop coming, which is no repair. */
function callersShortfall(
  { actor }: Finding,
  { baseline }: Attempt,
  { successRate = 0 }: Progress,
  { findings }: Analysis,
): string | undefined {
  if (successRate <= (baseline?.successRate ?? -1)) return "The callers' successes did not rise"
  const failing = findings.find(
    ({ subject, failures }) =>
      subject === actor?.definition &&
      failures?.isCurrent === true &&
      failures.paths.every((path) => path === actor.path),
  )
  return failing && `Its callers still fail: ${failing.summary}`
}

/** An action is blamed only for failures of its definition, or in its actor's subtree and the actors that it calls. */
function sideEffect({ option, baseline }: Attempt, analysis: Analysis): Finding | undefined {
  const { actor: target, definition } = option.args
  return regressions(analysis, baseline?.keys ?? []).find(({ subject, actor, failures }) => {
    if (definition !== undefined) return (actor?.definition ?? subject) === definition
    return (
      typeof target !== 'string' ||
      [subject, ...(failures?.paths ?? []), ...((failures ?? actor)?.callers ?? [])].some((path) =>
        isUnder(path, target),
      )
    )
  })
}

/** A queue also empties when its traffic stops, so only the rate of work shows a gain. */
function gainedNothing({ throughputs }: Progress, { baseline }: Attempt): boolean {
  if (baseline === undefined || throughputs.length < lookbackSamples) return false
  return throughputs.reduce((sum, value) => sum + value) / throughputs.length < 1.25 * baseline.throughput
}

function isWorse({ value, throughput, failures }: Finding, { baseline }: Attempt): boolean {
  if (baseline === undefined) return false
  // A failure rate still rises while its window fills.
  if (failures !== undefined) return value > baseline.value + 0.5
  return throughput === undefined ? value > 1.5 * baseline.value : throughput < baseline.throughput / 2
}
