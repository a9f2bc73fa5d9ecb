// Gathers the reasons why this node cannot host actors: its disks, its connections and its peers' releases.
import { Fault } from '../../../runtime/fault.ts'
import { oldestFormatLevel } from '../../../runtime/format-level.ts'
import { isOpen } from '../../../runtime/cluster/state/member.ts'
import { Connectivity } from './connectivity.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { Impairment } from '../../journal/write-health.ts'
import type { CouncilClient } from '../consensus/council-client.ts'
import type { PeerConnection } from '../peers/peer-connection.ts'
import type { MonitorDriver } from './monitor-driver.ts'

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

  constructor(deps: SelfCheckDeps) {
    this.#deps = deps
    this.#connectivity = new Connectivity({
      clock: deps.clock,
      facts: () => deps.councilClient.facts,
      storeLease: () => deps.councilClient.council.storeLease,
      linkProblem: (member) => this.#linkProblem(member),
    })
  }

  /** For a node that has no actors yet. */
  beforeHosting(member: number): Diagnosis | undefined {
    const fault = this.#connectivity.joinProblem(member)
    return this.#outdatedPeer() ?? this.#storage(member) ?? (fault && { fault, action: 'withdraw' })
  }

  whileHosting(member: number, hasLease: boolean): Diagnosis | undefined {
    const fault = this.#connectivity.reasonToYield(member, hasLease)
    return this.#outdatedPeer() ?? this.#storage(member) ?? (fault && { fault, action: 'withdraw' })
  }

  /** A member without a connection does not count: after a full stop, the state still lists the old processes. */
  #outdatedPeer(): Diagnosis | undefined {
    const { facts } = this.#deps.councilClient
    if (facts.formatLevel >= oldestFormatLevel) return undefined
    const old = [...facts.members()].find(
      ({ number, supportedLevel }) =>
        supportedLevel < oldestFormatLevel && this.#deps.connection(number)?.line.isAttached === true,
    )
    if (old === undefined) return undefined
    const fault = new Fault(
      'member-outdated',
      `Cannot run beside the node "${old.name}": it runs Troupe 0.1.0, which cannot read what this release stores`,
      { hint: 'Stop all nodes, then start them all with this release; see docs/operations/upgrade.md.' },
    )
    return { fault, action: 'fail' }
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
