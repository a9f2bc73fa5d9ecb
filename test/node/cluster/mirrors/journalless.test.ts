// A node without a journal is never a mirror or a target for durable actors.
import { expect, test } from 'vitest'
import { account, branch } from './account.ts'
import { drainNode } from '../../../../node/cluster/moves/drain.ts'
import { hall } from './hall.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import type { ClusterNode } from '../../../../scenarios/testing/test-cluster.ts'
import type { MoveEnd } from '../../../../node/cluster/moves/moves.ts'

const load = ['account.ts', 'hall.ts'].map((file) => new URL(file, import.meta.url).pathname)

/** Only the named nodes have a journal; each node gets a mirror if one is available. */
async function town(
  cluster: TestCluster,
  names: readonly string[],
  kept: readonly string[],
): Promise<ClusterNode[]> {
  const nodes: ClusterNode[] = []
  for (const name of names) nodes.push(await cluster.start(name, { load, hasJournal: kept.includes(name) }))
  await cluster.until(() => nodes.every(({ cluster: own }) => own.mayAct))
  await cluster.advance(2_000)
  return nodes
}

test('a node continues after losing its only mirror when the other node has no journal', async () => {
  await using cluster = new TestCluster()
  const [a, b] = await town(cluster, ['a', 'b', 'desk'], ['a', 'b'])
  const ada = await cluster.through(a!.node.spawn(account, 'bank/ada', 'Ada'))
  expect(await cluster.through(ada.ask('deposit', 10))).toBe(10)
  expect(a!.cluster.facts.member(a!.cluster.member)?.mirrors).toEqual([b!.cluster.member])
  cluster.kill('b')
  expect(await cluster.through(ada.ask('deposit', 1, { timeoutMs: 10_000 }))).toBe(11)
})

test('the only node of three with a journal runs without a mirror', async () => {
  await using cluster = new TestCluster()
  const [a] = await town(cluster, ['a', 'b', 'c'], ['a'])
  const ada = await cluster.through(a!.node.spawn(account, 'bank/ada', 'Ada'))
  expect(await cluster.through(ada.ask('deposit', 10))).toBe(10)
  expect(a!.cluster.facts.member(a!.cluster.member)?.mirrors).toEqual([])
})

test('a root that is durable or has a durable descendant moves to a node with a journal', async () => {
  await using cluster = new TestCluster()
  const [a, , , d] = await town(cluster, ['a', 'b', 'c', 'd'], ['a', 'd'])
  await cluster.through(a!.node.spawn(branch, 'north'))
  const south = await cluster.through(a!.node.spawn(hall, 'south'))
  await cluster.through(south.ask('open', 'till'))
  const ends: MoveEnd[] = []
  const all = async (): Promise<void> => {
    for await (const end of drainNode(a!.cluster, a!.cluster.member)) ends.push(end)
  }
  await cluster.through(all())
  expect(ends.map(({ moved }) => moved?.to)).toEqual(['d', 'd'])
  expect(await cluster.through(d!.node.find('south/till')!.ask('deposit', 5))).toBe(10)
})

test('a durable child spawned during a move to a node without a journal aborts the move', async () => {
  await using cluster = new TestCluster()
  const failpoint = (step: string): void => {
    if (step === 'booked') south.tell('open', 'late')
  }
  const a = await cluster.start('a', { load, failpoint })
  await cluster.start('desk', { load, hasJournal: false })
  await cluster.until(() => cluster.running.every(({ cluster: own }) => own.mayAct))
  const south = await cluster.through(a.node.spawn(hall, 'south'))
  await expect(cluster.through(a.node.move(south, { node: 'desk' }))).rejects.toMatchObject({
    code: 'journal-missing',
  })
  expect(await cluster.through(a.node.find('south/late')!.ask('balance'))).toBe(5)
})

test('durable entities stay on nodes with journals even if no node hosts all entity types', async () => {
  await using cluster = new TestCluster()
  const [a, b] = await town(cluster, ['a', 'b'], ['a', 'b'])
  for (const { node } of [a!, b!]) node.entities(account)
  const keys = Array.from({ length: 12 }, (_, index) => `k${index}`)
  for (const key of keys) await cluster.through(a!.node.entity(account, key).ask('deposit', 7))
  const ghost = { type: 'set', key: 'entity.ghost', value: 'yes' } as const
  await cluster.through(a!.cluster.councilClient.proposals.propose(ghost))
  const c = await cluster.start('c', { load, hasJournal: false })
  await cluster.advance(10_000)
  for (const key of keys) expect(await cluster.through(c.node.entity(account, key).ask('deposit', 1))).toBe(8)
})
