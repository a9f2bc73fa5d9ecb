// Decides which member to remove when the link between two otherwise reachable members is broken.
import { linkBrokenMsMax } from './timing.ts'
import type { Facts, MemberFacts } from './decision.ts'
import type { MemberNumber } from './opinion.ts'

/** Two members, the lower number first. */
export interface BrokenLink {
  readonly one: MemberNumber
  readonly other: MemberNumber
  /** The ends that report the failure, for any duration. */
  readonly sayers: readonly MemberNumber[]
}

/** Links that either end reports as broken for at least `linkBrokenMsMax`. */
export function brokenLinks(listened: readonly MemberFacts[]): BrokenLink[] {
  const links = new Map<string, BrokenLink>()
  for (const { member, report } of listened) {
    for (const opinion of report?.opinions ?? []) {
      if (opinion.says !== 'link-broken' || opinion.forMs < linkBrokenMsMax) continue
      const one = Math.min(member, opinion.member)
      const other = Math.max(member, opinion.member)
      const isBoth = listened.some(
        (own) =>
          own.member === opinion.member &&
          own.report?.opinions.some((back) => back.member === member) === true,
      )
      links.set(`${one} ${other}`, { one, other, sayers: isBoth ? [one, other] : [member] })
    }
  }
  return [...links.values()]
}

/**
 * Whether the subject loses the tie-break for one of its broken links. The leader never loses. A sole reporter
 * loses, since its report may be false. Otherwise the member with more broken links loses, then a non-voter, then
 * the newer member.
 */
export function isLinkLoser(facts: Facts, subject: MemberNumber, listened: readonly MemberFacts[]): boolean {
  const own = facts.members.find(({ member }) => member === subject)
  // Include the subject's report: it may be the only end that notices.
  const links = brokenLinks(own === undefined ? listened : [...listened, own])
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
export function isCutFromLeader({ leader, members }: Facts, { member, report }: MemberFacts): boolean {
  if ((report?.leaderHeardMs ?? 0) >= linkBrokenMsMax) return true
  const led = members.find((one) => one.member === leader)
  return (
    led?.report?.opinions.some((one) => one.member === member && one.silentMs >= linkBrokenMsMax) === true
  )
}

function loser(facts: Facts, links: readonly BrokenLink[], link: BrokenLink): MemberNumber {
  const { one: a, other: b, sayers } = link
  if (a === facts.leader) return b
  if (b === facts.leader) return a
  const [sayer] = sayers
  if (sayers.length === 1 && sayer !== undefined) return sayer
  const brokenOf = (member: MemberNumber): number =>
    links.filter(({ one, other }) => one === member || other === member).length
  if (brokenOf(a) !== brokenOf(b)) return brokenOf(a) > brokenOf(b) ? a : b
  const votes = (member: MemberNumber): boolean =>
    facts.members.some((one) => one.member === member && one.isVoter)
  if (votes(a) !== votes(b)) return votes(a) ? b : a
  return Math.max(a, b)
}
