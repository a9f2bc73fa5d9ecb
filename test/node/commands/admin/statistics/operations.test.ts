// The operation counts equal what the callers saw.
import { startTestNode } from 'troupe/testing'
import { expect, test } from 'vitest'
import { operationsText } from '../../../../../node/server/telemetry/latency-metrics.ts'
import { TestCluster } from '../../../../../scenarios/testing/test-cluster.ts'
import { shop } from './shop.ts'

const load = [new URL('shop.ts', import.meta.url).pathname]
const names = ['plain', 'deferred', 'items']

function send(node) {
  const seen = {}
  for (let id = 0; id < 120; id++) {
    const [ref, name, how] = [
      node.entity(shop, `k${id}`),
      names[id % 3],
      ['ok', 'refuse', 'throw', 'hang'][id % 4],
    ]
    const options = id % 5 === 0 ? { metadata: { caller: 'a' } } : undefined
    const note = (code) => (seen[`${name} ${code}`] = (seen[`${name} ${code}`] ?? 0) + 1)
    const request = name === 'items' ? Array.fromAsync(ref.stream(name, how)) : ref.ask(name, how, options)
    request.then(
      () => note('ok'),
      ({ code }) => note(code),
    )
  }
  return seen
}

function counted(readings) {
  const sums = {}
  for (const { name, succeeded, faults } of readings.flatMap(({ operations }) => operations))
    for (const { code, count } of [{ code: 'ok', count: succeeded }, ...faults])
      if (count > 0 && names.includes(name)) sums[`${name} ${code}`] = (sums[`${name} ${code}`] ?? 0) + count
  return sums
}

test.each([0, 2])('on a node with %i threads, of which one is lost', async (threads) => {
  await using node = await startTestNode({ threads, load, latencies: true })
  const seen = send(node)
  await node.advance(1_000)
  await node.admin.latencies()
  if (threads > 0) node.killThread(1)
  await node.advance(6_000)
  const reading = await node.admin.latencies()
  expect(counted([reading])).toEqual(seen)
  expect('plain thread-lost' in seen).toBe(threads > 0)
  expect(operationsText(reading.operations!)).toContain(
    'troupe_operations_total{subject="shop",operation="deferred",outcome="refused",code="sold-out"} 10\n',
  )
})

test('in a cluster, where an expiry belongs to the node of its receiver', async () => {
  await using cluster = new TestCluster()
  for (const name of ['a', 'b']) (await cluster.start(name, { load, threads: 1 })).node.entities(shop)
  await cluster.advance(10_000)
  const seen = send(cluster.node('a').node)
  await cluster.advance(7_000)
  const readings = await cluster.through(
    Promise.all(cluster.running.map(({ node }) => node.admin.latencies())),
  )
  expect(counted(readings)).toEqual(seen)
  expect(readings[0].operations).toContainEqual(
    expect.objectContaining({
      node: 'b',
      name: 'plain',
      faults: [expect.objectContaining({ code: 'ask-expired' })],
    }),
  )
})
