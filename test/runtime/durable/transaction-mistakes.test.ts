// Transactions beside handlers that ask, with forgotten awaits, and with reused keys.
import { expect, test } from 'vitest'
import { defineApp, defineCommand, defineEntity } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'

const account: any = defineEntity('account', {
  state: () => ({ balance: 100 }),
  on: {
    add: ({ state }, amount: number) => (state.balance += amount),
    peek: async (self, other: string) => await self.entity(account, other).ask('add', 0),
  },
})
const transfer = (amount: number) => async (from, to) => {
  await from.ask('add', -amount)
  return await to.ask('add', amount)
}
const nested = async (depth: number, work) => void (await (depth === 0 ? work() : nested(depth - 1, work)))
const refsOf = (node, ...keys: string[]): any[] => keys.map((key) => node.entity(account, key))
const balances = (refs) => Promise.all(refs.map((ref) => ref.ask('add', 0)))

test('transactions and handlers that ask all succeed', async () => {
  await using node = await startTestNode()
  const refs = refsOf(node, 'a', 'b', 'c')
  await balances(refs)
  const all = Promise.all(
    Array.from({ length: 12 }, (_, index) => [
      node.transact([refs[index % 2], refs[2]], transfer(1), { idempotencyKey: `k${index}` }),
      refs[2].ask('peek', 'ab'[index % 2]),
    ]).flat(),
  )
  await node.advance(1_000)
  await all
  expect(await balances(refs)).toEqual([94, 94, 112])
})

test.each([0, 3, 50])('work that is not awaited commits whole, %i calls deep', async (depth) => {
  await using node = await startTestNode()
  const refs = refsOf(node, 'a', 'b')
  await node.transact(
    refs,
    (from: any, to: any) => void nested(depth, () => from.ask('add', -5)).then(() => to.ask('add', 5)),
  )
  expect(await balances(refs)).toEqual([95, 105])
})

test('a key with another input is refused', async () => {
  await using node = await startTestNode()
  const pay = (input: number) =>
    node.transact(refsOf(node, 'a', 'b'), transfer(input), { idempotencyKey: 'k', input })
  expect([await pay(1), await pay(1)]).toEqual([101, 101])
  await expect(pay(2)).rejects.toMatchObject({ code: 'key-reused' })
})

test('a command cannot use its key twice for one entity, and 100 entities on three nodes commit', async () => {
  const pay = defineCommand({
    name: 'bills pay',
    summary: 'Pay.',
    role: 'user',
    async run(_, { node, idempotencyKey }) {
      for (const keys of [
        ['a', 'b'],
        ['c', 'd'],
        ['a', 'b'],
      ])
        await node.transact(refsOf(node, ...keys), transfer(1), { idempotencyKey })
    },
  })
  await using cluster = new TestCluster()
  const [{ node }]: any = await cluster.startAll(['a', 'b', 'c'], {
    apps: [defineApp({ name: 'bank', entities: [account], commands: [pay] })],
  })
  await expect(
    cluster.through(node.apps.call('bills pay', {}, { idempotencyKey: 'k' })),
  ).rejects.toMatchObject({ code: 'transaction-invalid' })
  expect(await cluster.through(balances(refsOf(node, 'b', 'd')))).toEqual([101, 101])
  const many = refsOf(node, ...Array.from({ length: 100 }, (_, index) => `k${index}`))
  await cluster.through(node.transact(many, (...all) => Promise.all(all.map((one) => one.ask('add', 1)))))
  expect(new Set(await cluster.through(balances(many)))).toEqual(new Set([101]))
})

test('a record names the messages and the caller that changed the state', async () => {
  await using node = await startTestNode()
  const { journal, codec } = node.runtime.host.durability!
  const refs = refsOf(node, 'a', 'b')
  const lastChange = async () =>
    (await journal.feed(0, { countMax: 100 })).records
      .flatMap(({ id, body }) => (id === 'account/b' ? codec.decode(body) : []))
      .findLast(({ state }) => state)
  await refs[1].ask('add', 1)
  expect(await lastChange()).toMatchObject({ state: { data: { balance: 101 } }, cause: ['add', null] })
  await node.transact(refs, transfer(2), { metadata: { caller: 'zoë' } })
  expect(await lastChange()).toMatchObject({ state: { data: { balance: 103 } }, cause: ['add', 'zoë'] })
})

test.each([{ timeoutMs: NaN }, { idempotencyKey: 'zoë' }])(
  'a timer whose handler asks with %o waits for the fix',
  async (mistake) => {
    await using node = await startTestNode()
    let options: object = mistake
    const payer = defineEntity('payer', {
      state: () => ({}),
      on: {
        plan: (self) => void self.after(1, 'pay', undefined, { durable: true }),
        pay: async (self) => await self.entity(account, 'a').ask('add', 1, options),
      },
    })
    const refs = refsOf(node, 'a')
    await node.entity(payer, 'p').ask('plan')
    await node.advance(30_000)
    options = {}
    await node.advance(120_000)
    expect(await balances(refs)).toEqual([101])
  },
)

test('a promise that a handler has left behind does not change the state', async () => {
  const card = defineEntity('card', {
    state: () => ({ number: '' }),
    on: {
      set({ state }, number: string) {
        state.number = number
        void Promise.resolve().then(() => (state.number = 'masked'))
      },
      number: ({ state }) => state.number,
    },
  })
  await using node = await startTestNode()
  await node.transact([node.entity(card, 'a')], (one) => one.ask('set', '4242'))
  expect(await node.entity(card, 'a').ask('number')).toBe('4242')
})
