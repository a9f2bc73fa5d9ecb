// A simulated cluster whose machines come and go, with entities, durable roots and a durable per-node actor.
import { expect } from 'vitest'
import { defineActor, defineApp } from '../../../../index.ts'
import { clusterShrink } from '../../../../node/commands/built-in/cluster/cluster-shrink.ts'
import { entityAt, StockedCluster } from './in-sync/stocked-cluster.ts'

const page = defineActor('page', {
  state: () => ({ total: 0 }),
  events: { added: (state, amount: number) => void (state.total += amount) },
  on: { add: (self, amount) => self.persist('added', amount), get: ({ state }) => state.total },
})

export const book = defineActor('book', {
  state: () => ({ total: 0 }),
  events: { added: (state, amount: number) => void (state.total += amount) },
  started: (self) => void self.spawn(page, 'page'),
  on: {
    async add(self, amount) {
      await self.persist('added', amount)
      await self.children[0].ask('add', amount)
    },
    get: async (self) => [self.state.total, await self.children[0].ask('get')],
    close: (self) => void self.stop(),
  },
})

const starts = defineActor('starts', {
  state: () => ({ count: 0 }),
  events: { counted: (state) => void state.count++ },
  started: (self) => self.persist('counted'),
  on: { get: ({ state }) => state.count },
})

export const library = defineApp({ name: 'library', actors: [book, page] })
export const counting = defineApp({ name: 'counting', perNode: { starts } })
export const countingUnmirrored = defineApp({
  name: 'counting',
  perNode: { starts: { definition: starts, onNodeLoss: 'stop' } },
})

export class Machines extends StockedCluster {
  /** By path, the totals of the stopped books. */
  books = new Map<string, number>()

  static async open(names = 'abc', apps = [library]) {
    const cluster = new Machines({ journal: 'disk' })
    cluster.moreApps = apps
    await cluster.open(names, 12)
    return cluster
  }

  all(action: 'kill' | 'stop' | 'boot', names: string) {
    return this.through(Promise.all(names.split('').map(async (name) => await this[action](name))))
  }

  statusOf(name: string) {
    return this.facts.memberByName(name)?.status
  }

  /** Runs the book on a node for one write. */
  async addToBook(name: string, path: string, amount: number) {
    const ref = await this.through(this.node(name).node.spawn(book, path))
    await this.through(ref.ask('add', amount, { timeoutMs: 20_000 }))
    this.books.set(path, (this.books.get(path) ?? 0) + amount)
    ref.tell('close')
    await this.until(() => this.running.every(({ cluster }) => cluster.facts.home(path) === undefined))
  }

  async replace(name: string) {
    this.kill(name)
    await this.advance(4_000)
    this.reformat(name)
    await this.ready(name)
    await this.settle()
    await this.advance(2_000)
  }

  shrink(nodes: string, on = 'a') {
    return this.through(
      clusterShrink.run({ nodes }, { node: this.node(on).node, signal: new AbortController().signal }),
      120_000,
    )
  }

  drain(name: string, options = {}) {
    return this.through(this.running[0].node.admin.drain(name, options))
  }

  async loseLease(names: string) {
    const heal = this.cutOff(names.split(''))
    await this.advance(6_000)
    heal()
    await this.advance(8_000)
  }

  async expectAllServed({ node } = this.running[0]) {
    const read = async (path) => [
      path,
      await entityAt(node, path).ask('get', undefined, { timeoutMs: 20_000 }),
    ]
    expect(new Map(await this.through(Promise.all(this.acknowledged.keys().map(read))))).toEqual(
      this.acknowledged,
    )
    for (const [path, total] of this.books) {
      const ref = await this.through(node.spawn(book, path))
      expect(await this.through(ref.ask('get')), path).toEqual([total, total])
    }
  }
}
