// An app that passes no idempotency key and no `durable` keeps exact totals through faults. The long run has 100 seeds.
import { expect, test } from 'vitest'
import { defineApp, defineCommand, defineEntity, defineWorkflow, param } from 'troupe'
import { simulateApp } from 'troupe/testing'

const wallet = defineEntity('wallet', {
  state: () => ({ balance: 0, points: 0 }),
  on: {
    add: ({ state }, amount: number) => void (state.balance += amount),
    award: ({ state }, points: number) => void (state.points += points),
    get: ({ state }) => state,
  },
})

const seat = defineEntity('seat', {
  state: () => ({ holder: '', isHeld: false }),
  creates: ['hold'],
  on: {
    hold(self, holder: string) {
      self.state = { holder, isHeld: true }
      self.after(4_000, 'expire')
    },
    expire(self) {
      self.state.isHeld = false
      self.entity(wallet, self.state.holder).tell('add', 3, { reliable: true })
    },
  },
})

const bonus = defineWorkflow('bonus', (flow, user: string) =>
  flow.step(
    'award',
    async ({ entity, attempt }) => {
      await entity(wallet, user).ask('award', 50)
      if (attempt === 1) throw new Error('The mail server has hung up')
    },
    { retry: { attemptsMax: 20 } },
  ),
)

const book = defineCommand({
  name: 'book',
  summary: 'Pay for a seat, hold it, and start a bonus.',
  role: 'user',
  parameters: { price: param.number('the price') },
  async run({ price }, { node, caller, idempotencyKey }) {
    const [own, shop] = [node.entity(wallet, caller.id), node.entity(wallet, 'shop')]
    await node.transact([own, shop], async (from, to) => {
      await from.ask('add', -price)
      await to.ask('add', price)
    })
    for (let fee = 0; fee < 2; fee++) await own.ask('add', -1)
    await node.entity(seat, idempotencyKey).ask('hold', caller.id)
    await node.entity(bonus, idempotencyKey).ask('start', caller.id)
  },
})

const app = defineApp({ name: 'hall', entities: [wallet, seat, bonus], commands: [book] })
const [users, bookings, price] = [['ada', 'bob', 'cyd'], 8, 20]
const seeds = process.env['TEST_VARIATIONS'] === 'all' ? 100 : 2

test(`totals are exact in ${seeds} seeds`, { timeout: 60_000 + seeds * 20_000 }, async () => {
  await simulateApp(app, {
    seeds,
    async workload({ as, random, sleep }) {
      const bookAll = async (user: string) => {
        for (let count = 0; count < bookings; count++) {
          await sleep(random.integer(3_000))
          await as(user).call('book', { price }, { retry: { forMs: 120_000 } })
        }
      }
      await Promise.all(users.map(bookAll))
      await sleep(60_000)
    },
    async check({ node }) {
      for (const user of users)
        expect(await node.entity(wallet, user).ask('get')).toEqual({
          balance: bookings * (3 - 2 - price),
          points: bookings * 50,
        })
      expect((await node.entity(wallet, 'shop').ask('get')).balance).toBe(users.length * bookings * price)
    },
  })
})
