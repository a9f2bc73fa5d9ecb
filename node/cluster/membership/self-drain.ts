// A node that is much slower than its peers hands over its work, and takes work again once it has recovered.
//
// serving → drained: the node is slow, a majority reports that it is not, and the node gets the one sick-node lease.
// drained → serving: there was no symptom for the probation, or too few other nodes remain.
//
// With a slow link, a leader first only gives up the leadership, because a follower can be twice as far away. A drain
// needs a lease at least now and then, so `SelfCheck` withdraws a node that gets none.
//
// The phase is the lease itself, so it stays right after a proposal with an unknown outcome or an operator's command.
import { definitionName } from '../../../runtime/cluster/placement/hosting.ts'
import { isOpen, isTrusted, isVisitor, keepsJournal } from '../../../runtime/cluster/state/member.ts'
import { sickLeaseName } from '../../../runtime/cluster/state/sick-member.ts'
import { expired, within } from '../../../runtime/time/timeout.ts'
import { voterIdOf } from '../consensus/voter-id.ts'
import { moveFailoverRoots } from '../moves/drain.ts'
import { leaseNeededMs } from '../../../runtime/cluster/failure/timing.ts'
import { slowLinkOf } from './slow-link.ts'
import { SlownessMeter } from './slowness.ts'
import { definePeerCall } from '../peer-calls/peer-call.ts'
import type { Member } from '../../../runtime/cluster/state/member.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { ClusterDeps } from '../cluster-deps.ts'
import type { Leases } from '../consensus/coordination.ts'
import type { DrainContext } from '../moves/drain.ts'
import type { LinkContext } from './slow-link.ts'
import type { Slowness, SpeedReport } from './slowness.ts'
import type { PeerCalls } from '../peer-calls/peer-calls.ts'

/** How long a drained node must have no symptom. It doubles with each relapse, up to `longest`. */
const probationMs = { first: 45_000, longest: 960_000 }
/** A drain that begins this soon after the previous one ended is a relapse. */
const relapseWithinMs = 600_000
/** An owner and its mirror. */
const remainingNodesNeeded = 2
const reviewEveryMs = 1_000
const reportTimeoutMs = { usual: 1_000, slowLink: 10_000 }
const moveRootsEveryMs = 10_000

const speedCall = definePeerCall<null, SpeedReport>('speed', { callers: 'trusted' })

export interface SelfDrainContext extends DrainContext, LinkContext {
  readonly leases: Leases
  readonly calls: PeerCalls
  note(kind: 'node-recovered'): void
}

export class SelfDrain {
  readonly meter: SlownessMeter
  readonly #cluster: SelfDrainContext
  readonly #clock: Clock
  /** The latest drain. `seenMs` is when it was last seen in effect. */
  #drain: { readonly epoch: number; readonly probationMs: number; seenMs: number } | undefined
  #reason: Slowness | undefined
  #isReviewing = false
  #nextReviewMs = 0
  #isMovingRoots = false
  #nextMoveMs = 0

  constructor(cluster: SelfDrainContext, { clock, syncTimes }: Pick<ClusterDeps, 'clock' | 'syncTimes'>) {
    this.#cluster = cluster
    this.#clock = clock
    this.meter = new SlownessMeter({
      clock,
      syncTimes,
      commitMs: () => cluster.councilClient.council.storeLease?.commitMs,
      roundTripMs: () => cluster.monitorDriver?.failureMonitor.quorumRoundTripMs,
      slowLink: () => slowLinkOf(cluster),
      sampled: () => void this.#review(),
    })
    cluster.calls.serve(speedCall, () => this.meter.report())
  }

  /** During the probation, this is still the reason for the drain. */
  get slowness(): Slowness | undefined {
    return this.meter.slowness ?? (this.#leaseEpoch === undefined ? undefined : this.#reason)
  }

  get #leaseEpoch(): number | undefined {
    const lease = this.#cluster.leases.get(sickLeaseName)
    return lease?.member === this.#cluster.member ? lease.epoch : undefined
  }

  async #review(): Promise<void> {
    if (this.#isReviewing || this.#clock.now() < this.#nextReviewMs) return
    const epoch = this.#leaseEpoch
    const { slowness } = this.meter
    if (epoch === undefined && slowness === undefined) return
    this.#isReviewing = true
    try {
      if (epoch !== undefined) await this.#whileDrained(epoch)
      else if (slowness?.cause === 'link' && this.#cluster.councilClient.council.role === 'leader')
        await this.#yieldToCloserVoter(slowness)
      else if (slowness !== undefined) await this.#drainIfPeersAreHealthy(slowness)
    } catch {
      // Another node has the lease, or the council is unavailable. The next review starts from the resulting state.
    }
    this.#isReviewing = false
    this.#nextReviewMs = this.#clock.now() + reviewEveryMs
  }

  async #yieldToCloserVoter(slowness: Slowness): Promise<void> {
    const { facts, member, councilClient } = this.#cluster
    const voters = [...facts.members()].filter(
      ({ number, peer }) => number !== member && councilClient.council.voters.includes(voterIdOf(peer)),
    )
    // No node has a lease meanwhile, so the first good report decides.
    await Promise.all(
      voters.map(async (voter) =>
        this.#yieldLeadership([...(await this.#healthyAmong([voter], slowness)).keys()]),
      ),
    )
  }

