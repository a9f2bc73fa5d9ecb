// Durable queues, judged by when the steps really ran.
import { expect, test } from 'vitest'
import { defineQueue, defineWorkflow, workflowResult } from '../../../../index.ts'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import { pause } from '../../../../runtime/time/pause.ts'
import { startTestNode } from '../../../../scenarios/testing/index.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import { limits, mail, send, world } from './queued.ts'

test.each([1, 2])('limits hold while every node is killed in turn, with seed %i', async (seed) => {
  const load = [new URL('queued.ts', import.meta.url).pathname]
  const random = seededRandom(seed)
  await using cluster = new TestCluster({ seed })
  const { clock } = cluster
  const names = ['a', 'b', 'c']
  await cluster.startAll(names, { load })
  await cluster.advance(3_000)
  const attempts = []
  world.work = async ({ key, node }) => {
    const attempt = { key, node, fromMs: clock.now(), toMs: Infinity }
    attempts.push(attempt)
    await pause(clock, random.next() * 3_000)
    attempt.toMs = Math.min(attempt.toMs, clock.now())
    if (random.next() < 0.1) throw new Error('Bounced')
  }
  const keys = Array.from({ length: 40 }, (_, index) => `r${index}`)
  await cluster.through(
    Promise.all(
      keys.map((key, index) =>
        cluster
          .node('a')
          .node.entity(send, key)
          .ask('start', `k${index % 4}`),
      ),
    ),
  )
  for (const name of names) {
    await cluster.advance(2_000 + random.next() * 2_000)
    cluster.kill(name)
    for (const attempt of attempts)
      if (attempt.node === name) attempt.toMs = Math.min(attempt.toMs, clock.now())
    await cluster.advance(6_000)
    await cluster.through(cluster.begin(name, { load }))
  }
  await cluster.advance(150_000)
  const { node } = cluster.node('a')
  for (const key of keys) await cluster.through(workflowResult(node.entity(send, key)))
  expect(await cluster.through(node.entity(mail, 'all').ask('status'))).toEqual({ running: 0, waiting: 0 })
  const peaks = (some, { perMs }) => ({
    concurrency: Math.max(
      ...some.map(({ fromMs }) => some.filter((one) => one.fromMs <= fromMs && one.toMs > fromMs).length),
    ),
    count: Math.max(
      ...some.map(
        ({ fromMs }) => some.filter((one) => one.fromMs >= fromMs && one.fromMs < fromMs + perMs).length,
      ),
    ),
  })
  expect(peaks(attempts, limits.rate)).toEqual({
    concurrency: 4,
    count: expect.toSatisfy((count) => count <= 6),
  })
  for (const some of Map.groupBy(attempts, ({ key }) => key).values())
    expect(peaks(some, limits.perKey.rate)).toEqual({
      concurrency: 2,
      count: expect.toSatisfy((count) => count <= 3),
    })
})

test('a long step keeps its slot after a new node has taken its run', async () => {
  const load = [new URL('queued.ts', import.meta.url).pathname]
  await using cluster = new TestCluster({ seed: 1 })
  await cluster.startAll(['a'], { load })
  const nodes = new Set()
  let [running, peak] = [0, 0]
  world.work = async ({ node }) => {
    nodes.add(node)
    peak = Math.max(peak, ++running)
    await pause(cluster.clock, 60_000)
    running--
  }
  for (const key of ['w', 'x', 'y', 'z'])
    await cluster.through(cluster.node('a').node.entity(send, key).ask('start', key))
  await cluster.advance(1_000)
  for (const name of ['b', 'c']) await cluster.through(cluster.begin(name, { load }))
  await cluster.advance(70_000)
  expect([peak, nodes.size > 1]).toEqual([limits.concurrency, true])
})

test('runs start by priority, and a paused or cancelled one holds up no other', async () => {
  await using node = await startTestNode()
  const started: string[] = []
  const builds = defineQueue('builds', { concurrency: 1 })
  const build = defineWorkflow(
    'build',
    async (flow, _priority: number) => {
      await flow.step('start', () => started.push(flow.id))
      await flow.sleep('work', 60_000)
    },
    { queue: builds, priority: (priority) => priority },
  )
  const run = (key: string) => node.entity(build, key)
  for (const [key, priority] of Object.entries({
    first: 0,
    low: 0,
    paused: 9,
    cancelled: 8,
    high: 5,
    late: 0,
  })) {
    await run(key).ask('start', priority)
    await node.settle()
  }
  expect((await run('low').ask('status')).status).toBe('queued')
  await run('paused').ask('pause')
  expect((await run('cancelled').ask('cancel')).status).toBe('cancelled')
  await node.advance(300_000)
  await run('paused').ask('resume')
  await node.workflowResult(run('paused'))
  expect(started).toEqual(['first', 'high', 'low', 'late', 'paused'])
})

test.each([
  ['its end', undefined, 45_000],
  ['its timeout', 25_000, 25_000],
])('a step that outlives its run keeps its slot until %s', async (_, timeoutMs, expectedMs) => {
  await using node = await startTestNode()
  const queue = defineQueue('one', { concurrency: 1 })
  const startMs = node.clock.now()
  const hasty = defineWorkflow('hasty', (flow) =>
    Promise.race([
      flow.step('slow', () => pause(node.clock, 45_000), { queue, ...(timeoutMs && { timeoutMs }) }),
      flow.sleep('limit', 1_000),
    ]),
  )
  const next = defineWorkflow('next', (flow) =>
    flow.step('time', () => node.clock.now() - startMs, { queue }),
  )
  await node.entity(hasty, 'a').ask('start')
  await node.workflowResult(node.entity(hasty, 'a'))
  await node.entity(next, 'a').ask('start')
  expect(await node.workflowResult(node.entity(next, 'a'))).toBeCloseTo(expectedMs, -2)
})

test('a rate limit spaces the starts', async () => {
  await using node = await startTestNode()
  const queue = defineQueue('api', { rate: { count: 2, perMs: 10_000 } })
  const startMs = node.clock.now()
  const calls = defineWorkflow('calls', (flow) =>
    Promise.all(
      [1, 2, 3, 4, 5].map(() =>
        flow.step('call', () => Math.floor((node.clock.now() - startMs) / 10_000), { queue }),
      ),
    ),
  )
  await node.entity(calls, 'a').ask('start')
  expect(await node.workflowResult(node.entity(calls, 'a'))).toEqual([0, 0, 1, 1, 2])
})

test.each([{ concurrency: 0 }, { rate: { count: 1 } }, { perKey: { concurency: 1 } }])(
  'refuses the limits %o',
  (options) => {
    expect(() => defineQueue('bad', options as never)).toThrow('Cannot define the queue')
  },
)
