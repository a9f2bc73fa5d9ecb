// Pools, topics and quorum asks on one thread, across threads and across nodes.
import { expect, test } from 'vitest'
import { askQuorum, definePool, topic } from '../../../../index.ts'
import { startTestNode } from '../../../../scenarios/testing/index.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import { gates, news, spread, worker } from './actors.ts'

const load = [`${import.meta.dirname}/actors.ts`]
const times = (count, run) => Promise.all(Array.from({ length: count }, (_, index) => run(index)))

function closeGate() {
  const { promise, resolve } = Promise.withResolvers<void>()
  gates.set('gate', promise)
  return resolve
}

test.each([undefined, 'anywhere'] as const)(
  'a pool avoids busy workers and drains removed ones (place: %s)',
  async (place) => {
    await using node = await startTestNode({ threads: 2, load })
    const pool = await node.spawn(
      definePool('pool', { worker, size: 3, routing: 'least-busy', place }),
      'pool',
    )
    const open = closeGate()
    const hold = () => pool.ask('hold', 'gate', { timeoutMs: 60_000 })
    const held = times(2, hold)
    await node.settle()
    const { workers, pending } = await pool.ask('poolStatus')
    expect(pending).toBe(2)
    for (let count = 0; count < 3; count++) {
      expect(await pool.ask('who')).toBe(workers[2].path)
      await node.settle()
    }
    const queued = times(7, hold)
    expect(await pool.ask('resizePool', 1)).toMatchObject({ size: 1 })
    await node.advance(30_000)
    open()
    expect(new Set([...(await held), ...(await queued)]).size).toBe(3)
    await node.advance(100)
    const replies = await Promise.allSettled(workers.map(({ path }) => node.lookup(worker, path).ask('who')))
    expect(replies.map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'rejected'])
    expect(await pool.ask('resizePool', 4)).toMatchObject({ size: 4, pending: 0 })
  },
)

test('a round-robin pool restarts workers and forwards streams', async () => {
  await using node = await startTestNode()
  const pool = await node.spawn(definePool('pool', { worker, size: 2 }), 'pool')
  await expect(pool.ask('crash')).rejects.toThrow('boom')
  await node.advance(1_000)
  expect(await times(3, () => pool.ask('who'))).toEqual(['pool/worker-2', 'pool/worker-1', 'pool/worker-2'])
  expect(await Array.fromAsync(pool.stream('count', 40))).toHaveLength(40)
  for (const size of [0, 1.5, 1e9, '2'])
    await expect(pool.ask('resizePool', size)).rejects.toMatchObject({ code: 'pool-invalid' })
})

test('growing a consistent-hash pool moves keys only to the new worker', async () => {
  await using node = await startTestNode()
  const pool = await node.spawn(
    definePool('pool', { worker, size: 4, routing: 'consistent-hash', key: (_, key: string) => key }),
    'pool',
  )
  const owners = () => times(1_000, (index) => pool.ask('who', `key${index}`))
  const before = await owners()
  await pool.ask('resizePool', 5)
  await expect(pool.ask('who')).rejects.toMatchObject({ code: 'pool-key-invalid' })
  const moved = (await owners()).filter((path, index) => path !== before[index])
  expect(new Set(moved)).toEqual(new Set(['pool/worker-5']))
  expect(moved.length / 1_000).toBeCloseTo(0.2, 1)
})

test.each([0, 2])('a topic reaches actors and listeners in order, with %s threads', async (threads) => {
  await using node = await startTestNode({ threads, load })
  const [a, b] = await times(2, () => node.spawn(worker))
  const heard: number[] = []
  const stop = await news.listen(node, (message) => {
    heard.push(message)
    throw new Error('ignored')
  })
  await times(2, () => a.ask('subscribe'))
  await news.subscribe(node, b)
  expect(await times(3, (index) => b.ask('publish', index))).toEqual([3, 3, 3])
  await node.settle()
  expect([heard, await a.ask('received')]).toEqual([
    [0, 1, 2],
    [0, 1, 2],
  ])
  await stop()
  await a.ask('unsubscribe')
  b.stop()
  await node.settle()
  expect(await news.publish(node, 9)).toBe(0)
  expect(() => topic('')).toThrow('1 to 1024')
})

test('topics and pools span a cluster and survive the loss of a node', async () => {
  await using cluster = new TestCluster()
  const [a, b, c] = await cluster.startAll(['a', 'b', 'c'], { load })
  const heard: number[] = []
  await cluster.through(news.listen(b.node, (message) => heard.push(message)))
  const subscriber = await cluster.through(c.node.spawn(worker, 'subscriber'))
  await cluster.through(subscriber.ask('subscribe'))
  const pool = await cluster.through(a.node.spawn(spread, 'pool'))
  const hosts = async () => new Set(await cluster.through(times(4, () => pool.ask('node'))))
  expect(await hosts()).toContain('c')
  await cluster.advance(2_000)
  cluster.kill('c')
  await cluster.advance(20_000)
  expect(await hosts()).toEqual(new Set(['a', 'b']))
  await news.publish(a.node, 7)
  await cluster.advance(100)
  expect([heard, await cluster.through(a.node.lookup(worker, 'subscriber').ask('received'))]).toEqual([
    [7],
    [7],
  ])
})

test('a quorum ask ends without waiting for a slow actor', async () => {
  await using node = await startTestNode()
  const refs = await times(3, (index) => node.spawn(worker, `w${index}`))
  const open = closeGate()
  refs[0].tell('hold', 'gate')
  expect((await askQuorum(refs, 'who')).map(({ reply }) => reply).toSorted()).toEqual(['w1', 'w2'])
  expect(await askQuorum(refs, 'received', undefined, { matching: true })).toHaveLength(2)
  await expect(askQuorum(refs, 'who', '', { matching: true, quorum: 3 })).rejects.toMatchObject({
    code: 'quorum-unreached',
  })
  await expect(askQuorum(refs, 'crash')).rejects.toThrow('2 failed')
  await expect(askQuorum([refs[1], refs[1]], 'who', '', { quorum: 2 })).rejects.toMatchObject({
    code: 'quorum-invalid',
  })
  open()
})
