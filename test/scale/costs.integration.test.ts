// Counts in simulated clusters, which do not depend on the machine.
import { expect, test } from 'vitest'
import { keyCount, operations } from '../../bench/scale/app.ts'
import { SimulatedCluster } from '../../bench/scale/simulated.ts'

test('an operation by key takes at most a fifth more messages on 25 nodes than on 12', async () => {
  const cluster = new SimulatedCluster()
  async function costsAt(nodes) {
    await cluster.growTo(nodes)
    const costs = {}
    for (const name of ['ask', 'indexed-ask', 'query-by-key', 'transaction', 'workflow']) {
      await cluster.run(operations[name], name.endsWith('ask') ? keyCount : nodes, 4)
      costs[name] = await cluster.messagesOf(operations[name])
    }
    return costs
  }
  const [small, large] = [await costsAt(12), await costsAt(25)]
  const growing = Object.keys(small).filter((name) => !(large[name] > 1 && large[name] <= 1.2 * small[name]))
  expect({ small, large, growing }).toEqual({ small, large, growing: [] })
  expect(large['query-by-key']).toBeLessThanOrEqual(3)
})

test('one queue admits 5,000 runs in a simulated second', async () => {
  await using cluster = new SimulatedCluster()
  await cluster.growTo(3)
  await cluster.run(operations['queued-run'], 3)
  expect((await cluster.measure(operations['queued-run'], 900, 100)).perSecond).toBeGreaterThan(5_000)
})
