// A report takes its facts from the failed assertion's values and from what the check has read.
import assert from 'node:assert/strict'
import { expect, test } from 'vitest'
import { defineApp, defineEntity } from 'troupe'
import { simulateApp } from 'troupe/testing'

type TopUp = { id: string; amount: number }

const wallet = defineEntity('wallet', {
  state: () => ({ credit: 0, orders: [] as string[] }),
  on: {
    add: ({ state }, amount: number) => (state.credit += amount),
    fee: ({ state }, amount: number) => void (state.credit -= amount),
    order: ({ state }, id: string) => void state.orders.push(id),
    topUp({ state }, { id, amount }: TopUp) {
      if (state.orders.at(-1) === id) return
      state.orders.push(id)
      state.credit += amount
    },
    earn({ state }, amount: number) {
      if (state.orders.length === 0) state.credit += 3 * amount
    },
    ship: ({ state }, id: string) => void state.orders.splice(state.orders.indexOf(id)),
    list: ({ state }) => state.orders,
    get: ({ state }) => ({ credit: state.credit }),
  },
})
const app = defineApp({ name: 'wallets', entities: [wallet] })

function reportOf(messages, check): Promise<string> {
  async function setup({ node }) {
    for (const [name, payload] of messages) await node.entity(wallet, 'ada').ask(name, payload)
  }
  return simulateApp(app, { seeds: 1, only: [], troubleMs: 1_000, setup, workload() {}, check }).then(
    () => 'The seed has passed',
    ({ message }) => message,
  )
}

function jestEqual(actual, expected) {
  throw Object.assign(new Error('expect(received).toEqual(expected)'), {
    matcherResult: { actual, expected },
  })
}

test.each([
  ['Node.js', assert.deepEqual],
  ['Vitest', (actual, expected) => expect(actual).toEqual(expected)],
  ['Jest', jestEqual],
])('finds the wrong change from the values of an assertion of %s', async (_, equal) => {
  const messages = [
    ['add', 60],
    ['fee', 8],
    ['add', 40],
  ]
  const report = await reportOf(messages, async ({ node }) =>
    equal(await node.entity(wallet, 'ada').ask('get'), { credit: 100 }),
  )
  expect(report).toMatch(/first wrong change.*fee\(8\)/)
})

test('follows an id that begins with a digit', async () => {
  const id = '73b1c9de-52a4-4c07-9d18-6e0a7b44c2f1'
  const others = Array.from({ length: 40 }, (_, index) => ['order', `other${index}`])
  const report = await reportOf(others.toSpliced(20, 0, ['order', id]), () =>
    assert.fail(`${id} is booked twice`),
  )
  expect(report).toMatch(/last change.*order\('73b1/)
})

test('blames no change for a number that the check has not read from an entity', async () => {
  const report = await reportOf([['add', 3]], () => assert.equal(3, 1))
  expect(report).toContain('the check failed')
  expect(report).not.toMatch(/first wrong change|computed:/)
})

test('prints the values that the message of a Vitest assertion leaves out', async () => {
  const ids = Array.from({ length: 21 }, (_, index) => `order${index}`)
  const report = await reportOf([['add', 3]], () => expect(ids).toEqual(ids.toSpliced(7, 1)))
  expect(report).toContain("extra: 'order7'")
})

test('lists the last changes of the field from which the check has read a number', async () => {
  const messages = [
    ['fee', 8],
    ['add', 60],
    ['fee', 9],
    ['add', 40],
    ['order', 'a1'],
  ]
  const report = await reportOf(messages, async ({ node }) =>
    expect((await node.entity(wallet, 'ada').ask('get')).credit).toBe(84),
  )
  expect(report.match(/(?<=last change: \S+ )\w+/g)).toEqual(['add', 'fee'])
})

const creditIs =
  (credit) =>
  async ({ node }) =>
    expect(await node.entity(wallet, 'ada').ask('get')).toEqual({ credit })

test('names the handler that has applied a message twice, and the field that differs', async () => {
  const [first, second] = [1, 2].map((n) => ['topUp', { id: `event${n}`, amount: 500 * n }])
  const report = await reportOf([first, second, first], creditIs(1_500))
  expect(report).not.toContain('possible cause')
  expect(report).toMatch(/first wrong change.*topUp.*event1.*\n.*applied the same message before/)
  expect(report).toContain(
    '> topUp({ state }, { id, amount }: TopUp) { if (state.orders.at(-1) === id) return',
  )
  expect(report).toMatch(/credit 1500 → 2000/)
})

test.each([
  ['has added its payload', [['add', 14]]],
  [
    'has run again without effect',
    [
      ['earn', 4],
      ['order', 'a1'],
      ['earn', 9],
    ],
  ],
])('does not blame the only change of a number if its handler %s', async (_, messages) => {
  const report = await reportOf(messages, creditIs(47))
  expect(report).toContain('last change')
  expect(report).not.toContain('first wrong change')
})

test('names the line that has removed the id of another message', async () => {
  const shipped = [1, 2, 3].flatMap((n) => ['order', 'ship'].map((name) => [name, `order${n}`]))
  const messages = [...shipped, ['order', 'order4'], ['order', 'order5'], ['ship', 'order4']]
  const report = await reportOf(messages, async ({ node }) =>
    expect(await node.entity(wallet, 'ada').ask('list')).toHaveLength(1),
  )
  expect(report).toMatch(/first wrong change.*ship\('order4'\).*'order5' → none\n.*not in its message/)
})
