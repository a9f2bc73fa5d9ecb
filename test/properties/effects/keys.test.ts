// A repeat with the same key changes nothing more, or it is refused. It never reports an effect that did not happen.
import { describe, expect, test } from 'vitest'
import { Fault, defineApp, defineCommand, defineEntity, defineWorkflow, param } from 'troupe'
import { oneNode } from './store.ts'

const weekMs = 7 * 86_400_000
const purse: any = defineEntity('purse', {
  state: () => ({ sum: 0 }),
  index: (state) => state,
  readOnly: ['sum'],
  on: { add: ({ state }, amount: number) => (state.sum += amount), sum: ({ state }) => state.sum },
})

let made = 0
const effects = {
  ask: (entity, _transact, amount) => entity(purse, 'ada').ask('add', amount),
  tell: (entity, _transact, amount) => entity(purse, 'ada').tell('add', amount),
  transaction: (entity, transact, amount) =>
    transact([entity(purse, 'ada')], (one) => one.ask('add', amount)),
  'new entity': (entity, _transact, amount) => entity(purse, `new ${made++}`).ask('add', amount),
  'new entity after an ask': async (entity, _transact, amount) => {
    await entity(purse, 'ada').ask('add', 0)
    await entity(purse, `new ${made++}`).ask('add', amount)
  },
}

/** Each sender makes its effect, and then fails while this is set. */
const trouble = { isOn: false }
async function send(effect, entity, transact, amount) {
  await effects[effect](entity, transact, amount)
  if (trouble.isOn) throw new TypeError('A bug after the effect')
}

const pay = defineCommand({
  name: 'bill pay',
  summary: 'Pay.',
  role: 'user',
  parameters: { effect: param.text('how'), amount: param.number('how much') },
  run: ({ effect, amount }, { node }: any) =>
    send(effect, node.entity.bind(node), node.transact.bind(node), amount),
})
const bonus: any = defineWorkflow('bonus', (flow, effect: string) =>
  flow.step('award', ({ entity, node }: any) => send(effect, entity, node.transact.bind(node), 5)),
)
const clerk: any = defineEntity('clerk', {
  state: () => ({}),
  on: {
    now: (self: any, effect: string) => send(effect, self.entity.bind(self), undefined, 5),
    later: (self: any, effect: string) => self.after(10, 'now', effect),
  },
})
const app = defineApp({ name: 'bills', entities: [purse, bonus, clerk], commands: [pay] })

const command = (node, effect, amount = 5) =>
  node.apps.call('bill pay', { effect, amount }, { idempotencyKey: 'invoice-17' })
const senders = {
  command: { first: command, again: command, effects: Object.keys(effects) },
  step: {
    first: (node, effect) => node.entity(bonus, 'one').ask('start', effect),
    again: (node) => node.entity(bonus, 'one').ask('retry'),
    effects: ['ask', 'tell', 'transaction'],
  },
  handler: {
    first: (node, effect) => node.entity(clerk, 'one').ask('now', effect, { idempotencyKey: 'k' }),
    again: (node, effect) => node.entity(clerk, 'one').ask('now', effect, { idempotencyKey: 'k' }),
    effects: ['ask', 'tell'],
  },
  timer: {
    first: (node, effect) => node.entity(clerk, 'one').ask('later', effect),
    again: (node) => node.advance(600_000),
    effects: ['ask'],
  },
}
const total = async (node) =>
  (await node.query(purse, {})).rows.reduce((sum, { fields }) => sum + fields.sum, 0)
const codeOf = (work) =>
  work.then(
    () => 'done',
    ({ code }) => code,
  )

describe.each(Object.keys(senders))('a %s', (sender) => {
  const { first, again, effects: own } = senders[sender]
  // The key of a client's call expires, as documented. That of a step lasts while the step is open.
  const interruptions = ['a retry', 'a crash', ...(sender === 'step' ? ['a week'] : [])]
  test.each(own.flatMap((effect) => interruptions.map((one) => [effect, one])))(
    'makes its %s once, through %s',
    async (effect, interruption) => {
      const store = await oneNode({ apps: [app] })
      trouble.isOn = true
      await codeOf(first(store.node, effect))
      await store.node.advance(interruption === 'a week' ? 600_000 : 1_000)
      if (interruption === 'a week') {
        store.node.clock.jumpWall(weekMs)
        await store.node.advance(120_000)
      }
      if (interruption === 'a crash') await store.crash()
      trouble.isOn = false
      const outcome = await codeOf(again(store.node, effect))
      await store.node.advance(120_000)
      if (sender === 'command') expect(outcome).toBe(effect.startsWith('new') ? 'key-reused' : 'done')
      expect(await total(store.node)).toBe(5)
    },
  )
})

test.each(Object.keys(effects))(
  'a command with another input under its key is refused, with its %s',
  async (effect) => {
    const { node } = await oneNode({ apps: [app] })
    trouble.isOn = false
    await command(node, effect)
    expect(await codeOf(command(node, effect, 80))).toBe('key-reused')
    await node.advance(1_000)
    expect(await total(node)).toBe(5)
  },
)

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

test('a test node with apps refuses a type that no app lists', async () => {
  const { node } = await oneNode({ apps: [app] })
  const unlisted = defineEntity('unlisted', { state: () => ({}), on: {} })
  expect(() => node.entity(unlisted, 'one')).toThrow('no app lists that type')
})
