// Skipped time, routes, bad releases, and the failures that simulateApp finds without a check.
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { defineActor, defineApp, defineEntity, defineRead, defineWorkflow } from 'troupe'
import { simulateApp } from 'troupe/testing'

const dayMs = 86_400_000
const calm = { seeds: 1, only: [], troubleMs: 1, workload() {} }
const timelineIn = (report) => readFileSync(/history: (.*)/.exec(report)[1], 'utf8')

test('skips run timers and sleeps on their days, and the timeline shows the work', async () => {
  const trial = defineWorkflow('trial', async (flow) => {
    await flow.sleep('trial', 14 * dayMs)
    await flow.step('mail', () => mail(new Date().getUTCDate()))
  })
  const plan = defineEntity('plan', {
    state: () => ({}),
    on: {
      open: (self) => void self.after(3 * dayMs, 'begin', undefined, { durable: true }),
      begin: (self) => void self.entity(trial, 'ada').tell('start', undefined, { reliable: true }),
    },
  })
  const routes = (http, { node }) =>
    http.post('/open', { config: { role: 'user' } }, ({ caller }) =>
      node
        .entity(plan, caller.id)
        .ask('open')
        .then(() => 'ok'),
    )
  let mail
  const report = await simulateApp(defineApp({ name: 'plans', entities: [plan, trial], routes }), {
    ...calm,
    setup: ({ service }) => void (mail = service(() => 'sent')),
    async workload({ request, skip }) {
      expect((await request('/open', { method: 'POST' })).status).toBe(401)
      expect(await (await request('/open', { method: 'POST', as: 'ada' })).text()).toBe('ok')
      await expect(skip(Number.NaN)).rejects.toThrow('Cannot skip')
      const days = await Promise.all(
        [30, 1].map((count) => skip(count * dayMs).then(() => new Date().getUTCDate())),
      )
      expect(days).toEqual([31, 2])
    },
    check: () => false,
  }).catch(String)
  expect(report).toContain('failed:\n  the check returned false\n  fails without')
  expect(timelineIn(report)).toMatch(
    /sets timer "begin" for 2026-01-04[^]*handles timer "begin"[^]*sends reliable message 1 to trial\/ada[^]*trial\/ada step "mail": service 18 /,
  )
})

test('stuck work, paused runs, unindexed entities and early returns fail a seed, unless they are allowed', async () => {
  const job = defineWorkflow('job', (flow) => flow.step('read', () => undefined.name))
  const item = defineEntity('item', {
    state: () => ({ name: 'tea' }),
    on: {
      rename: ({ state }, name) => void (state.name = name),
      arm: (self) => void self.after(10, 'crash', undefined, { durable: true }),
      send: (self) => void self.entity(item, 'other').tell('crash', undefined, { reliable: true }),
      crash: () => undefined.name,
    },
  })
  // An entity would undo a change that it cannot index. A durable actor stores its event.
  const label = defineActor('label', {
    state: () => ({ name: 'tea' }),
    index: ({ name }) => ({ length: name.length }),
    events: { renamed: (state, name) => void (state.name = name) },
    on: { rename: (self, name) => self.persist('renamed', name) },
  })
  const app = defineApp({ name: 'bugs', entities: [job, item, label] })
  async function setup({ node }) {
    await node.entity(job, 'one').ask('start')
    for (const name of ['arm', 'send']) await node.entity(item, name).ask(name, null)
    await node.entity(label, 'one').ask('rename', null)
  }
  const check = ({ node }) =>
    node.transact([node.entity(item, 'hasty')], (one) => void one.ask('rename', 'milk'))
  const report = await simulateApp(app, { ...calm, setup, check }).catch(String)
  for (const text of [
    'job/one is paused:',
    'the stuck timer',
    'the stuck message',
    'label is not indexed',
    'Await every ask',
  ])
    expect(report).toContain(text)
  await simulateApp(app, {
    ...calm,
    setup,
    allowStuck: ['job/one', 'item', 'label'],
    workload: ({ skip }) => skip(9 * dayMs),
  })
})

test('a watched read must end equal to a fresh call', async () => {
  let price
  const commands = [
    defineRead({
      name: 'owner',
      role: 'user',
      run: (_, { caller }) => ({ id: caller.id, since: new Date(0) }),
    }),
    defineRead({ name: 'price', role: 'user', run: () => price }),
  ]
  const report = await simulateApp(defineApp({ name: 'prices', commands }), {
    ...calm,
    async workload({ as, sleep }) {
      price = 1
      for (const name of ['owner', 'price']) as('ada').watchRead(name)
      await sleep(14_000)
      price = 2
    },
  }).catch(String)
  expect(report.match(/ada's watch of .*/g)).toEqual([expect.stringMatching(/"price".*it shows 1, not 2/)])
})
