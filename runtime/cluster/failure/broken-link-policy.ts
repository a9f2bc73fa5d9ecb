// Decides which member to remove when the link between two otherwise reachable members is broken.
import { linkBrokenMsMax } from './timing.ts'
import type { RemovalFacts, MemberFacts } from './decision.ts'
import type { MemberNumber } from './suspicion.ts'

/** Two members, the lower number first. */
export interface BrokenLink {
  readonly one: MemberNumber
  readonly other: MemberNumber
  /** The ends that report the failure, for any duration. */
  readonly reporters: readonly MemberNumber[]
}

/** Links that either end reports as broken for at least `linkBrokenMsMax`. */
export function brokenLinks(observers: readonly MemberFacts[]): BrokenLink[] {
  const links = new Map<string, BrokenLink>()
  for (const { member, report } of observers) {
    for (const suspicion of report?.opinions ?? []) {
      if (suspicion.says !== 'link-broken' || suspicion.forMs < linkBrokenMsMax) continue
      const one = Math.min(member, suspicion.member)
      const other = Math.max(member, suspicion.member)
      const isBoth = observers.some(
        (own) =>
          own.member === suspicion.member &&
          own.report?.opinions.some((back) => back.member === member) === true,
      )
      links.set(`${one} ${other}`, { one, other, reporters: isBoth ? [one, other] : [member] })
    }
  }
  return [...links.values()]
}

/**
 * Whether the subject loses the tie-break for one of its broken links. The leader never loses. A sole reporter
 * loses, since its report may be false. Otherwise the member with more broken links loses, then a non-voter, then
 * the newer member.
 */
export function isLinkLoser(
  facts: RemovalFacts,
  subject: MemberNumber,
  observers: readonly MemberFacts[],
): boolean {
  const own = facts.members.find(({ member }) => member === subject)
  // Include the subject's report: it may be the only end that notices.
  const links = brokenLinks(own === undefined ? observers : [...observers, own])
  return links.some((link) => {
    const { one, other } = link
    if (one !== subject && other !== subject) return false
    return loser(facts, links, link) === subject
  })
}

/**
 * Whether the link to the leader has been broken too long in either direction. Such a member cannot renew its
 * lease, even if others reach it.
 */
export function isCutFromLeader({ leader, members }: RemovalFacts, { member, report }: MemberFacts): boolean {
  if ((report?.leaderHeardMs ?? 0) >= linkBrokenMsMax) return true
  const led = members.find((one) => one.member === leader)
  return (
    led?.report?.opinions.some((one) => one.member === member && one.silentMs >= linkBrokenMsMax) === true
  )
}

function loser(facts: RemovalFacts, links: readonly BrokenLink[], link: BrokenLink): MemberNumber {
  const { one: a, other: b, reporters: sayers } = link
  if (a === facts.leader) return b
  if (b === facts.leader) return a
  const [reporter] = sayers
  if (sayers.length === 1 && reporter !== undefined) return reporter
  const brokenOf = (member: MemberNumber): number =>
    links.filter(({ one, other }) => one === member || other === member).length
  if (brokenOf(a) !== brokenOf(b)) return brokenOf(a) > brokenOf(b) ? a : b
  const votes = (member: MemberNumber): boolean =>
    facts.members.some((one) => one.member === member && one.isVoter)
  if (votes(a) !== votes(b)) return votes(a) ? b : a
  return Math.max(a, b)
}
