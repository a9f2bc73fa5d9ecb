// Tests that an undefined payload stays undefined across nodes, so that default parameters apply.
import { expect, test } from 'vitest'
import { counter } from '../../../scenarios/stories/hello/counter.ts'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'

const file = new URL('../../../scenarios/stories/hello/counter.ts', import.meta.url).pathname

test('preserves an undefined payload, including in the first message on a route', async () => {
  await using cluster = new TestCluster()
  const [a, b] = await cluster.startAll(['a', 'b'], { load: [file] })
  await cluster.until(() => a!.cluster.mayAct && b!.cluster.mayAct)
  const ref = await cluster.through(a!.node.spawn(counter, { name: 'clicks', place: { node: 'b' } }))
  for (let count = 0; count < 3; count++) ref.tell('increment')
  await cluster.through(ref.ask('increment'))
  expect(await cluster.through(ref.ask('value'))).toBe(4)
})
