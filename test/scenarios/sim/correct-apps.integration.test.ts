// The checks of simulateApp accept correct apps, and its reports do not blame correct code.
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { defineApp, defineEntity, defineWorkflow, Fault } from 'troupe'
import { simulateApp } from 'troupe/testing'
import { anything } from '../../support/schemas.ts'

const dayMs = 86_400_000

/** The field's name stands for the release. */
function appWith(field: string, conversions = {}) {
  const tally = defineEntity('tally', {
    state: () => ({ [field]: 0 }),
    view: (state) => state[field],
    index: (state) => ({ total: state[field] }),
    search: (state) => `now ${state[field]}`,
    on: {
      add: ({ state }) => ++state[field],
      field: () => field,
      addDaily: (self) => void self.every(dayMs, 'add', undefined, { durable: true }),
    },
    ...conversions,
  })
  const access = { tally: { role: 'user', messages: ['add', 'addDaily', 'field'], watch: true } }
  return defineApp({ name: 'polls', entities: [tally], access })
}

const app = appWith('votes')
const next = appWith('count', {
  version: 2,
  upgrade: ({ votes }) => ({ count: votes }),
  downgrade: ({ count }) => ({ votes: count }),
})
const patiently = { retry: { forMs: 120_000 } }

test('a watch may be stale on a node that has not been upgraded', async () => {
  const statuses = new Set()
  await simulateApp(app, {
    // The first seed leaves all watches on upgraded nodes, and the others do not.
    from: 3,
    seeds: 3,
    newer: next,
    troubleMs: 3_000,
    setup: ({ as }) => ['ada', 'bob', 'cy'].map((user) => as(user).entity('tally', 'all').watch()),
    async workload({ as, sleep }) {
      await sleep(10_000)
      await as('ada').entity('tally', 'all').ask('add', undefined, patiently)
    },
    check: ({ state }) => state.forEach((watch) => statuses.add(watch.state.status)),
  })
  expect(statuses).toEqual(new Set(['live', 'stale']))
})

test('no skip and no check begins while a release is rolled back', async () => {
  await simulateApp(app, {
    seeds: 1,
    badRelease: next,
    troubleMs: 1_000,
    async workload({ as, skip }) {
      await as('ada').entity('tally', 'all').ask('addDaily', undefined, patiently)
      for (let day = 0; day < 12; day++) {
        await skip(dayMs + 1_000)
        expect(await as('ada').entity('tally', `${day}`).ask('field', undefined, patiently)).toBe('votes')
      }
    },
  })
})

test("expected refusals, Troupe's own asks and an earlier step's compensation are no causes", async () => {
  const member = defineEntity('member', {
    state: () => ({}),
    creates: ['join'],
    on: {
      join() {
        throw new Fault('member-exists', 'Already a member')
      },
      visit: () => undefined,
    },
  })
  const door = defineEntity('door', {
    state: () => ({}),
    accepts: { pass: anything },
    on: { pass: (self, message) => self.entity(member, 'bob').ask(message) },
  })
  const parcel = defineWorkflow('parcel', () => 'sent')
  const order = defineWorkflow('order', async (flow) => {
    await flow.step('reference', ({ idempotencyKey }) => idempotencyKey, {
      compensate: async () => (await fetch('https://pay.test/undo', { method: 'POST' })).status,
    })
    await flow.step('charge', async () => (await fetch('https://pay.test', { method: 'POST' })).status, {
      needsCompensation: false,
    })
    await flow.child(parcel, 'parcel')
    throw new Fault('order-rejected', 'Rejected')
  })
  const access = { door: { role: 'user', messages: ['pass'] }, order: { role: 'user', messages: ['start'] } }
  const report = await simulateApp(
    defineApp({ name: 'club', entities: [member, door, parcel, order], access }),
    {
      seeds: 1,
      only: [],
      troubleMs: 100,
      setup: ({ service }) => service('https://pay.test', () => new Response('paid')),
      async workload({ as }) {
        const pass = (message) => as('ada').entity('door', 'front').ask('pass', message)
        await expect(pass('visit')).rejects.toMatchObject({ code: 'entity-unknown' })
        await expect(pass('join')).rejects.toMatchObject({ code: 'member-exists' })
        await as('ada').entity('order', 'first').ask('start')
      },
      check: () => false,
    },
  ).catch(({ message }) => message)
  expect(report).toMatch(/^seed 1 failed:\n {2}the check returned false/)
  expect(readFileSync(/history: (.*)/.exec(report)[1], 'utf8')).not.toMatch(/^node\/\S+\.ts$/m)
})
