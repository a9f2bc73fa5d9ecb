// Queries that run beside writes. Each result must lie between what was acknowledged before it and what was sent by its end.
import { expect } from 'vitest'
import { seededRandom } from '../../../../../runtime/contracts/random.ts'
import { fieldsOf } from './tickets-app.ts'

const hotIds = [0, 1, 2, 3]

export const clientOf = (node, index = fieldsOf) => ({
  index,
  // Without `retry`, an entity has no keys to keep, so each write deletes its previous record.
  set: (state) =>
    node.entity(node.definitions.get('ticket'), `t${state.id}`).ask('set', state, { timeoutMs: 60_000 }),
  query: (query) => node.queries.query('ticket', query),
})

export class TicketModel {
  /** By id. */
  readonly sent: number[] = []
  readonly acknowledged: number[] = []
  #created = 0
  readonly #random

  constructor(seed) {
    this.#random = seededRandom(seed + Number(process.env['TEST_SEED'] ?? 0))
  }

  async write(client, id) {
    const n = (this.sent[id] = (this.sent[id] ?? 0) + 1)
    await client.set({ id, n })
    this.acknowledged[id] = n
    if (n === 1) this.#created++
  }

  async create(client, count) {
    const end = this.sent.length + count
    const lane = async () => {
      while (this.sent.length < end) await this.write(client, this.sent.length)
    }
    await Promise.all(Array.from({ length: Math.min(count, 200) }, lane))
  }

  /** Records tickets that the app has created itself. */
  created(count) {
    for (let index = 0; index < count; index++) this.acknowledged[this.sent.push(1) - 1] = 1
    this.#created += count
  }

  /** Each client reads several times while some tickets change without a pause and others are created. */
  async race(clients, reads, options = {}) {
    const state = { isOver: false }
    const repeat = async (work) => {
      while (!state.isOver) await work()
    }
    const writers = Promise.all([
      ...hotIds.map((id) => repeat(() => this.write(this.#pick(clients), id))),
      repeat(() => this.create(this.#pick(clients), 1)),
    ])
    const readers = [...clients, ...clients].map(async (client) => {
      for (let read = 0; read < reads; read++) await this.#checkBounds(client, options)
    })
    await Promise.allSettled(readers)
    state.isOver = true
    await Promise.all([writers, ...readers])
  }

  /** More writes than a check reports one by one, so that the next queries need a full catch-up. */
  async burst(client, beforeLastWrites) {
    await this.create(client, 600)
    await beforeLastWrites()
    await Promise.all(hotIds.map((id) => this.write(client, id)))
  }

  /** Call while nothing is written. */
  async check(client, options = {}) {
    const all = this.acknowledged.map((n, id) => client.index({ id, n }))
    const [part, team, id] = [this.#pick([0, 1, 2]), this.#pick([0, 1, 2, 3]), this.#pick(all).id]
    const ofPart = ({ members }) => members.includes(`m${part}`)
    const filters: any[] = [
      [{ where: { members: { contains: `m${part}` } } }, ofPart],
      [{ words: `w${part}` }, ofPart],
      [{ where: { team } }, (fields) => fields.team === team],
      [{ keys: [`t${id}`, 't0', 'none'] }, (fields) => fields.id === id || fields.id === 0],
    ]
    for (const [filter, holds] of filters) {
      const matches = all.filter(holds)
      const { rows, total, sum, isComplete } = await client.query({
        ...filter,
        ...options,
        orderBy: 'id',
        limit: 5,
        count: true,
        sum: 'n',
      })
      expect([rows.map(({ fields }) => fields), total, sum, isComplete]).toEqual([
        matches.slice(0, 5),
        matches.length,
        matches.reduce((before, { n }) => before + n, 0),
        true,
      ])
    }
  }

  async #checkBounds(client, options) {
    const [least, created] = [this.acknowledged.slice(0, hotIds.length), this.#created]
    const filter = this.#pick([
      { keys: hotIds.map((id) => `t${id}`) },
      { where: { members: { contains: 'all' } }, count: true },
      { words: 'every', count: true },
    ])
    const {
      rows,
      total = created,
      isComplete,
    } = await client.query({ ...filter, ...options, orderBy: 'id', limit: hotIds.length })
    expect([rows.map(({ fields }) => fields.id), isComplete]).toEqual([hotIds, true])
    for (const { fields } of rows) {
      expect(fields).toEqual(client.index(fields))
      expect(fields.n).toBeGreaterThanOrEqual(least[fields.id]!)
    }
    expect(total).toBeGreaterThanOrEqual(created)
    expect(total).toBeLessThanOrEqual(this.sent.length)
  }

  /** Only new tickets, which cached counts and pages take in without another read. */
  async grow(clients, count) {
    const query = { orderBy: 'id', descending: true, limit: 3, count: true, sum: 'team', timeoutMs: 60_000 }
    for (let step = 0; step < count; step++) {
      // A change drops the cached result, so that its next read meets the new tickets.
      if (step % 2 === 0) await this.write(clients[0], 0)
      const late = async (client) => {
        await this.create(client, 1)
        await client.query({ limit: 1, timeoutMs: 60_000 })
      }
      await Promise.all([...clients.map((client) => client.query(query)), late(this.#pick(clients))])
      const total = this.sent.length
      for (const client of clients)
        expect(await client.query(query)).toMatchObject({
          total,
          sum: this.sent.reduce((sum, _, id) => sum + (id % 7), 0),
          rows: [1, 2, 3].map((back) => ({ key: `t${total - back}` })),
        })
    }
  }

  #pick(list) {
    return list[Math.floor(this.#random.next() * list.length)]
  }
}
