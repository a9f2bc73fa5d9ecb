// The removal policy: a pure function from the leader's observations to keep, wait or remove.
import { heartbeatPeersOf } from './heartbeat-peers.ts'
import { leaseOverMs } from './lease-grants.ts'
import { isCutFromLeader, isLinkLoser } from './broken-link-policy.ts'
import {
  flapExtraMs,
  flapsMax,
  goneMsMin,
  reportFreshMs,
  silenceMsMin,
  expulsionSilenceMs,
  stallMsMax,
} from './timing.ts'
import type {
  RemovalFacts,
  FailureDecision,
  RemovalVerdict,
  MemberFacts,
  RemovalReason,
  ObserverSuspicion,
} from './decision.ts'
import type { MemberNumber } from './suspicion.ts'
import type { LeaseTiming } from './timing.ts'

/** How many of the voters make a quorum. */
export function quorumOf(voterCount: number): number {
  return Math.floor(voterCount / 2) + 1
}

/**
 * Removes a member only if the leader has a quorum and has not stalled, a majority of observers agree, the silence
 * exceeds the threshold, and the member's lease has expired.
 */
export function evaluateRemoval(facts: RemovalFacts, subject: MemberNumber): RemovalVerdict {
  if (subject === facts.leader) return { act: 'keep', why: 'leader' }
  const observers = observersOf(facts, subject)
  const suspicions = suspicionsAgainst(facts, subject, observers)
  const found = removalReason(facts, subject, observers, suspicions)
  if (found === 'trusted' || found === 'outvoted' || found === 'too-soon') return { act: 'keep', why: found }
  if (facts.lagMs > stallMsMax) return { act: 'keep', why: 'leader-stalled' }
  if (!hasStableQuorum(facts, subject)) return { act: 'keep', why: 'leader-unsure' }
  const overMs = leaseOverMs(
    factsOf(facts, subject)?.grantedMs,
    facts.grantsBeforeMs,
    timingOf(facts, subject),
  )
  if (facts.atMs < overMs) return { act: 'wait', why: found, untilMs: overMs }
  return { act: 'remove', why: found }
}

/** The verdict with its inputs, for storage. */
export function decide(facts: RemovalFacts, subject: MemberNumber, wallMs: number): FailureDecision {
  const observers = observersOf(facts, subject)
  const own = factsOf(facts, subject)
  return {
    subject,
    name: own?.name ?? String(subject),
    judgement: evaluateRemoval(facts, subject),
    atMs: facts.atMs,
    wallMs,
    view: facts.view,
    term: facts.term,
    leader: facts.leader,
    listened: observers.map(({ member }) => member),
    against: suspicionsAgainst(facts, subject, observers),
    votersHeard: votersHeard(facts),
    quorum: quorumOf(facts.members.filter(({ isVoter }) => isVoter).length),
    confirmedAgoMs: facts.confirmedMs === undefined ? undefined : facts.atMs - facts.confirmedMs,
    leaseOverMs: leaseOverMs(own?.grantedMs, facts.grantsBeforeMs, timingOf(facts, subject)),
    grantedMs: own?.grantedMs,
    timing: timingOf(facts, subject),
  }
}

/** Remove unreachable members first: removing a reachable one while they still count could lose the quorum. */
const order: readonly RemovalReason[] = ['gone', 'silent', 'deaf', 'cut-off', 'link-broken']

/** The next removal, if any. Only one per view, because a removal changes the voters and the quorum. */
export function firstRemoval(judged: readonly FailureDecision[]): FailureDecision | undefined {
  return judged
    .filter(({ judgement: verdict }) => verdict.act === 'remove')
    .toSorted((a, b) => rank(a) - rank(b) || a.subject - b.subject)[0]
}

function rank({ judgement: { act, why } }: FailureDecision): number {
  return act === 'remove' ? order.indexOf(why) : order.length
}

/** The subject's heartbeat peers that have a fresh report and no recent stall. */
function observersOf(facts: RemovalFacts, subject: MemberNumber): MemberFacts[] {
  const heartbeatPeers = heartbeatPeersOf(facts.members, subject)
  return facts.members.filter(
    (member) =>
      heartbeatPeers.has(member.member) &&
      isFresh(facts, member) &&
      (member.report?.lagMs ?? 0) <= stallMsMax,
  )
}

function isFresh({ atMs }: RemovalFacts, { report }: MemberFacts): boolean {
  return report !== undefined && atMs - report.receivedMs <= reportFreshMs
}

