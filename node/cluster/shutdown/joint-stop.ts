// Under a floor, a node needs another for its lease and its writes. So nodes that stop together each hold a lease until
// their actors have stopped, and go on voting and mirroring until no such lease is left.
//
// A root cannot move while its messages wait for a stopped actor whose node is still a member. So a second lease, which
// ends with a node's drain, keeps the others from stopping their actors before then.
import { voterIdOf } from '../consensus/voter-id.ts'
import { pollUntil } from './poll.ts'
import type { Cluster } from '../cluster.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { Lease } from '../../../runtime/cluster/state/cluster-facts.ts'

type Phase = 'draining' | 'stopping'

export class JointStop {
  readonly #cluster: Cluster
  readonly #clock: Clock
  readonly #epochs: Readonly<Record<Phase, Promise<number | undefined>>>

  /** Tells the other nodes that this one has begun to stop. */
  constructor(cluster: Cluster, clock: Clock) {
    this.#cluster = cluster
    this.#clock = clock
    const acquire = (phase: Phase): Promise<number | undefined> =>
      cluster.leases.acquire(leaseOf(phase, cluster.member)).catch(() => undefined)
    this.#epochs = { draining: acquire('draining'), stopping: acquire('stopping') }
  }

  /** Whether the others lose their quorum with this node, and so could not run what it hands off. */
  get endsQuorum(): boolean {
    const { facts, member, councilClient } = this.#cluster
    const { voters } = councilClient.council
    const others = [...facts.members()].filter(
      ({ number, peer }) => number !== member && voters.includes(voterIdOf(peer)),
    )
    return others.length * 2 <= voters.length
  }

  /** Whether the other nodes have gone, so that no work can finish here. */
  get isStranded(): boolean {
    return !this.#cluster.mayAct && this.#isAlone && this.endsQuorum
  }

  /** Ends a phase of this node, and waits until the others have ended theirs. */
  async awaitOthers(phase: Phase, withinMs: number): Promise<void> {
    const cluster = this.#cluster
    // The lease also ends with the membership.
    this.#epochs[phase]
      .then((epoch) =>
        epoch === undefined ? undefined : cluster.leases.release(leaseOf(phase, cluster.member), epoch),
      )
      .catch(() => undefined)
    const isAwaited = ({ name, member }: Lease): boolean =>
      name === leaseOf(phase, member) && this.#isConnected(member)
    await pollUntil(this.#clock, () => ![...cluster.facts.leases()].some(isAwaited), withinMs)
  }

  get #isAlone(): boolean {
    return ![...this.#cluster.facts.members()].some(({ number }) => this.#isConnected(number))
  }

  #isConnected(member: number): boolean {
    return member !== this.#cluster.member && this.#cluster.talk(member)?.line.isAttached === true
  }
}

function leaseOf(phase: Phase, member: number): string {
  return `troupe.${phase}/${member}`
}
