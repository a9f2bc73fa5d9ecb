// Checks that this node reaches the members that host actors, and decides which side of a partition yields.
import { isTrusted } from '../../../runtime/cluster/state/member.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import type { StoreLease } from '../../../runtime/cluster/council/council.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { Member } from '../../../runtime/cluster/state/member.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'

/** How long nodes that hold leases in PostgreSQL may fail to reach each other before the first one yields. */
export const partitionMsMin = 6_000
/** Time for the others to learn that a node has yielded. */
const yieldStepMs = 2_000

export interface ConnectivityDeps {
  readonly clock: Clock
  facts(): ClusterFacts
  /** Undefined in the embedded mode, where a node without a majority has no lease and the leader removes it. */
  storeLease(): StoreLease | undefined
  /** Undefined if the member is reachable; otherwise the reason, as far as it is known. */
  linkProblem(member: number): string | undefined
}

export class Connectivity {
  readonly #deps: ConnectivityDeps
  #partitionedSinceMs = Infinity

  constructor(deps: ConnectivityDeps) {
    this.#deps = deps
  }

  /** Why a joining member must not take actors yet. A dead peer counts only until it is removed. */
  joinProblem(own: number): Fault | undefined {
    this.#partitionedSinceMs = Infinity
    const unreachable = this.#unreachable(own)
    return unreachable.length === 0 ? undefined : this.#fault(unreachable)
  }

  /** Why a running member must give up its actors now. Call it periodically. */
  reasonToYield(own: number, hasLease: boolean): Fault | undefined {
    const { clock, facts, storeLease } = this.#deps
    const lease = storeLease()
    if (lease === undefined) return undefined
    const unreachable = this.#unreachable(own)
    const renewing = lease.renewing(unreachable.map(({ number }) => number))
    const rivals = unreachable.filter(({ number }) => renewing.includes(number))
    if (!hasLease || rivals.length === 0) {
      this.#partitionedSinceMs = Infinity
      return undefined
    }
    this.#partitionedSinceMs = Math.min(this.#partitionedSinceMs, clock.now())
    const delayMs = yieldDelayMs(own, hostsOf(facts()), rivals)
    return clock.now() - this.#partitionedSinceMs < delayMs ? undefined : this.#fault(rivals)
  }

  #unreachable(own: number): Member[] {
    const { facts, linkProblem } = this.#deps
    const self = facts().member(own)
    // An untrusted node gets actors only by a move, which needs a connection.
    if (self === undefined || !isTrusted(self)) return []
    return hostsOf(facts()).filter(({ number }) => number !== own && linkProblem(number) !== undefined)
  }

  #fault(members: readonly Member[]): Fault {
    const causes = members
      .slice(0, 3)
      .map(
        ({ number, name, addresses }) =>
          `"${name}" at ${addresses.join(', ')} (${this.#deps.linkProblem(number)})`,
      )
    const more = members.length > causes.length ? ` and ${members.length - causes.length} more` : ''
    return new Fault(
      'peers-unreachable',
      `Cannot host actors: no connection to ${causes.join('; ')}${more}`,
      {
        hint: 'Check --listen and --announce on both nodes, the firewall between them, and their clocks.',
        details: { nodes: members.map(({ name }) => name) },
      },
    )
  }
}

/**
 * Each node knows only its own links, so the sides take turns: the longer a node waits, the better its claim to stay.
 * A majority outranks the side of the oldest member, which outranks being older than the unreachable ones.
 * @param hosts the members that may host actors, oldest first
 */
export function yieldDelayMs(
  own: number,
  hosts: readonly Pick<Member, 'number'>[],
  unreachable: readonly Pick<Member, 'number'>[],
): number {
  const hasMajority = unreachable.length * 2 < hosts.length
  const hasOldest = unreachable.every(({ number }) => number !== hosts[0]?.number)
  const isOlder = unreachable.every(({ number }) => number > own)
  return partitionMsMin + yieldStepMs * (4 * Number(hasMajority) + 2 * Number(hasOldest) + Number(isOlder))
}

function hostsOf(facts: ClusterFacts): Member[] {
  return [...facts.members()].filter((member) => member.status !== 'joining' && isTrusted(member))
}
