// Tests that stale routes are dropped when a root name is reused.
import { expect, test } from 'vitest'
import { counter } from '../../../../scenarios/stories/hello/counter.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'

const load = [new URL('../../../../scenarios/stories/hello/counter.ts', import.meta.url).pathname]

test('a root spawned in a worker replaces a stale remote route on the main thread', async () => {
  await using cluster = new TestCluster()
  const [a, b] = await cluster.startAll(['a', 'b'], { load, threads: 1 })
  const former = await cluster.through(a!.node.spawn(counter, 'clicks'))
  await cluster.until(() => b!.cluster.facts.home('clicks') !== undefined)
  expect(await cluster.through(b!.node.find('clicks')!.ask('value'))).toBe(0)
  former.stop()
  await cluster.until(() => b!.cluster.facts.home('clicks') === undefined)
  const route = b!.node.coordinator!.rootHost.endpoint.router.routes.get('clicks')
  expect(route?.home.thread).toBe(-a!.cluster.member)
  await cluster.through(b!.node.spawn(counter, { name: 'clicks', place: { thread: 1 } }))
  expect(route?.state).not.toBe('open')
  expect(await cluster.through(b!.node.find('clicks')!.ask('value'))).toBe(0)
  expect(await cluster.through(a!.node.find('clicks')!.ask('value'))).toBe(0)
})

test('the main thread drops the route to a root that stopped in a worker', async () => {
  await using cluster = new TestCluster()
  const [a] = await cluster.startAll(['a', 'b'], { load, threads: 1 })
  const { router } = a!.node.coordinator!.rootHost.endpoint
  const clicks = await cluster.through(a!.node.spawn(counter, { name: 'clicks', place: { thread: 1 } }))
  expect(await cluster.through(clicks.ask('value'))).toBe(0)
  expect(router.routes.get('clicks')?.home.thread).toBe(1)
  clicks.stop()
  await cluster.until(() => a!.cluster.facts.home('clicks') === undefined)
  expect(router.routes.get('clicks')).toBe(undefined)
})
