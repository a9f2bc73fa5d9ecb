// What simulateApp reports about an app and its test.
import { queueLimits } from '../../../node/features/patterns/queue.ts'
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { defineApp, defineEntity, defineQueue, defineWorkflow } from 'troupe'
import { simulateApp } from 'troupe/testing'
import { anything } from '../../support/schemas.ts'

const appWith = (add, version = 1) => {
  const counter = defineEntity('counter', {
    version,
    upgrade: (state) => state,
    state: () => ({ count: 0 }),
    view: (state) => state,
    index: (state) => state,
    accepts: { add: anything },
    on: { add },
  })
  return defineApp({
    name: 'clicks',
    requires: ['identity'],
    entities: [counter],
    access: { counter: { role: 'user', messages: ['add'], watch: true } },
  })
}
const app = appWith(({ state }) => ++state.count)
const clicking = (click) => ({
  troubleMs: 4_000,
  async workload({ as, sleep }) {
    const counter = as('ada').entity('counter', 'main')
    counter.watch()
    for (let count = 1; count <= 20; count++)
      expect(await sleep(150).then(() => click(counter, count))).toBe(count)
  },
})
const keyed = clicking((counter, count) =>
  counter.ask('add', undefined, { retry: true, idempotencyKey: `${count}` }),
)

test('a correct app passes, also while it is upgraded', async () => {
  await expect(
    simulateApp(app, { ...keyed, seeds: 3, newer: appWith(({ state }) => ++state.count, 2) }),
  ).resolves.toBeUndefined()
})

test('a retry without a key fails with one fault, a timeline and options that replay it', async () => {
  const naive = (counter) => counter.ask('add').catch(() => naive(counter))
  const report = await simulateApp(app, { ...clicking(naive), shrinkMs: Infinity }).catch(String)
  expect(report).toMatch(
    /required faults:\n +\d+\. .*\n +replay[^]*ada: counter\/main add\(\) → connection lost/,
  )
  const [from, only] = /from: (\d+), seeds: 1, only: \[ (\d+) /.exec(report).slice(1).map(Number)
  await expect(
    simulateApp(app, { ...clicking(naive), from, seeds: 1, only: [only], shrinkMs: 0 }),
  ).rejects.toThrow(report.split('\n')[1])
})

test('a replay names only existing faults, and an unfinished search says so', async () => {
  const options = { seeds: 1, shrinkMs: 0, workload() {}, check: () => false }
  await expect(simulateApp(app, { ...options, only: [99] })).rejects.toThrow('seed 1 has no fault 99')
  await expect(simulateApp(app, { ...options, only: ['1'] })).rejects.toThrow('not a list of integers')
  await expect(simulateApp(app, { ...options, only: [1, 2, 3, 4, 5, 6, 7] })).rejects.toThrow(
    /may find fewer[^]*add { from: 1, seeds: 1, only: \[ 1, 2, 3, 4, 5, 6, 7 ] } to/,
  )
})

test('code that cannot be repeated is named', async () => {
  let outside = 0
  const once = {
    seeds: 1,
    only: [],
    troubleMs: 1,
    workload: ({ as }) => as('ada').entity('counter', 'main').ask('add'),
  }
  await expect(
    simulateApp(
      appWith(() => ++outside),
      once,
    ),
  ).rejects.toThrow('is not repeatable')
  await expect(
    simulateApp(
      appWith(() => readFileSync(import.meta.filename)),
      once,
    ),
  ).rejects.toThrow('readFileSync was called')
  await expect(simulateApp(app, { ...once, seed: 3 })).rejects.toThrow('there is no option "seed"')
})

test('an app that no node can use is refused with the remedy, and fails no seed', async () => {
  const counter = defineEntity('counter', { state: () => ({}), on: { add: (_, by) => by } })
  const unchecked = defineApp({
    name: 'clicks',
    requires: ['identity'],
    entities: [counter],
    access: { counter: { role: 'user', messages: ['add'] } },
  })
  await expect(simulateApp(unchecked, keyed)).rejects.toThrow(/^Cannot use the app "clicks".*\n.*accepts/)
})

test('a run that neither ends nor waits for a reason fails the seed', async () => {
  const job = defineWorkflow(
    'job',
    (flow, hangs) => (hangs ? flow.step('hang', () => new Promise(() => {})) : flow.waitFor('go')),
    { accepts: { start: anything } },
  )
  const setup = ({ node }) =>
    Promise.all([true, false].map((hangs) => node.entity(job, `${hangs}`).ask('start', hangs)))
  const options = { seeds: 1, only: [], troubleMs: 1, setup, workload() {} }
  const report = await simulateApp(defineApp({ name: 'jobs', entities: [job] }), options).catch(String)
  expect(report.match(/\S+ has unfinished work/g)).toEqual(['job/true has unfinished work'])
})

test.each(['runs', 'steps'])('checks the rate at which a queue starts %s', async (kind) => {
  const queue = defineQueue('paced', { rate: { count: 4, perMs: 2_000 } })
  const job = defineWorkflow(
    'job',
    (flow) => flow.step('work', () => 1, kind === 'steps' ? { queue } : {}),
    kind === 'runs' ? { queue } : {},
  )
  const jobs = defineApp({
    name: 'jobs',
    entities: [queue, job],
    access: { job: { role: 'user', messages: ['start'] } },
  })
  const options = {
    seeds: 2,
    shrinkMs: 0,
    troubleMs: 6_000,
    workload: ({ as }) =>
      Promise.all(
        Array.from({ length: 16 }, (_, key) =>
          as('ada').entity('job', `${key}`).ask('start', undefined, { retry: true }),
        ),
      ),
  }
  await simulateApp(jobs, options)
  queueLimits.set(queue, { rate: { count: 3, perMs: 2_000 } })
  await expect(simulateApp(jobs, options)).rejects.toThrow('paced/all exceeded its rate')
})

test('a check that fails without a fault shows the end of the timeline', async () => {
  const echo = defineEntity('echo', {
    state: () => ({}),
    accepts: { say: anything },
    on: { say: (_, text: string) => text },
  })
  const access = { echo: { role: 'user', messages: ['say'] } }
  const failing = simulateApp(defineApp({ name: 'echoes', entities: [echo], access }), {
    seeds: 1,
    shrinkMs: 500_000,
    async workload({ as }) {
      const ref = as('ada').entity('echo', 'one')
      for (let word = 1; word <= 50; word++) await ref.ask('say', `word${word}`, { retry: true })
    },
    check() {
      throw new Error('always')
    },
  })
  await expect(failing).rejects.toThrow('word50')
})

test('a second release is rolled out and back under the workload', async () => {
  const releases = []
  const [first, second] = [1, 2].map((release) =>
    appWith(({ state }) => (releases.push(release), ++state.count)),
  )
  await simulateApp(first, {
    seeds: 1,
    badRelease: second,
    setup: () => void (releases.length = 0),
    async workload({ as, sleep }) {
      const counter = as('ada').entity('counter', 'main')
      for (let count = 1; !releases.includes(2) || releases.at(-1) === 2; count++, await sleep(150))
        expect(await counter.ask('add', undefined, { retry: true })).toBe(count)
    },
  })
})
