// A member's lease: its right to do exclusive work while the leader cannot have reassigned that work.
import { leaseMsDefault } from './timing.ts'
import type { Alarm, Clock } from '../../contracts/clock.ts'

/** Heartbeat send times retained; grants for older heartbeats are ignored. */
export const sentBeatsMax = 256

/** If the wall clock gains more than this on the monotonic clock, the machine is assumed to have slept. */
const sleepMsMin = 25

export interface LeaseOptions {
  readonly clock: Clock
  /** Default `leaseMsDefault`. The leader must wait at least as long before a removal. */
  readonly leaseMs?: number | undefined
  /** The lease expired and exclusive work must stop. Late after a stall, so operations must also check `isValid`. */
  readonly onFrozen: () => void
  readonly onThawed: () => void
}

interface Sent {
  readonly sequence: number
  readonly atMs: number
  readonly wallMs: number
}

/**
 * Runs from a heartbeat's send time, so the round trip shortens it. The monotonic clock stops during system
 * suspend, so the wall clock is checked too; a forward jump freezes the node for one heartbeat.
 */
export class Lease {
  readonly #clock: Clock
  #leaseMs: number
  readonly #options: LeaseOptions
  readonly #sent: Sent[] = []
  #base: Sent | undefined = undefined
  #wallOffsetMs: number
  /** When the last sleep was noticed. */
  #resumedAtMs = -Infinity
  #isFrozen = true
  #isAwaited = true
  #alarm: Alarm | undefined = undefined

  constructor(options: LeaseOptions) {
    this.#options = options
    this.#clock = options.clock
    this.#wallOffsetMs = this.#clock.wall() - this.#clock.now()
    this.#leaseMs = options.leaseMs ?? leaseMsDefault
  }

  /** Whether this node may do exclusive work now. */
  get isValid(): boolean {
    const base = this.#base
    if (base === undefined) return false
    return this.#clock.now() < base.atMs + this.#leaseMs && this.#clock.wall() - base.wallMs < this.#leaseMs
  }

  /** Whether the first grant is still pending. */
  get isAwaited(): boolean {
    return this.#isAwaited
  }

  /** Local expiry time; -Infinity before the first grant. */
  get untilMs(): number {
    const base = this.#base
    if (base === undefined) return -Infinity
    const sleptMs = this.#clock.wall() - base.wallMs - (this.#clock.now() - base.atMs)
    return base.atMs + this.#leaseMs - (sleptMs > sleepMsMin ? sleptMs : 0)
  }

  /** Call just before sending a heartbeat. */
  sent(sequence: number): void {
    this.#detectSleep()
    this.#sent.push({ sequence, atMs: this.#clock.now(), wallMs: this.#clock.wall() })
    if (this.#sent.length > sentBeatsMax) this.#sent.shift()
  }

  /** The leader has acknowledged the heartbeat. */
  granted(sequence: number): void {
    const index = this.#sent.findIndex((sent) => sent.sequence === sequence)
    const sent = this.#sent[index]
    if (sent === undefined) return
    this.#sent.splice(0, index + 1)
    this.#extend(sent)
  }

  /**
   * A store, or this leader's quorum, has answered a round that began at that time of this node's clock.
   * @param leaseMs the duration that a store granted; it must not end before the previous lease
   */
  confirmed(beganMs: number, leaseMs?: number): void {
    this.#detectSleep()
    // The monotonic clock understates the age of a round that began before a sleep.
    if (beganMs < this.#resumedAtMs) return
    const ageMs = this.#clock.now() - beganMs
    this.#extend({ sequence: 0, atMs: beganMs, wallMs: this.#clock.wall() - ageMs }, leaseMs)
  }

  close(): void {
    this.#alarm?.cancel()
    this.#alarm = undefined
    this.#base = undefined
    this.#isFrozen = true
    this.#isAwaited = false
  }

  #detectSleep(): void {
    const nowMs = this.#clock.now()
    const wallOffsetMs = this.#clock.wall() - nowMs
    if (wallOffsetMs - this.#wallOffsetMs > sleepMsMin) this.#resumedAtMs = nowMs
    this.#wallOffsetMs = wallOffsetMs
  }

  #extend(base: Sent, leaseMs: number = this.#leaseMs): void {
    if (this.#base !== undefined && base.atMs <= this.#base.atMs) return
    this.#base = base
    this.#leaseMs = leaseMs
    if (!this.isValid) return
    this.#isAwaited = false
    this.#alarm ??= this.#clock.alarm(this.untilMs, () => this.#expired())
    if (!this.#isFrozen) return
    this.#isFrozen = false
    this.#options.onThawed()
  }

  /** One timer serves many renewals: it is rescheduled if the lease was extended. */
  #expired(): void {
    this.#alarm = undefined
    if (this.isValid) {
      this.#alarm = this.#clock.alarm(this.untilMs, () => this.#expired())
      return
    }
    if (this.#isFrozen) return
    this.#isFrozen = true
    this.#options.onFrozen()
  }
}
