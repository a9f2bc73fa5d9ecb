// Judges from new samples whether a symptom is gone and whether an action helped.
import { isUnder, keyOf, regressions } from '../finding.ts'
import { endAttempt, setStatus } from '../incident.ts'
import type { Action } from '../execute/action.ts'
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
  readonly finding?: Finding | undefined
}

export const noProgress: Progress = { healthy: 0, unimproved: 0 }

export function trackProgress(progress: Progress, { cause }: Incident, analysis: Analysis): Progress {
  const finding = analysis.findings.find((one) => keyOf(one) === keyOf(cause))
  const node = (finding ?? cause).node
  if (analysis.stale.includes(node)) return progress
  if (finding === undefined) {
    const isBlind =
      cause.actor !== undefined && analysis.nodes.some((one) => one.node === node && !one.isComplete)
    return isBlind ? progress : { healthy: progress.healthy + 1, unimproved: progress.unimproved }
  }
  const isImproving = finding.value < (progress.finding?.value ?? 0)
  return { healthy: 0, unimproved: progress.unimproved + Number(!isImproving), finding }
}

export function hasRecovered({ healthy }: Progress, verifySamples: number): boolean {
  return healthy >= verifySamples + lookbackSamples
}

export interface Verification {
  readonly progress: Progress
  readonly analysis: Analysis
  readonly action: Action | undefined
  readonly verifySamples: number
}

/** Returns the same object while the result is open. */
export function verify(
  incident: Incident,
  attempt: Attempt,
  { progress, analysis, action, verifySamples }: Verification,
): Incident {
  const { atMs } = analysis
  const canUndo = action?.undo !== undefined
  const damage = canUndo ? sideEffect(attempt, analysis) : undefined
  if (damage !== undefined)
    return endAttempt(incident, 'harmful', { atMs, text: `A new problem appeared: ${damage.summary}` }, true)

  // Side effects take time to be confirmed. Spare capacity is a symptom that returns by design.
  const isRequest = incident.cause.kind === 'request'
  const watchesLonger = canUndo && (isRequest || incident.cause.severity !== 'info')
  if (watchesLonger ? hasRecovered(progress, verifySamples) : progress.healthy >= verifySamples) {
    const text = `${isRequest ? 'No new problem' : 'No symptom'} in ${progress.healthy} consecutive samples`
    const verified = endAttempt(incident, 'succeeded', { atMs, text })
    return setStatus(verified, 'resolved', {
      atMs,
      text: `${isRequest ? 'Done' : 'Recovered after'}: ${attempt.option.title}`,
    })
  }
  const { finding, unimproved } = progress
  if (finding === undefined || unimproved < verifySamples + lookbackSamples) return incident
  if (isWorse(finding, attempt))
    return endAttempt(incident, 'harmful', { atMs, text: `It got worse: ${finding.summary}` }, canUndo)
  const text = `The symptom remains: ${finding.summary}`
  return endAttempt(incident, 'ineffective', { atMs, text }, canUndo && action.isCumulative !== true)
}

/** An action on one actor is blamed only for failures in its subtree or of the actors that it calls. */
function sideEffect({ option, baseline }: Attempt, analysis: Analysis): Finding | undefined {
  const { actor: target } = option.args
  return regressions(analysis, baseline?.keys ?? []).find(
    ({ subject, actor }) =>
      typeof target !== 'string' ||
      [subject, ...(actor?.callers ?? [])].some((path) => isUnder(path, target)),
  )
}

function isWorse({ value, throughput }: Finding, { baseline }: Attempt): boolean {
  if (baseline === undefined) return false
  return throughput === undefined ? value > 1.5 * baseline.value : throughput < baseline.throughput / 2
}
