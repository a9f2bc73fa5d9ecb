// This process's membership lifecycle: member number, lease, and rejoining after removal. A node serves, recovers or
// leaves: one that cannot do its work gives up its actors, and stays `joining` until it can.
import { nextTickMs } from '../../../runtime/time/next-tick.ts'
import { decisionOf } from './removal-record.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { declaredVersion } from '../../../runtime/cluster/state/cluster-version.ts'
import { joinGraceMs, leaseMsDefault, leaseMsMax } from '../../../runtime/cluster/failure/timing.ts'
import { withHostLabel } from './host-label.ts'
import { LeasePauses } from './lease-pauses.ts'
import { isVisitor, journalless, leaseLabels, leaseMsOf } from '../../../runtime/cluster/state/member.ts'
import { joinRetryMs, Membership } from './membership.ts'
import { pause } from '../../../runtime/time/pause.ts'
import { MonitorDriver } from './monitor-driver.ts'
import { upgradeProblem } from '../releases/troupe-upgrade.ts'
import type { UpgradeStep } from '../releases/troupe-upgrade.ts'
import type { CouncilClient } from '../consensus/council-client.ts'
import type { ClusterDeps } from '../cluster-deps.ts'
import type { EventKind } from '../../../runtime/cell/diagnostics/event-log.ts'
import type { FailureDecision } from '../../../runtime/cluster/failure/decision.ts'
import type { MemberStatus } from '../../../runtime/cluster/state/member.ts'
import type { Random } from '../../../runtime/contracts/random.ts'
import type { Alarm } from '../../../runtime/contracts/clock.ts'
import type { LeaseStatistics } from './lease-pauses.ts'
import type { SelfCheck } from './self-check.ts'

/** Interval at which a node checks its disk and connections. */
export const selfCheckEveryMs = 500
/** How long a starting node waits to reach all members, beyond the longest lease, before its start fails. */
export const admissionMsMax = 20_000
/** The longest delay before a node that keeps withdrawing takes actors again. It doubles from one second. */
export const withdrawalMsMax = 30_000
const withdrawalsKeptMs = 300_000
const admissionPollMs = 20

/**
 * `frozen`: no lease · `joining`: not admitted yet · `impaired`: its disk or network fails, and it recovers by itself
 * once they work · `failed`: only a restart helps.
 */
export interface NodeHealth {
  readonly status: 'ok' | 'draining' | 'frozen' | 'joining' | 'impaired' | 'failed'
  readonly fault?: Fault
}

export interface MemberLifecycleDeps extends Pick<
  ClusterDeps,
  | 'clock'
  | 'random'
  | 'name'
  | 'kind'
  | 'labels'
  | 'foundingLevel'
  | 'transport'
  | 'definitions'
  | 'runtime'
  | 'leaseMs'
  | 'machine'
