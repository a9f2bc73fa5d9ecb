// Writes cards through any node, and compares the same generated queries on every node with a map after each write.
import { expect } from 'vitest'
import { seededRandom } from '../../../../../runtime/contracts/random.ts'
import { card, logged } from './cards-app.ts'

export const keys = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h']
const tags = ['x', 'y', 'z']
const patient = { timeoutMs: 60_000, retry: true }

/** The part of a client that the model uses. */
export function clientOf(node) {
  const types = { card, logged }
  return {
    entity: (type, key) => node.entity(types[type], key),
    query: (type, query) => node.query(types[type], query),
    call: (name, input) => node.apps.call(name, input),
  }
}

export class CardModel {
  type
  queries
  stored = new Map()
  readonly #random

  constructor(type, seed) {
    this.type = type
    this.#random = seededRandom(seed + Number(process.env['TEST_SEED'] ?? 0))
    const filters = () => [
      {},
      { where: { rank: { gte: this.#pick([1, 2, 3]) } } },
      { where: { tags: { contains: this.#pick(tags) } } },
      { keys: this.#some(keys) },
      { where: { rank: { in: [1, ...this.#some([0, 1, 2, 3, 4])] } } },
    ]
    const shapes = [
      { orderBy: 'rank', limit: 2 },
      { limit: 1, count: true },
      { groupBy: 'tags' },
      { sum: 'rank' },
    ]
    this.queries = shapes.flatMap((shape) =>
      filters().map((filter) => Object.assign({ timeoutMs: 60_000 }, filter, shape)),
    )
  }

  /** Other reads run during each write, so that results are cached while they become outdated. */
  async run(clients, steps, afterEach = async () => {}) {
    for (let step = 0; step < steps; step++) {
      const meanwhile = clients.map((client) => this.#readAll(client).then(() => this.#readAll(client)))
      for (let count = this.#pick([1, 1, 3]); count > 0; count--) await this.write(this.#pick(clients))
      await Promise.all(meanwhile)
      await this.check(clients)
      await afterEach()
      await this.write(this.#pick(clients))
    }
  }

  async write(client) {
    const key = this.#pick(keys)
    const action = this.stored.has(key) ? this.#random.next() : 1
    if (action < 0.1) await client.call('erase', { actor: `${this.type}/${key}` })
    else if (action < 0.2) await client.entity(this.type, key).ask('remove', undefined, patient)
    if (action < 0.2) return void this.stored.delete(key)
    // A long text makes a record that checks do not carry.
    await this.set(client, key, {
      rank: this.#pick([-1, 0, 1, 2, 3, 4]),
      tags: this.#some(tags),
      text: 't'.repeat(this.#pick([1, 1, 9_000])),
    })
  }

  async set(client, key, state) {
    await client.entity(this.type, key).ask('set', state, patient)
    this.stored.set(key, state)
  }

  async check(clients) {
    const expected = [this.ranks, ...this.queries.map((query) => this.resultOf(query))]
    for (const results of await Promise.all(clients.map((client) => this.#readAll(client))))
      expect(results).toMatchObject(expected)
  }

  get ranks() {
    return keys.map((key) => this.stored.get(key)?.rank ?? null)
  }

  resultOf({ where = {}, keys: wanted, orderBy, limit, count, groupBy, sum }) {
    const rows = Array.from(this.stored, ([key, state]) => ({
      key,
      fields: { rank: state.rank, tags: state.tags },
    }))
      .filter(({ key, fields }) => wanted?.includes(key) !== false && fields.rank >= (where.rank?.gte ?? 0))
      .filter(({ fields }) => where.tags === undefined || fields.tags.includes(where.tags.contains))
      .filter(({ fields }) => where.rank?.in?.includes(fields.rank) !== false)
      .toSorted((a, b) => (orderBy ? a.fields.rank - b.fields.rank : 0) || (a.key < b.key ? -1 : 1))
    if (sum) return { sum: rows.reduce((total, { fields }) => total + fields.rank, 0) }
    if (!groupBy)
      return { rows: rows.slice(0, limit), isComplete: true, ...(count && { total: rows.length }) }
    const groups = tags.map((value) => ({
      value,
      count: rows.filter(({ fields }) => fields.tags.includes(value)).length,
    }))
    return { groups: groups.filter((group) => group.count > 0).toSorted((a, b) => b.count - a.count) }
  }

  #readAll(client) {
    const { type } = this
    return Promise.all([
      client.call('card ranks', { type, keys }),
      ...this.queries.map((query) => client.query(type, query)),
    ])
  }

  #pick(list) {
    return list[Math.floor(this.#random.next() * list.length)]
  }

  #some(list) {
    return list.filter(() => this.#random.next() < 0.5)
  }
}
