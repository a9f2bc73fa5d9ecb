// Connects the failure monitor to the council and the network: heartbeats, lease changes and member removal.
import { FailureCodec } from './failure-codec.ts'
import { seatOf } from './seat.ts'
import { Sentinel } from '../../actors/cluster/failure/sentinel.ts'
import type { Alarm, Clock } from '../../runtime/clock.ts'
import type { ClusterFacts } from '../../actors/cluster/state/cluster-facts.ts'
import type { Council } from '../../actors/cluster/council/council.ts'
import type { Random } from '../../runtime/random.ts'
import type { FailureDecision } from '../../actors/cluster/failure/decision.ts'

/** Poll interval for quorum contact; half the council's heartbeat interval. */
export const vigilEveryMs = 50

export interface VigilParts {
  readonly clock: Clock
  readonly random: Random
  readonly member: number
  facts(): ClusterFacts
  council(): Council
  say(member: number, bytes: Uint8Array): void
  /** The lease was extended or has expired. */
  leaseChanged(): void
  /** The lease expired, so actors must not run. */
  frozen(): void
  thawed(): void
  /** Proposes a member's removal. @returns true if it was definitely rejected */
  remove(decision: FailureDecision): Promise<boolean>
}

export class Vigil {
  readonly sentinel: Sentinel
  readonly #parts: VigilParts
  readonly #codec = new FailureCodec()
  #alarm: Alarm | undefined = undefined
  #term: number | undefined = undefined
  /** Count of malformed messages. */
  malformed = 0

  constructor(parts: VigilParts) {
    this.#parts = parts
    const { clock, random, member } = parts
    this.sentinel = new Sentinel({
      self: member,
      clock,
      random,
      send: (to, message) => parts.say(to, this.#codec.encode(message)),
      onFrozen: () => {
        parts.leaseChanged()
        parts.frozen()
      },
      onThawed: () => {
        parts.leaseChanged()
        parts.thawed()
      },
      onDecision: (decision) => void this.#remove(decision),
    })
    this.renew()
    this.sentinel.start()
    this.#look()
  }

  close(): void {
    this.#alarm?.cancel()
    this.sentinel.close()
  }

  take(from: number, bytes: Uint8Array): void {
    const message = this.#codec.decode(bytes)
    if (message === undefined) this.malformed++
    else this.sentinel.receive(from, message)
    if (message?.type === 'grant') this.#parts.leaseChanged()
  }

  /** Called when the members or voters change. */
  renew(): void {
    const facts = this.#parts.facts()
    const voters = new Set(this.#parts.council().voters)
    const members = [...facts.members()].map(({ number, name, peer }) => ({
      member: number,
      name,
      isVoter: voters.has(seatOf(peer)),
    }))
    this.sentinel.view({ view: facts.view, members })
  }

  /** Called when the leader, term or voters change. */
  councilChanged(): void {
    const council = this.#parts.council()
    this.renew()
    if (council.role === 'leader') {
      if (this.#term !== council.term) void this.#lead(council.term)
      return
    }
    this.#term = undefined
    const leader = [...this.#parts.facts().members()].find(({ peer }) => seatOf(peer) === council.leader)
    this.sentinel.follows(leader?.number)
  }

  /** A new leader makes removal decisions only after applying all earlier commits. */
  async #lead(term: number): Promise<void> {
    this.#term = term
    const grantsBeforeMs = this.#parts.council().soleSinceMs
    try {
      await this.#parts.council().read()
    } catch {
      if (this.#term === term) this.#term = undefined
      return
    }
    const council = this.#parts.council()
    if (this.#term !== term || council.role !== 'leader' || council.term !== term) return
    this.sentinel.leads({ term, grantsBeforeMs })
  }

  #look(): void {
    const { clock, council } = this.#parts
    if (council().role === 'leader') {
      if (this.#term === undefined) this.councilChanged()
      this.sentinel.confirmed(Math.min(council().contactMs, clock.now()))
      this.#parts.leaseChanged()
    }
    this.#alarm = clock.alarm(clock.now() + vigilEveryMs, () => this.#look())
  }

  async #remove(decision: FailureDecision): Promise<void> {
    if (await this.#parts.remove(decision)) this.sentinel.refused(decision.subject)
  }
}
