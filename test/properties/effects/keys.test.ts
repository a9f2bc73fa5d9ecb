// A repeat with the same key changes nothing more, or it is refused. It never reports an effect that did not happen.
import { expect, test } from 'vitest'
import { Fault, defineApp, defineCommand, defineEntity, defineWorkflow } from 'troupe'
import { app, purse, testKeys, total } from './key-cases.ts'
import { oneNode } from './store.ts'

testKeys(oneNode)

test('a repeated command makes the changes that its first attempt did not reach, and one that only reads stores nothing', async () => {
  let reached = 2
  const spread = defineCommand({
    name: 'bill spread',
    summary: 'Pay several.',
    role: 'user',
    run: (_, { node }: any) =>
      Promise.all(['a', 'b', 'c', 'd'].slice(0, reached).map((key) => node.entity(purse, key).ask('add', 1))),
  })
  const look = defineCommand({
    name: 'bill look',
    summary: 'Look.',
    role: 'user',
    run: (_, { node }: any) => node.entity(purse, 'a').ask('sum'),
  })
  const { node } = await oneNode({
    apps: [defineApp({ name: 'bills', entities: [purse], commands: [spread, look] })],
  })
  const { journal } = node.runtime.host.durability
  const { tip } = journal
  await node.apps.call('bill look', {}, { idempotencyKey: 'k' })
  expect(journal.tip).toBe(tip)
  for (reached of [2, 4, 4]) await node.apps.call('bill spread', {}, { idempotencyKey: 'k' })
  expect(await total(node)).toBe(4)
})

const world = { isEmpty: true }
const wallet: any = defineEntity('wallet', {
  state: () => ({ taken: 0 }),
  readOnly: ['taken'],
  on: {
    take: ({ state }) => {
      if (world.isEmpty) throw new Fault('wallet-empty', 'The wallet is empty')
      state.taken++
    },
    taken: ({ state }) => state.taken,
  },
})
const bill = (node, refusal) =>
  node
    .entity(purse, 'ada')
    .ask('add', 5)
    .then(() => refusal.code)
const take = (node) => node.entity(wallet, 'ada').ask('take')
const turns = {
  'a refused ask': (node) => take(node).catch((refusal) => bill(node, refusal)),
  'a refused transaction': (node) =>
    node
      .transact([node.entity(wallet, 'ada')], (one) => one.ask('take'))
      .catch((refusal) => bill(node, refusal)),
  'a read': (node) => (world.isEmpty ? bill(node, {}) : take(node)),
}

test.each(Object.keys(turns))('a repeated command does not choose another change after %s', async (turn) => {
  const run = (_, { node }: any) => turns[turn](node)
  const choose = defineCommand({ name: 'bill choose', summary: 'Pay somehow.', role: 'user', run })
  const { node } = await oneNode({
    apps: [defineApp({ name: 'bills', entities: [purse, wallet], commands: [choose] })],
  })
  const call = () => node.apps.call('bill choose', {}, { idempotencyKey: 'k' })
  world.isEmpty = true
  await call()
  world.isEmpty = false
  expect(await call().catch(({ code }) => code)).toBe(turn === 'a read' ? 'key-reused' : 'wallet-empty')
  expect([await total(node), await node.entity(wallet, 'ada').ask('taken')]).toEqual([5, 0])
})

const owners = ['customer-a', 'customer-b', 'customer-c']
const lists = {
  'rows of a query': async ({ query }) =>
    (await query(purse, { where: { sum: 1 } })).rows.map(({ key }) => key),
  'entities that exist': ({ attempt }) => owners.slice(attempt - 1),
}

test.each([
  ['rows of a query', (key) => key],
  ['rows of a query', (key) => `invoice-${key}-2026`],
  ['entities that exist', (key) => key],
])('each attempt of a step goes on with the remaining %s', async (list, keyOf) => {
  const batch: any = defineWorkflow('batch', (flow) =>
    flow.step('all', async (context: any) => {
      const [key, next] = await lists[list](context)
      await context.entity(purse, keyOf(key)).ask('add', 10)
      await context.entity(purse, key).ask('add', 100)
      if (next !== undefined) throw new Error('The connection was reset')
    }),
  )
  const { node } = await oneNode()
  for (const key of owners) await node.entity(purse, key).ask('add', 1)
  await node.entity(batch, 'one').ask('start')
  await node.advance(60_000)
  expect([(await node.entity(batch, 'one').ask('status')).status, await total(node)]).toEqual([
    'completed',
    333,
  ])
})

test('an attempt that has timed out makes no entity beside that of the next, and an operator can accept a second one', async () => {
  const [slow, waiting] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  const signUp: any = defineWorkflow('sign-up', async (flow) => {
    const open = async ({ entity, attempt }: any) => {
      if (attempt === 1) await slow.promise
      await entity(purse, `account ${attempt}`).ask('add', 1)
      if (attempt === 2) await waiting.promise
    }
    await flow.step('open', open, { timeoutMs: 5_000 })
  })
  const { node } = await oneNode()
  const run = node.entity(signUp, 'one')
  await run.ask('start')
  await node.advance(8_000)
  slow.resolve()
  await node.advance(60_000)
  const { status, fault } = await run.ask('status')
  expect([status, fault.message, await total(node)]).toEqual([
    'paused',
    expect.stringContaining('another key'),
    1,
  ])
  await run.ask('resume')
  await node.advance(1_000)
  expect([(await run.ask('status')).status, await total(node)]).toEqual(['completed', 2])
})

test('a test node with apps refuses a type that no app lists', async () => {
  const { node } = await oneNode({ apps: [app] })
  const unlisted = defineEntity('unlisted', { state: () => ({}), on: {} })
  expect(() => node.entity(unlisted, 'one')).toThrow('no app lists that type')
})
