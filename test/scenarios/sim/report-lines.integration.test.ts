// A report leads to the line of a mistake: a lost piece of work, a swallowed error, or the last change.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { isProxy } from 'node:util/types'
import { expect, test } from 'vitest'
import { defineActor, defineApp, defineCommand, defineEntity, defineWorkflow, Fault } from 'troupe'
import { simulateApp } from 'troupe/testing'
import { anything } from '../../support/schemas.ts'

const source = readFileSync(import.meta.filename, 'utf8').split('\n')
const at = (mark: string) => `\\S+:${1 + source.findIndex((line) => line.endsWith(`// ${mark}`))}`
const causeAt = (mark: string) => new RegExp(`^possible cause: ${at(mark)}: `)

async function post(path: string) {
  const response = await fetch(`https://shop.test/${path}`, { method: 'POST' }) // helper
  if (!response.ok) throw new Error('The shop has failed')
}
const trip = defineWorkflow(
  'trip',
  async (flow, kind: string) => {
    if (kind === 'refused')
      await flow.transact(
        'move',
        [
          [oven, 'a'],
          [oven, 'b'],
        ],
        async (first) => {
          await first.ask('store', 5)
          throw new Fault('trip-refused', 'No room')
        },
      )
    if (kind === 'bare') await flow.step('pay', () => post('pay')) // bare
    else
      await flow.step('book', () => post('book'), {
        compensate: () => post('broken').catch(() => undefined), // swallowed
      })
    throw new Fault('trip-refused', 'No seats')
  },
  { accepts: { start: anything } },
)
const oven = defineEntity('oven', {
  state: () => ({ done: [] as string[], n: 0 }),
  transient: () => ({ heat: 0 }),
  accepts: { load: anything, store: anything, add: anything, pay: anything },
  on: {
    load(self, { id, ms }: { id: string; ms: number }) {
      self.after(ms, 'baked', id, { key: id, durable: false }) // timer
    },
    baked: ({ state }, id: string) => void state.done.push(id),
    bake(self) {
      self.task(() => new Promise((resolve) => setTimeout(resolve, 60_000))) // task
    },
    heat: (self) => ++self.transient.heat, // transient
    store: ({ state }, n: number) => void (state.n += n),
    add: ({ state }, n: number) => void (state.n += n + 1), // wrong sum
    async pay(_self, _cents: number) {
      await fetch('https://shop.test/broken', { method: 'POST' }) // unchecked
    },
    read: ({ state }) => state,
  },
})
const gate = defineActor('gate', {
  started: (self) => self.ref.tell('enter', 'g7'),
  on: {
    enter: (self, _id: string) => self.stash(), // stash
  },
})
const parts = {
  name: 'bakery',
  entities: [oven, trip],
  access: {
    oven: { role: 'user', messages: ['load', 'bake', 'heat', 'store', 'add', 'pay'] },
    trip: { role: 'user', messages: ['start'] },
  },
} as const
const retry = { retry: { forMs: 100_000 } }
/** Restarts nodes while the workload runs. */
const withFaults = { seeds: 10, only: undefined, troubleMs: 10_000 }

async function reportOf(workload, options = {}, app = defineApp(parts)): Promise<string> {
  const report = await simulateApp(app, {
    seeds: 1,
    only: [],
    troubleMs: 100,
    shrinkMs: 0,
    setup({ service }) {
      service(
        'https://shop.test',
        ({ url }) => new Response('', { status: url.endsWith('broken') ? 503 : 200 }),
      )
    },
    workload,
    check: () => assert.fail('on purpose'),
    ...options,
  }).then(
    () => 'passed',
    ({ message }) => message,
  )
  expect(report.split('\n').length).toBeLessThanOrEqual(40)
  expect(report).not.toContain('recorded replay differed')
  return report
}

test('a swallowed error names the compensation, and then its helper', async () => {
  const report = await reportOf(({ as }) => as('ada').entity('trip', 't1').ask('start', 'full'))
  expect(report).toMatch(
    new RegExp(`^possible cause: ${at('swallowed')} via ${at('helper')}: the compensation of`),
  )
  expect(report).toContain('had failed (status 503)')
})

test('a handler that ignores a failed call, with the example whose amount is missing', async () => {
  const report = await reportOf(
    async ({ as }) => {
      for (const cents of [3, 7, 20]) await as('ada').entity('oven', 'o').ask('pay', cents)
    },
    { check: () => assert.equal(23, 30) },
  )
  expect(report).toMatch(causeAt('unchecked'))
  expect(report).toMatch(/^.*the handler of pay\(7\).*and 2 more like it/)
})

test('the change of a refused transaction is only undone', async () => {
  const report = await reportOf(async ({ as, sleep }) => {
    await as('ada').entity('trip', 't1').ask('start', 'refused')
    await sleep(2_000)
    await as('ada').entity('oven', 'a').ask('store', 1)
  })
  expect(report).toMatch(/handles store\(5\).*, undone/)
  expect(report).not.toMatch(/NOT STORED|NEVER HANDLED/)
})