function suspicionsAgainst(
  facts: RemovalFacts,
  subject: MemberNumber,
  observers: readonly MemberFacts[],
): ObserverSuspicion[] {
  return observers.flatMap(({ member, report }) => {
    const suspicion = report?.opinions.find((one) => one.member === subject)
    if (report === undefined || suspicion === undefined) return []
    return [
      { ...suspicion, observer: member, isActing: report.isActing, ageMs: facts.atMs - report.receivedMs },
    ]
  })
}

function removalReason(
  facts: RemovalFacts,
  subject: MemberNumber,
  observers: readonly MemberFacts[],
  suspicions: readonly ObserverSuspicion[],
): RemovalReason | 'trusted' | 'outvoted' | 'too-soon' {
  if (cannotReceive(facts, subject)) return 'deaf'
  const suspecting = suspicions.filter(({ says, isActing }) => says === 'suspects' && isActing)
  const isAgreed = suspecting.length > observers.length / 2
  if (isAgreed && isGone(suspicions, suspecting, observers.length)) return 'gone'
  const toleratedMs = toleratedSilenceMs(suspecting)
  const silent = suspecting.filter(({ silentMs }) => silentMs >= toleratedMs)
  if (silent.length > observers.length / 2) return 'silent'
  const own = factsOf(facts, subject)
  if (own !== undefined && isCutFromLeader(facts, own)) return 'cut-off'
  if (isLinkLoser(facts, subject, observers)) return 'link-broken'
  if (suspicions.length === 0) return 'trusted'
  return isAgreed ? 'too-soon' : 'outvoted'
}

/** Whether a majority of once-connected observers were refused. Those without a suspicion count as connected. */
function isGone(
  suspicions: readonly ObserverSuspicion[],
  suspecting: readonly ObserverSuspicion[],
  listenerCount: number,
): boolean {
  const unable = suspicions.filter(({ hadConnection }) => !hadConnection).length
  const refused = suspecting.filter(
    ({ hadConnection, evidence, silentMs }) =>
      hadConnection && evidence === 'refused' && silentMs >= goneMsMin,
  )
  return refused.length > (listenerCount - unable) / 2
}

/** Each flap extends the tolerated silence, because a removal costs more than waiting. */
function toleratedSilenceMs(suspicions: readonly ObserverSuspicion[]): number {
  const flaps = Math.max(0, ...suspicions.map((suspicion) => suspicion.flaps))
  return expulsionSilenceMs + flapExtraMs * Math.min(flaps, flapsMax)
}

/** One-way failure: the member's reports arrive, but it receives from neither the leader nor most peers. */
function cannotReceive(facts: RemovalFacts, subject: MemberNumber): boolean {
  const own = factsOf(facts, subject)
  if (own?.report === undefined || !isFresh(facts, own) || own.report.leaderHeardMs === undefined)
    return false
  if (own.report.leaderHeardMs < expulsionSilenceMs || own.report.lagMs > stallMsMax) return false
  const unheard = own.report.opinions.filter(({ silentMs }) => silentMs >= expulsionSilenceMs)
  const heartbeatPeers = heartbeatPeersOf(facts.members, subject)
  return unheard.length > heartbeatPeers.size / 2 && unheard.some(({ member }) => member === facts.leader)
}

/** Whether the leader has a quorum both with and without the subject. */
function hasStableQuorum(facts: RemovalFacts, subject: MemberNumber): boolean {
  const { confirmedMs, atMs, timing } = facts
  if (confirmedMs === undefined || atMs - confirmedMs >= timing.leaseMs) return false
  const voters = facts.members.filter(({ isVoter }) => isVoter)
  const heard = votersHeard(facts)
  const others = voters.filter(({ member }) => member !== subject)
  const othersHeard = heard.filter((member) => member !== subject)
  return heard.length >= quorumOf(voters.length) && othersHeard.length >= quorumOf(others.length)
}

/** Voters in two-way contact with the leader. */
function votersHeard(facts: RemovalFacts): MemberNumber[] {
  return facts.members
    .filter((member) => member.isVoter && isFresh(facts, member))
    .filter(({ report }) => (report?.leaderHeardMs ?? Infinity) < silenceMsMin)
    .map(({ member }) => member)
}

function timingOf(facts: RemovalFacts, subject: MemberNumber): LeaseTiming {
  return { ...facts.timing, leaseMs: factsOf(facts, subject)?.leaseMs ?? facts.timing.leaseMs }
}

function factsOf(facts: RemovalFacts, subject: MemberNumber): MemberFacts | undefined {
  return facts.members.find(({ member }) => member === subject)
}
