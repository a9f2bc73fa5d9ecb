// Clients that write to durable actors from all nodes during faults, and record acknowledgements and reads.
import { diary, digest } from './diary.ts'
import { Nemesis } from '../cluster/nemesis.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'
import type { ClusterNode } from '../../../scenarios/testing/test-cluster.ts'
import type { LocalRef } from '../../../runtime/messaging/ref.ts'
import type { Random } from '../../../runtime/contracts/random.ts'
import type { InjectedFault } from '../cluster/nemesis.ts'

const load = [new URL('diary.ts', import.meta.url).pathname]
const paths = ['log/a', 'log/b', 'log/c', 'digest/a', 'digest/b'] as const
/** How long the cluster may take until every diary answers again. */
const healMs = 20_000

export class Writers {
  readonly cluster: TestCluster
  readonly notes: string[] = []
  readonly flaws: string[] = []
  acked = 0
  /** How often a diary was found in another node than before. */
  moved = 0
  readonly #attempted = new Map<string, Set<string>>(paths.map((path) => [path, new Set()]))
  readonly #acked = new Map<string, Set<string>>(paths.map((path) => [path, new Set()]))
  readonly #seen: { readonly path: string; readonly lines: readonly string[]; readonly by: string }[] = []
  readonly #random: Random
  readonly #names: readonly string[]
  readonly #nemesis: Nemesis
  readonly #homes = new Map<string, string>()
  readonly #crashedMs = new Map<string, number>()
  #sent = 0

  constructor(seed: number, kinds: readonly InjectedFault[]) {
    const random = seededRandom(`writers ${seed}`)
    this.#random = random
    const shape = { latencyMs: 1, jitterMs: random.next() < 0.5 ? 0 : 2 }
    // On a disk what was not synced may be lost with the node.
    this.cluster = new TestCluster({ seed, shape, journal: seed % 2 === 0 ? 'disk' : 'memory' })
    this.#names = ['a', 'b', 'c', 'd'].slice(0, 3 + random.integer(2))
    this.#nemesis = new Nemesis({
      cluster: this.cluster,
      random: random.fork('nemesis'),
      names: this.#names,
      kinds: kinds.filter(() => random.next() < 0.7),
      restart: (name) => void this.#restart(name),
      killed: () => undefined,
      note: (what) => this.#note(what),
    })
  }

  async run(steps: number): Promise<void> {
    const { cluster } = this
    const nodes = await cluster.startAll(this.#names, { load })
    await cluster.until(() => nodes.every(({ cluster: own }) => own.mayAct))
    for (const [index, path] of paths.entries()) {
      const place = { node: this.#names[index % this.#names.length]! }
      const definition = path.startsWith('log') ? diary : digest
      await cluster.through(nodes[0]!.node.spawn(definition, { name: path, place }))
    }
    for (let step = 0; step < steps; step++) {
      this.#nemesis.step(0.1)
      for (let acts = this.#random.integer(5); acts > 0; acts--) this.#act()
      await cluster.advance(this.#random.integer(100))
      this.#look()
    }
    this.#nemesis.healAll()
    this.#note('healed')
    await this.#judge()
  }

  #act(): void {
    const able = this.cluster.running.filter(({ name }) => !this.#nemesis.frozen.has(name))
    const by = able[this.#random.integer(Math.max(1, able.length))]
    const path = paths[this.#random.integer(paths.length)]!
    if (by === undefined) return
    const ref = refAt(by.node.runtime.host, path)
    const roll = this.#random.integer(200)
    if (roll < 140) void this.#write(by, path, ref)
    else if (roll < 198) void this.#read(by, path, ref)
    else this.#crash(path, ref)
  }

  /** Rarely enough to stay within the restart budget. */
  #crash(path: string, ref: LocalRef): void {
    const nowMs = this.cluster.clock.now()
    if (nowMs - (this.#crashedMs.get(path) ?? -Infinity) < 2_500) return
    this.#crashedMs.set(path, nowMs)
    ref.tell('crash', undefined)
  }

  async #write(by: ClusterNode, path: string, ref: LocalRef): Promise<void> {
    const line = `${by.name} ${++this.#sent}`
    this.#attempted.get(path)!.add(line)
    try {
      await ref.ask('write', line, { timeoutMs: 3_000 })
      this.#acked.get(path)!.add(line)
      this.acked++
    } catch {
      // The write failed or its outcome is unknown.
    }
  }

  async #read(by: ClusterNode, path: string, ref: LocalRef): Promise<void> {
    try {
      const lines = (await ref.ask('lines', undefined, { timeoutMs: 3_000 })) as string[]
      this.#seen.push({ path, lines, by: by.name })
    } catch {
      // A failed read observes nothing.
    }
  }

  #look(): void {
    const any = this.cluster.running.find(({ name }) => !this.#nemesis.frozen.has(name))
    for (const path of any === undefined ? [] : paths) {
      const home = any!.cluster.facts.home(path)
      const node = home?.member === 0 ? undefined : home?.node
      if (node === undefined) continue
      if (this.#homes.has(path) && this.#homes.get(path) !== node) {
        this.moved++
        this.#note(`"${path}" is with ${node} since ${home?.epoch}`)
      }
      this.#homes.set(path, node)
    }
  }

  async #judge(): Promise<void> {
    const { cluster } = this
    for (const path of paths) {
      const lines = await this.#final(path)
      if (lines === undefined) {
        const home = cluster.running[0]?.cluster.facts.home(path)
        this.flaws.push(`"${path}" does not answer; its home is ${home?.member} of ${home?.node}`)
        continue
      }
      const all = new Set(lines)
      if (all.size < lines.length) this.flaws.push(`"${path}" has a line twice`)
      for (const line of this.#acked.get(path)!)
        if (!all.has(line)) this.flaws.push(`"${path}" has lost "${line}", which was acknowledged`)
      for (const line of all)
        if (!this.#attempted.get(path)!.has(line))
          this.flaws.push(`"${path}" has "${line}", which was never written`)
      for (const seen of this.#seen) {
        if (seen.path !== path) continue
        const lost = seen.lines.find((line, at) => lines[at] !== line)
        if (lost !== undefined)
          this.flaws.push(`"${path}" has taken back "${lost}", which ${seen.by} had seen`)
      }
    }
  }

  /** A diary's final contents; undefined on timeout. */
  async #final(path: string): Promise<readonly string[] | undefined> {
    const { cluster } = this
    // A node that cannot reach the council times out after a minute and retries.
    await cluster.until(() => cluster.running.length === this.#names.length)
    const lastMs = cluster.clock.now() + healMs
    while (cluster.clock.now() < lastMs) {
      const [any] = cluster.running
      const asked = refAt(any!.node.runtime.host, path).ask('lines', undefined, { timeoutMs: 1_000 })
      const lines = await cluster.through(asked.then((found) => found as string[]).catch(() => undefined))
      if (lines !== undefined) return lines
      await cluster.advance(200)
    }
    return undefined
  }

  async #restart(name: string): Promise<void> {
    try {
      await this.cluster.begin(name, { load })
      this.#note(`started ${name}`)
    } catch (fault) {
      this.#note(`${name} did not start: ${String(fault)}`)
      void this.#restart(name)
    }
  }

  #note(what: string): void {
    this.notes.push(`${this.cluster.clock.now().toFixed(1)} ${what}`)
  }
}
