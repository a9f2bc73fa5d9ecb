// Requests with `retry` while only older code is up for entities that newer code has written.
import { defineApp, defineEntity, defineWorkflow } from 'troupe'
import { expect, test } from 'vitest'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import { account as olderAccount } from './v1.ts'
import { account as newerAccount } from './v2.ts'

const retry = { forMs: 120_000 }
const keys = Array.from({ length: 12 }, (_, index) => `k${index}`)
const state = () => ({ count: 0 })
const saved = { state, on: { add: ({ state }) => ++state.count } }
const withEvent = (name: string) => ({
  state,
  events: { added: (state) => void state.count++, [name]: (state) => void state.count++ },
  on: {
    async add(self) {
      await self.persist(name, undefined)
      return self.state.count
    },
  },
})
const conversions = { version: 2, upgrade: (old) => old }
const changes = {
  'a state': [saved, { ...saved, ...conversions }],
  'an event': [withEvent('added'), { ...withEvent('counted'), version: 2 }],
  "an event's version": [
    withEvent('added'),
    { ...withEvent('added'), version: 2, eventVersions: { added: 2 } },
  ],
}

function release(spec) {
  const tally = defineEntity('tally', spec)
  const vote = defineWorkflow('vote', (flow, key: string) =>
    flow.transact('add', [[tally, key]], (one) => one.ask('add')),
  )
  const apps = [defineApp({ name: 'polls', entities: [tally, vote] })]
  return { tally, vote, options: { apps } }
}

/** Node `a` has the newer code, has written each entity once, and is down. */
async function loseNewerNode(cluster: TestCluster, older, newer) {
  const first = await cluster.start('a', newer.options)
  for (const key of keys) await cluster.through(first.node.entity(newer.tally, key).ask('add'))
  await cluster.startAll(['b', 'c'], older.options)
  await cluster.advance(10_000)
  cluster.kill('a')
  return cluster.node('b').node
}

const outcomesOf = (requests: Promise<unknown>[]) =>
  Promise.all(requests.map((request) => request.catch(({ code }) => code)))

test.each(Object.keys(changes))('retry waits for the only node that can read %s', async (change) => {
  await using cluster = new TestCluster({ seed: 1 })
  const [older, newer] = changes[change].map((spec) => release(spec))
  const node = await loseNewerNode(cluster, older, newer)
  const requests = [
    (key) => node.entity(older.tally, key).ask('add', undefined, { retry }),
    (key) => node.transact([node.entity(older.tally, key)], (one) => one.ask('add'), { retry }),
    async (key) => {
      await node.entity(older.vote, key).ask('start', key, { retry })
      return (await node.entity(older.vote, key).ask('ended', undefined, { retry, timeoutMs: 60_000 })).result
    },
  ]
  const outcomes = outcomesOf(keys.map((key, index) => requests[index % 3](key)))
  await cluster.advance(20_000)
  await cluster.through(cluster.begin('a', newer.options))
  expect(await cluster.through(outcomes, 120_000)).toEqual(keys.map(() => 2))
})

test('retry ends with the cause if the newer code does not return', async () => {
  await using cluster = new TestCluster({ seed: 1 })
  const [older, newer] = changes['a state'].map((spec) => release(spec))
  const node = await loseNewerNode(cluster, older, newer)
  const asked = node.entity(older.tally, 'k0').ask('add', undefined, { retry: { forMs: 15_000 } })
  await expect(cluster.through(asked)).rejects.toMatchObject({
    code: 'service-unavailable',
    message: expect.stringContaining('has a state of version 2'),
  })
})

test('retry does not wait if the newer code lacks an upgrade', async () => {
  const [reader, writer] = [release({ ...saved, version: 2 }), release(saved)]
  await using cluster = new TestCluster({ seed: 1 })
  const node = await loseNewerNode(cluster, reader, writer)
  const asked = node.entity(reader.tally, 'k0').ask('add', undefined, { retry })
  await expect(cluster.through(asked)).rejects.toMatchObject({ code: 'actor-failed' })
})

test("a workflow's transaction waits for the newer code", async () => {
  await using cluster = new TestCluster({ seed: 1 })
  const [older, newer] = changes['a state'].map((spec) => release(spec))
  const node = await loseNewerNode(cluster, older, newer)
  const runs = keys.map((key) => node.entity(older.vote, key))
  await cluster.through(Promise.all(runs.map((run, index) => run.ask('start', keys[index], { retry }))))
  await cluster.advance(20_000)
  await cluster.through(cluster.begin('a', newer.options))
  await cluster.advance(30_000)
  const statuses = await cluster.through(Promise.all(runs.map((run) => run.ask('status'))))
  expect(statuses.map(({ result }) => result)).toEqual(keys.map(() => 2))
})

test('retry waits for the newer code of entities in worker threads', async () => {
  await using cluster = new TestCluster({ seed: 1 })
  const [older, newer] = ['v1.ts', 'v2.ts'].map((file) => ({
    load: [new URL(file, import.meta.url).pathname],
    threads: 2,
  }))
  const first = await cluster.start('a', newer)
  for (const key of keys) await cluster.through(first.node.entity(newerAccount, key).ask('deposit', 5))
  await cluster.startAll(['b', 'c'], older)
  await cluster.advance(10_000)
  cluster.kill('a')
  const { node } = cluster.node('b')
  const sums = outcomesOf(keys.map((key) => node.entity(olderAccount, key).ask('sum', undefined, { retry })))
  await cluster.advance(20_000)
  await cluster.through(cluster.begin('a', newer))
  expect(await cluster.through(sums, 120_000)).toEqual(keys.map(() => 5))
})
