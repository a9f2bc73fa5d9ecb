// Real nodes with small heaps and few descriptors, under stalled clients, large reads, a crowd and a leak.
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFailed, test } from 'vitest'
import {
  askWithoutReading,
  canLimitDescriptors,
  codeOf,
  leakUntilRefused,
  leakUntilWorkerEnds,
  openSockets,
  smallNodes,
  storeNotes,
  workerEnds,
} from './exhaustion.ts'

test.skipIf(!canLimitDescriptors)(
  'three nodes serve a quiet user through all four, and recover by themselves',
  async () => {
    // The nodes and their clients share one machine, which this load saturates.
    await using service = await smallNodes(3, 1, ['--lease=10s'])
    const { nodes } = service
    onTestFailed(() => console.error(nodes.map((node) => node.output()).join('')))
    const pids = nodes.map((node) => node.pid())
    const [quiet, busy] = [nodes.map((node) => node.client()), nodes.map((node) => node.client())]
    const keys = await storeNotes(busy[0], 25, 3_000_024)
    const counters = Array.from({ length: 6 }, (_, index) => ({ key: `quiet-${index}`, acknowledged: 0 }))
    const add = async (counter, index) => {
      const count = await quiet[index % 3]
        .entity('counter', counter.key)
        .ask('add', undefined, { retry: { forMs: 120_000 } })
      expect(count).toBe(++counter.acknowledged)
    }
    await Promise.all([
      ...counters.map(add),
      ...busy.map((client) => client.entity('counter', 'busy').ask('count')),
    ])

    const trouble = new AbortController()
    const repeat = async (run: (round: number) => unknown, pauseMs: number) => {
      for (let round = 1; !trouble.signal.aborted; round++) {
        await run(round)
        await sleep(pauseMs)
      }
    }
    const readCodes = new Set<string>()
    {
      using sockets = new DisposableStack()
      sockets.defer(() => trouble.abort())
      const openGroup = async () =>
        (await Promise.all(nodes.map(async ({ url }) => sockets.use(await openSockets(url, 12))))).flat()
      // One group stalls while the leak grows, and the other while activations are refused.
      const [stalled, stalledLater] = [await openGroup(), await openGroup()]
      for (const { url } of nodes) expect(sockets.use(await openSockets(url, 450)).length).toBeLessThan(200)
      const load = Promise.all([
        ...counters.map((counter, index) => repeat(() => add(counter, index), 250)),
        repeat((id) => askWithoutReading(stalled, id), 500),
        repeat(
          async (round) => readCodes.add(await codeOf(busy[round % 3].call('lengths', { keys }))),
          15_000,
        ),
      ])
      const leak = async () => {
        await leakUntilRefused(busy[0])
        const earlier = nodes.map((node) => node.output().length)
        const laterOutputs = () => nodes.map((node, index) => node.output().slice(earlier[index]))
        stalled.push(...stalledLater)
        expect(await leakUntilWorkerEnds(busy[0], nodes)).toEqual(['thread-terminated'])
        expect(laterOutputs().join()).toContain('so it is replaced')
        await expect
          .poll(() => laterOutputs().every((output) => output.includes('Dropped a slow client')))
          .toBe(true)
        // While others hold most of the budget, the read is refused before its size is known.
        await expect.poll(() => [...readCodes]).toContain('query-too-large')
        trouble.abort()
      }
      await Promise.all([load, leak()])
    }

    expect(readCodes).not.toContain('ok')
    for (const node of nodes) {
      await expect.poll(() => node.fetch('/readyz').then(({ status }) => status, String)).toBe(200)
      const client = node.client()
      for (let index = 0; index < 10; index++)
        expect(
          await client
            .entity('counter', `${node.name}-${index}`)
            .ask('add', undefined, { retry: { forMs: 120_000 } }),
        ).toBe(1)
      expect(await client.call('lengths', { keys: keys.slice(0, 3) }, { retry: true })).toEqual([
        3_000_024, 3_000_024, 3_000_024,
      ])
      for (const { key, acknowledged } of counters)
        expect(await client.entity('counter', key).ask('count', undefined, { retry: true })).toBe(
          acknowledged,
        )
    }
    expect(Math.min(...counters.map(({ acknowledged }) => acknowledged))).toBeGreaterThan(3)
    expect(nodes.map((node) => [node.pid(), node.exit()])).toEqual(pids.map((pid) => [pid, undefined]))
    expect(workerEnds(nodes)).toEqual(['thread-terminated'])
    for (const node of nodes) expect(node.output()).not.toContain('blamed')
  },
)

test.skipIf(!canLimitDescriptors)(
  'a leaking worker whose entities have all passivated is replaced before it reaches its limit',
  async () => {
    await using service = await smallNodes(1, 1)
    const client = service.nodes[0].client()
    expect(await client.entity('counter', 'a').ask('add')).toBe(1)
    expect(await leakUntilWorkerEnds(client, service.nodes)).toEqual(['thread-terminated'])
    expect(await client.entity('counter', 'a').ask('add', undefined, { retry: true })).toBe(2)
  },
)

test.skipIf(!canLimitDescriptors)(
  'the actors of a leaking worker move to its successor with their state',
  async () => {
    await using service = await smallNodes(1, 1)
    const client = service.nodes[0].client()
    const before = await client.entity('ticker', 'a').ask('tick')
    await leakUntilRefused(client)
    expect(await client.entity('counter', 'new').ask('add', undefined, { retry: { forMs: 60_000 } })).toBe(1)
    const after = await client.entity('ticker', 'a').ask('tick')
    expect(after.ticks).toBe(2)
    expect(after.threadId).not.toBe(before.threadId)
    expect(service.nodes[0].output()).not.toContain('blamed')
  },
)

test.skipIf(!canLimitDescriptors)('a leak in the main thread fails /livez', async () => {
  await using service = await smallNodes(1, 0)
  const [node] = service.nodes
  const client = node.client()
  await leakUntilRefused(client, 'main')
  expect((await node.fetch('/livez')).status).toBe(200)
  await expect
    .poll(
      async () => (
        await codeOf(client.entity('counter', 'new').ask('add')),
        (await node.fetch('/livez')).status
      ),
      { interval: 500 },
    )
    .toBe(503)
})
