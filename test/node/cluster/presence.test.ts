import { expect, test } from 'vitest'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'
import { gateway } from './presence-actors.ts'

test('a group entry that one actor makes for another belongs to the cluster', async () => {
  await using cluster = new TestCluster()
  const nodes = await cluster.startAll(['a', 'b', 'c'], {
    load: [`${import.meta.dirname}/presence-actors.ts`],
  })
  await cluster.advance(5_000)
  const [a, b, c] = await cluster.through(
    Promise.all(nodes.map(({ node, name }) => node.spawn(gateway, { name, place: { node: name } }))),
  )
  const steps = [
    [a, 'opened', 'both'],
    [c, 'opened', 'both'],
    [c, 'closed', 'both'],
    [c, 'opened', 'lost'],
    [a, 'opened', 'banned'],
    [b, 'closed', 'banned'],
  ]
  for (const [at, message, name] of steps) {
    await cluster.through(at.ask(message, name))
    await cluster.advance(2_000)
  }
  cluster.kill('c')
  await cluster.advance(20_000)
  const members = (group) => nodes[0].node.cluster.groups.members(group).map(({ path }) => path)
  expect(members('online')).toEqual(['user/lost'])
  expect(members('news')).toHaveLength(3)
})
