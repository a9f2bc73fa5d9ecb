// Tests that an untrusted node's roots reach trusted nodes only with `moves: 'anywhere'`.
import { avatar } from '../moves/avatar.ts'
import { counter } from '../../../../scenarios/stories/hello/counter.ts'
import { expect, test } from 'vitest'
import { untrustedTicketBase } from '../../../../runtime/cluster/state/home.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import type { ClusterNode } from '../../../../scenarios/testing/test-cluster.ts'

const load = ['../moves/avatar.ts', '../../../../scenarios/stories/hello/counter.ts'].map(
  (file) => new URL(file, import.meta.url).pathname,
)

async function two(cluster: TestCluster): Promise<[home: ClusterNode, laptop: ClusterNode]> {
  const home = await cluster.start('home', { load })
  const laptop = await cluster.start('laptop', { load, kind: 'local' })
  await cluster.until(() => [home, laptop].every(({ cluster: own }) => own.mayAct))
  return [home, laptop]
}

test('spawns on a trusted node only if unrestricted', async () => {
  await using cluster = new TestCluster()
  const [home, laptop] = await two(cluster)
  const place = { node: 'home' }
  await expect(cluster.through(laptop.node.spawn(counter, { name: 'clicks', place }))).rejects.toMatchObject({
    code: 'call-forbidden',
  })
  expect(home.cluster.peerRpc.refused.get('call-refused')).toBe(1)
  const ada = await cluster.through(laptop.node.spawn(avatar, { name: 'ada', place }))
  expect(home.cluster.facts.home(ada.path)?.member).toBe(home.cluster.member)
})

test('fails over to a trusted node only if unrestricted, whatever the claim says', async () => {
  await using cluster = new TestCluster()
  const [home, laptop] = await two(cluster)
  await cluster.through(laptop.node.spawn(counter, { name: 'clicks' }))
  await cluster.through(laptop.node.spawn(avatar, { name: 'ada' }))
  const lie = {
    top: 'trojan',
    ticket: untrustedTicketBase,
    definition: 'counter@1',
    spec: new Uint8Array(0),
    onLoss: 'rehome',
    isSingleton: false,
  } as const
  const { proposals } = laptop.cluster.councilClient
  const claimed = proposals.propose({ type: 'claim', member: laptop.cluster.member, claims: [lie] })
  await expect(cluster.through(claimed)).rejects.toMatchObject({ code: 'proposal-forbidden' })
  cluster.kill('laptop')
  await cluster.until(() => home.cluster.facts.memberCount === 1)
  const { facts, member } = home.cluster
  expect(['clicks', 'trojan', 'ada'].map((top) => facts.home(top)?.member)).toEqual([
    undefined,
    undefined,
    member,
  ])
})