  async #drainIfPeersAreHealthy(slowness: Slowness): Promise<void> {
    const { facts, member, leases } = this.#cluster
    const own = facts.member(member)
    if (own === undefined || !isOpen(own) || leases.get(sickLeaseName) !== undefined) return
    const successors = this.#successors()
    if (successors.length < remainingNodesNeeded) return
    const healthy = await this.#healthyAmong(successors, slowness)
    if (2 * healthy.size <= [...facts.members()].filter((one) => isTrusted(one) && !isVisitor(one)).length)
      return
    if (slowness.cause === 'link' && this.#canKeepLease([...healthy.values()])) return
    this.#reason = slowness
    this.#yieldLeadership([...healthy.keys()])
    await this.#whileDrained(await leases.acquire(sickLeaseName))
  }

  async #whileDrained(epoch: number): Promise<void> {
    const nowMs = this.#clock.now()
    if (this.#drain?.epoch !== epoch) {
      this.#drain = { epoch, probationMs: this.#nextProbationMs(), seenMs: nowMs }
      this.#cluster.warn(
        `Handing this node's work to the others: ${this.#reason?.message}. ${this.#reason?.hint}`,
      )
    }
    this.#drain.seenMs = nowMs
    const successors = this.#successors()
    if (this.#reason?.cause === 'link' && slowLinkOf(this.#cluster) !== undefined)
      this.meter.lastSymptomMs = nowMs
    const hasRecovered = this.meter.isWellFor(this.#drain.probationMs)
    if (hasRecovered) this.meter.forgetPauses()
    if (hasRecovered || successors.length < remainingNodesNeeded) {
      await this.#cluster.leases.release(sickLeaseName, epoch)
      if (hasRecovered) this.#cluster.note('node-recovered')
      return
    }
    this.#yieldLeadership(successors)
    void this.meter.probe()
    void this.#moveRoots()
  }

  #nextProbationMs(): number {
    const last = this.#drain
    if (last === undefined || this.#clock.now() - last.seenMs > relapseWithinMs) return probationMs.first
    return Math.min(probationMs.longest, 2 * last.probationMs)
  }

  /** The members that can take this node's work. None if it alone has some version of an entity type. */
  #successors(): Member[] {
    const { facts, member } = this.#cluster
    const own = facts.member(member)
    if (own === undefined) return []
    const others = [...facts.members()].filter(
      (one) => one !== own && isOpen(one) && (keepsJournal(one) || !keepsJournal(own)),
    )
    const entityTypes = own.hosts.filter((one) => facts.shardGroups.has(definitionName(one)))
    return entityTypes.every((type) => others.some(({ hosts }) => hosts.includes(type))) ? others : []
  }

  async #healthyAmong(peers: readonly Member[], slowness: Slowness): Promise<Map<Member, SpeedReport>> {
    // The peers may be behind the same slow link as the database.
    const ms =
      reportTimeoutMs[slowness.cause === 'link' || slowness.cause === 'database' ? 'slowLink' : 'usual']
    const verdicts = peers.map(async (peer): Promise<[Member, SpeedReport][]> => {
      const asked = this.#cluster.calls.ask(peer.number, speedCall, null)
      const report = await within(
        this.#clock,
        { ms },
        asked.catch(() => undefined),
      )
      return report !== expired && report !== undefined && this.meter.isSlowerThan(report, slowness)
        ? [[peer, report]]
        : []
    })
    return new Map((await Promise.all(verdicts)).flat())
  }

  /** Whether the slow link still suffices, whichever of these peers leads. */
  #canKeepLease(peers: readonly SpeedReport[]): boolean {
    const link = slowLinkOf(this.#cluster)
    return (
      link === undefined ||
      peers.every(({ roundTripMs = 0 }) => leaseNeededMs(link.roundTripMs, roundTripMs) <= link.leaseMs)
    )
  }

  #yieldLeadership(candidates: readonly Member[]): void {
    const { council } = this.#cluster.councilClient
    const voter = candidates.map(({ peer }) => voterIdOf(peer)).find((id) => council.voters.includes(id))
    if (council.role === 'leader' && voter !== undefined) council.transfer(voter)
  }

  /** The shards move because the member drains. A root whose move fails keeps running here until the next attempt. */
  async #moveRoots(): Promise<void> {
    if (this.#isMovingRoots || this.#clock.now() < this.#nextMoveMs) return
    this.#isMovingRoots = true
    await moveFailoverRoots(this.#cluster).catch(() => undefined)
    this.#isMovingRoots = false
    this.#nextMoveMs = this.#clock.now() + moveRootsEveryMs
  }
}
