// Tracks the liveness of one peer.
import { PhiAccrual } from './phi-accrual.ts'
import {
  newPeerGraceMs,
  flapKeptMs,
  flapsMax,
  joinGraceMs,
  toleratedLagMsMax,
  pauseMsDefault,
  phiDefault,
  probeFreshMs,
} from './timing.ts'
import type { Evidence, MemberNumber, Suspicion } from './suspicion.ts'

/** All times exclude local stalls; see `EventLoopLag`. */
export class PeerHealth {
  readonly member: MemberNumber
  readonly #estimator = new PhiAccrual()
  /** Successful indirect probes: the time by helper. */
  readonly #aliveBy = new Map<MemberNumber, number>()
  #heardMs: number
  #beatMs: number | undefined = undefined
  #lagMs = 0
  #evidence: Evidence = 'silence'
  #hadConnection = false
  #suspectedMs: number | undefined = undefined
  #brokenMs: number | undefined = undefined
  /** When suspicions were cleared. */
  readonly #lifted: number[] = []
  /** The last heartbeat that came; 0 before the first. */
  sequence = 0
  /** Whether it is a heartbeat peer; only then is silence meaningful. */
  isMonitored = false
  /** Whether its last heartbeat said that it holds a lease. */
  isActing = true
  /** When it was last probed. */
  probedMs: number = -Infinity

  constructor(member: MemberNumber, atMs: number) {
    this.member = member
    this.#heardMs = atMs + joinGraceMs
  }

  get isSuspected(): boolean {
    return this.#suspectedMs !== undefined
  }

  /** Time of last contact; in the future during a new member's grace period. */
  get heardMs(): number {
    return this.#heardMs
  }

  /** Starts or stops expecting heartbeats. Starting allows a grace period. */
  setMonitored(isNear: boolean, atMs: number): void {
    if (isNear && !this.isMonitored) this.#heardMs = Math.max(this.#heardMs, atMs + newPeerGraceMs)
    this.isMonitored = isNear
  }

  /** Records any traffic from the peer. */
  heard(atMs: number): void {
    this.#heardMs = atMs
    this.#hadConnection = true
    this.#evidence = 'silence'
  }

  beat(sequence: number, lagMs: number, atMs: number): void {
    this.heard(atMs)
    if (this.#beatMs !== undefined) this.#estimator.record(atMs - this.#beatMs)
    this.#beatMs = atMs
    this.#lagMs = lagMs
    this.sequence = Math.max(this.sequence, sequence)
  }

  /** Records a failed reconnect. */
  redialFailed(how: 'refused' | 'unreachable'): void {
    // A refusal proves that the process is gone; a later timeout does not weaken that.
    if (this.#evidence !== 'refused') this.#evidence = how
  }

  /** Resets the silence timer, but keeps `refused` evidence. */
  resetSilence(atMs: number): void {
    this.#heardMs = Math.max(this.#heardMs, atMs)
    if (this.#evidence === 'unreachable') this.#evidence = 'silence'
  }

  aliveAt(helper: MemberNumber, atMs: number): void {
    this.#aliveBy.set(helper, atMs)
  }

  /**
   * Re-evaluates the peer.
   * @returns whether a suspicion has begun, or ended
   */
  check(atMs: number): 'begun' | 'lifted' | 'unchanged' {
    const isSuspected = this.#evidence !== 'silence' || this.#phi(atMs) >= phiDefault
    if (isSuspected === this.isSuspected) return 'unchanged'
    if (isSuspected) {
      this.#suspectedMs = atMs
      return 'begun'
    }
    this.#suspectedMs = undefined
    this.#brokenMs = undefined
    this.#aliveBy.clear()
    this.#lifted.push(atMs)
    if (this.#lifted.length > flapsMax) this.#lifted.shift()
    return 'lifted'
  }

  /** Undefined unless suspected. */
  suspicion(atMs: number): Suspicion | undefined {
    if (this.#suspectedMs === undefined) return undefined
    const heardBy = this.#heardBy(atMs)
    if (heardBy.length === 0) this.#brokenMs = undefined
    else this.#brokenMs ??= atMs
    return {
      member: this.member,
      says: heardBy.length === 0 ? 'suspects' : 'link-broken',
      evidence: this.#evidence,
      silentMs: Math.round(this.#silentMs(atMs)),
      phi: Math.round(this.#phi(atMs) * 10) / 10,
      forMs: Math.round(atMs - (this.#brokenMs ?? this.#suspectedMs)),
      hadConnection: this.#hadConnection,
      flaps: this.#lifted.filter((liftedMs) => atMs - liftedMs <= flapKeptMs).length,
      heardBy,
    }
  }

  /** Discards probe results from a former member. */
  forget(member: MemberNumber): void {
    this.#aliveBy.delete(member)
  }

  #heardBy(atMs: number): MemberNumber[] {
    const fresh = [...this.#aliveBy].filter(([, saidMs]) => atMs - saidMs <= probeFreshMs)
    return fresh.map(([helper]) => helper)
  }

  #silentMs(atMs: number): number {
    return Math.max(0, atMs - this.#heardMs)
  }

  #phi(atMs: number): number {
    return this.#estimator.phi(
      this.#silentMs(atMs),
      pauseMsDefault + Math.min(this.#lagMs, toleratedLagMsMax),
    )
  }
}
