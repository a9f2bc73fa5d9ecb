// Mistakes that no caller sees fail a seed, and a report names their likely cause.
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { defineApp, defineEntity, defineWorkflow } from 'troupe'
import { simulateApp } from 'troupe/testing'

const dayMs = 86_400_000
const origin = 'http://127.0.0.1:47551'
const calm = { seeds: 1, only: [], troubleMs: 1, workload() {} }

const plan = defineEntity('plan', {
  state: () => ({ renewals: 0 }),
  on: {
    open: (self) => void self.after(14 * dayMs, 'renew', undefined, { durable: false }),
    openDaily: (self) => void self.every(dayMs, 'renew', undefined, { durable: true }),
    renew: ({ state }) => ++state.renewals,
    remind: (self) => void self.after(10, 'mail', undefined, { durable: false }),
    mail: (_, user) => user.address,
  },
})
const charge = defineWorkflow('charge', (flow, hasKey) =>
  flow.step('pay', async ({ idempotencyKey }) => {
    await fetch(origin, { headers: { 'idempotency-key': hasKey ? idempotencyKey : crypto.randomUUID() } })
  }),
)
const app = defineApp({ name: 'plans', entities: [plan, charge] })

test('a report names dropped messages, the bug of a mock, a changed key and a volatile timer', async () => {
  const report = await simulateApp(app, {
    ...calm,
    allowStuck: ['plan/allowed'],
    async setup({ node, service }) {
      service(origin, (request) => request.query.amount)
      for (const key of ['told', 'allowed']) node.entity(plan, key).tell('mail')
      await node.entity(plan, 'timed').ask('remind')
      await expect(node.entity(plan, 'asked').ask('mail')).rejects.toThrow('address')
      await node.entity(plan, 'ada').ask('open')
      await node.entity(charge, 'keyed').ask('start', true)
      await node.entity(charge, 'keyless').ask('start', false)
    },
    workload: ({ skip, sleep }) => skip(30 * dayMs).then(() => sleep('1s')),
  }).catch(String)
  const [summary, timeline] = report.split('timeline (')
  const dropped = Array.from(summary.matchAll(/dropped a message.*?"plan\/(\w+)"/g), ([, key]) => key)
  expect(new Set(dropped)).toEqual(new Set(['timed', 'told']))
  expect(summary).toContain('has a bug: TypeError')
  expect(summary).toContain("Cannot sleep for '1s'")
  expect(summary).toContain('possible cause: the timer "renew" of plan/ada')
  expect(summary).toContain('possible cause: charge/keyless step "pay"')
  expect(summary).not.toContain('charge/keyed')
  expect(timeline).toContain('Cannot handle "mail" in "plan/asked"')
})

test('the check waits for a skip that nobody awaits', async () => {
  await simulateApp(app, {
    ...calm,
    setup: ({ node }) => node.entity(plan, 'ada').ask('openDaily'),
    workload: ({ skip }) => void skip(45.5 * dayMs),
    check: async ({ node }) => expect(await node.entity(plan, 'ada').ask('renew')).toBe(46),
  })
})

test("the check waits for a service's delay", async () => {
  await simulateApp(app, {
    ...calm,
    setup: () => [],
    workload: ({ service, sleep, state }) =>
      service(() => void sleep(18_000).then(() => state.push('paid')))(),
    check: ({ state }) => expect(state).toEqual(['paid']),
  })
})

// In a process of its own, because Vitest takes all unhandled rejections.
test('unhandled rejections of a step and of the test fail the seed', async () => {
  const program = `
    import { defineApp, defineWorkflow } from 'troupe'
    import { simulateApp } from 'troupe/testing'
    const mail = async (user) => user.address
    const job = defineWorkflow('job', (flow) => flow.step('mail', () => void mail()))
    await simulateApp(defineApp({ name: 'jobs', entities: [job] }), {
      seeds: 1, only: [], troubleMs: 1,
      setup: ({ node }) => node.entity(job, 'one').ask('start'),
      workload: () => void Promise.reject(new Error('forgotten')),
    }).catch(({ message }) => console.log(message.split('timeline (')[0]))`
  const { stdout } = await promisify(execFile)(process.execPath, [
    '--conditions=troupe-source',
    '-e',
    program,
  ])
  expect(stdout).toContain('seed 1 failed')
  expect(stdout).toContain('a failed promise of job/one: TypeError')
  expect(stdout).toContain('a failed promise: Error: forgotten')
})
