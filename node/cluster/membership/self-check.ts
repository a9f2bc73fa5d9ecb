// Gathers the reasons why this node cannot host actors: its disks and its connections.
import { Fault } from '../../../runtime/faults/fault.ts'
import { isOpen, isTrusted, isVisitor } from '../../../runtime/cluster/state/member.ts'
import { beatEveryMs, leaseMsDefault, leaseNeededMs } from '../../../runtime/cluster/failure/timing.ts'
import { mirroredFrom } from '../../../runtime/cluster/placement/next-mirrors.ts'
import { Connectivity } from './connectivity.ts'
import { describeSlowLink, slowLinkOf } from './slow-link.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { Impairment } from '../../journal/write-health.ts'
import type { CouncilClient } from '../consensus/council-client.ts'
import type { PeerConnection } from '../peers/peer-connection.ts'
import type { SlowLink } from './slow-link.ts'
import type { MonitorDriver } from './monitor-driver.ts'

/**
 * A node withdraws when it has had no lease for `total`, of which the others had theirs for `alone`. That is longer
 * than a new leader takes to reach a member. Checks that are further apart than `pause` start the count again.
 */
const lapseMs = { total: 5_000, alone: 2_500, pause: 1_000 }

export interface SelfCheckDeps {
  readonly clock: Clock
  readonly councilClient: CouncilClient
  journalProblem?: (() => Impairment | undefined) | undefined
  connection(member: number): PeerConnection | undefined
  monitorDriver(): MonitorDriver | undefined
}

/** `stay`: no other node could do better · `withdraw`: give up the actors until it passes · `fail`: needs a restart. */
export interface Diagnosis {
  readonly fault: Fault
  readonly action: 'stay' | 'withdraw' | 'fail'
}

export class SelfCheck {
  readonly #deps: SelfCheckDeps
  readonly #connectivity: Connectivity
  /** The current time without a lease. */
  #lapse = { sinceMs: 0, checkedMs: 0, aloneMs: 0 }

  constructor(deps: SelfCheckDeps) {
    this.#deps = deps
    this.#connectivity = new Connectivity({
      clock: deps.clock,
      facts: () => deps.councilClient.facts,
      storeLease: () => deps.councilClient.council.storeLease,
      linkProblem: (member) => this.#linkProblem(member),
    })
  }

  /** For a node that has no actors yet. @param joinMs how long its join took, which is at least a round trip */
  beforeHosting(member: number, joinMs: number = 0): Diagnosis | undefined {
    this.#lapse.aloneMs = 0
    const mayBeTooFar = leaseNeededMs(joinMs, 0) > leaseMsDefault
    const fault =
      this.#connectivity.joinProblem(member) ??
      (mayBeTooFar && this.#aloneLacksLease(member) ? leaseFault(this.#slowLink(member)) : undefined)
    return this.#storage(member) ?? (fault && { fault, action: 'withdraw' })
  }

  whileHosting(member: number, hasLease: boolean): Diagnosis | undefined {
    const fault = this.#connectivity.reasonToYield(member, hasLease) ?? this.#lostLease(member, hasLease)
    return this.#storage(member) ?? (fault && { fault, action: 'withdraw' })
  }

  /** It needs no measured round trip, which a link that keeps reconnecting never yields. */
  #lostLease(member: number, hasLease: boolean): Fault | undefined {
    const nowMs = this.#deps.clock.now()
    const elapsedMs = nowMs - this.#lapse.checkedMs
    // A pause of this process is no fault of its link.
    if (hasLease || elapsedMs > lapseMs.pause) this.#lapse = { sinceMs: nowMs, checkedMs: nowMs, aloneMs: 0 }
    this.#lapse.checkedMs = nowMs
    if (this.#lapse.sinceMs === nowMs || !this.#aloneLacksLease(member)) return undefined
    this.#lapse.aloneMs += elapsedMs
    const isLost = nowMs - this.#lapse.sinceMs >= lapseMs.total && this.#lapse.aloneMs >= lapseMs.alone
    return isLost ? leaseFault(this.#slowLink(member)) : undefined
  }

  /** Only for the members that get shards, and only where the voters grant the leases. */
  #aloneLacksLease(member: number): boolean {
    const { council, facts } = this.#deps.councilClient
    const [own, monitor] = [facts.member(member), this.#deps.monitorDriver()?.failureMonitor]
    if (own === undefined || monitor === undefined || council.storeLease !== undefined) return false
    if (!isTrusted(own) || isVisitor(own) || facts.memberCount < mirroredFrom) return false
    // A lease that ends before the next heartbeat lapses again and again.
    return monitor.lease.untilMs < this.#deps.clock.now() + beatEveryMs && monitor.isQuorumActing
  }

  #slowLink(member: number): SlowLink | undefined {
    const { councilClient, monitorDriver } = this.#deps
    return slowLinkOf({ member, councilClient, monitorDriver: monitorDriver() })
  }

  #storage(member: number): Diagnosis | undefined {
    const { council, facts } = this.#deps.councilClient
    const journal = this.#deps.journalProblem?.()
    if (journal?.isPermanent === true) return { fault: journal.fault, action: 'fail' }
    if (council.storageFault !== undefined) {
      const isNeeded = council.voters.length < 3 && council.voters.includes(council.self)
      return { fault: council.storageFault, action: isNeeded ? 'stay' : 'withdraw' }
    }
    if (journal === undefined) return undefined
    // Without a mirror, the node keeps its actors, which can still be read.
    const hasMirror = facts.member(member)?.mirrors.some((number) => {
      const mirror = facts.member(number)
      return mirror !== undefined && isOpen(mirror)
    })
    return { fault: journal.fault, action: hasMirror === true ? 'withdraw' : 'stay' }
  }

  #linkProblem(member: number): string | undefined {
    const connection = this.#deps.connection(member)
    if (connection?.line.isAttached !== true) return connection?.dialFailure?.message ?? 'no response'
    const suspicions = this.#deps.monitorDriver()?.failureMonitor.opinions ?? []
    return suspicions.some((one) => one.member === member) ? 'it sends no heartbeats' : undefined
  }
}

function leaseFault(link: SlowLink | undefined): Fault {
  const { message, hint } =
    link === undefined
      ? { message: 'its renewals arrive too late', hint: 'Check its network, or raise --lease.' }
      : describeSlowLink(link)
  return new Fault('peers-unreachable', `Cannot host actors without a lease: ${message}`, { hint })
}
