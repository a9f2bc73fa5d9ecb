// A report leads to the line of a mistake: a lost piece of work, a swallowed error, or the last change.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { defineActor, defineApp, defineEntity, defineWorkflow, Fault } from 'troupe'
import { simulateApp } from 'troupe/testing'

const source = readFileSync(import.meta.filename, 'utf8').split('\n')
const at = (mark: string) => `\\S+:${1 + source.findIndex((line) => line.endsWith(`// ${mark}`))}`
const causeAt = (mark: string) => new RegExp(`^possible cause: ${at(mark)}: `)

async function post(path: string) {
  const response = await fetch(`https://shop.test/${path}`, { method: 'POST' }) // helper
  if (!response.ok) throw new Error('The shop has failed')
}
const trip = defineWorkflow('trip', async (flow, kind: string) => {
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
})
const oven = defineEntity('oven', {
  state: () => ({ done: [] as string[], n: 0 }),
  transient: () => ({ heat: 0 }),
  on: {
    load(self, { id, ms }: { id: string; ms: number }) {
      self.after(ms, 'baked', id, { key: id }) // timer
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

test('without a cause, the last change of the named entity is shown, and no message with its name', async () => {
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
  expect(report).toMatch(new RegExp(`last change: ${at('wrong sum')}: add\\(2\\) in oven/store`))
  expect(report).not.toMatch(/possible cause|oven\/other/)
})
