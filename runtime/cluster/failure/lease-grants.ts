// The leader's record of lease grants and their latest possible expiry.
import { leaseBoundMs } from './timing.ts'
import type { MemberNumber } from './suspicion.ts'
import type { LeaseTiming } from './timing.ts'

/** Heartbeats per member awaiting quorum confirmation; the oldest is dropped first. */
export const heldBeatsMax = 16

interface Held {
  readonly sequence: number
  readonly receivedMs: number
}

export interface GrantsOptions {
  readonly timing: LeaseTiming
  /**
   * No leader before this one has acknowledged a heartbeat that was received later, on this node's clock: the time of the election, or the
   * latest time at which a voter that elected it heard another leader.
   */
  readonly grantsBeforeMs: number
  readonly grant: (member: MemberNumber, sequence: number) => void
}

/**
 * A heartbeat is acknowledged only after a quorum confirms a round that began after its receipt. No other leader
 * existed then, and any successor counts from a later time. This assumes nothing about elections, only that clock
 * drift is below `drift`.
 */
export class LeaseGrants {
  readonly #options: GrantsOptions
  readonly #held = new Map<MemberNumber, Held[]>()
  readonly #granted = new Map<MemberNumber, number>()
  readonly #withheld = new Set<MemberNumber>()

  constructor(options: GrantsOptions) {
    this.#options = options
  }

  heard(member: MemberNumber, sequence: number, receivedMs: number): void {
    if (this.#withheld.has(member)) return
    const held = this.#held.get(member) ?? []
    held.push({ sequence, receivedMs })
    if (held.length > heldBeatsMax) held.shift()
    this.#held.set(member, held)
  }

  /** A quorum confirmed the round that started at `beganMs`. */
  confirmed(beganMs: number): void {
    for (const [member, held] of this.#held) {
      let last: Held | undefined
      while (held[0] !== undefined && held[0].receivedMs <= beganMs) last = held.shift()
      if (last === undefined) continue
      this.#granted.set(member, last.receivedMs)
      this.#options.grant(member, last.sequence)
    }
  }

  /** Withholds grants from exactly these members. */
  withhold(members: ReadonlySet<MemberNumber>): void {
    for (const member of this.#withheld) if (!members.has(member)) this.#withheld.delete(member)
    for (const member of members) {
      this.#withheld.add(member)
      this.#held.delete(member)
    }
  }

  forget(member: MemberNumber): void {
    this.#held.delete(member)
    this.#granted.delete(member)
    this.#withheld.delete(member)
  }

  /** Receive time of the last acknowledged heartbeat. */
  grantedMs(member: MemberNumber): number | undefined {
    return this.#granted.get(member)
  }

  mayRemove(member: MemberNumber, nowMs: number): boolean {
    return nowMs >= leaseOverMs(this.grantedMs(member), this.#options.grantsBeforeMs, this.#options.timing)
  }
}

/** The latest expiry of a member's lease without further grants, on the leader's clock. */
export function leaseOverMs(
  grantedMs: number | undefined,
  grantsBeforeMs: number,
  timing: LeaseTiming,
): number {
  return Math.max(grantedMs ?? grantsBeforeMs, grantsBeforeMs) + leaseBoundMs(timing)
}
