// Three simulated nodes with the entities of the simulator's reads.
import { expect, onTestFinished, vi } from 'vitest'
import { liveHubOf } from '../../../../../node/features/live-views/live-hub.ts'
import { shardKey } from '../../../../../runtime/cluster/state/replicas/replica-set.ts'
import { refAt } from '../../../../../runtime/messaging/ref.ts'
import { diskHook } from '../../../../../scenarios/sim/disk-faults.ts'
import { TestCluster } from '../../../../../scenarios/testing/test-cluster.ts'

const moduleOf = (release: number): string =>
  new URL(`../../../../../scenarios/sim/reads/shelves-${release}.ts`, import.meta.url).href
const types = ['shelf', 'rack']
export const keys = Array.from({ length: 9 }, (_, number) => `r-${number}`)
const allPaths = types.flatMap((type) => keys.map((key) => `${type}/${key}`))
export const journalOf = ({ node }) => node.runtime.host.durability.journal

export class ShelfCluster extends TestCluster {
  #options = {}

  /** Each entity has the item `first`, and each node has read until it may use its copies. */
  static async open(
    { paths = allPaths, ...options } = {},
    releaseOf = (_name: string): number => 1,
  ): Promise<ShelfCluster> {
    const cluster = new ShelfCluster({ journal: 'disk' })
    onTestFinished(() => (vi.restoreAllMocks(), cluster[Symbol.asyncDispose]()))
    cluster.#options = { mirrors: 2, ...options }
    for (const name of ['a', 'b', 'c']) await cluster.startNode(name, releaseOf(name))
    await cluster.advance(3_000)
    await cluster.through(Promise.all(paths.map((path) => cluster.add(cluster.node('a'), path, 'first'))))
    await cluster.warmUp()
    return cluster
  }

  async startNode(name: string, release = 1) {
    const started = await this.start(name, { ...this.#options, load: [moduleOf(release)] })
    for (const type of types) started.node.entities(started.node.definitions.find(type))
    return started
  }

  async warmUp(): Promise<void> {
    for (let round = 0; round < 6; round++) {
      const reads = this.running.flatMap(({ node }) => types.map((type) => node.queries.query(type, {})))
      await this.through(Promise.all(reads))
      await this.advance(500)
    }
  }

  add({ node }, path: string, item: string): Promise<unknown> {
    return refAt(node.runtime.host, path).ask('add', item, { timeoutMs: 60_000 })
  }

  stateOn({ node }, path: string) {
    const [type, key] = path.split('/')
    return liveHubOf(node).stateOf({ definition: node.definitions.find(type), key, path }, [])
  }

  /** The items of an entity by a `get`, by its key and by a condition. */
  itemsOn({ node }, path: string): Promise<string>[] {
    const [type, key] = path.split('/')
    const state = this.stateOn({ node }, path)
    const found = [{ keys: [key] }, { where: { row: 'r' } }].map(async (query) => {
      const { rows } = await node.queries.query(type, { ...query, timeoutMs: 60_000 })
      return rows.find((row) => row.key === key)?.fields.items ?? ''
    })
    return [state.then((one) => one?.items.join() ?? ''), ...found]
  }

  /** The different results of those reads on some nodes. */
  async shown(path: string, nodes = this.running): Promise<string[]> {
    return [...new Set(await this.through(Promise.all(nodes.flatMap((one) => this.itemsOn(one, path)))))]
  }

  /** An entity's owner first, and then the other nodes. */
  nodesOf(path: string) {
    const { owner } = this.running[0].cluster.facts.shardOf(path)
    return this.running.toSorted(
      (a, b) => Number(b.cluster.member === owner) - Number(a.cluster.member === owner),
    )
  }

  /** An entity's owner first, and then its other in-sync replicas. */
  holdersOf(path: string) {
    const nodes = this.nodesOf(path)
    return nodes.filter(({ name }) => this.inSyncOf(nodes[0], path).includes(name))
  }

  inSyncOf({ cluster: { facts } }, path: string): readonly string[] {
    return facts.replicas(shardKey(facts.shardOf(path).shard)).inSync
  }

  /** Kills the owner, and leaves a record on one mirror alone: the owner's disk loses it, and the other node never gets it. */
  async strandRecord(path: string, [owner, holder, other]): Promise<void> {
    const { seq = 0 } = (await this.through(journalOf(holder).head(path))) ?? {}
    const restore = this.remainsOf(owner.name).imageOfJournal()
    const heal = this.cutOff([owner.name], 'drop', [other.name])
    void this.add(owner, path, 'stranded').catch(() => undefined)
    await this.advance(30)
    expect((await this.through(journalOf(holder).head(path))).seq).toBe(seq + 1)
    this.kill(owner.name)
    restore()
    heal()
  }

  /** Delays the syncs of a node's journal. @returns a function that ends the fault */
  slowSyncs({ name, clock }, ms: number): () => void {
    const [disk, slow] = [this.diskOf(name), diskHook('disk-slow', clock, ms)]
    disk.hook = (operation) =>
      operation.op === 'sync' && operation.path.includes('journal') ? slow(operation) : undefined
    return () => void (disk.hook = undefined)
  }

  /** The calls other than checks that a node makes while it reads all entities. */
  async remoteReadsOf(reader): Promise<string[]> {
    using calls = vi.spyOn(reader.cluster.calls, 'send')
    for (const path of allPaths) await this.shown(path, [reader])
    return calls.mock.calls.flatMap(([member, method, input]) =>
      method === 'tenureQuery' || method === 'query' || JSON.stringify(input).includes('"records"')
        ? reader.cluster.facts.member(member).name
        : [],
    )
  }
}
