// This process's membership lifecycle: member number, lease, and rejoining after removal.
import { decisionOf } from './removal-record.ts'
import { Fault } from '../../../runtime/fault.ts'
import { supportedClusterVersion } from '../../../runtime/cluster/state/cluster-version.ts'
import { journalless } from '../../../runtime/cluster/state/member.ts'
import { joinRetryMs, Membership } from './membership.ts'
import { pause } from '../../../runtime/scheduling/pause.ts'
import { MonitorDriver } from './monitor-driver.ts'
import type { CouncilClient } from '../consensus/council-client.ts'
import type { ClusterDeps } from '../cluster-deps.ts'
import type { EventKind } from '../../../runtime/diagnostics/event-log.ts'
import type { FailureDecision } from '../../../runtime/cluster/failure/decision.ts'
import type { Random } from '../../../runtime/contracts/random.ts'

export interface MemberLifecycleDeps extends Pick<
  ClusterDeps,
  'clock' | 'random' | 'name' | 'kind' | 'labels' | 'transport' | 'definitions' | 'runtime'
> {
  readonly councilClient: CouncilClient
  /** Whether no peer is connected. */
  isAlone(): boolean
  /** Best-effort send of a failure-detector message. */
  say(member: number, bytes: Uint8Array): void
  /** This process has joined with the given member number. */
  became(number: number): void
  /** Resolves once this node is ready for the roots that were waiting for it. */
  returned(): Promise<void>
  /** The lease was extended or has expired. */
  leaseChanged(): void
  /** This process was removed and its actors reassigned. */
  expelled(): void
  note(kind: EventKind, detail?: unknown): void
}

export class MemberLifecycle {
  readonly #deps: MemberLifecycleDeps
  readonly #membership: Membership
  #monitorDriver: MonitorDriver | undefined = undefined
  #uid: string
  #member = 0
  #isLeaving = false

  constructor(deps: MemberLifecycleDeps) {
    this.#deps = deps
    this.#uid = newUid(deps.random)
    this.#membership = this.#makeMembership(deps)
  }

  /** This node's member number, or 0 if it is not a member. */
  get member(): number {
    return this.#member
  }

  /** Random process id, regenerated after each removal. */
  get uid(): string {
    return this.#uid
  }

  /** Definitions this node can host, as `name@version`. Durable ones require a journal. */
  get hosts(): string[] {
    const loaded = this.#deps.definitions.list().map(({ definition }) => definition)
    const able = this.#hasJournal ? loaded : loaded.filter(({ isDurable }) => !isDurable)
    return able.map(({ name, version }) => `${name}@${version}`)
  }

  get #hasJournal(): boolean {
    return this.#deps.runtime.host.durability !== undefined
  }

  get monitorDriver(): MonitorDriver | undefined {
    return this.#monitorDriver
  }

  /** Whether this node holds a valid lease. */
  get mayAct(): boolean {
    return this.#monitorDriver?.failureMonitor.lease.isValid === true
  }

  /** Lease expiry on the local clock; -Infinity without a valid lease. */
  get untilMs(): number {
    return this.mayAct ? (this.#monitorDriver?.failureMonitor.lease.untilMs ?? -Infinity) : -Infinity
  }

  /** While leaving, stopped roots keep their names so that other nodes take them over. */
  get isLeaving(): boolean {
    return this.#isLeaving
  }

  /**
   * Joins with a new member number.
   * @throws {Fault} those of `Membership.join`
   */
  async join(): Promise<void> {
    const number = await this.#membership.join()
    if (this.#isLeaving) return
    this.#become(number)
    await this.#deps.returned()
    await this.#membership.up(number)
  }

  beginLeave(): void {
    this.#isLeaving = true
  }

  async leave(): Promise<void> {
    this.#isLeaving = true
    if (this.#member !== 0) await this.#membership.leave(this.#member)
  }

  close(): void {
    this.#isLeaving = true
    this.#membership.close()
    this.#monitorDriver?.close()
  }

  /** Gives up the lease after the local council replica has failed. */
  stopped(fault: Error): void {
    this.#monitorDriver?.close()
    this.#deps.leaseChanged()
    this.#deps.note('council-stopped', fault)
  }

  /** Treats rejection by a majority of peers as removal, unless the lease is still valid. */
  rejectedByMajority(why: Fault): void {
    if (this.#member !== 0 && !this.mayAct) this.expel(why)
  }

  /** Handles removal: drops local actors and rejoins with a new identity. */
  expel(why?: Fault): void {
    const { note, random, expelled } = this.#deps
    this.#monitorDriver?.close()
    this.#monitorDriver = undefined
    this.#member = 0
    note('node-expelled', why)
    expelled()
    if (this.#isLeaving) return
    this.#uid = newUid(random)
    void this.#rejoin()
  }

  /** Retries until it succeeds or the node is revoked or leaving. */
  async #rejoin(): Promise<void> {
    const { clock, note } = this.#deps
    while (!this.#isLeaving) {
      try {
        await this.join()
        return
      } catch (fault) {
        const code = Fault.is(fault) ? fault.code : undefined
        if (code !== 'member-ended') note('node-expelled', fault)
        if (code === 'member-revoked') return
        await pause(clock, joinRetryMs)
        // Removed again before learning that the join succeeded: start over.
        if (code === 'member-ended') return this.expel(fault as Fault)
      }
    }
  }

  /** Publishes this node's addresses. @returns false if the update may be lost */
  async publishAddresses(): Promise<boolean> {
    if (this.#member === 0) return true
    const { councilClient, transport } = this.#deps
    const command = { type: 'update', number: this.#member, addresses: transport.addresses } as const
    try {
      await councilClient.proposals.propose(command)
      return true
    } catch {
      // Peers use the old addresses until the next change.
      return false
    }
  }

  #become(number: number): void {
    if (this.#member === number) return
    const { councilClient, clock, random, say, note, became, leaseChanged } = this.#deps
    this.#member = number
    this.#monitorDriver = new MonitorDriver({
      clock,
      random: random.fork(`vigil ${number}`),
      member: number,
      facts: () => councilClient.facts,
      council: () => councilClient.council,
      send: say,
      leaseChanged,
      frozen: () => note('node-frozen'),
      thawed: () => note('node-thawed'),
      remove: (decision) => this.#remove(decision),
    })
    became(number)
    this.#monitorDriver.councilChanged()
  }

  #makeMembership(deps: MemberLifecycleDeps): Membership {
    const { councilClient, clock, name, kind, labels, transport, isAlone } = deps
    return new Membership({
      clock,
      uid: () => this.#uid,
      isAlone,
      numberOf: (uid) => councilClient.facts.memberByUid(uid)?.number ?? 0,
      propose: (command) => councilClient.proposals.propose(command),
      self: () => ({
        peer: transport.peer,
        name,
        kind,
        labels: this.#hasJournal ? labels : [...labels, journalless],
        addresses: transport.addresses,
        hosts: this.hosts,
        speaks: supportedClusterVersion,
      }),
    })
  }

  async #remove(failure: FailureDecision): Promise<boolean> {
    const { subject: number } = failure
    try {
      const command = { type: 'remove', number, decision: decisionOf(failure) } as const
      const answer = await this.#deps.councilClient.proposals.propose(command)
      return answer.type === 'refused'
    } catch {
      // The removal may still commit; the next view or term will show.
      return false
    }
  }
}

/** 128 random bits as hex. */
function newUid(random: Random): string {
  return Array.from({ length: 4 }, () =>
    random
      .integer(2 ** 32)
      .toString(16)
      .padStart(8, '0'),
  ).join('')
}
