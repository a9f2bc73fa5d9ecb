// Tests route invalidation when a root name is reused.
import { expect, test } from 'vitest'
import { counter } from '../../../../scenarios/stories/hello/counter.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'

test('drops the routes on all nodes when a name gets a new home', async () => {
  await using cluster = new TestCluster()
  const [a, b, c] = await cluster.startAll(['a', 'b', 'c'], { load: ['scenarios/stories/hello/counter.ts'] })
  const first = await cluster.through(b!.node.spawn(counter, { name: 'clicks', place: { node: 'b' } }))
  await cluster.until(() => c!.cluster.facts.home('clicks') !== undefined)
  expect(await cluster.through(c!.node.find('clicks')!.ask('value'))).toBe(0)
  const routeOfC = (): number | undefined =>
    c!.node.coordinator!.rootHost.endpoint.router.routes.get('clicks')?.home.thread
  expect(routeOfC()).toBe(-b!.cluster.member)
  first.stop()
  await cluster.until(() => a!.cluster.facts.home('clicks') === undefined)
  await cluster.through(a!.node.spawn(counter, { name: 'clicks', place: { node: 'a' } }))
  await cluster.advance(1_000)
  expect(routeOfC()).toBe(undefined)
})
