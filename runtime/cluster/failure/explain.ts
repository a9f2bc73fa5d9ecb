// Formats removal decisions for storage and for the `why` command.
import type {
  FailureDecision,
  RemovalVerdict,
  KeepReason,
  RemovalReason,
  ObserverSuspicion,
} from './decision.ts'
import type { DecisionFact } from '../state/decision.ts'

/** A decision as the council keeps it. */
export interface Explained {
  /** One line, without a full stop. */
  readonly why: string
  /** By the leader's wall clock, in milliseconds since 1970. */
  readonly atMs: number
  /** The leader's number. */
  readonly by: number
  readonly facts: readonly DecisionFact[]
}

/** Suspicions listed individually; the rest are counted. */
export const suspicionsListedMax = 64

/** Converts a decision to its stored form. */
export function explained(decision: FailureDecision): Explained {
  return {
    why: `${decision.name} ${verdictOf(decision.judgement)}`,
    atMs: decision.wallMs,
    by: decision.leader,
    facts: [...quorumFacts(decision), ...suspicionFacts(decision), ...leaseFacts(decision)],
  }
}

/** The lines of `why`, from the decision or from what was stored of it. */
export function explain(decision: FailureDecision | Explained): string[] {
  const { why, facts } = 'facts' in decision ? decision : explained(decision)
  const width = Math.max(0, ...facts.map(({ name }) => name.length))
  return [why, ...facts.map(({ name, value }) => `  ${name.padEnd(width)}  ${value}`)]
}

const removals: Readonly<Record<RemovalReason, string>> = {
  gone: 'its process is gone, its address refuses connections',
  silent: 'a majority of its observers receive nothing from it',
  deaf: 'it sends, but receives from neither the leader nor most peers',
  'cut-off': 'its link to the leader is broken, so it cannot renew its lease',
  'link-broken': 'its link to another member is broken, and it lost the tie-break',
}

const keeps: Readonly<Record<KeepReason, string>> = {
  trusted: 'no member suspects it',
  outvoted: 'no majority of its observers suspects it',
  'too-soon': 'it has not been silent long enough',
  leader: 'it is the leader',
  'leader-unsure': 'the leader cannot tell whether it is the one that is cut off',
  'leader-stalled': 'the leader itself stalled a moment ago',
}

function verdictOf(verdict: RemovalVerdict): string {
  switch (verdict.act) {
    case 'keep':
      return `is kept: ${keeps[verdict.why]}`
    case 'wait':
      return `will be removed when its lease expires: ${removals[verdict.why]}`
    case 'remove':
      return `is removed: ${removals[verdict.why]}`
  }
}

function quorumFacts(decision: FailureDecision): DecisionFact[] {
  const { leader, term, view, listened: observers, against, votersHeard, quorum, confirmedAgoMs } = decision
  const confirmed =
    confirmedAgoMs === undefined ? 'by no quorum yet' : `by a quorum ${ms(confirmedAgoMs)} ago`
  return [
    { name: 'decided by', value: `${leader} in term ${term}, view ${view}` },
    { name: 'confirmed', value: confirmed },
    { name: 'voters heard', value: `${votersHeard.length} of the ${quorum} needed: ${list(votersHeard)}` },
    { name: 'listened to', value: `${observers.length}: ${list(observers)}` },
    { name: 'against it', value: `${against.length} of ${observers.length}` },
  ]
}

function suspicionFacts({ against }: FailureDecision): DecisionFact[] {
  const told = against
    .slice(0, suspicionsListedMax)
    .map((suspicion) => ({ name: `${suspicion.observer} says`, value: formatSuspicion(suspicion) }))
  const left = against.length - told.length
  return left === 0 ? told : [...told, { name: 'others', value: `${left} more suspect it` }]
}

function formatSuspicion(suspicion: ObserverSuspicion): string {
  const { says, evidence, silentMs, phi, forMs, heardBy, flaps, hadConnection, isActing, ageMs } = suspicion
  const words = [
    `${says}: ${evidence}, silent for ${ms(silentMs)}, phi ${phi}, for ${ms(forMs)}, said ${ms(ageMs)} ago`,
  ]
  if (heardBy.length > 0) words.push(`heard by ${list(heardBy)}`)
  if (flaps > 0) words.push(`cleared ${flaps} times recently`)
  if (!isActing) words.push('does not count, it held no lease')
  if (!hadConnection) words.push('never had a connection')
  return words.join('; ')
}

function leaseFacts({ atMs, grantedMs, leaseOverMs, timing }: FailureDecision): DecisionFact[] {
  const granted =
    grantedMs === undefined ? 'none by this leader' : `received ${ms(atMs - grantedMs)} before the decision`
  const overMs = atMs - leaseOverMs
  return [
    { name: 'last granted', value: granted },
    {
      name: 'lease',
      value:
        `${ms(timing.leaseMs)}, drift ${timing.drift * 100} %, margin ${ms(timing.marginMs)}; over for certain ` +
        (overMs >= 0 ? `${ms(overMs)} before the decision` : `in ${ms(-overMs)}`),
    },
  ]
}

function ms(value: number): string {
  return `${Math.round(value)} ms`
}

function list(members: readonly number[]): string {
  return members.length === 0 ? 'none' : members.join(', ')
}
