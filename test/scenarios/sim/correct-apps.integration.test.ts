// The built-in checks of simulateApp accept correct apps: with a search, with half of a rollout, and with a rollback in a skip.
import { expect, test } from 'vitest'
import { defineApp, defineEntity } from 'troupe'
import { simulateApp } from 'troupe/testing'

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
