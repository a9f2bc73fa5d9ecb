// The rules of runs, keys and timers hold through a failover in a simulated cluster.
import { describe, expect, test } from 'vitest'
import { defineApp, defineCommand, defineCron, defineEntity, defineWorkflow, Fault, param } from 'troupe'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'
import { testKeys } from './key-cases.ts'
import { testRuns } from './run-cases.ts'
import { threeNodes } from './store.ts'
import { testTimers } from './timer-cases.ts'

const isFull = process.env['TEST_VARIATIONS'] === 'all'
describe('keys', () => {
  testKeys(threeNodes, isFull ? 1 : 7)
})
describe('runs', () => {
  testRuns(threeNodes, [[11, isFull ? 2 : 11]])
})
describe('timers', () => {
  testTimers(threeNodes)
})

const [checked, refunded] = [new Set(), new Set()]
const monitor: any = defineEntity('monitor', {
  state: (key) => ({ key, sum: 0 }),
  started: (self: any) => self.every(1_000, 'check'),
  on: {
    add: ({ state }, amount: number) => (state.sum += amount),
    check: ({ state }) => void checked.add(state.key),
  },
})
const payout: any = defineWorkflow('payout', async (flow) => {
  await flow.step('debit', () => 1, { compensate: () => refunded.add(flow.id) })
  await flow.step('pay', () => 1)
  await flow.waitFor('go')
  throw new Fault('address-invalid', 'The mailbox does not exist')
})
let made = 0
const add = defineCommand({
  name: 'monitor add',
  summary: 'Add.',
  role: 'user',
  parameters: { key: param.text('the key, or "new"'), amount: param.number('how much') },
  run: ({ key, amount }, { node }: any) =>
    node.entity(monitor, key === 'new' ? `new ${made++}` : key).ask('add', amount),
})
const keys = Array.from({ length: 9 }, (_, at) => `k${at}`)

test('after a node is lost', async () => {
  await using cluster = new TestCluster()
  const apps = [defineApp({ name: 'monitors', entities: [monitor, payout], commands: [add] })]
  const [a, b]: any = await cluster.startAll(['a', 'b', 'c'], { apps })
  const call = ({ node }, key, amount) =>
    cluster
      .through(node.apps.call('monitor add', { key, amount }, { idempotencyKey: key }))
      .catch(({ code }) => code)
  for (const key of [...keys, 'new']) expect(await call(a, key, 5)).toBe(5)
  for (const key of keys) await cluster.through(a.node.entity(payout, key).ask('start'))
  await cluster.advance(2_000)
  cluster.kill('c')
  await cluster.advance(30_000)
  checked.clear()
  await cluster.advance(2_000)
  expect(checked).toEqual(new Set([...keys, 'new 0']))
  for (const key of keys) expect([await call(b, key, 5), await call(b, key, 80)]).toEqual([5, 'key-reused'])
  expect(await call(b, 'new', 5)).toBe('key-reused')
  for (const key of keys)
    expect(await cluster.through(b.node.entity(payout, key).ask('signal', { name: 'go' }))).toMatchObject({
      status: 'paused',
    })
  expect(refunded.size).toBe(0)
})

test('a declared schedule fires on every node while one of them declares it', async () => {
  const fired = new Set()
  const jobs: any = defineCron('jobs', { run: (_, { key }) => void fired.add(key) })
  const schedules = keys.map((key) => ({ definition: jobs, key, pattern: '* * * * *' }))
  const [old, next] = [schedules, []].map((own) =>
    defineApp({ name: 'billing', entities: [jobs], schedules: own }),
  )
  await using cluster = new TestCluster()
  await cluster.startAll(['a', 'b', 'c'], { apps: [next] })
  await cluster.start('d', { apps: [old] })
  await cluster.advance(70_000)
  expect(fired).toEqual(new Set(keys))
  await cluster.through(cluster.stop('d'))
  fired.clear()
  await cluster.advance(70_000)
  expect(fired.size).toBe(0)
})
