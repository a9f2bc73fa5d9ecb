// One seeded cluster simulation with random clients and faults, followed by recovery.
import { Fault } from '../../../runtime/faults/fault.ts'
import { ActivityLog, parent, soul, sprite } from './recording-actor.ts'
import { Nemesis, injectedFaults } from './nemesis.ts'
import { isHealthy, describeCluster, describeOwners } from './health.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'
import type { ClusterNode } from '../../../scenarios/testing/test-cluster.ts'
import type { Random } from '../../../runtime/contracts/random.ts'
import type { Node } from '../../../node/node.ts'
import type { LocalRef } from '../../../runtime/messaging/ref.ts'
import type { LossPolicy } from '../../../runtime/cluster/state/home.ts'
import type { WatchRecord, AskRecord, MoveRecord } from './client.ts'
import type { InjectedFault } from './nemesis.ts'

const load = [new URL('recording-actor.ts', import.meta.url).pathname]
const losses: readonly LossPolicy[] = ['rehome', 'rehome', 'wait', 'stop']
const roots = ['red', 'green', 'blue', 'house/one', 'house/two', 'sea']
/** Recovery timeout. */
const healMs = 12_000
/** Outcomes that mean a message was not handled. */
const refusals: ReadonlySet<string> = new Set(['actor-unknown', 'mailbox-full', 'wire-full'])
const told: ReadonlySet<string> = new Set([
  'node-joined',
  'node-lost',
  'node-frozen',
  'node-thawed',
  'node-expelled',
  'council-stopped',
])
const keys = ['p', 'q', 'r', 's']

export interface SimulationOptions {
  readonly seed: number
  readonly steps?: number
  readonly kinds?: readonly InjectedFault[]
  /** Any node may request moves between nodes and threads. */
  readonly isMoving?: boolean
  /** No actor stops or fails, so every message must be handled. */
  readonly isCalm?: boolean
}

export class ClusterSimulation {
  readonly cluster: TestCluster
  readonly ledger: ActivityLog
  readonly questions: AskRecord[] = []
  readonly lookouts: WatchRecord[] = []
  readonly notes: string[] = []
  /** Processes that were killed. */
  readonly dead = new Set<ClusterNode>()
  /** Each process's state by council log index. */
  readonly views = new Map<number, string>()
  readonly flaws: string[] = []
  readonly trips: MoveRecord[] = []
  spawned = 0
  moved = 0
  /** Messages told to roots, by id. */
  readonly told: string[] = []
  readonly #open = new Set<string>()
  readonly #random: Random
  readonly #names: readonly string[]
  readonly #nemesis: Nemesis
  readonly #options: SimulationOptions
  readonly #threads: number
  #sent = 0

