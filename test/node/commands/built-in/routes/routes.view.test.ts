// The `routes`, `reroute` and `filter` commands.
import { expect, test } from 'vitest'
import { defineActor } from 'troupe'
import { ClusterDesks } from '../../../console/fixtures/cluster-console.ts'
import { TestCluster } from '../../../../../scenarios/testing/test-cluster.ts'

async function open(): Promise<ClusterDesks> {
  const cluster = new TestCluster()
  await cluster.startAll(['a', 'b', 'c'], { mesh: { relayBytesPerSecond: 1_048_576 } })
  await cluster.advance(2_000)
  return new ClusterDesks(cluster)
}

test('routes shows the path around a cut link, and its relay', async () => {
  await using desks = await open()
  const a = desks.desk('a')
  expect(await a.run('routes')).toMatch(/^a +c +direct +2ms +0 % +0 +in use$/m)
  desks.cluster.cutOff(['a'], 'drop', ['c'])
  await desks.cluster.advance(2_000)
  const text = await a.run('routes --node all --indirect')
  expect(text).toMatch(/^c +a +via b +4ms +0 % +1 +down$/m)
  expect(text).toMatch(/^b relays 1 connection /m)
  expect(text).not.toMatch(/ direct /)
})

test('routes shows how much the relay quota has delayed', async () => {
  await using desks = await open()
  const { cluster } = desks
  const sink = defineActor('sink', { on: { take: (_, bytes: Uint8Array) => bytes.length } })
  await cluster.through(cluster.node('c').node.spawn(sink, 'sink'))
  await desks.desk('a').run('reroute c')
  await cluster.through(cluster.node('a').node.find('sink')!.ask('take', new Uint8Array(3_000_000)))
  expect(await desks.desk('b').run('routes')).toMatch(
    / Its quota of 1(\.0)? ?Mi?B\/s has delayed [\d.]+ ?Mi?B\.$/,
  )
})

test('reroute moves a connection of any node, and --undo brings it back', async () => {
  await using desks = await open()
  const a = desks.desk('a')
  expect(await a.run('reroute c --node b --for 1h')).toMatch(/^b to c: via a \(pinned for /)
  expect(await a.run('reroute b --node c --undo')).toBe('c to b: direct')
  await desks.cluster.advance(10_000)
  expect(await a.data('routes --node all --indirect')).toMatchObject({ routes: [] })
})

test('reroute and filter name what is wrong', async () => {
  await using desks = await open()
  const a = desks.desk('a')
  const codes = {
    'reroute a': 'argument-invalid',
    'reroute b --node all': 'argument-invalid',
    'reroute b --via c --undo': 'argument-invalid',
    'reroute x': 'node-unknown',
    'reroute b --via c --via c': 'route-unavailable',
    'filter block example.org': 'argument-invalid',
    'filter block 192.0.2.7': 'filter-unavailable',
  }
  for (const [line, code] of Object.entries(codes))
    expect(await a.run(line), line).toMatch(new RegExp(`^${code}`))
  expect(await a.run('filter')).toBe('The packet filter is unavailable on a: no interface is configured.')
})
