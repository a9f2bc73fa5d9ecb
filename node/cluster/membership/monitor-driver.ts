// Connects the failure monitor to the council and the network: heartbeats, lease changes and member removal.
import { nextTickMs } from '../../../runtime/time/next-tick.ts'
import { FailureCodec } from './failure-codec.ts'
import { voterIdOf } from '../consensus/voter-id.ts'
import { FailureMonitor } from '../../../runtime/cluster/failure/failure-monitor.ts'
import { leaseTimingDefault, tickEveryMs } from '../../../runtime/cluster/failure/timing.ts'
import { leaseMsOf } from '../../../runtime/cluster/state/member.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { Council } from '../../../runtime/cluster/council/council.ts'
import type { Random } from '../../../runtime/contracts/random.ts'
import type { FailureDecision } from '../../../runtime/cluster/failure/decision.ts'

/** The leader's poll interval for quorum contact; half the council's heartbeat interval. */
export const monitorPollMs = 50

export interface MonitorDriverDeps {
  readonly clock: Clock
  readonly random: Random
  readonly member: number
  readonly leaseMs: number
  facts(): ClusterFacts
  council(): Council
  send(member: number, bytes: Uint8Array): void
  /** The lease was extended or has expired. */
  leaseChanged(): void
  /** The lease expired, so actors must not run. */
  frozen(): void
  thawed(): void
  /** Proposes a member's removal. @returns true if it was definitely rejected */
  remove(decision: FailureDecision): Promise<boolean>
}

export class MonitorDriver {
  readonly failureMonitor: FailureMonitor
  readonly #deps: MonitorDriverDeps
  readonly #codec = new FailureCodec()
  #alarm: Alarm | undefined = undefined
  #term: number | undefined = undefined
  /** Count of malformed messages. */
  malformed = 0

  constructor(deps: MonitorDriverDeps) {
    this.#deps = deps
    const { clock, random, member, leaseMs } = deps
    this.failureMonitor = new FailureMonitor({
      self: member,
      clock,
      random,
      timing: { ...leaseTimingDefault, leaseMs },
      send: (to, message) => deps.send(to, this.#codec.encode(message)),
      onFrozen: () => {
        deps.leaseChanged()
        deps.frozen()
      },
      onThawed: () => {
        deps.leaseChanged()
        deps.thawed()
      },
      onDecision: (decision) => void this.#remove(decision),
    })
    this.updateView()
    this.failureMonitor.start()
    this.#poll()
  }

  close(): void {
    this.#alarm?.cancel()
    this.#alarm = undefined
    this.failureMonitor.close()
  }

  receive(from: number, bytes: Uint8Array): void {
    const message = this.#codec.decode(bytes)
    if (message === undefined) this.malformed++
    else this.failureMonitor.receive(from, message)
    if (message?.type === 'grant') this.#deps.leaseChanged()
  }

  /** Called when the members or voters change. */
  updateView(): void {
    const facts = this.#deps.facts()
    const voters = new Set(this.#deps.council().voters)
    const members = [...facts.members()].map(({ number, name, peer, labels }) => ({
      member: number,
      name,
      leaseMs: leaseMsOf({ labels }),
      isVoter: voters.has(voterIdOf(peer)),
    }))
    this.failureMonitor.view({ view: facts.view, members })
  }

  /** Called when the leader, term or voters change. */
  councilChanged(): void {
    const council = this.#deps.council()
    this.updateView()
    if (council.storeLease !== undefined) return
    if (council.role === 'leader') {
      if (this.#term !== council.term) void this.#lead(council.term)
      return
    }
    this.#term = undefined
    const leader = [...this.#deps.facts().members()].find(({ peer }) => voterIdOf(peer) === council.leader)
    this.failureMonitor.follows(leader?.number)
  }

  /** A new leader makes removal decisions only after applying all earlier commits. */
  async #lead(term: number): Promise<void> {
    this.#term = term
    const grantsBeforeMs = this.#deps.council().soleSinceMs
    try {
      await this.#deps.council().read()
    } catch {
      if (this.#term === term) this.#term = undefined
      return
    }
    const council = this.#deps.council()
    if (this.#term !== term || council.role !== 'leader' || council.term !== term) return
    this.failureMonitor.leads({ term, grantsBeforeMs })
    if (this.#alarm !== undefined) this.#poll()
  }

  #poll(): void {
    const { clock, council } = this.#deps
    const { storeLease } = council()
    if (storeLease !== undefined) {
      const { lease, opinions } = this.failureMonitor
      const renewedMs = storeLease.renewedMs(this.#deps.member)
      if (renewedMs > -Infinity) lease.confirmed(renewedMs, storeLease.grantedMs)
      storeLease.setGone(
        opinions.filter(({ evidence }) => evidence === 'refused').map(({ member }) => member),
      )
      this.#deps.leaseChanged()
    } else if (council().role === 'leader') {
      if (this.#term === undefined) this.councilChanged()
      this.failureMonitor.confirmed(Math.min(council().contactMs, clock.now()))
      this.#deps.leaseChanged()
    }
    const isPolling = storeLease !== undefined || council().role === 'leader'
    this.#alarm?.cancel()
    this.#alarm = clock.alarm(nextTickMs(clock.now(), isPolling ? monitorPollMs : tickEveryMs), () =>
      this.#poll(),
    )
  }

  async #remove(decision: FailureDecision): Promise<void> {
    if (await this.#deps.remove(decision)) this.failureMonitor.refused(decision.subject)
  }
}
