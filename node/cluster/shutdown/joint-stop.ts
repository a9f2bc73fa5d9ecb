// Under a floor, a node needs another for its lease and its writes. So nodes that stop together each hold a lease until
// their actors have stopped, and go on voting and mirroring until no such lease is left.
import { voterIdOf } from '../consensus/voter-id.ts'
import { pollUntil } from './poll.ts'
import type { Cluster } from '../cluster.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { Lease } from '../../../runtime/cluster/state/cluster-facts.ts'

const leasePrefix = 'troupe.stopping/'

export class JointStop {
  readonly #cluster: Cluster
  readonly #clock: Clock
  readonly #lease: string
  readonly #epoch: Promise<number | undefined>

  /** Tells the other nodes that this one has begun to stop. */
  constructor(cluster: Cluster, clock: Clock) {
    this.#cluster = cluster
    this.#clock = clock
    this.#lease = `${leasePrefix}${cluster.member}`
    this.#epoch = cluster.leases.acquire(this.#lease).catch(() => undefined)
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

  /** Call once this node's actors have stopped. */
  async awaitOthers(withinMs: number): Promise<void> {
    const cluster = this.#cluster
    // The lease also ends with the membership.
    this.#epoch
      .then((epoch) => (epoch === undefined ? undefined : cluster.leases.release(this.#lease, epoch)))
      .catch(() => undefined)
    const isAwaited = ({ name, member }: Lease): boolean =>
      name.startsWith(leasePrefix) && this.#isConnected(member)
    await pollUntil(this.#clock, () => ![...cluster.facts.leases()].some(isAwaited), withinMs)
  }

  get #isAlone(): boolean {
    return ![...this.#cluster.facts.members()].some(({ number }) => this.#isConnected(number))
  }

  #isConnected(member: number): boolean {
    return member !== this.#cluster.member && this.#cluster.talk(member)?.line.isAttached === true
  }
}
