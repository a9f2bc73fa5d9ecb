// Tests draining a node.
import { expect, test } from 'vitest'
import { account } from '../../../../scenarios/stories/hello/account.ts'
import { aloneMsMax } from '../../../../node/cluster/membership/membership.ts'
import { counter } from '../../../../scenarios/stories/hello/counter.ts'
import { drainNode } from '../../../../node/cluster/moves/drain.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'

const fileOf = (name: string): string =>
  new URL(`../../../../scenarios/stories/hello/${name}.ts`, import.meta.url).pathname
const counterFile = fileOf('counter')

async function openTown(): Promise<TestCluster> {
  const cluster = new TestCluster()
  await cluster.startAll(['a', 'b', 'c'], { load: [counterFile, fileOf('account')] })
  await cluster.until(() => cluster.running.every(({ cluster: own }) => own.mayAct))
  return cluster
}

test('shutdown moves only the roots that would fail over', async () => {
  await using cluster = await openTown()
  const { node } = cluster.node('a')
  const place = { node: 'c' }
  const clicks = await cluster.through(node.spawn(counter, { name: 'clicks', place }))
  const own = await cluster.through(node.spawn(counter, { name: 'own', place, onNodeLoss: 'stop' }))
  const exits: string[] = []
  clicks.watch(({ cause }) => exits.push(`clicks ${cause}`))
  own.watch(({ cause }) => exits.push(`own ${cause}`))
  clicks.tell('increment', 3)
  await cluster.through(cluster.node('c').node.stop())
  expect(await cluster.through(clicks.ask('value'))).toBe(3)
  expect(exits).toEqual(['own stopped'])
})

test('named, anonymous and durable roots and entities keep serving during shutdown', async () => {
  await using cluster = await openTown()
  const { node } = cluster.node('a')
  const place = { node: 'c' }
  const counters = [await cluster.through(node.spawn(counter, { name: 'clicks', place }))]
  counters.push(await cluster.through(node.spawn(counter, { place })))
  const accounts = [await cluster.through(node.spawn(account, { name: 'bank', place }))]
  for (const key of ['ada', 'bob', 'cleo', 'dan', 'eve', 'finn']) accounts.push(node.entity(account, key))
  const { clock } = cluster
  let isOver = false
  const talk = async (tell: () => void, ask: () => Promise<number>): Promise<number> => {
    for (let told = 1; ; told++) {
      tell()
      const sum = await ask()
      if (sum !== told || isOver) return told - sum
      await new Promise<void>((resolve) => void clock.alarm(clock.now() + 5, resolve))
    }
  }
  const talks = [
    ...counters.map((ref) =>
      talk(
        () => ref.tell('increment'),
        () => ref.ask('value'),
      ),
    ),
    ...accounts.map((ref) =>
      talk(
        () => ref.tell('deposit', 1),
        () => ref.ask('balance'),
      ),
    ),
  ]
  await cluster.advance(50)
  await cluster.through(cluster.node('c').node.stop())
  await cluster.advance(50)
  isOver = true
  expect(await cluster.through(Promise.all(talks))).toEqual(talks.map(() => 0))
})

test.each([
  ['that is alone', ['a'], 0],
  ['whose others have died a moment ago', ['a', 'b', 'c'], 5_000],
] as const)(
  'a node %s stops without draining, after it has waited for peers',
  async (_what, names, waitMs) => {
    await using cluster = new TestCluster()
    await cluster.startAll(names, { load: [counterFile] })
    const { node, cluster: own } = cluster.node('a')
    await cluster.until(() => own.mayAct)
    await cluster.through(node.spawn(counter, 'clicks'))
    for (const name of names.slice(1)) cluster.kill(name)
    await cluster.advance(20)
    expect(own.mayAct).toBe(true)
    const startMs = cluster.clock.now()
    await cluster.through(node.stop())
    expect(cluster.clock.now() - startMs).toBeLessThanOrEqual(waitMs + aloneMsMax)
  },
)

test('a node without a quorum ends in time, and moves nothing', async () => {
  await using cluster = await openTown()
  const { node } = cluster.node('c')
  await cluster.through(node.spawn(counter, { name: 'clicks', place: { node: 'c' } }))
  const heal = cluster.cutOff(['c'])
  await cluster.advance(5_000)
  const startMs = cluster.clock.now()
  await cluster.through(node.stop())
  expect(cluster.clock.now() - startMs).toBeLessThan(8_500)
  heal()
})

test('keeps and reports a root that no other node can host', async () => {
  await using cluster = new TestCluster()
  await cluster.start('a')
  const b = await cluster.start('b', { load: [counterFile] })
  await cluster.until(() => b.cluster.mayAct)
  await cluster.through(b.node.spawn(counter, 'clicks'))
  const ends = drainNode(b.cluster, b.cluster.member)
  expect(await cluster.through(ends.next())).toMatchObject({
    value: { path: 'clicks', fault: { code: 'definition-unhosted' } },
  })
  expect(await cluster.through(ends.next())).toMatchObject({ done: true })
})