test('the run that the assertion names is the example, with its end and its step without compensation', async () => {
  const report = await reportOf(
    ({ as }) =>
      Promise.all(['t1', 't2', 't3'].map((id) => as('ada').entity('trip', id).ask('start', 'bare'))),
    { check: () => assert.deepEqual(['t2'], []) },
  )
  expect(report).toMatch(causeAt('bare'))
  expect(report).toMatch(/^.*trip\/t2 ended as failed.*and 2 more like it/)
  expect(report).toMatch(new RegExp(`trip/t2 ends as failed; no compensation for "pay" \\(${at('bare')}\\)`))
  expect(report).not.toMatch(/trip\/t[13]/)
})

test('a lost timer is found although another with its name has fired', async () => {
  const report = await reportOf(
    async ({ as, sleep }) => {
      for (let index = 0; index < 10; index++) {
        await as('ada')
          .entity('oven', 'o')
          .ask('load', { id: `p${index}`, ms: 3_000 }, retry)
        await sleep(1_000)
      }
      await sleep(20_000)
    },
    {
      ...withFaults,
      check: async ({ node }) => assert.equal((await node.entity(oven, 'o').ask('read')).done.length, 10),
    },
  )
  expect(report).toMatch(causeAt('timer'))
  expect(report).toMatch(/calls after\(3000, 'baked', '(p\d)'\)[^]*has lost the timer baked\('\1'\)/)
})

test('a lost task and lost transient state', async () => {
  const report = await reportOf(
    async ({ as, sleep }) => {
      const ovens = [...'abcdef'].map((key) => as('ada').entity('oven', key))
      const askAll = (name: string) => Promise.all(ovens.map((ref) => ref.ask(name, undefined, retry)))
      await Promise.all([askAll('bake'), askAll('heat')])
      await sleep(5_000)
      await askAll('heat')
    },
    // This fault kills a node.
    { only: [2], troubleMs: 10_000 },
  )
  expect(report).toMatch(causeAt('task'))
  expect(report).toMatch(new RegExp(`possible cause: ${at('transient')}: oven/. lost its transient state`))
  expect(report).toContain('has lost the task that bake() started')
})

test('a message that stays in a stash', async () => {
  const report = await reportOf(
    ({ sleep }) => sleep(1_000),
    {},
    defineApp({ ...parts, singletons: { gate } }),
  )
  expect(report).toMatch(causeAt('stash'))
})

test('without a cause, the wrong change of the named entity is shown, and no message with its name', async () => {
  const report = await reportOf(
    async ({ as }) => {
      await as('ada').entity('oven', 'store').ask('add', 2)
      for (const n of [1, 2, 3]) await as('ada').entity('oven', 'other').ask('store', n)
    },
    {
      check: async ({ node }) =>
        assert.equal((await node.entity(oven, 'store').ask('read')).n, 2, 'Loaves in store'),
    },
  )
  expect(report).toMatch(
    new RegExp(`first wrong change, probably: ${at('wrong sum')}: add\\(2\\) in oven/store`),
  )
  expect(report).not.toMatch(/possible cause|oven\/other/)
})

/** Runs the handlers in order on one entity, and returns the report with the history. */
async function shelfReportOf(on, names: readonly string[], check = () => assert.fail('on purpose')) {
  const state = () => ({
    count: 0,
    items: [{ id: 'x', n: 0 }],
    tags: new Set(),
    byId: new Map([['x', { n: 0 }]]),
  })
  const accepts = Object.fromEntries(names.map((name) => [name, anything]))
  const shelf = defineEntity('shelf', { state, accepts, on })
  const app = defineApp({
    name: 'shelves',
    entities: [shelf],
    access: { shelf: { role: 'user', messages: names } },
  })
  const workload = async ({ as }) => {
    for (const name of names) await as('ada').entity('shelf', 's').ask(name, '/etc/hostname:1')
  }
  const report = await reportOf(workload, { check }, app)
  return readFileSync(/history: (.*)/.exec(report)?.[1] ?? '', 'utf8')
}

test('each change has the line of its assignment', async () => {
  const change = (self) => {
    const { state } = self
    const item = state.items.find(({ id }) => id === 'x')
    item.n = structuredClone(state).count + 1 // item
    state.items.push({ ...item, id: 'y' }) // push
    state.tags.add('new') // set
    for (const entry of state.byId.values()) entry.n++ // map
    delete state.count // delete
    return state
  }
  const replace = (self) => {
    const items = self.state.items.filter(({ id }) => id !== 'x')
    self.state = { ...self.state, items } // replace
  }
  const history = await shelfReportOf({ change, replace }, ['change', 'replace'])
  for (const [text, mark] of [
    ['items[0].n 0 → 1', 'item'],
    ['items[1].n none → 1', 'push'],
    ["tags[0] none → 'new'", 'set'],
    ["byId['x'].n 0 → 1", 'map'],
    ['count 0 → none', 'delete'],
    [": items[0].id 'x' → none, items[0].n 1 → none", 'replace'],
  ])
    expect(history).toMatch(new RegExp(`${RegExp.escape(text)} \\(${at(mark)}\\)`))
  expect(history).not.toMatch(/^\/etc\/hostname$/m)
})

