// Models cut links and the steady-state observations that they give the leader.
import { heartbeatPeersOf } from './heartbeat-peers.ts'
import { leaseTimingDefault } from './timing.ts'
import type { RemovalFacts, MemberFacts } from './decision.ts'
import type { MemberNumber, Suspicion } from './suspicion.ts'

/** Exceeds every failure threshold. */
const longMs = 60_000

interface Named {
  readonly member: MemberNumber
  readonly name: string
  readonly isVoter: boolean
}

export class Links {
  readonly #cut: ReadonlySet<string>

  constructor(cut: readonly (readonly [from: MemberNumber, to: MemberNumber])[]) {
    this.#cut = new Set(cut.map(([from, to]) => `${from} ${to}`))
  }

  /** Whether the directed link works. */
  carries(from: MemberNumber, to: MemberNumber): boolean {
    return from === to || !this.#cut.has(`${from} ${to}`)
  }

  isBidirectional(a: MemberNumber, b: MemberNumber): boolean {
    return this.carries(a, b) && this.carries(b, a)
  }
}

/** The leader's steady-state observations. The caller ensures that it has a quorum. */
export function factsAfterCut(members: readonly Named[], leader: MemberNumber, links: Links): RemovalFacts {
  return {
    atMs: 0,
    view: 0,
    term: 0,
    leader,
    confirmedMs: 0,
    // Leases of members to be removed have expired by now.
    grantsBeforeMs: -longMs,
    lagMs: 0,
    timing: leaseTimingDefault,
    members: members.map((own): MemberFacts => {
      const isHeard = links.carries(own.member, leader)
      const suspicions = [...heartbeatPeersOf(members, own.member)].flatMap(
        (other) => suspicionAfterCut(members, own.member, other, links) ?? [],
      )
      const leaderHeardMs = links.carries(leader, own.member) ? 0 : longMs
      const report = isHeard
        ? {
            receivedMs: 0,
            lagMs: 0,
            isActing: links.isBidirectional(leader, own.member),
            leaderHeardMs,
            opinions: suspicions,
          }
        : undefined
      return { member: own.member, name: own.name, isVoter: own.isVoter, grantedMs: undefined, report }
    }),
  }
}

function suspicionAfterCut(
  members: readonly Named[],
  observer: MemberNumber,
  subject: MemberNumber,
  links: Links,
): Suspicion | undefined {
  if (links.carries(subject, observer)) return undefined
  const helpers = members.filter(
    ({ member }) =>
      member !== observer &&
      links.isBidirectional(observer, member) &&
      links.isBidirectional(member, subject),
  )
  return {
    member: subject,
    says: helpers.length === 0 ? 'suspects' : 'link-broken',
    evidence: 'silence',
    silentMs: longMs,
    phi: 8,
    forMs: longMs,
    hadConnection: true,
    flaps: 0,
    heardBy: helpers.map(({ member }) => member),
  }
}
