// Decides what happens next to an open incident. It runs in the loop's worker, and the planner carries the step out.
import { keyOf } from '../finding.ts'
import { activeAttempt, endAttempt, setStatus } from '../incident.ts'
import { isWithin } from '../monitor/usual-range.ts'
import { planRequest } from './policy.ts'
import { hasRecovered, lacksData, verify } from './verification.ts'
import type { ActionTraits } from '../execute/action.ts'
import type { Analysis, Diagnosis, Finding } from '../finding.ts'
import type { Attempt, Incident } from '../incident.ts'
import type { Progress } from './verification.ts'

export type Step =
  | { readonly kind: 'wait' }
  | { readonly kind: 'save'; readonly incident: Incident; readonly withdrawn?: Attempt | undefined }
  | { readonly kind: 'follow-vote'; readonly attempt: Attempt }
  | { readonly kind: 'relearn' | 'repair'; readonly diagnosis: Diagnosis }

export interface Situation {
  readonly analysis: Analysis
  readonly actions: ReadonlyMap<string, ActionTraits>
  readonly verifySamples: number
}

const wait: Step = { kind: 'wait' }

export function nextStep(
  incident: Incident,
  progress: Progress,
  { analysis, actions, verifySamples }: Situation,
): Step {
  const { atMs } = analysis
  const attempt = activeAttempt(incident)
  const isRequest = incident.cause.kind === 'request'
  if (attempt?.phase === 'running' || attempt?.phase === 'undoing') return wait
  if (attempt?.phase === 'verifying') {
    const action = actions.get(attempt.option.action)
    const next = verify(incident, attempt, { progress, analysis, verifySamples, action })
    return next === incident ? wait : { kind: 'save', incident: next }
  }
  // An open warning must not hide the outage that it has become.
  const { finding } = progress
  const isOutgrown =
    finding?.kind === 'service-errors' &&
    finding.isConfirmed === true &&
    finding.severity === 'critical' &&
    incident.cause.severity !== 'critical'
  if (isOutgrown)
    return close(incident, 'failed', { atMs, text: 'It has become an outage, which gets its own incident' })
  if (!isRequest && hasRecovered(progress, verifySamples))
    return close(incident, 'resolved', { atMs, text: 'The symptom has ended' })
  if (attempt?.phase === 'voting')
    return isRequest || progress.healthy === 0 ? { kind: 'follow-vote', attempt } : wait
  if (attempt !== undefined || incident.status === 'dismissed') return wait
  if (isRequest) return { kind: 'save', incident: planRequest(incident, atMs) }

  const diagnosis = analysis.diagnoses.find(({ cause }) => keyOf(cause) === keyOf(incident.cause))
  if (diagnosis === undefined)
    return lacksData(progress, verifySamples)
      ? waitFor(incident, 'No traffic or reading shows that the symptom has ended')
      : wait
  if (diagnosis.cause.isReportOnly === true)
    return waitFor(
      incident,
      incident.cause.kind === 'pool-overload'
        ? 'New workers are taking over their keys'
        : 'No handler has held up other messages for long enough to be ended',
    )
  const mustRelearn = incident.cause.kind === 'metric' && hasLearnedAnomaly(incident.cause, diagnosis.cause)
  return { kind: mustRelearn ? 'relearn' : 'repair', diagnosis }
}

function waitFor(incident: Incident, waitingFor: string): Step {
  return incident.waitingFor === waitingFor ? wait : { kind: 'save', incident: { ...incident, waitingFor } }
}

function close(
  incident: Incident,
  status: 'failed' | 'resolved',
  note: { atMs: number; text: string },
): Step {
  const attempt = activeAttempt(incident)
  const idle =
    attempt === undefined
      ? incident
      : endAttempt(incident, 'cancelled', { ...note, text: 'The action is no longer needed' })
  const withdrawn = attempt?.phase === 'voting' ? attempt : undefined
  return { kind: 'save', incident: setStatus(idle, status, note), withdrawn }
}

/** A monitor that restarts during an anomaly learns it as normal, and would report the recovery as an anomaly. */
function hasLearnedAnomaly({ usual: original }: Finding, { usual }: Finding): boolean {
  return original !== undefined && usual !== undefined && !isWithin((usual.low + usual.high) / 2, original)
}
