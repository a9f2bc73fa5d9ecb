import { expect, test } from 'vitest'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import { counter, ticker } from '../../server/http/limits/exhausted-app.ts'

const load = [new URL('../../server/http/limits/exhausted-app.ts', import.meta.url).href]

test.for([0, 2])('a root below an entity answers through every node at once: %d threads', async (threads) => {
  await using cluster = new TestCluster()
  const nodes = []
  for (const name of 'abc') nodes.push((await cluster.through(cluster.begin(name, { threads, load }))).node)
  await cluster.advance(3_000)
  for (let index = 0; index < 9; index++) {
    const path = `counter/${index}/ticker`
    for (const node of nodes) await cluster.through(node.entity(counter, `${index}`).ask('add'))
    const ref = await cluster.through<any>(nodes[index % 3].spawn(ticker, path))
    for (const [before, node] of nodes.entries())
      expect(await cluster.through(node.lookup(path).ask('tick'))).toMatchObject({ ticks: before + 1 })
    expect(await cluster.through(nodes[0].entity(counter, `${index}`).ask('count'))).toBe(3)
    ref.stop()
  }
  await cluster.advance(1_000)
  expect(nodes.map(({ coordinator }) => coordinator.nestedRoots.size)).toEqual([0, 0, 0])
})
