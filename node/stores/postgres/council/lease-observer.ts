// Decides from renewal counters when another member's lease has expired. It compares no clocks of different machines.
import { joinGraceMs, leaseBoundMs, leaseTimingDefault } from '../../../../runtime/cluster/failure/timing.ts'

/** Each trusted member watches this many trusted successors, so that the database load grows linearly. */
const watchedSuccessors = 8
/** A longer round suggests a stall of the database, which delayed the other members' renewals too. */
const countedRoundMs = 500
/** The rest of a long round counts after this many further rounds, in which a live member would have renewed too. */
const confirmingRounds = 4
/** Several renewal intervals. */
const renewingMs = 2_000
/** Time for the other members to reconnect after an outage. */
const reconnectGraceMs = 5_000

export interface ObservedLease {
  readonly member: number
  /** 0 before the first renewal. */
  readonly renewals: number
  readonly durationMs: number
}

interface Observation extends ObservedLease {
  /** A lower bound of the time since the last renewal was sent. */
  readonly silentMs: number
  /** For each of the latest rounds, the time that `silentMs` does not include yet. */
  readonly uncountedMs: readonly number[]
  readonly hasRenewed: boolean
}

export class LeaseObserver {
  #observations = new Map<number, Observation>()
  #observedAtMs = 0
  #graceLeftMs = 0

  get longestLeaseMs(): number {
    return Math.max(0, ...this.#observations.values().map(({ durationMs }) => durationMs))
  }

  /**
   * Chooses whom to watch: everyone before joining, or when all successors are silent.
   * @param untrusted members that watch no others, and so do not count as successors
   */
  select(members: readonly number[], own: number, untrusted: ReadonlySet<number> = new Set()): number[] {
    const ring = [...members.filter((one) => one > own), ...members.filter((one) => one < own)]
    const successors = ring.filter((one) => !untrusted.has(one)).slice(0, watchedSuccessors)
    const areSilent = successors.every((one) => (this.#observations.get(one)?.silentMs ?? 0) > countedRoundMs)
    if (own === 0 || areSilent || successors.length < watchedSuccessors) return ring
    return ring.slice(0, ring.indexOf(successors.at(-1) ?? 0) + 1)
  }

  /**
   * @param nowMs when the response arrived
   * @param toleratedMs how long a member may be silent, even if its lease is shorter
   * @returns the leases that have expired unless they were renewed since
   */
  observe(
    leases: readonly ObservedLease[],
    nowMs: number,
    toleratedMs: (member: number) => number = () => 0,
  ): ObservedLease[] {
    const roundMs = nowMs - this.#observedAtMs
    const previous = this.#observations
    this.#observedAtMs = nowMs
    this.#graceLeftMs -= Math.min(roundMs, countedRoundMs)
    this.#observations = new Map()
    for (const lease of leases) {
      const before = previous.get(lease.member)
      const observation =
        before?.renewals === lease.renewals
          ? afterSilentRound(before, roundMs)
          : { ...lease, silentMs: 0, uncountedMs: [], hasRenewed: before !== undefined }
      this.#observations.set(lease.member, observation)
    }
    if (this.#graceLeftMs > 0) return []
    const expired = [...this.#observations.values()].filter(isExpired)
    return expired.filter(({ member, silentMs }) => silentMs >= toleratedMs(member))
  }

  /** The database was unreachable, possibly for every member. */
  interrupted(): void {
    this.#observations.clear()
    this.#graceLeftMs = reconnectGraceMs
  }

  /** Whether the member renewed its lease a moment ago. */
  isRenewing(member: number): boolean {
    const observation = this.#observations.get(member)
    return observation?.hasRenewed === true && observation.silentMs <= renewingMs
  }

  /** Whether the member was seen to renew its lease. */
  hasRenewed(member: number): boolean {
    return this.#observations.get(member)?.hasRenewed === true
  }
}

function afterSilentRound(before: Observation, roundMs: number): Observation {
  const countedMs = Math.min(roundMs, countedRoundMs)
  const uncountedMs = [...before.uncountedMs, roundMs - countedMs]
  const [confirmedMs = 0] = uncountedMs.splice(0, uncountedMs.length - confirmingRounds)
  return { ...before, silentMs: before.silentMs + countedMs + confirmedMs, uncountedMs }
}

function isExpired({ renewals, durationMs, silentMs }: Observation): boolean {
  const boundMs = leaseBoundMs({ ...leaseTimingDefault, leaseMs: durationMs })
  return silentMs > (renewals === 0 ? Math.max(joinGraceMs, boundMs) : boundMs)
}
