// A wall-clock jump invalidates the lease, and the next heartbeat renews it.
import { expect, test } from 'vitest'
import { account } from '../../../../scenarios/stories/hello/account.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'

test('resumes scheduling after the wall clock jumps and returns', async () => {
  await using cluster = new TestCluster()
  const load = ['scenarios/stories/hello/account.ts']
  for (const { clock, node, name } of await cluster.startAll(['a', 'b', 'c'], { load })) {
    const own = await cluster.through(node.spawn(account, { name: `bank/${name}`, place: { node: name } }))
    for (const aheadMs of [100_000, -100_000, 0]) {
      clock.wallAheadMs = aheadMs
      expect(await cluster.through(own.ask('balance'))).toBe(0)
    }
  }
})