> {
  readonly selfCheck: Pick<SelfCheck, 'beforeHosting' | 'whileHosting'>
  readonly councilClient: CouncilClient
  advanceUpgrade(): Promise<UpgradeStep>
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
  /** Whether the current member has passed its checks, and so may hold replicas and actors. */
  #isAdmitted = false
  #impairment: Fault | undefined = undefined
  #failure: Fault | undefined = undefined
  readonly #failed = Promise.withResolvers<Fault>()
  #withdrawal = { atMs: -Infinity, forMs: 0 }
  #leaseMs = leaseMsDefault
  readonly #pauses: LeasePauses
  #check: Alarm | undefined = undefined

  /** @throws {Fault} `lease-invalid` */
  constructor(deps: MemberLifecycleDeps) {
    checkLease(deps.leaseMs)
    this.#deps = deps
    this.#pauses = new LeasePauses(deps.clock)
    this.#uid = newUid(deps.random)
    this.#membership = this.#makeMembership(deps)
  }

  /** This node's member number, or 0 if it is not a member. */
  get member(): number {
    return this.#member
  }

  /** The member number once it is admitted; until then 0. */
  get admittedMember(): number {
    return this.#isAdmitted ? this.#member : 0
  }

  get health(): NodeHealth {
    if (this.#failure !== undefined) return { status: 'failed', fault: this.#failure }
    if (this.#impairment !== undefined) return { status: 'impaired', fault: this.#impairment }
    if (!this.mayAct) return { status: 'frozen' }
    const status = this.#status
    return { status: status === 'up' ? 'ok' : status }
  }

  /** The council lists a visitor as `joining` for its whole visit. */
  get #status(): MemberStatus {
    const listed = this.#deps.councilClient.facts.member(this.#member)
    if (listed === undefined) return 'joining'
    return isVisitor(listed) && this.#isAdmitted ? 'up' : listed.status
  }

  /** Resolves with the cause if the node fails for good. */
  get failed(): Promise<Fault> {
    return this.#failed.promise
  }

  get leaseStatistics(): LeaseStatistics {
    return this.#pauses.statistics(this.#leaseMs)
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
   * Joins for the first time. Resolves once the node is up, or drained by an operator.
   * @throws {Fault} `peers-unreachable` `disk-failed`, and those of `Membership.join`
   */
  async join(): Promise<void> {
    const { clock, councilClient } = this.#deps
    const number = await this.#membership.join()
    if (this.#doesRestartEndDrain) await this.#membership.undrain()
    const leasesMs = Array.from(councilClient.facts.members(), leaseMsOf)
    const untilMs =
      clock.now() + admissionMsMax + Math.max(councilClient.council.storeLease?.durationMs ?? 0, ...leasesMs)
    await this.#enter(number, untilMs)
    // A removal meanwhile has started another attempt.
    while (!this.#isLeaving && this.#status === 'joining') {
      if (clock.now() >= untilMs && this.#impairment !== undefined) await this.#giveUp(this.#impairment)
      await pause(clock, admissionPollMs)
    }
    if (this.#failure !== undefined) throw this.#failure
    this.#scheduleCheck()
  }

  get #doesRestartEndDrain(): boolean {
    const { councilClient, transport } = this.#deps
    const { until } = councilClient.facts.keptDrainOf(transport.peer) ?? {}
    return until === 'restart'
  }

  /** Marks the member as up once its checks pass. Returns early if it ends. */
  async #enter(number: number, untilMs: number): Promise<void> {
    const { clock, councilClient, selfCheck, advanceUpgrade, returned } = this.#deps
    if (this.#isLeaving) return
    this.#become(number)
    const sinceMs = clock.now()
    for (;;) {
      if (this.#member !== number || this.#isLeaving) return
      const diagnosis = selfCheck.beforeHosting(number, this.#membership.joinMs)
      if (diagnosis?.action === 'fail') return this.fail(diagnosis.fault)
      const outdated = upgradeProblem(councilClient.facts)
      if (diagnosis === undefined && outdated !== undefined) {
        const step = await advanceUpgrade()
        if (this.#member !== number || this.#isLeaving) return
        if (step.action === 'refuse') await this.#giveUp(step.fault)
        if (step.action === 'rejoin') return await this.#joinAgain(untilMs)
      }
      const fault = diagnosis?.fault ?? outdated
      if (fault === undefined && clock.now() >= this.#withdrawal.atMs + this.#withdrawal.forMs) break
      // Connections take a moment, which is not worth a warning.
      const isLate = clock.now() - sinceMs >= joinGraceMs
      if (diagnosis !== undefined && isLate) this.#setImpairment(diagnosis.fault)
      if (fault !== undefined && clock.now() >= untilMs) await this.#giveUp(fault)
      await pause(clock, isLate || this.#impairment !== undefined ? selfCheckEveryMs : admissionPollMs)
    }
    this.#setImpairment(undefined)
    this.#isAdmitted = true
    await returned()
    if (!isVisitor(this.#deps)) await this.#membership.up(number)
  }

  /** Replaces a member that has never hosted anything. */
  async #joinAgain(untilMs: number): Promise<void> {
    this.#endMember()
    this.#uid = newUid(this.#deps.random)
    await this.#enter(await this.#membership.join(), untilMs)
  }

  async #giveUp(fault: Fault): Promise<never> {
    await this.leave()
    throw fault
  }

  #scheduleCheck(): void {
    const { clock, selfCheck } = this.#deps
    if (this.#isLeaving) return
    this.#check = clock.alarm(nextTickMs(clock.now(), selfCheckEveryMs), () => {
      this.#scheduleCheck()
      if (!this.#isAdmitted || this.#isLeaving) return
      const diagnosis = selfCheck.whileHosting(this.#member, this.mayAct)
      if (diagnosis?.action === 'fail') return this.fail(diagnosis.fault)
      this.#setImpairment(diagnosis?.fault)
      if (diagnosis?.action === 'withdraw') this.#withdraw(diagnosis.fault)
    })
  }

  #setImpairment(fault: Fault | undefined): void {
    const { note } = this.#deps
    if (fault !== undefined && fault.code !== this.#impairment?.code) note('node-impaired', fault)
    if (fault === undefined && this.#impairment !== undefined) note('node-recovered')
    this.#impairment = fault
  }

  /** The next member replaces this one, so that the others take over its actors. */
  #withdraw(why: Fault): void {
    const atMs = this.#deps.clock.now()
    const isRepeated = atMs - this.#withdrawal.atMs < withdrawalsKeptMs
    this.#withdrawal = {
      atMs,
      forMs: isRepeated ? Math.min(withdrawalMsMax, 2 * this.#withdrawal.forMs) : 1_000,
    }
    this.expel(why)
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
    this.#check?.cancel()
    this.#membership.close()
    this.#monitorDriver?.close()
  }

  /** Drops the actors and stops taking part in the cluster, for a cause that only a restart removes. */
  fail(fault: Fault): void {
    if (this.#failure !== undefined) return
    const { note, councilClient } = this.#deps
    this.#failure = fault
    this.close()
    note('node-failed', fault)
    this.#endMember()
    // The others must not take a new connection as a sign of life from the old member.
    this.#uid = newUid(this.#deps.random)
    // A leader that is not a member grants no leases.
    councilClient.close().catch(() => undefined)
    this.#failed.resolve(fault)
  }

  /** Treats rejection by a majority of peers as removal, unless the lease is still valid. */
  rejectedByMajority(why: Fault): void {
    if (this.#member !== 0 && !this.mayAct) this.expel(why)
  }

  /** Handles removal: drops local actors and rejoins with a new identity. */
  expel(why?: Fault): void {
    const { note, random } = this.#deps
    note('node-expelled', why)
    this.#endMember()
    if (this.#isLeaving) return
    this.#uid = newUid(random)
    void this.#rejoin()
  }

  #endMember(): void {
    this.#monitorDriver?.close()
    this.#monitorDriver = undefined
    this.#member = 0
    this.#isAdmitted = false
    this.#deps.expelled()
    this.#deps.leaseChanged()
  }

  /** Retries until it succeeds or the node is revoked or leaving. */
  async #rejoin(): Promise<void> {
    const { clock, note } = this.#deps
    while (!this.#isLeaving) {
      try {
        await this.#enter(await this.#membership.join(), Infinity)
        return
      } catch (fault) {
        const code = Fault.is(fault) ? fault.code : undefined
        if (code !== 'member-ended') note('node-expelled', fault)
        if (code === 'member-revoked' || code === 'member-outdated') return this.fail(fault as Fault)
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
    this.#leaseMs = councilClient.council.storeLease?.durationMs ?? this.#deps.leaseMs ?? leaseMsDefault
    this.#monitorDriver = new MonitorDriver({
      leaseMs: this.#leaseMs,
      clock,
      random: random.fork(`vigil ${number}`),
      member: number,
      facts: () => councilClient.facts,
      council: () => councilClient.council,
      send: say,
      leaseChanged,
      frozen: () => {
        this.#pauses.began(this.#monitorDriver?.failureMonitor.lease.untilMs ?? Infinity)
        note('node-frozen')
      },
      thawed: () => {
        this.#pauses.ended()
        note('node-thawed')
      },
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
        labels: withHostLabel(
          [...labels, ...(this.#hasJournal ? [] : [journalless]), ...leaseLabels(deps.leaseMs ?? 0)],
          deps.machine,
        ),
        addresses: transport.addresses,
        hosts: this.hosts,
      }),
      async version() {
        // An empty replica may only be behind.
        if (councilClient.facts.lastMember === 0) await councilClient.council.read()
        const isFounding = councilClient.facts.lastMember === 0
        return (isFounding ? deps.foundingLevel : undefined) ?? declaredVersion(councilClient.facts)
      },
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

function checkLease(leaseMs: number = leaseMsDefault): void {
  if (Number.isInteger(leaseMs) && leaseMs >= leaseMsDefault && leaseMs <= leaseMsMax) return
  throw new Fault(
    'lease-invalid',
    `Cannot use a lease of ${String(leaseMs)} ms: expected an integer from ${leaseMsDefault} to ${leaseMsMax}`,
    { hint: 'Leave the option out, or use the value that "troupe doctor" recommends.' },
  )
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