test('a handler that behaves differently when it is traced is reported as it really ran', async () => {
  const count = ({ state }) => void (state.count += isProxy(state) ? 100 : 1) // noticing
  const history = await shelfReportOf({ count }, ['count'])
  expect(history).toMatch(new RegExp(`count 0 → 1 \\(handler: ${at('noticing')}\\)`))
  expect(history).not.toContain('→ 100')
})

test('two runs that share a child', async () => {
  const label = defineWorkflow('label', (flow) => flow.step('print', () => post('print')))
  const parcel = defineWorkflow('parcel', (flow) => flow.child(label, 'label')) // shared child
  const access = { parcel: { role: 'user', messages: ['start'] } } as const
  const report = await reportOf(
    ({ as }) => Promise.all(['p1', 'p2'].map((id) => as('ada').entity('parcel', id).ask('start'))),
    {},
    defineApp({ name: 'parcels', entities: [label, parcel], access }),
  )
  expect(report).toMatch(causeAt('shared child'))
  expect(report).toContain('so it ran once for both calls')
})

test('a command that undoes its work before it fails is not half done', async () => {
  const lend = defineCommand({
    name: 'bakery lend',
    summary: 'Lend loaves.',
    role: 'user',
    async run(_, { node }) {
      for (const n of [5, -5]) await node.entity(oven, 'o').ask('store', n)
      throw new Fault('loan-refused', 'No loans today') // refusal
    },
  })
  const report = await reportOf(
    ({ as }) => as('ada').call('bakery lend', {}),
    {},
    defineApp({ ...parts, commands: [lend] }),
  )
  expect(report).not.toContain('half done')
  expect(report).toMatch(
    new RegExp(`"bakery lend" .* fails with loan-refused: No loans today \\(${at('refusal')}\\)`),
  )
})

test('a command that swallows a failed call', async () => {
  const order = defineCommand({
    name: 'bakery order',
    summary: 'Order flour.',
    role: 'user',
    async run() {
      await fetch('https://shop.test/broken', { method: 'POST' }) // ignored by a command
    },
  })
  const app = defineApp({ ...parts, commands: [order] })
  const report = await reportOf(({ as }) => as('ada').call('bakery order', {}), {}, app)
  expect(report).toMatch(causeAt('ignored by a command'))
  expect(report).toMatch(/^.*the command "bakery order" .* succeeded although/)
})

test('the line whose changes account for the difference, in the entity whose reply has the wrong value', async () => {
  const keys = Array.from({ length: 30 }, (_, index) => `oven${index}`)
  const report = await reportOf(
    async ({ as }) => {
      for (const key of keys) await as('ada').entity('oven', key).ask('store', 10)
      await as('ada').entity('oven', 'oven17').ask('add', 2)
    },
    {
      async check({ node }) {
        const states = await Promise.all(keys.map((key) => node.entity(oven, key).ask('read')))
        const byKey = (stateOf) => Object.fromEntries(keys.map((key, index) => [key, stateOf(index)]))
        assert.deepEqual(
          byKey((index) => states[index]),
          byKey(() => ({ done: [], n: 10 })),
        )
      },
    },
  )
  expect(report).toMatch(new RegExp(`probably: ${at('wrong sum')}: add\\(2\\) in oven/oven17`))
  expect(report).toContain('Without this change, the check would have found its number')
  expect(report).not.toMatch(/oven\/oven(?!17)/)
})

test('the last item of a list that is too long, and a durable timer that has not fired', async () => {
  const queue = defineEntity('line-up', {
    state: () => ({ guests: [] as number[] }),
    accepts: { join: anything },
    on: {
      join: ({ state }, id: number) => void state.guests.push(id), // surplus
      close: (self) => void self.after(9e6, 'join', 0, { durable: true }), // late
      read: ({ state }) => state,
    },
  })
  const access = { 'line-up': { role: 'user', messages: ['join', 'close'] } } as const
  const report = await reportOf(
    async ({ as }) => {
      for (const id of [11, 12, 13, 14]) await as('ada').entity('line-up', 'q').ask('join', id)
      await as('ada').entity('line-up', 'q').ask('close')
    },
    { check: async ({ node }) => assert.equal((await node.entity(queue, 'q').ask('read')).guests.length, 2) },
    defineApp({ name: 'doors', entities: [queue], access }),
  )
  expect(report).toMatch(new RegExp(`no wrong change.*\\n *last change: ${at('surplus')}: join\\(14\\)`))
  expect(report).toMatch(new RegExp(`\\(${at('late')}\\), which has not fired before the check`))
})
