// Finds the hosts and zones whose loss would stop the cluster, or make some of its data unavailable.
import { domainKinds, domainOf } from '../../../runtime/cluster/placement/failure-domains.ts'
import { isTrusted } from '../../../runtime/cluster/state/member.ts'
import { voterIdOf } from '../../cluster/consensus/voter-id.ts'
import type { Member } from '../../../runtime/cluster/state/member.ts'
import type { Finding } from './finding.ts'

const loopback = /^\/(ip4\/127\.|ip6\/::1\/)/

/** @param voters empty on PostgreSQL */
export function domainFindings(members: readonly Member[], voters: readonly number[]): Finding[] {
  const trusted = members.filter(isTrusted)
  // A cluster on loopback addresses is meant to run on one machine.
  const isLocal = trusted.every(({ addresses }) => addresses.every((address) => loopback.test(address)))
  const findings: Finding[] = []
  for (const kind of domainKinds) {
    for (const [domain, inside] of Map.groupBy(trusted, (member) => domainOf(member, kind))) {
      const hasAll = inside.length === trusted.length
      // The quorum check reports a cluster that depends on a single node.
      if (domain === undefined || inside.length < 2 || (hasAll && isLocal && kind === 'host')) continue
      const loss = hasAll ? 'would stop all nodes' : consequenceOfLosing(inside, voters)
      if (loss === undefined) continue
      findings.push({
        check: 'spread',
        level: 'warning',
        message: `losing the ${kind} ${domain} ${loss}`,
        hint: `Spread the nodes evenly over at least ${voters.length === 0 ? 'two' : 'three'} ${kind}s.`,
      })
    }
  }
  return findings
}

function consequenceOfLosing(lost: readonly Member[], voters: readonly number[]): string | undefined {
  const votes = lost.filter(({ peer }) => voters.includes(voterIdOf(peer))).length
  if (votes > 0 && 2 * votes >= voters.length)
    return `would stop the cluster: it has ${votes} of the ${voters.length} voters`
  const numbers = new Set(lost.map(({ number }) => number))
  const exposed = lost.filter(({ mirrors }) => mirrors.length > 0 && mirrors.every((one) => numbers.has(one)))
  if (exposed.length === 0) return undefined
  return `would take every copy of the data of ${exposed.map(({ name }) => name).join(', ')}`
}
