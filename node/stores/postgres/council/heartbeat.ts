// Renews this node's lease, follows the council log, and removes members whose leases have expired.
import { encodeCommand } from '../../../../runtime/cluster/commands/command-codec.ts'
import { expulsionSilenceMs } from '../../../../runtime/cluster/failure/timing.ts'
import { isTrusted } from '../../../../runtime/cluster/state/member.ts'
import { pause } from '../../../../runtime/time/pause.ts'
import { coalesce } from '../../../../runtime/base/coalesce.ts'
import { LeaseObserver } from './lease-observer.ts'
import { grownLeaseMsMax, RenewalTimes } from './renewal-times.ts'
import type { StoreLease } from '../../../../runtime/cluster/council/council.ts'
import type { ClusterFacts } from '../../../../runtime/cluster/state/cluster-facts.ts'
import type { Alarm, Clock } from '../../../../runtime/contracts/clock.ts'
import type { CouncilBackend } from './council-backend.ts'
import type { CommandLog } from './command-log.ts'
import type { ObservedLease } from './lease-observer.ts'

const heartbeatMs = 250
/** How long a starting node waits, beyond one lease, to learn which members are alive. */
const surveyMs = 10_000

export interface HeartbeatDeps {
  readonly backend: CouncilBackend
  readonly clock: Clock
  readonly log: CommandLog
  facts(): ClusterFacts
  /** 0 while this node is not a member. */
  member(): number
}

