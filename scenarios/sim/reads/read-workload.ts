// The simulator's workload for reads: every node writes, erases, queries and gets, with one mirror or with two.
import { Fault } from '../../../runtime/faults/fault.ts'
import { newestFormatLevel, oldestFormatLevel } from '../../../runtime/contracts/format-level.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { clusterFinalize } from '../../../node/commands/built-in/cluster/releases/cluster-finalize.ts'
import { generatePlan, withSecondFaults } from '../plan.ts'
import { ReadChecker } from './read-checker.ts'
import { shelfTypes } from './shelf-entities.ts'
import { readKinds, readShelves } from './shelf-reads.ts'
import { StoredItems } from './stored-items.ts'
import type { Journal } from '../../../runtime/contracts/journal.ts'
import type { ClusterNode, ClusterNodeOptions } from '../../testing/test-cluster.ts'
import type { InjectedFault } from '../injected-fault.ts'
import type { Plan, PlanOptions } from '../plan.ts'
import type { Arena, Story } from '../workloads/story.ts'

const troubleMs = 16_000
/** The first faults wait until the nodes read from their copies. */
const warmUpMs = 2_000
/** The mean interval between operations. */
const pauseMs = 20
const timeoutMs = 2_000
const finalTimeoutMs = 30_000
const rows = ['r0', 'r1']
/** Each new shard clears the caches, so most writes go to these keys. */
const keys = rows.flatMap((row) => [0, 1, 2].map((number) => `${row}-${number}`))

/** Three or four nodes on uneven links, so that the replicas get each record at different times. */
export function planForReads(seed: number, wishes: PlanOptions | undefined): Plan {
  const random = seededRandom(`reads ${seed}`)
  const nodes = ['a', 'b', 'c', 'd'].slice(0, random.integer(4) === 0 ? 4 : 3)
  const drawn = generatePlan(seed, { nodes, troubleMs, ...wishes })
  // These plans return a journal to an earlier image, as a restore does.
  const plan = random.integer(4) === 0 ? withSecondFaults(drawn) : drawn
  const pairs = nodes.flatMap((from) => nodes.map((to) => `${from} ${to}`))
  const ways = pairs.map((pair) => [pair, { latencyMs: [0.5, 1, 4, 15][random.integer(4)] ?? 1 }] as const)
  const slowDisk: InjectedFault = {
    kind: random.integer(3) === 0 ? 'sync-slow' : 'disk-slow',
    atMs: random.integer(troubleMs / 2),
    forMs: 500 + random.integer(4_000),
    whom: random.integer(nodes.length),
    other: random.integer(4),
    flavour: 'drop',
  }
  // A loss of data is injected only while no other fault is under way.
  const hasLoss = plan.mishaps.some(({ kind }) => kind.endsWith('-lost'))
  const mishaps = hasLoss ? plan.mishaps : [...plan.mishaps, slowDisk].toSorted((a, b) => a.atMs - b.atMs)
  return { ...plan, journal: 'disk', ways: new Map(ways), mishaps, outage: undefined }
}

export class ReadWorkload implements Story {
  readonly load: readonly string[] = [new URL('shelves-1.ts', import.meta.url).href]
  readonly newer: readonly string[] = [new URL('shelves-2.ts', import.meta.url).href]
  readonly #mirrors: number
  /** Whether the cluster starts at the previous format level, and is finalized during the faults. */
  readonly #startsUnfinalized: boolean
  readonly #stored = new StoredItems()
  readonly #nodes = new Map<string, ClusterNode>()
  #checker: ReadChecker | undefined = undefined
  #lastNumber = 0

  constructor({ seed }: Plan) {
    this.#mirrors = 1 + (Number(seed) % 2)
    this.#startsUnfinalized = Number(seed) % 7 === 0
  }

