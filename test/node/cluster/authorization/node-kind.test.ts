// Tests that a node's kind comes from its certificate.
import { expect, test } from 'vitest'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import type { NodeKind } from '../../../../runtime/contracts/transport.ts'

test('a local node cannot declare itself trusted or initial', async () => {
  await using cluster = new TestCluster()
  const [a] = await cluster.startAll(['a', 'b', 'c'])
  const { cluster: laptop } = await cluster.start('laptop', { kind: 'local' })
  const { proposals, council } = laptop.councilClient
  const self = { peer: 'laptop', name: 'laptop', addresses: [], labels: [], hosts: [], atMs: 1 }
  for (const [index, kind] of (['trusted', 'initial', 'proxy'] satisfies NodeKind[]).entries()) {
    const uid = String(index).repeat(32)
    const lie = proposals.propose({ type: 'join', ...self, uid, kind })
    await expect(cluster.through(lie)).rejects.toMatchObject({ code: 'proposal-forbidden' })
  }
  const { facts, councilClient } = a!.cluster
  expect(facts.memberByPeer('laptop')).toMatchObject({ number: laptop.member, kind: 'local' })
  expect(councilClient.council.counts.messagesBad).toBeGreaterThanOrEqual(3)
  expect(council.voters).not.toContain(council.self)
})
