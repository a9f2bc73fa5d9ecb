// Failure monitors on unreliable simulated links with a minimal council. Checks that removed members never act.
import { FailureMonitor } from '../../../../runtime/cluster/failure/failure-monitor.ts'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import { EventLoop, SimulatedProcess } from './event-loop.ts'
import { SmallCouncil } from './small-council.ts'
import type { FailureDecision } from '../../../../runtime/cluster/failure/decision.ts'
import type { FailureMessage } from '../../../../runtime/cluster/failure/failure-message.ts'
import type { LeaseTiming } from '../../../../runtime/cluster/failure/timing.ts'
import type { Random } from '../../../../runtime/contracts/random.ts'
import type { CouncilMessage, MemberList } from './small-council.ts'

export interface ClusterOptions {
  readonly count: number
  /** How many of them vote; default all. */
  readonly voters?: number
  readonly seed: string
  readonly latencyMs?: number
  readonly jitterMs?: number
  /** Packet loss rate; each loss costs a retransmission and blocks later packets. */
  readonly loss?: number
  /** Maximum relative clock drift. */
  readonly drift?: number
  readonly timing?: LeaseTiming
  readonly roundMs?: number
  readonly electionMs?: number
}

const retransmitMs = 200

interface Node {
  readonly process: SimulatedProcess
  readonly failureMonitor: FailureMonitor
  readonly council: SmallCouncil
}

export class SimulatedCluster {
  readonly loop: EventLoop = new EventLoop()
  readonly nodes: Map<number, Node> = new Map()
  /** When the council committed the removal of each, in true time. */
  readonly removals: Map<number, number> = new Map()
  readonly decisions: FailureDecision[] = []
  /** Members that acted after their removal committed; must stay empty. */
  readonly trespasses: string[] = []
  frozenCount = 0
  readonly #options: ClusterOptions
  readonly #random: Random
  readonly #cut = new Set<number>()
  readonly #lastArrival = new Map<number, number>()

  constructor(options: ClusterOptions) {
    this.#options = options
    this.#random = seededRandom(options.seed)
    const members = Array.from({ length: options.count }, (_, index) => index + 1)
    const voters = members.slice(0, options.voters ?? options.count)
    const roll: MemberList = { view: 1, members, voters }
    for (const member of members) this.#add(member, roll)
    for (const { failureMonitor: monitor, council } of this.nodes.values()) {
      monitor.start()
      council.start()
    }
  }

  get leader(): number | undefined {
    const leading = [...this.nodes].filter(
      ([, { council, process }]) => council.isLeading && process.isRunning,
    )
    return leading.toSorted((a, b) => b[1].council.term - a[1].council.term)[0]?.[0]
  }

  run(ms: number): void {
    this.loop.until(this.loop.nowMs + ms)
  }

  /** Runs until the member is removed. @returns how long that took; Infinity if it is not within a minute */
  untilRemoved(member: number): number {
    const fromMs = this.loop.nowMs
    while (!this.removals.has(member) && this.loop.nowMs < fromMs + 60_000) this.run(10)
    return (this.removals.get(member) ?? Infinity) - fromMs
  }

  kill(member: number): void {
    this.nodes.get(member)!.process.kill()
    for (const [other, { process, failureMonitor: monitor }] of this.nodes) {
      // The disconnect and the refused reconnect each add network delay.
      if (other === member || this.isCut(member, other) || this.isCut(other, member)) continue
      const atMs = this.loop.nowMs + this.#delayMs() + 2 * this.#delayMs()
      this.loop.at(atMs, () => process.arrive(() => monitor.redialFailed(member, 'refused')))
    }
  }

  stop(member: number, ms: number): void {
    const { process } = this.nodes.get(member)!
    process.stop()
    if (ms < Infinity) this.loop.at(this.loop.nowMs + ms, () => process.go())
  }

  /** Cuts the link in one direction. */
  cut(from: number, to: number): void {
    this.#cut.add(from * 1_000 + to)
  }

  isolate(member: number): void {
    for (const other of this.nodes.keys()) {
      this.cut(member, other)
      this.cut(other, member)
    }
  }

  heal(): void {
    this.#cut.clear()
  }

  isCut(from: number, to: number): boolean {
    return this.#cut.has(from * 1_000 + to)
  }

  #add(member: number, roll: MemberList): void {
    const { drift = 0, timing, roundMs = 100, electionMs = 500, seed } = this.#options
    const random = seededRandom(`${seed}/${member}`)
    const process = new SimulatedProcess(this.loop, drift * (2 * random.next() - 1), random.next() * 1e6)
    const council: SmallCouncil = new SmallCouncil({
      self: member,
      clock: process,
      random,
      roundMs,
      electionMs,
      roll,
      send: (to, message) => this.#carry(member, to, { council: message }),
      leads: (leadership) => monitor.leads(leadership),
      follows: (leader) => monitor.follows(leader),
      confirmed: (beganMs) => monitor.confirmed(beganMs),
      applied: (applied) => this.#applied(member, applied),
    })
    const monitor: FailureMonitor = new FailureMonitor({
      self: member,
      clock: process,
      random,
      timing,
      send: (to, message) => this.#carry(member, to, { failure: message }),
      onFrozen: () => void this.frozenCount++,
      onThawed: () => this.#inspect(member),
      onDecision: (decision) => {
        this.decisions.push(decision)
        if (!council.remove(decision.subject)) monitor.refused(decision.subject)
      },
    })
    this.nodes.set(member, { process, council, failureMonitor: monitor })
    this.#applied(member, roll)
  }

  #applied(member: number, { view, members, voters }: MemberList): void {
    for (const removed of this.nodes.keys()) {
      if (members.includes(removed) || this.removals.has(removed)) continue
      this.removals.set(removed, this.loop.nowMs)
      this.#inspect(removed)
    }
    const watched = members.map((one) => ({ member: one, name: `n${one}`, isVoter: voters.includes(one) }))
    this.nodes.get(member)!.failureMonitor.view({ view, members: watched })
  }

  #carry(from: number, to: number, what: { council?: CouncilMessage; failure?: FailureMessage }): void {
    const receiver = this.nodes.get(to)
    if (receiver === undefined || receiver.process.isDead || this.isCut(from, to)) return
    const link = from * 1_000 + to
    // In order, as a stream is: a packet that was lost holds up the others.
    const atMs = Math.max(this.#lastArrival.get(link) ?? 0, this.loop.nowMs + this.#delayMs())
    this.#lastArrival.set(link, atMs)
    this.loop.at(atMs, () => {
      if (this.isCut(from, to)) return
      receiver.process.arrive(() => {
        if (what.failure !== undefined) receiver.failureMonitor.receive(from, what.failure)
        if (what.council !== undefined) receiver.council.receive(from, what.council)
        this.#inspect(to)
      })
    })
  }

  #delayMs(): number {
    const { latencyMs = 0.5, jitterMs = 0, loss = 0 } = this.#options
    let delayMs = latencyMs + jitterMs * this.#random.next()
    for (let tries = 0; tries < 6 && this.#random.next() < loss; tries++) delayMs += retransmitMs * 2 ** tries
    return delayMs
  }

  /** Detects a member that acts after its removal committed. */
  #inspect(member: number): void {
    if (!this.removals.has(member)) return
    const node = this.nodes.get(member)!
    if (node.failureMonitor.lease.isValid && !node.process.isDead)
      this.trespasses.push(`${member} may act at ${this.loop.nowMs}`)
  }
}