export class Heartbeat implements StoreLease {
  /** Runs a round now. Never rejects; `Database` logs failures. */
  readonly beat: () => Promise<void> = coalesce(() => this.#round().catch(() => this.#interrupted()))
  readonly #deps: HeartbeatDeps
  readonly #observer = new LeaseObserver()
  readonly #times = new RenewalTimes()
  #renewed = { member: 0, sentMs: -Infinity, leaseMs: 0 }
  /** The duration that the database is known to have; undefined after a renewal with an unknown outcome. */
  #storedMs: number | undefined
  /** Members whose processes are known to have ended. */
  #gone: readonly number[] = []
  #expiring: Promise<void> | undefined
  /** Watched in addition to the successors. */
  #unreachable: readonly number[] = []
  #alarm: Alarm | undefined
  #isClosed = false

  constructor(deps: HeartbeatDeps) {
    this.#deps = deps
  }

  get durationMs(): number {
    return this.#deps.backend.leaseMs
  }

  get grantedMs(): number {
    return this.#renewed.leaseMs
  }

  get commitMs(): number {
    return this.#times.typicalMs
  }

  async longestMsOf(members: readonly number[]): Promise<number> {
    const { backend, clock } = this.#deps
    while (this.#isTrusted && !this.#isClosed) {
      try {
        const { others } = await backend.heartbeat(0, members, this.durationMs)
        return Math.max(0, ...others.map(({ durationMs }) => durationMs))
      } catch {
        await pause(clock, heartbeatMs)
      }
    }
    // An untrusted node takes over only from its own previous process, whose lease could not grow.
    return this.#isTrusted ? Math.max(this.durationMs, grownLeaseMsMax) : this.durationMs
  }

  setGone(members: readonly number[]): void {
    this.#gone = members
  }

  renewedMs(member: number): number {
    return this.#renewed.member === member ? this.#renewed.sentMs : -Infinity
  }

  renewing(members: readonly number[]): number[] {
    this.#unreachable = members
    return members.filter((member) => this.#observer.isRenewing(member))
  }

  start(): void {
    void this.#repeat()
  }

  /** Resolves once dead members are removed, so that this node can reuse a name and its apps call no dead node. */
  async survey(name: string): Promise<void> {
    const { clock, facts } = this.#deps
    const deadlineMs = clock.now() + this.durationMs + surveyMs
    const members = [...facts().members()]
    this.setGone(members.filter((member) => member.name === name).map(({ number }) => number))
    const isKnown = (member: { number: number; name: string }): boolean =>
      facts().member(member.number) === undefined ||
      (member.name !== name && this.#observer.hasRenewed(member.number))
    const grownByMs = (): number => Math.max(0, this.#observer.longestLeaseMs - this.durationMs)
    while (!members.every(isKnown) && clock.now() < deadlineMs + grownByMs())
      await pause(clock, heartbeatMs / 5)
  }

  close(): void {
    this.#isClosed = true
    this.#alarm?.cancel()
  }

  async #repeat(): Promise<void> {
    const { clock } = this.#deps
    const nextMs = clock.now() + heartbeatMs
    await this.beat()
    if (!this.#isClosed) this.#alarm = clock.alarm(nextMs, () => void this.#repeat())
  }

  async #round(): Promise<void> {
    if (this.#isClosed) return
    const { backend, clock, log } = this.#deps
    const member = this.#deps.member()
    const sentMs = clock.now()
    const leaseMs = this.#nextLeaseMs(sentMs)
    const { isRenewed, lastIndex, others } = await backend.heartbeat(member, this.#watched(member), leaseMs)
    const committedMs = clock.now()
    const expired = this.#observer.observe(others, clock.now(), (other) =>
      this.#gone.includes(other) ? 0 : expulsionSilenceMs,
    )
    // The lease counts only once the log is applied, because the log may hold this member's removal. A successor reads
    // the duration after that removal, so a longer duration needs a read of the log that began after its commit.
    const isAfterGap = sentMs - this.#renewed.sentMs > this.durationMs
    const hasGrown = member !== this.#renewed.member || leaseMs > (this.#storedMs ?? 0)
    if (lastIndex !== log.applied || isAfterGap || hasGrown) await log.catchUp()
    if (isRenewed) {
      this.#times.record(sentMs, committedMs, clock.now())
      this.#renewed = { member, sentMs, leaseMs }
      this.#storedMs = leaseMs
    }
    // A removal waits for the council's lock, which must not delay the next renewal.
    if (expired.length > 0 && this.#expiring === undefined)
      this.#expiring = this.#expireAll(expired, member).finally(() => (this.#expiring = undefined))
  }

  #interrupted(): void {
    this.#storedMs = undefined
    this.#observer.interrupted()
  }

  get #isTrusted(): boolean {
    return this.#deps.backend.expire !== undefined
  }

  /** Observers count from the latest renewal, so it must cover what remains of the lease that this node relies on. */
  #nextLeaseMs(nowMs: number): number {
    if (!this.#isTrusted) return this.durationMs
    const remainingMs = this.#renewed.leaseMs - (nowMs - this.#renewed.sentMs)
    return Math.ceil(Math.max(this.durationMs, this.#times.neededLeaseMs, remainingMs))
  }

  #watched(member: number): number[] {
    if (!this.#isTrusted) return []
    const members = [...this.#deps.facts().members()]
    const untrusted = new Set(members.flatMap((one) => (isTrusted(one) ? [] : [one.number])))
    const successors = this.#observer.select(
      members.map(({ number }) => number),
      member,
      untrusted,
    )
    return [...new Set([...successors, ...this.#unreachable, ...this.#gone])]
  }

  async #expireAll(leases: readonly ObservedLease[], by: number): Promise<void> {
    try {
      for (const lease of leases) await this.#expire(lease, by)
      await this.#deps.log.catchUp()
    } catch {
      // `Database` logs the cause, and the next round finds the same leases.
    }
  }

  async #expire(lease: ObservedLease, by: number): Promise<void> {
    const { backend, clock, facts } = this.#deps
    const { member, durationMs } = lease
    if (facts().member(member) === undefined) return
    const why = `it did not renew its lease of ${durationMs} ms in PostgreSQL`
    const removal = encodeCommand({
      type: 'remove',
      number: member,
      decision: { why, atMs: clock.wall(), by, facts: [] },
    })
    await backend.expire?.(lease, removal)
  }
}