  constructor(options: SimulationOptions) {
    this.#options = options
    const random = seededRandom(`ordeal ${options.seed}`)
    this.#random = random
    const latencyMs = [0.5, 1, 3][random.integer(3)] ?? 1
    const jitterMs = random.next() < 0.5 ? 0 : 2
    this.cluster = new TestCluster({ seed: options.seed, shape: { latencyMs, jitterMs } })
    this.ledger = new ActivityLog(() => this.cluster.clock.now())
    this.#names = ['a', 'b', 'c', 'd', 'e'].slice(0, 3 + random.integer(3))
    this.#threads = random.next() < 0.3 ? 1 : 0
    const drawn = injectedFaults.filter(() => random.next() < 0.6)
    const { kinds = drawn } = options
    this.#nemesis = new Nemesis({
      cluster: this.cluster,
      random: random.fork('nemesis'),
      names: this.#names,
      kinds,
      restart: (name) => void this.#restart(name),
      killed: () => undefined,
      note: (what) => this.#note(what),
    })
  }

  async run(): Promise<void> {
    const nodes = await this.cluster.startAll(this.#names, { load, threads: this.#threads })
    for (const { name, node } of nodes) this.#prepare(name, node)
    await this.cluster.until(() => this.#isWell(), 60_000)
    const { steps = 150, isCalm = false } = this.#options
    if (isCalm)
      for (const name of roots)
        await this.cluster.through(this.cluster.running[0]!.node.spawn(this.#kind, name))
    for (let step = 0; step < steps; step++) {
      for (const { name } of this.cluster.running)
        if (this.#nemesis.down.has(name)) this.flaws.push(`${name} runs although it was killed`)
      this.#nemesis.step(0.08)
      for (let acts = this.#random.integer(4); acts > 0; acts--) this.#act()
      await this.cluster.advance(this.#random.integer(120))
      this.#look()
    }
    await this.#heal()
    if (isCalm) this.#nobodyEnded()
    await this.#end()
  }

  /** Moving roots have a child that moves with them. */
  get #kind(): typeof soul {
    return this.#options.isMoving === true ? parent : soul
  }

  async close(): Promise<void> {
    await this.cluster[Symbol.asyncDispose]()
  }

  /** Clients of nodes that run and are not frozen. */
  #act(): void {
    const able = this.cluster.running.filter(({ name }) => !this.#nemesis.frozen.has(name))
    const by = able[this.#random.integer(Math.max(1, able.length))]
    if (by === undefined) return
    const { isMoving = false, isCalm = false } = this.#options
    if (isMoving && this.#random.next() < 0.6) {
      if (this.#random.next() < 0.5) this.#tellOn(by, this.#anyone(by), this.#random.integer(40))
      if (this.#random.next() < 0.5) this.#tellLater(by, this.#anyone(by))
      if (this.#random.next() < 0.2) this.#haveWatched(by)
      void this.#move(by)
      return
    }
    const roll = this.#random.integer(isCalm ? 17 : 20)
    if (roll < 4) void this.#spawn(by)
    else if (roll < 8) this.#tell(by)
    else if (roll < 13) void this.#ask(by, this.#anyone(by))
    else if (roll < 15) void this.#ask(by, this.#entity(by))
    else if (roll < 17) this.#watch(by)
    else if (roll < 18) this.#ref(by).stop()
    else if (roll < 19) this.#quietly(() => this.#ref(by).tell('crash', undefined))
    else void this.#ask(by, this.#ref(by), refAt(by.node.runtime.host, this.#name()))
  }

  async #spawn(by: ClusterNode): Promise<void> {
    const name = this.#name()
    const on = this.#names[this.#random.integer(this.#names.length)] ?? ''
    const place = this.#random.next() < 0.5 ? ('anywhere' as const) : { node: on }
    const onNodeLoss = losses[this.#random.integer(losses.length)] ?? 'rehome'
    const key = `spawn ${++this.#sent} ${name} by ${by.name}`
    this.#begin(key, by)
    try {
      await by.node.spawn(this.#kind, { name, place, onNodeLoss })
      this.spawned++
    } catch (fault) {
      if (!Fault.is(fault)) this.flaws.push(`spawn of "${name}" threw ${String(fault)}`)
    }
    this.#open.delete(key)
  }

  #tell(by: ClusterNode): void {
    const ref = this.#random.next() < 0.3 ? this.#entity(by) : this.#anyone(by)
    const id = this.#id(by, ref.path)
    if (!ref.path.startsWith('sprite')) this.told.push(id)
    this.#quietly(() => ref.tell('note', id))
  }

  /** Sends a burst of messages, some at once and some within a millisecond. */
  #tellOn(by: ClusterNode, ref: LocalRef, left: number): void {
    for (let count = Math.min(left, 1 + this.#random.integer(8)); count > 0; count--) {
      const id = this.#id(by, ref.path)
      this.told.push(id)
      this.#quietly(() => ref.tell('note', id))
    }
    if (left > 0) by.clock.alarm(by.clock.now() + this.#random.next(), () => this.#tellOn(by, ref, left - 1))
  }

  /** Schedules an action for a time when actors may have moved. */
  #tellLater(by: ClusterNode, ref: LocalRef): void {
    const id = this.#id(by, ref.path)
    const inMs = this.#random.integer(2_000)
    this.told.push(id)
    this.#quietly(() => ref.tell('later', [id, inMs]))
  }

  /** Has one root watch another. */
  #haveWatched(by: ClusterNode): void {
    const [watcher, watched] = [this.#ref(by), this.#anyone(by)]
    if (!watched.path.startsWith(watcher.path)) this.#quietly(() => watcher.tell('watch', watched))
  }

  async #ask(by: ClusterNode, ref: LocalRef, through?: LocalRef): Promise<void> {
    const id = this.#id(by, ref.path)
    const timeoutMs = 500 + this.#random.integer(4_000)
    const question: AskRecord = { id, by, atMs: this.cluster.clock.now(), timeoutMs, ends: [] }
    this.questions.push(question)
    const end = (how: string, isRefused: boolean): void =>
      void question.ends.push({ how, atMs: this.cluster.clock.now(), isRefused })
    try {
      const reply =
        through === undefined
          ? await ref.ask('echo', id, { timeoutMs })
          : await ref.ask('pass', [through, id], { timeoutMs })
      if (reply !== id) this.flaws.push(`the reply to ${id} was ${String(reply)}`)
      end('reply', false)
    } catch (fault) {
      if (!Fault.is(fault)) this.flaws.push(`ask ${id} threw ${String(fault)}`)
      else end(fault.code, through === undefined && fault.outcome === 'known' && refusals.has(fault.code))
    }
  }

  async #move(by: ClusterNode): Promise<void> {
    const { path } = this.#ref(by)
    const node = this.#names[this.#random.integer(this.#names.length)] ?? ''
    const thread = this.#random.integer(this.#threads + 1)
    const key = `move ${++this.#sent} ${path} to ${node} by ${by.name}`
    const fromMs = this.cluster.clock.now()
    this.#begin(key, by)
    try {
      await by.node.move(
        { path },
        { node, ...(this.#random.next() < 0.5 ? { thread } : {}), deadlineMs: 3_000 },
      )
      this.moved++
      this.#note(`${key}: moved`)
    } catch (fault) {
      if (!Fault.is(fault)) this.flaws.push(`${key} threw ${String((fault as Error).stack)}`)
      this.#note(`${key}: ${String(fault)}`)
    }
    this.trips.push({ path, fromMs, toMs: this.cluster.clock.now() })
    this.#open.delete(key)
  }

  #watch(by: ClusterNode): void {
    const { path } = this.#anyone(by)
    const lookout: WatchRecord = { path, by, causes: [] }
    this.lookouts.push(lookout)
    refAt(by.node.runtime.host, path).watch(({ cause }) => lookout.causes.push(cause))
  }

  #quietly(run: () => void): void {
    try {
      run()
    } catch (fault) {
      if (!Fault.is(fault)) this.flaws.push(`a tell threw ${String(fault)}`)
    }
  }

  #begin(key: string, by: ClusterNode): void {
    this.#open.add(key)
    this.#openBy.set(key, by)
  }

  readonly #openBy = new Map<string, ClusterNode>()

  async #restart(name: string): Promise<void> {
    this.#note(`restarts ${name}`)
    try {
      const { node } = await this.cluster.begin(name, { load, threads: this.#threads })
      this.#prepare(name, node)
      this.#note(`${name} is up again`)
    } catch (fault) {
      this.#note(`${name} did not start: ${String(fault)}`)
      void this.#restart(name)
    }
  }

  #prepare(name: string, node: Node): void {
    node.entities(sprite, { idleMs: 2_000 })
    node.runtime.host.events.follow(({ kind, subject, detail }) => {
      if (told.has(kind))
        this.#note(
          `${name}: ${kind} ${subject.path} ${detail === undefined ? '' : `${String(detail)} ${String((Object(detail) as Error).cause)}`}`,
        )
    })
  }

  #look(): void {
    for (const { name, cluster: own } of this.cluster.running) {
      const { facts, councilClient } = own
      const { index } = councilClient.directory
      const text = JSON.stringify([
        facts.view,
        [...facts.members()].map(({ number, status, uid }) => [number, status, uid]),
        [...facts.homes()].map(({ top, member, epoch, isSettled }) => [top, member, epoch, isSettled]),
        facts.shards().map(({ owner, from, epoch }) => [owner, from, epoch]),
      ])
      const known = this.views.get(index)
      if (known !== undefined && known !== text)
        this.flaws.push(`${name} knows at ${index}: ${text}, and another ${known}`)
      this.views.set(index, text)
    }
  }

  async #heal(): Promise<void> {
    this.#note('heal')
    this.#nemesis.healAll()
    // A partitioned node may still lose its lease and be removed shortly after healing.
    await this.cluster.advance(healMs)
    await this.#until('the cluster is well', () => this.#isWell())
    await this.cluster.advance(3_000)
    this.#look()
    if (!this.#isWell()) this.flaws.push('the cluster was well, and then not')
  }

  /** Without stops or failures, any termination notice was wrongly caused by a move. */
  #nobodyEnded(): void {
    for (const { path, by, causes } of this.lookouts)
      if (causes.length > 0) this.flaws.push(`${by.name} heard that "${path}" has ended: ${causes.join()}`)
    for (const { watcher, path } of this.ledger.downs)
      this.flaws.push(`"${watcher}" heard that "${path}" has ended`)
  }

  /** Every live actor responds to every client, and all awaited terminations are reported. */
  async #end(): Promise<void> {
    const [first] = this.cluster.running
    if (first === undefined) return
    const homes = [...first.cluster.facts.homes()].map(({ top }) => top)
    for (const by of this.cluster.running) {
      for (const top of homes) {
        await this.#mustAnswer(by, top)
        if (this.#options.isMoving === true) await this.#mustAnswer(by, `${top}/child`)
      }
      for (const key of keys) await this.#mustAnswer(by, `sprite/${key}`)
      const fresh = `fresh/${by.name}`
      await this.#must(`spawn ${fresh}`, by.node.spawn(soul, fresh))
    }
    for (const name of roots) refAt(first.node.runtime.host, name).stop()
    await this.cluster.advance(8_000)
    for (const top of first.cluster.facts.homes())
      if (!top.top.startsWith('fresh')) this.flaws.push(`"${top.top}" has a home after it was stopped`)
    for (const key of this.#open)
      if (this.cluster.running.includes(this.#openBy.get(key) as ClusterNode))
        this.flaws.push(`${key} has not ended`)
    this.flaws.push(
      ...this.cluster.thrown.map((thrown) => `thrown: ${String((thrown as Error).stack ?? thrown)}`),
    )
  }

  async #mustAnswer(by: ClusterNode, path: string): Promise<void> {
    const ref = refAt(by.node.runtime.host, path)
    await this.#must(
      `${by.name} asks "${path}", ${describeOwners(this.cluster.running, path)}`,
      ref.ask('echo', this.#id(by, path), { timeoutMs: 4_000 }),
    )
  }

  async #must(what: string, work: Promise<unknown>): Promise<void> {
    try {
      await this.cluster.through(work)
    } catch (fault) {
      this.flaws.push(`${what}: ${String(fault)}`)
    }
  }

  async #until(what: string, isSo: () => boolean): Promise<void> {
    try {
      await this.cluster.until(isSo, 90_000)
    } catch {
      this.flaws.push(`not so in 90 s: ${what}; ${describeCluster(this.cluster.running)}`)
      throw new Error(`not so in 90 s: ${what}; ${describeCluster(this.cluster.running)}`)
    }
  }

  #isWell(): boolean {
    const { running } = this.cluster
    return running.length === this.#names.length && isHealthy(running)
  }

  #note(what: string): void {
    this.notes.push(`${this.cluster.clock.now().toFixed(1)} ${what}`)
  }

  #name(): string {
    return roots[this.#random.integer(roots.length)] ?? ''
  }

  #ref(by: ClusterNode): LocalRef {
    return refAt(by.node.runtime.host, this.#name())
  }

  /** A root, or where roots have children one of those. */
  #anyone(by: ClusterNode): LocalRef {
    const root = this.#ref(by)
    if (this.#options.isMoving !== true || this.#random.next() < 0.6) return root
    return refAt(by.node.runtime.host, `${root.path}/child`)
  }

  #entity(by: ClusterNode): LocalRef {
    const key = keys[this.#random.integer(keys.length)] ?? ''
    return refAt(by.node.runtime.host, `sprite/${key}`)
  }

  /** An increasing id that encodes sender and receiver. */
  #id(by: ClusterNode, path: string): string {
    return `${++this.#sent} ${by.name}.${by.cluster.member} ${path}`
  }
}
