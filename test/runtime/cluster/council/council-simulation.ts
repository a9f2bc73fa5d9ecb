// A seeded council simulation with crashing disks, clock drift and an unreliable network.
import { openCouncil } from '../../../../runtime/cluster/council/start-council.ts'
import { RunningCouncil } from '../../../../runtime/cluster/council/running-council.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import { CrashDisk } from '../../../../scenarios/testing/disk/crash-disk.ts'
import { CouncilChecker } from './council-checker.ts'
import { CounterMachine } from './counter-machine.ts'
import { NodeClock, SimulatedTime } from './simulated-time.ts'
import type { DiskHook } from '../../../../scenarios/testing/disk/fault-injector.ts'
import type { Raft } from '../../../../runtime/cluster/raft/raft.ts'
import type { Random } from '../../../../runtime/contracts/random.ts'

export interface NetworkConditions {
  lossOf100: number
  doubleOf100: number
  delayMs: number
  /** Extra delay for some messages, which reorders them. */
  strayMs: number
  syncMs: number
  slowSyncOf1000: number
}

export const healthyNetwork: NetworkConditions = {
  lossOf100: 0,
  doubleOf100: 0,
  delayMs: 2,
  strayMs: 0,
  syncMs: 1,
  slowSyncOf1000: 0,
}

export interface Incarnation {
  readonly council: RunningCouncil
  readonly raft: Raft
  readonly clock: NodeClock
  readonly machine: CounterMachine
  disk: CrashDisk
}

export class CouncilSimulation {
  readonly random: Random
  readonly time = new SimulatedTime()
  readonly judge = new CouncilChecker()
  readonly lives = new Map<number, Incarnation>()
  readonly disks = new Map<number, CrashDisk>()
  /** Directed links that are cut. */
  readonly cuts = new Set<string>()
  weather: NetworkConditions = { ...healthyNetwork }
  readonly compactBytes: number
  readonly driftOf1000: number
  readonly #net: Random
  readonly faults: string[] = []

  constructor(seed: string | number, options: { compactBytes?: number; driftOf1000?: number } = {}) {
    this.random = seededRandom(seed)
    this.#net = this.random.fork('net')
    this.compactBytes = options.compactBytes ?? 1_048_576
    this.driftOf1000 = options.driftOf1000 ?? 0
  }

  async start(
    member: number,
    options: { found?: boolean; contacts?: readonly number[]; isDiskless?: boolean } = {},
  ): Promise<Incarnation> {
    const rate = 1 + (this.random.next() * 2 - 1) * (this.driftOf1000 / 1000)
    const clock = new NodeClock(this.time, rate)
    const machine = new CounterMachine((index, command, hash) => this.judge.applied(index, command, hash))
    const disk = this.disks.get(member) ?? new CrashDisk()
    this.disks.set(member, disk)
    const deps = await openCouncil({
      self: member,
      machine,
      clock,
      random: this.random.fork(`node ${member} ${this.time.now}`),
      send: (to, bytes) => {
        if (!clock.isDead) this.#carry(member, to, bytes)
      },
      storage: options.isDiskless === true ? undefined : { disk, folder: '/council' },
      found: options.found ?? false,
      contacts: () => options.contacts ?? [],
      compactBytes: this.compactBytes,
    })
    disk.hook = this.#slow()
    const council = new RunningCouncil(deps)
    council.wake()
    council.watch({
      stopped: (fault) => {
        if (fault !== undefined && !clock.isDead)
          this.judge.wrong(`member ${member} has stopped: ${String(fault.cause)}`)
      },
    })
    const incarnation = { council, raft: deps.raft, clock, machine, disk }
    this.lives.set(member, incarnation)
    return incarnation
  }

  #slow(): DiskHook {
    const random = this.random.fork(`disk ${this.time.now}`)
    return ({ op }) => {
      if (op !== 'sync') return undefined
      const isSlow = random.integer(1000) < this.weather.slowSyncOf1000
      return { delay: this.time.after((isSlow ? 300 : this.weather.syncMs) * random.next()) }
    }
  }

  #carry(from: number, to: number, bytes: Uint8Array): void {
    const { lossOf100, doubleOf100, delayMs, strayMs } = this.weather
    const copies = this.#net.integer(100) < doubleOf100 ? 2 : 1
    for (let i = 0; i < copies; i++) {
      const isStray = strayMs > 0 && this.#net.integer(10) === 0
      const delay = this.#net.next() * delayMs + (isStray ? this.#net.next() * strayMs : 0)
      if (this.#net.integer(100) < lossOf100) continue
      const copy = bytes.slice()
      this.time.at(this.time.now + delay, () => this.#arrive(from, to, copy))
    }
  }

  #arrive(from: number, to: number, bytes: Uint8Array): void {
    if (this.cuts.has(`${from}-${to}`)) return
    const incarnation = this.lives.get(to)
    incarnation?.clock.run(() => {
      incarnation.council.receive(from, bytes)
      // The bytes are valid only during the call, as on a real wire.
      bytes.fill(0xee)
    })
  }

  /** Crashes the node; unsynced writes may be lost or torn. */
  crash(member: number): void {
    const incarnation = this.lives.get(member)
    if (incarnation === undefined) return
    this.lives.delete(member)
    incarnation.clock.isDead = true
    this.disks.set(member, incarnation.disk.crash(this.random))
    void incarnation.council.stop().catch(() => {})
  }

  /** Called when a node has just gone to another term or given its vote. */
  onPromise: (member: number) => void = () => {}
  readonly #promises = new Map<number, string>()

  look(): void {
    for (const [member, { raft, clock }] of this.lives) {
      this.judge.look({ member, raft })
      if (raft.role === 'leader') {
        const answered = clock.worldAt(raft.contactAt(clock.now()))
        this.judge.reign(raft.term, answered, clock.worldAt(raft.soleSince))
      }
      const promise = `${raft.term} ${raft.state.vote}`
      const isNew = (this.#promises.get(member) ?? promise) !== promise
      this.#promises.set(member, promise)
      if (isNew) this.onPromise(member)
    }
  }

  async run(ms: number): Promise<void> {
    await this.time.run(this.time.now + ms, () => this.look())
  }

  cut(from: number, to: number): void {
    this.cuts.add(`${from}-${to}`)
  }

  /** Proposes and records the outcome; never rejects. */
  async write(member: number, command: string, timeoutMs = 2_000): Promise<boolean> {
    const incarnation = this.lives.get(member)
    if (incarnation === undefined) return false
    const began = this.time.now
    try {
      const { index } = await incarnation.council.propose(Buffer.from(command), { timeoutMs })
      this.judge.done.push({ kind: 'write', began, ended: this.time.now, index })
      return true
    } catch (fault) {
      this.faults.push(Fault.is(fault) ? fault.code : String(fault))
      return false
    }
  }

  async read(member: number, timeoutMs = 2_000): Promise<boolean> {
    const incarnation = this.lives.get(member)
    if (incarnation === undefined) return false
    const began = this.time.now
    try {
      const index = await incarnation.council.read({ timeoutMs })
      this.judge.done.push({ kind: 'read', began, ended: this.time.now, index })
      return true
    } catch (fault) {
      this.faults.push(Fault.is(fault) ? fault.code : String(fault))
      return false
    }
  }

  get leader(): Incarnation | undefined {
    const leaders = [...this.lives.values()].filter(({ raft }) => raft.role === 'leader')
    return leaders.toSorted((a, b) => b.raft.term - a.raft.term)[0]
  }
}
