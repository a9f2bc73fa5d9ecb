// A year of billing with Stripe's and OpenAI's SDKs passes, and the bugs that are planted in it are found.
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { afterAll, expect, test } from 'vitest'
import { defineApp, defineEntity, defineWorkflow } from 'troupe'
import { simulateApp } from 'troupe/testing'
import { billing, subscriptionApp } from './subscriptions.ts'

let connections = 0
const server = createServer((socket) => void (connections++, socket.destroy())).listen(0, '127.0.0.1')
await once(server, 'listening')
afterAll(() => server.close())

function simulate(size, options) {
  const variation = { port: server.address().port, ...size }
  return simulateApp(subscriptionApp(variation), { ...billing(variation), shrinkMs: 0, ...options })
}

test('20 customers are billed for a year, through faults and a bad release', async () => {
  await simulate({ customers: 20, months: 12 }, { from: 2, seeds: 1, badRelease: true })
  expect(connections).toBe(0)
})

test.each([
  ['keyless charge', 'charged twice'],
  ['volatile timer', 'was not charged'],
])('a %s is found', async (bug, seenAs) => {
  await expect(simulate({ customers: 4, months: 4, bug }, { seeds: 20 })).rejects.toThrow(seenAs)
})

test.each([
  ['step', (flow, tally) => flow.step('add', () => tally.name)],
  ['handler', (flow, tally) => flow.ask(tally, 'all', 'add')],
])('runs that meet a bad release of a %s complete after its fix', async (kind, body) => {
  const tally = defineEntity('tally', {
    state: () => ({ count: 0 }),
    on: { add: ({ state }) => ++state.count },
  })
  const job = defineWorkflow('job', (flow) => body(flow, tally))
  const app = defineApp({
    name: 'jobs',
    entities: [job, tally],
    access: { job: { role: 'user', messages: ['start'] } },
  })
  const start = (as, key) =>
    as('ada')
      .entity('job', `${key}`)
      .ask('start', undefined, { retry: { forMs: 120_000 } })
  const report = await simulateApp(app, {
    from: 2,
    badRelease: true,
    shrinkMs: 0,
    workload: ({ as, sleep }) =>
      Promise.all(Array.from({ length: 100 }, (_, key) => sleep(key * 150).then(() => start(as, key)))),
    check: () => false,
  }).catch(String)
  const timeline = readFileSync(/history: (.*)/.exec(report)[1], 'utf8')
  expect(report).toContain('failed:\n  the check returned false\n  faults')
  expect(timeline).toMatch(new RegExp(`the ${kind} "add" of \\w+ throws in the bad release`))
  expect(timeline.match(/job\/\d+ is completed/g)).toHaveLength(100)
})
