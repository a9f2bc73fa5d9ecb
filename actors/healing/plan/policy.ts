// Decides whether an incident's best option runs now, waits or needs a vote.
import { beginAttempt, beginChoice, setStatus, wasTried } from '../incident.ts'
import type { Mode } from '../config.ts'
import type { Action } from '../execute/action.ts'
import type { Incident, Option } from '../incident.ts'
import type { AttemptRecord } from '../knowledge/store.ts'

/** Actions that are tried for one incident before it is left to an operator. */
const attemptsPerIncidentMax = 6
/** Repairs among which voters choose at once. */
const repairCandidatesMax = 4
const budgetWindowMs = 3_600_000

export interface Policy {
  readonly atMs: number
  readonly mode: Mode
  readonly budget: number
  readonly cooldownMs: number
  readonly offersChoice?: boolean
  readonly history: readonly AttemptRecord[]
  readonly actions: ReadonlyMap<string, Pick<Action, 'isRepeatable'>>
}

export function budgetUsed(history: readonly AttemptRecord[], nowMs: number): number {
  const recent = history.filter(({ atMs }) => nowMs - atMs < budgetWindowMs)
  return recent.filter(({ approval, outcome }) => approval === 'budget' && outcome !== 'cancelled').length
}

/** Returns the same object if nothing changes. */
export function planRepair(incident: Incident, options: readonly Option[], policy: Policy): Incident {
  const { atMs, budget, history } = policy
  const planned = { ...incident, options }
  const wait = (waitingFor: string): Incident =>
    incident.waitingFor === waitingFor ? incident : { ...planned, waitingFor }
  const [option, ...others] = options.filter(
    (one) => !wasTried(incident, one, policy.actions.get(one.action)?.isRepeatable === true),
  )
  if (option === undefined || incident.attempts.length >= attemptsPerIncidentMax) {
    if (incident.status === 'escalated') return incident
    return setStatus(planned, 'escalated', { atMs, text: 'No action is left to try; an operator is needed' })
  }
  if (policy.mode !== 'auto') return wait(`Healing is in ${policy.mode} mode`)
  const isCoolingDown = ({ action }: Option): boolean =>
    history.some(
      (record) =>
        record.action === action &&
        record.subject === incident.cause.subject &&
        record.kind === incident.cause.kind &&
        record.outcome !== 'cancelled' &&
        atMs - record.atMs < policy.cooldownMs,
    )
  if (isCoolingDown(option)) return wait(`The cooldown of "${option.action}" has not ended`)

  const used = budgetUsed(history, atMs)
  const needsVote = ({ risk }: Option): boolean => risk === 'high' || used >= budget
  if (!needsVote(option)) {
    const text = `${option.title}: low risk, action ${used + 1} of ${budget} this hour`
    return beginAttempt(planned, option, 'budget', { atMs, event: 'approved', text })
  }
  const rivals = others.filter((one) => needsVote(one) && !isCoolingDown(one))
  if (policy.offersChoice === true && rivals.length > 0)
    return beginChoice(planned, [option, ...rivals].slice(0, repairCandidatesMax), atMs)
  const reason = option.risk === 'high' ? 'the risk is high' : `the budget of ${budget} per hour is used up`
  const advice =
    option.declaration === undefined ? '' : `. To make it automatic, declare ${option.declaration}`
  return beginAttempt(planned, option, 'vote', {
    atMs,
    event: 'proposed',
    text: `${option.title}: needs a vote, because ${reason}${advice}`,
  })
}

/** An operator's request has one option and one attempt. */
export function planRequest(incident: Incident, atMs: number): Incident {
  const [option] = incident.options
  if (option === undefined || incident.attempts.length > 0)
    return setStatus(incident, 'failed', { atMs, text: 'The request was not carried out' })
  if (option.risk === 'high')
    return beginAttempt(incident, option, 'vote', {
      atMs,
      event: 'proposed',
      text: `${option.title}: needs a vote`,
    })
  return beginAttempt(incident, option, 'operator', {
    atMs,
    event: 'approved',
    text: `${option.title}: low risk`,
  })
}