  nodeOptions(): ClusterNodeOptions {
    const earlier = { foundingLevel: oldestFormatLevel }
    return { mirrors: this.#mirrors, ...(this.#startsUnfinalized && earlier) }
  }

  recorded(node: string, journal: Journal): Journal {
    return this.#stored.follow(node, journal)
  }

  prepare(started: ClusterNode): void {
    const { name, node } = started
    this.#nodes.set(name, started)
    for (const type of shelfTypes) {
      const definition = node.definitions.find(type)
      if (definition !== undefined) node.entities(definition, { idleMs: 2_000 })
    }
  }

  async begin(arena: Arena): Promise<void> {
    const checker = (this.#checker = new ReadChecker(arena, this.#stored, this.#nodes))
    const [first] = arena.able
    if (first === undefined) return
    await Promise.all(
      shelfTypes.flatMap((type) => keys.map((key) => this.#write(checker, first, `${type}/${key}`))),
    )
    await this.#act(arena, arena.cluster.clock.now() + warmUpMs)
  }

  async play(arena: Arena): Promise<void> {
    if (this.#startsUnfinalized) void this.#finalize(arena)
    await this.#act(arena, Infinity)
  }

  /** After healing, every node must answer every kind of read. */
  async check(arena: Arena): Promise<void> {
    const checker = this.#checker as ReadChecker
    for (const key of [keys[0] ?? '', keys.at(-1) ?? '']) {
      const reads = arena.cluster.running.flatMap((by) =>
        shelfTypes.flatMap((type) =>
          readKinds.map((kind) =>
            readShelves(kind, { checker, by, type, keys: [key, ...keys], timeoutMs: finalTimeoutMs }),
          ),
        ),
      )
      await Promise.all(reads)
    }
  }

  /** Operations start one at a time, and overlap. */
  async #act(arena: Arena, untilMs: number): Promise<void> {
    const { random, cluster } = arena
    while (!arena.isCalm && cluster.clock.now() < untilMs) {
      const by = arena.able[random.integer(Math.max(1, arena.able.length))]
      if (by !== undefined)
        this.#operate(arena, by).catch((error: unknown) => {
          if (!Fault.is(error))
            arena.flaw(`an operation on ${by.label} threw ${String((error as Error).stack)}`)
        })
      await arena.sleep(random.integer(2 * pauseMs))
    }
  }

  async #operate(arena: Arena, by: ClusterNode): Promise<void> {
    const { random } = arena
    const checker = this.#checker as ReadChecker
    const pick = <T>(choices: readonly T[]): T => choices[random.integer(choices.length)] as T
    const [type, key, roll] = [pick(shelfTypes), pick(keys), random.integer(200)]
    const read = (on: ClusterNode, first: string): Promise<void> =>
      readShelves(pick(readKinds), { checker, by: on, type, keys: [first, pick(keys)] })
    if (roll >= 40) return await read(by, key)
    const written = roll < 2 ? `${pick(rows)}-new${++this.#lastNumber}` : key
    const path = `${type}/${written}`
    // Reads right after a write meet its uncommitted record, and reads right after the reply must see it.
    const meanwhile = arena.sleep(random.integer(20)).then(() => read(pick(arena.able.concat(by)), written))
    await Promise.all([this.#write(checker, by, path), meanwhile])
    await read(pick(arena.able.concat(by)), written)
    if (roll > 0) return
    const erased = checker.erasing(path)
    await by.node.apps.call('erase', { actor: path })
    erased()
  }

  async #write(checker: ReadChecker, { node }: ClusterNode, path: string): Promise<void> {
    const item = `item${++this.#lastNumber}.`
    const acknowledged = checker.writing(path, item)
    await refAt(node.runtime.host, path).ask('add', item, { timeoutMs })
    acknowledged()
  }

  async #finalize(arena: Arena): Promise<void> {
    await arena.sleep(arena.random.integer(troubleMs / 2))
    while (!arena.isCalm && arena.able.some(({ cluster }) => cluster.facts.formatLevel < newestFormatLevel)) {
      // It fails while a node is away, and never ends if its own node is killed.
      const context = { node: arena.able[0]?.node, signal: new AbortController().signal }
      Promise.resolve(clusterFinalize.run({}, context as never)).catch(() => undefined)
      await arena.sleep(1_000)
    }
  }
}
