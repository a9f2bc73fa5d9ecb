// Each sender with each effect and each interruption. The model is that the purses hold the amount once.
import { randomUUID } from 'node:crypto'
import { describe, expect, test } from 'vitest'
import { defineApp, defineCommand, defineEntity, defineWorkflow, param } from 'troupe'
import type { OpenStore } from './store.ts'

const weekMs = 7 * 86_400_000
export const purse: any = defineEntity('purse', {
  state: () => ({ sum: 0 }),
  index: (state) => state,
  readOnly: ['sum', 'sums'],
  on: {
    add: ({ state }, amount: number) => (state.sum += amount),
    sum: ({ state }) => state.sum,
    async *sums({ state }) {
      yield state.sum
    },
  },
})

/** Adds each signal's amount to a purse. */
const collector: any = defineWorkflow('collector', async (flow: any) => {
  for (;;) await flow.ask(purse, 'ada', 'add', await flow.waitFor('paid'))
})

const keys = { same: () => 'ada', new: () => randomUUID() }
const ways = {
  ask: (entity, _transact, key, amount) => entity(purse, key).ask('add', amount),
  tell: (entity, _transact, key, amount) => entity(purse, key).tell('add', amount),
  offer: (entity, _transact, key, amount) => entity(purse, key).offer('add', amount),
  transaction: (entity, transact, key, amount) =>
    transact([entity(purse, key)], (one) => one.ask('add', amount)),
  async 'told signal'(entity, _transact, key, amount) {
    await entity(collector, key).ask('start')
    entity(collector, key).tell('signal', { name: 'paid', payload: amount })
  },
  async 'tell before a stream'(entity, _transact, key, amount) {
    entity(purse, key).tell('add', amount)
    expect(await Array.fromAsync(entity(purse, key).stream('sums'))).toEqual([5])
  },
}

/** The sends that their sender has not awaited. The test starts them once the sender has returned. */
const late: (() => void)[] = []
const sendLate = (send) => void new Promise<void>((start) => late.push(start)).then(send).catch(() => {})

const effects: Record<string, (entity, transact, amount) => unknown> = {
  'new entity after an ask': async (entity, transact, amount) => {
    await entity(purse, 'ada').ask('add', 0)
    await ways.ask(entity, transact, keys.new(), amount)
  },
}
for (const [way, make] of Object.entries(ways)) {
  effects[way] = (entity, transact, amount) => make(entity, transact, keys.same(), amount)
  effects[`late ${way}`] = (...given) => sendLate(() => effects[way](...given))
  effects[`new entity by ${way}`] = (entity, transact, amount) => make(entity, transact, keys.new(), amount)
}
effects['late new entity'] = (...given) => sendLate(() => effects['new entity by ask'](...given))
// The first attempt's message carries the caller, and the second one's does not.
effects['ask that is late only in the repeat'] = (...given) =>
  effects[trouble.isOn ? 'ask' : 'late ask'](...given)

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
export const app = defineApp({ name: 'bills', entities: [purse, collector, bonus, clerk], commands: [pay] })

const command = (node, effect, amount = 5) =>
  node.apps.call(
    'bill pay',
    { effect, amount },
    { idempotencyKey: 'invoice-17', caller: { id: 'ada', roles: ['user'] } },
  )
const senders = {
  command: { first: command, again: command, effects: Object.keys(effects) },
  step: {
    first: (node, effect) => node.entity(bonus, 'one').ask('start', effect),
    again: (node) => node.entity(bonus, 'one').ask('retry'),
    effects: Object.keys(effects).filter((effect) => !effect.includes('late')),
  },
  handler: {
    first: (node, effect) => node.entity(clerk, 'one').ask('now', effect, { idempotencyKey: 'k' }),
    again: (node, effect) => node.entity(clerk, 'one').ask('now', effect, { idempotencyKey: 'k' }),
    effects: ['ask', 'tell', 'offer'],
  },
  timer: {
    first: (node, effect) => node.entity(clerk, 'one').ask('later', effect),
    again: (node) => node.advance(600_000),
    effects: ['ask'],
  },
}
export const total = async (node) =>
  (await node.query(purse, {})).rows.reduce((sum, { fields }) => sum + fields.sum, 0)
function finish(node, ms) {
  for (const start of late.splice(0)) start()
  return node.advance(ms)
}
const codeOf = (work) =>
  work.then(
    () => 'done',
    ({ code }) => code,
  )

/** @param every takes only every so many of the combinations */
export function testKeys(open: OpenStore, every = 1): void {
  describe.each(Object.keys(senders))('a %s', (sender) => {
    const { first, again, effects: own } = senders[sender]
    // The key of a client's call expires, as documented. That of a step lasts while the step is open.
    const interruptions = ['a retry', 'a crash', ...(sender === 'step' ? ['a week'] : [])]
    const cases = own.flatMap((effect) => interruptions.map((one) => [effect, one]))
    test.each(cases.filter((_, at) => at % every === every - 1 || cases.length < every))(
      'makes its %s once, through %s',
      async (effect, interruption) => {
        const store = await open({ apps: [app] })
        trouble.isOn = true
        await codeOf(first(store.node, effect))
        await finish(store.node, interruption === 'a week' ? 600_000 : 1_000)
        if (interruption === 'a week') {
          store.node.clock.jumpWall(weekMs)
          await store.node.advance(120_000)
        }
        if (interruption === 'a crash') await store.crash()
        trouble.isOn = false
        const outcome = await codeOf(again(store.node, effect))
        await finish(store.node, 120_000)
        const isRefused = effect.startsWith('new')
        if (sender === 'command') expect(outcome).toBe(isRefused ? 'key-reused' : 'done')
        if (sender === 'step')
          expect((await store.node.entity(bonus, 'one').ask('status')).status).toBe(
            isRefused ? 'paused' : 'completed',
          )
        expect(await total(store.node)).toBe(5)
      },
    )
  })

  test.each(Object.keys(effects).filter((effect, at) => !effect.includes('late') && at % every === 0))(
    'a command with another input under its key is refused, with its %s',
    async (effect) => {
      const { node } = await open({ apps: [app] })
      trouble.isOn = false
      await command(node, effect)
      expect(await codeOf(command(node, effect, 80))).toBe('key-reused')
      await node.advance(1_000)
      expect(await total(node)).toBe(5)
    },
  )
}
