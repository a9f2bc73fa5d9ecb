// The `mirrors` command.
import { expect, test } from 'vitest'
import { ClusterDesks } from '../../../console/fixtures/cluster-console.ts'
import { TestCluster } from '../../../../../scenarios/testing/test-cluster.ts'

const load = [new URL('../../../cluster/mirrors/account.ts', import.meta.url).pathname]

async function openBank(names: readonly string[]): Promise<ClusterDesks> {
  const cluster = new TestCluster()
  const nodes = await cluster.startAll(names, { load })
  await cluster.until(() =>
    nodes.every(
      ({ cluster: { facts, member } }) => names.length < 3 || facts.member(member)?.mirrors.length === 1,
    ),
  )
  return new ClusterDesks(cluster)
}

test("lists each node's mirror and its progress", async () => {
  await using consoles = await openBank(['a', 'b', 'c'])
  const a = consoles.desk('a')
  await a.run(`spawn account bank/ada 'Ada'`, 'ask bank/ada deposit 5')
  const text = await a.run('mirrors')
  expect(text).toMatch(/^NODE +MIRROR +HAS +BEHIND +LATE/)
  expect(text).toMatch(/^a +[bc] +1 of 1 roots +0/m)
  expect(text).toMatch(/^b +[ac] +0 of 0 roots +0/m)
  expect(await a.data('mirrors --node b')).toMatchObject({ mirrors: [{ node: 'b', held: 0 }] })
})

test("shows an actor's replicas, including former homes", async () => {
  await using consoles = await openBank(['a', 'b', 'c'])
  const a = consoles.desk('a')
  await a.run(`spawn account bank/ada 'Ada'`, 'ask bank/ada deposit 5', 'ask bank/ada deposit 5')
  const mirror = ({ cluster }: typeof a.node): string =>
    cluster?.facts.member(cluster.facts.member(cluster.member)?.mirrors[0] ?? 0)?.name ?? ''
  const first = mirror(a.node)
  expect(await a.run('mirrors bank/ada')).toMatch(
    new RegExp(`^NODE .*\\na +home +2 +0 *\\n${first} +mirror +2 +0 +yes$`),
  )
  const next = mirror(consoles.desk(first).node) === 'a' ? 'a' : first
  await a.run(`move bank/ada ${first}`, 'ask bank/ada deposit 5')
  const lines = (await a.run('mirrors bank/ada')).split('\n')
  expect(lines.find((line) => line.startsWith(first))).toMatch(/home +3 +0/)
  expect(lines.find((line) => line.startsWith('a'))).toMatch(next === 'a' ? /mirror +3 +0/ : /former +2 +1/)
  expect(await a.run('mirrors nobody')).toMatch(/^No records/)
})

test('two nodes have no mirrors, and say so', async () => {
  await using consoles = await openBank(['a', 'b'])
  expect(await consoles.desk('a').run('mirrors')).toMatch(/^a +none/m)
})
