// A simulated cluster with many stored entities, and checks of its copies that read each node's log.
import { expect } from 'vitest'
import { defineApp, defineEntity } from '../../../../../index.ts'
import { pendingCopiesOf } from '../../../../../node/cluster/mirrors/catch-up/initial-copies.ts'
import { numberingSpan } from '../../../../../runtime/contracts/journal.ts'
import { TestCluster } from '../../../../../scenarios/testing/test-cluster.ts'
import { drain } from '../../../../contracts/journal-writer.ts'

const itemOf = (version) =>
  defineEntity('item', {
    ...(version > 1 && { version, upgrade: (old) => old }),
    state: () => ({ notes: [] }),
    readOnly: ['get'],
    on: { add: ({ state }, note) => state.notes.push(note), get: ({ state }) => state.notes },
  })
const diary = defineEntity('diary', {
  state: () => ({ notes: [] }),
  events: { added: (state, note) => void state.notes.push(note) },
  readOnly: ['get'],
  on: { add: (self, note) => void self.persist('added', note), get: ({ state }) => state.notes },
})
const apps = [1, 2].map((version) =>
  defineApp({
    name: 'shop',
    entities: [itemOf(version), diary].map((definition) => ({ definition, idleMs: 1_000 })),
  }),
)

export class StockedCluster extends TestCluster {
  /** By path. */
  acknowledged = new Map<string, string[]>()
  processes = []
  moreApps = []
  nodeOptions = {}
  #notes = 0

  get facts() {
    return this.running[0].cluster.facts
  }

  /** Streams that catch-ups and renewals have looked up or transferred. */
  get visits() {
    return this.processes.reduce(
      (sum, { cluster: { mirrors } }) => sum + mirrors.sets.runner.copied + mirrors.baselines.visited,
      0,
    )
  }

  async boot(name: string, version = 1) {
    this.processes.push(
      await this.begin(name, {
        apps: [apps[version - 1], ...this.moreApps],
        strict: false,
        ...this.nodeOptions,
      }),
    )
  }

  async open(names: string, size = 0) {
    for (const name of names) await this.through(this.boot(name))
    await this.advance(1_000)
    await this.fill(size)
    await this.settle()
    await this.renew()
  }

  async ready(name: string, version = 1) {
    await this.through(this.boot(name, version))
    await this.until(() => pendingCopiesOf(this.node(name).cluster) === undefined)
  }

  async write(path: string, { node } = this.running[0]) {
    const note = `<${++this.#notes}>`
    await entityAt(node, path).ask('add', note, { timeoutMs: 20_000 })
    this.acknowledged.set(path, [...(this.acknowledged.get(path) ?? []), note])
  }

  async fill(count: number) {
    await this.through(Promise.all(Array.from({ length: count }, (_, key) => this.write(`item/k${key}`))))
  }

  async renew() {
    for (let round = 0; round < 2; round++) {
      await this.through(Promise.all(this.running.map(({ cluster }) => cluster.mirrors.baselines.renew())))
      await this.advance(500)
    }
  }

  /** Waits until every shard is in its place, with its mirrors in sync. */
  async settle() {
    const isSettled = ({ facts, mirrors: { sets } }) =>
      facts.heldPlacement === undefined &&
      facts.memberCount === this.running.length &&
      facts.shards().every(({ shard, owner, from, target }) => {
        const mirrors = facts.member(owner)?.mirrors ?? []
        const isCopied =
          facts.replicas(`#${shard}`).version === 0 || mirrors.every((one) => sets.has(`#${shard}`, one))
        return from === 0 && target === undefined && mirrors.length > 0 && isCopied
      })
    for (let waitedMs = 0; !this.running.every(({ cluster }) => isSettled(cluster)); waitedMs += 250) {
      expect(waitedMs, 'the cluster settles').toBeLessThan(400_000)
      await this.advance(250)
    }
  }

  /** By stream, the records in a node's log. */
  async logOf(name: string) {
    const { journal } = this.node(name).node.runtime.host.durability
    const { records } = await this.through(drain(journal, { countMax: 1_000 }))
    return Map.groupBy(
      records.filter(({ id }) => /^(item|diary)\//.test(id)),
      ({ id }) => id,
    )
  }

  /** Checks the invariants of in-sync sets and of baselines. @returns how many streams a baseline covered */
  async checkCopies() {
    const { facts } = this.running
      .map(({ cluster }) => cluster)
      .toSorted((a, b) => b.councilClient.directory.index - a.councilClient.directory.index)[0]
    // The claims are taken first, because reading the logs lets the cluster run on.
    const baselines = Map.groupBy(facts.ledger.baselines.all(), ({ shard }) => shard)
    const sets = new Map(facts.replicaSets())
    const acknowledged = [...this.acknowledged]
    const logs = new Map()
    for (const { name } of this.running) logs.set(name, await this.logOf(name))
    const wrong = []
    for (const [path, notes] of acknowledged)
      for (const node of sets.get(`#${facts.shardOf(path).shard}`).inSync.filter((one) => logs.has(one))) {
        const bytes = Buffer.concat((logs.get(node).get(path) ?? []).map(({ body }) => body))
        if (!notes.every((note) => bytes.includes(note)))
          wrong.push(`${node} is in sync, but lacks a write of ${path}`)
      }
    let covered = 0
    for (const path of new Set(logs.values().flatMap((log) => log.keys())))
      for (const { logs: sides } of baselines.get(facts.shardOf(path).shard) ?? []) {
        if (!sides.every(({ node }) => logs.has(node))) continue
        const lasts = sides.map(({ node }) =>
          logs
            .get(node)
            .get(path)
            ?.findLast(({ kind }) => kind !== 'snapshot'),
        )
        if (lasts.some((last, side) => last?.position >= sides[side].position)) continue
        const [one, other] = lasts.map(contentOf)
        if (one !== other)
          wrong.push(`${path} differs before the baseline ${JSON.stringify(sides)}: ${one}, ${other}`)
        covered++
      }
    expect(wrong).toEqual([])
    return covered
  }
}

function contentOf(record) {
  return record === undefined || record.kind === 'end'
    ? 'nothing'
    : `${record.seq % numberingSpan} ${record.epoch}`
}

export function entityAt(node, path: string) {
  const [type, key] = path.split('/')
  return node.entity(node.definitions.find(type), key)
}
