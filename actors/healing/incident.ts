// An incident and its transitions. Each transition returns a new record, which the store accepts once.
import { isDeepStrictEqual } from 'node:util'
import type { Risk } from './config.ts'
import type { Args, Diagnosis } from './finding.ts'
import type { SeriesData } from './monitor/history.ts'

export interface Option {
  readonly action: string
  readonly args: Args
  readonly title: string
  readonly risk: Risk
  /** The line of application code that would make it automatic. */
  readonly declaration?: string | undefined
  readonly cost: number
  /** The estimated chance of success, from earlier outcomes. */
  readonly success: number
  readonly score: number
}

/** voting → approved → running → verifying, and `undoing` if the action failed or did not help. */
export type Phase = 'voting' | 'approved' | 'running' | 'verifying' | 'undoing'
export type Outcome = 'succeeded' | 'ineffective' | 'harmful' | 'failed' | 'rejected' | 'cancelled'

export interface Attempt {
  /** Unique across clusters. It is also the ID of its proposal. */
  readonly id: string
  readonly option: Option
  /** The options among which voters are choosing, or all of which they have rejected. */
  readonly candidates?: readonly Option[] | undefined
  readonly phase: Phase | 'done'
  readonly outcome?: Outcome
  readonly approval: 'budget' | 'vote' | 'operator'
  readonly atMs: number
  /** The node that has started the current phase. It is recorded before anything is changed. */
  readonly executor?: string | undefined
  /** What the action's `prepare` returned. */
  readonly before?: unknown
  /** The symptom and the keys of all known problems when the action started. */
  readonly baseline?: {
    readonly value: number
    readonly throughput: number
    readonly successRate?: number | undefined
    readonly keys: readonly string[]
  }
}

export interface TimelineEntry {
  readonly atMs: number
  readonly event: string
  readonly text: string
  readonly by?: string | undefined
  readonly attempt?: string | undefined
}

export type Status = Phase | 'open' | 'escalated' | 'dismissed' | 'resolved' | 'failed'

export interface Incident extends Diagnosis {
  readonly id: number
  readonly uid: string
  readonly revision: number
  readonly status: Status
  /** Why nothing is being done now. */
  readonly waitingFor?: string | undefined
  readonly openedMs: number
  readonly closedMs?: number
  /** The series when the incident opened, extended when it closes. */
  readonly evidence?: SeriesData | undefined
  readonly options: readonly Option[]
  readonly attempts: readonly Attempt[]
  readonly timeline: readonly TimelineEntry[]
}

/** The store assigns the ID. */
export function newIncident(diagnosis: Diagnosis, atMs: number, by?: string): Incident {
  const event = diagnosis.cause.kind === 'request' ? 'requested' : 'detected'
  const timeline = [{ atMs, event, text: diagnosis.cause.summary, by }]
  const uid = crypto.randomUUID().slice(-12)
  return {
    ...diagnosis,
    id: 0,
    uid,
    revision: 0,
    status: 'open',
    openedMs: atMs,
    options: [],
    attempts: [],
    timeline,
  }
}

export function activeAttempt({ attempts }: Incident): Attempt | undefined {
  return attempts.find(({ phase }) => phase !== 'done')
}

export function wasTried({ attempts }: Incident, { action, args }: Option, isRepeatable: boolean): boolean {
  return attempts.some(({ option, outcome, candidates = [] }) => {
    if (outcome === 'rejected' && candidates.some((one) => one.action === action)) return true
    if (option.action !== action || outcome === 'cancelled') return false
    // Only an action that did no harm is tried again.
    return outcome !== 'ineffective' || (!isRepeatable && isDeepStrictEqual(option.args, args))
  })
}

export function beginAttempt(
  incident: Incident,
  option: Option,
  approval: Attempt['approval'],
  entry: TimelineEntry,
): Incident {
  const id = `healing-${incident.uid}-${incident.attempts.length + 1}`
  const attempt: Attempt = {
    id,
    option,
    approval,
    phase: approval === 'vote' ? 'voting' : 'approved',
    atMs: entry.atMs,
  }
  return updateAttempt(
    { ...incident, waitingFor: undefined, attempts: [...incident.attempts, attempt] },
    {},
    entry,
  )
}

export function beginChoice(incident: Incident, candidates: readonly Option[], atMs: number): Incident {
  const text = `Voters choose among: ${candidates.map(({ title }) => title).join('; ')}`
  const begun = beginAttempt(incident, candidates[0] as Option, 'vote', { atMs, event: 'proposed', text })
  return {
    ...begun,
    attempts: [...incident.attempts, { ...(begun.attempts.at(-1) as Attempt), candidates }],
  }
}

export function updateAttempt(incident: Incident, change: Partial<Attempt>, entry: TimelineEntry): Incident {
  const attempt = { ...(incident.attempts.at(-1) as Attempt), ...change }
  return {
    ...incident,
    status: attempt.phase === 'done' ? 'open' : attempt.phase,
    attempts: [...incident.attempts.slice(0, -1), attempt],
    timeline: [...incident.timeline, { ...entry, attempt: attempt.id }],
  }
}

export function endAttempt(
  incident: Incident,
  outcome: Outcome,
  entry: Omit<TimelineEntry, 'event'>,
  shouldUndo: boolean = false,
): Incident {
  const change = { phase: shouldUndo ? 'undoing' : 'done', outcome, executor: undefined } as const
  return updateAttempt(incident, change, { ...entry, event: outcome === 'succeeded' ? 'verified' : outcome })
}

export function setStatus(
  incident: Incident,
  status: Exclude<Status, Phase>,
  entry: Omit<TimelineEntry, 'event'>,
): Incident {
  const next = {
    ...incident,
    status,
    waitingFor: undefined,
    timeline: [...incident.timeline, { ...entry, event: status }],
  }
  return status === 'resolved' || status === 'failed' ? { ...next, closedMs: entry.atMs } : next
}
