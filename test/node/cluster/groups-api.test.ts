// Tests inheriting the group entries of a lost node.
import { expect, test } from 'vitest'
import { encodeGroupMessage } from '../../../runtime/cluster/groups/group-message.ts'
import { entriesMax } from '../../../runtime/cluster/groups/local-entries.ts'
import { counter } from '../../../scenarios/stories/hello/counter.ts'
import { GroupsApi } from '../../../node/cluster/groups-api.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'

test('counts entries dropped at the limit', async () => {
  await using cluster = new TestCluster()
  const { node } = await cluster.start('a')
  const ref = await cluster.through(node.spawn(counter, 'clicks'))
  let fallen = 0
  const harness = new GroupsApi({
    host: node.runtime.host,
    clock: cluster.clock,
    random: seededRandom(1),
    send: () => undefined,
    survivingOwnerOf: () => 2,
    overfull: () => fallen++,
  })
  harness.became(2)
  harness.renew([1, 2])
  const changes = ['choir', 'band'].map((group, at) => ({
    version: at + 1,
    isIn: true,
    group,
    path: 'clicks',
  }))
  const news = { type: 'news', from: 0, to: 2, version: 2, isReset: false, changes } as const
  harness.receive(1, encodeGroupMessage(news))
  for (let count = 1; count < entriesMax; count++) harness.join(`group-${count}`, ref)
  harness.renew([2])
  await cluster.advance(0)
  expect(fallen).toBe(1)
  harness.close()
})
