// A tree can move at any moment of an outage.
import { expect, test } from 'vitest'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'
import { database, load, remoteLink, reset } from './actors.ts'

test('a group moves while the start of its child fails', async () => {
  reset()
  await using cluster = new TestCluster({ shape: { latencyMs: 5 } })
  const [{ node }] = await cluster.startAll(['a', 'b', 'c'], { load })
  const tree = await cluster.through(node.spawn(remoteLink, 'shop'))
  database.isDown = true
  node.lookup('link').tell('job')
  for (let round = 0; round < 20; round++) {
    await cluster.advance(20 + round)
    await cluster.through(node.move(tree, { node: round % 2 === 0 ? 'b' : 'a' }))
  }
  database.isDown = false
  expect(await cluster.through(node.lookup('shop/till').ask('job'))).toBe('done')
})
