// Mirrors in a full cluster: acknowledged records survive node loss.
import { expect, test } from 'vitest'
import { account, branch, purse } from './account.ts'
import { failoverGraceMsMax } from '../../../../runtime/cluster/groups/groups.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import type { ClusterNode, ClusterNodeOptions } from '../../../../scenarios/testing/test-cluster.ts'
import type { Ref } from 'troupe'

const load = [new URL('account.ts', import.meta.url).pathname]

/** Three nodes, each of which has a mirror. */
async function town(cluster: TestCluster, options: ClusterNodeOptions = {}): Promise<ClusterNode[]> {
  const nodes = await cluster.startAll(['a', 'b', 'c'], { load, ...options })
  await cluster.until(() =>
    nodes.every(
      ({ cluster: own }) =>
        own.mayAct && own.facts.member(own.member)?.mirrors.length === (options.mirrors ?? 1),
    ),
  )
  return nodes
}

test.each([4, -1, 1.5])('a node cannot have %s mirrors', async (mirrors) => {
  await using cluster = new TestCluster()
  await expect(cluster.start('a', { mirrors })).rejects.toMatchObject({ code: 'mirrors-invalid' })
})

test('recovers all deposits of a killed node on another node', async () => {
  await using cluster = new TestCluster()
  const [a, b, c] = await town(cluster)
  const ada = await cluster.through(c!.node.spawn(account, 'bank/ada', 'Ada'))
  for (let round = 1; round <= 5; round++)
    expect(await cluster.through(ada.ask('deposit', 10))).toBe(round * 10)
  cluster.kill('c')
  const killedMs = cluster.clock.now()
  await cluster.until(() => a!.cluster.facts.home('bank/ada')?.member !== c!.cluster.member)
  expect(await cluster.through(a!.node.find('bank/ada')!.ask('balance'))).toBe(50)
  expect(await cluster.through(b!.node.find('bank/ada')!.ask('deposit', 1))).toBe(51)
  expect(cluster.clock.now() - killedMs).toBeLessThan(5_000)
})

test('a durable root stays in its groups during failover and leaves them when it stops', async () => {
  await using cluster = new TestCluster()
  const [a, b, c] = await town(cluster)
  const ada = await cluster.through(c!.node.spawn(account, 'bank/ada', 'Ada'))
  c!.cluster.groups.join('banks', ada)
  await cluster.advance(100)
  const heard: string[] = []
  for (const { name, cluster: own } of [a!, b!])
    own.groups.watch('banks', ({ path, isIn }) => heard.push(`${name} ${isIn ? '+' : '-'}${path}`))
  cluster.kill('c')
  await cluster.until(() => a!.cluster.facts.memberCount === 2)
  await cluster.advance(10_000)
  const members = [a!, b!].map(({ cluster: own }) => own.groups.members('banks').map(({ path }) => path))
  expect([members, heard]).toEqual([[['bank/ada'], ['bank/ada']], []])
  a!.node.find('bank/ada')!.stop()
  await cluster.advance(100)
  expect(heard.toSorted()).toEqual(['a -bank/ada', 'b -bank/ada'])
})

test('an unreplicated durable root leaves its groups two seconds after node loss', async () => {
  await using cluster = new TestCluster()
  const [a, b, c] = await town(cluster, { mirrors: 0 })
  c!.cluster.groups.join('banks', await cluster.through(c!.node.spawn(account, 'bank/ada', 'Ada')))
  await cluster.advance(100)
  cluster.kill('c')
  await cluster.until(() => [a!, b!].every(({ cluster: own }) => own.facts.memberCount === 2))
  const counts = (): number[] => [a!, b!].map(({ cluster: own }) => own.groups.members('banks').length)
  expect(counts()).toEqual([1, 1])
  await cluster.advance(failoverGraceMsMax)
  expect(counts()).toEqual([0, 0])
})

test.each([1, 2, 3, 4, 5, 6])(
  'a quick restart with an empty journal does not displace the replicas (%s)',
  async (seed) => {
    await using cluster = new TestCluster({ seed, shape: { latencyMs: 1, jitterMs: 5 } })
    const [a, , c] = await town(cluster)
    const ada = await cluster.through(c!.node.spawn(account, 'bank/ada', 'Ada'))
    expect(await cluster.through(ada.ask('deposit', 50))).toBe(50)
    cluster.kill('c')
    cluster.remainsOf('c')?.loseJournal()
    await cluster.start('c', { load })
    expect(await cluster.through(a!.node.find('bank/ada')!.ask('balance'))).toBe(50)
  },
)

test.each([1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 20, 40, 60, 80])(
  'a quick restart with a damaged byte %s before the end of the log loses no acknowledged record',
  async (place) => {
    await using cluster = new TestCluster({
      seed: place,
      journal: 'disk',
      shape: { latencyMs: 1, jitterMs: 5 },
    })
    const [a, , c] = await town(cluster)
    const ada = await cluster.through(c!.node.spawn(account, 'bank/ada', 'Ada'))
    for (let round = 1; round <= 3; round++) await cluster.through(ada.ask('deposit', 10))
    cluster.kill('c')
    const disk = cluster.diskOf('c')!
    const log = disk.files().findLast((path) => path.startsWith('/journal/log/'))!
    disk.flip(log, 8 * (disk.contents(log).byteLength - place))
    await cluster.start('c', { load })
    const balance = a!.node.find('bank/ada')!.ask('balance', undefined, { timeoutMs: 60_000 })
    expect(await cluster.through(balance)).toBe(30)
  },
)

test('an entity recovers all its records on the next shard owner', async () => {
  await using cluster = new TestCluster()
  const nodes = await town(cluster)
  const keys = Array.from({ length: 12 }, (_, index) => `k${index}`)
  for (const { node } of nodes) node.entities(account)
  const [a, , c] = nodes
  for (const key of keys) await cluster.through(a!.node.entity(account, key).ask('deposit', 7))
  cluster.kill('c')
  await cluster.until(() => a!.cluster.facts.member(c!.cluster.member) === undefined)
  for (const key of keys)
    expect(await cluster.through(a!.node.entity(account, key).ask('deposit', 1))).toBe(8)
  // A new node receives its share of the shards with their records.
  const d = await cluster.start('d', { load })
  d.node.entities(account)
  await cluster.until(() =>
    d.cluster.facts.shards().some(({ owner, from }) => owner === d.cluster.member && from === 0),
  )
  await cluster.advance(5_000)
  for (const key of keys) expect(await cluster.through(d.node.entity(account, key).ask('deposit', 1))).toBe(9)
})

test('a durable root moves with its records and survives the loss of the target', async () => {
  await using cluster = new TestCluster()
  const [a, b, c] = await town(cluster)
  const ada = await cluster.through(c!.node.spawn(account, 'bank/ada', 'Ada'))
  for (let round = 1; round <= 3; round++) await cluster.through(ada.ask('deposit', 1))
  for (const [round, to] of [a, b, c, b].entries()) {
    await cluster.through(a!.cluster.moves.move('bank/ada', { node: to!.name }))
    expect(a!.cluster.facts.home('bank/ada')?.node).toBe(to!.name)
    expect(await cluster.through(ada.ask('deposit', 1))).toBe(4 + round)
  }
  cluster.kill('b')
  await cluster.until(() => a!.cluster.facts.home('bank/ada')?.member !== b!.cluster.member)
  expect(await cluster.through(a!.node.find('bank/ada')!.ask('balance'))).toBe(7)
})

test('a root whose new node loses its journal recovers from the previous node once the loss is accepted', async () => {
  await using cluster = new TestCluster()
  const failpoint = (step: string): void => {
    if (step === 'activated') void Promise.resolve().then(() => cluster.kill('b'))
  }
  // Without mirrors it is unknown whether records were acknowledged since, so the root cannot move back.
  const [a, , c] = await town(cluster, { failpoint, mirrors: 0 })
  const ada = await cluster.through(c!.node.spawn(account, 'bank/ada', 'Ada'))
  expect(await cluster.through(ada.ask('deposit', 50))).toBe(50)
  await cluster.through(a!.cluster.moves.move('bank/ada', { node: 'b' }).catch(() => undefined))
  cluster.remainsOf('b')?.loseJournal()
  await cluster.start('b', { load })
  expect(a!.cluster.facts.home('bank/ada')?.member).toBe(0)
  await cluster.through(a!.cluster.councilClient.proposals.order({ type: 'accept-loss', node: 'b' }))
  const balance = a!.node.find('bank/ada')!.ask('balance', undefined, { timeoutMs: 60_000 })
  expect(await cluster.through(balance)).toBe(50)
})

test.each(['b', 'c'])(
  'reliable messages between two nodes take effect once, also if %s is lost',
  async (lost) => {
    await using cluster = new TestCluster()
    const [a, b, c] = await town(cluster)
    const ada = await cluster.through(b!.node.spawn(purse, 'purse/ada', 100))
    const bob = await cluster.through(c!.node.spawn(purse, 'purse/bob', 0))
    const payer = a!.node.find('purse/ada')!
    for (let round = 0; round < 20; round++) payer.tell('pay', { to: bob, amount: 1 })
    await cluster.advance(6)
    cluster.kill(lost)
    await cluster.advance(60_000)
    const balanceOf = async ({ path }: { readonly path: string }): Promise<number> =>
      (await cluster.through(a!.node.find(path)!.ask('balance'))) as number
    const [left, paid] = [await balanceOf(ada), await balanceOf(bob)]
    expect(paid).toBeGreaterThan(0)
    expect(left + paid).toBe(100)
  },
)

test.each([
  ['c', 'b'],
  ['c', 'a'],
])('a root stopped on %s respawns on %s with its records', async (first, next) => {
  await using cluster = new TestCluster()
  const [a] = await town(cluster)
  const begin = (node: string): Promise<Ref> =>
    cluster.through(a!.node.spawn(account, { name: 'bank/ada', place: { node } }, 'Ada')) as Promise<Ref>
  let sum = 0
  for (const node of [first, next, first, next, 'a']) {
    const ada = await begin(node)
    expect(await cluster.through(ada.ask('balance'))).toBe(sum)
    expect(await cluster.through(ada.ask('deposit', 10))).toBe((sum += 10))
    ada.stop()
    await cluster.until(() =>
      cluster.running.every(({ cluster: own }) => own.facts.home('bank/ada') === undefined),
    )
  }
})

test('a root stopped on a lost node respawns from the records of the mirror', async () => {
  await using cluster = new TestCluster()
  const [a, b, c] = await town(cluster)
  const ada = await cluster.through(c!.node.spawn(account, 'bank/ada', 'Ada'))
  expect(await cluster.through(ada.ask('deposit', 10))).toBe(10)
  ada.stop()
  await cluster.until(() => a!.cluster.facts.home('bank/ada') === undefined)
  cluster.kill('c')
  await cluster.until(() => a!.cluster.facts.memberCount === 2 && b!.cluster.facts.memberCount === 2)
  for (const { node } of [a!, b!]) {
    const again = await cluster.through(node.spawn(account, 'bank/ada', 'Ada'))
    expect(await cluster.through(again.ask('balance'))).toBe(10)
    again.stop()
    await cluster.until(() =>
      cluster.running.every(({ cluster: own }) => own.facts.home('bank/ada') === undefined),
    )
  }
})

test('records of descendants follow a respawned root and reach its new mirror', async () => {
  await using cluster = new TestCluster()
  const [a, b, c] = await town(cluster)
  const till = async (by: ClusterNode): Promise<Ref> => {
    await cluster.advance(100)
    return by.node.find('north/till')!
  }
  const mirrors = c!.cluster.facts.member(c!.cluster.member)!.mirrors
  const isMirror = (one: ClusterNode): boolean => mirrors.includes(one.cluster.member)
  // The node without any of the records.
  const [next, last] = (isMirror(a!) ? [b, a] : [a, b]) as [ClusterNode, ClusterNode]
  const north = await cluster.through(c!.node.spawn(branch, 'north'))
  expect(await cluster.through((await till(c!)).ask('deposit', 10))).toBe(10)
  north.stop()
  await cluster.until(() => [a, b].every((one) => one!.cluster.facts.home('north') === undefined))
  await cluster.through(next.node.spawn(branch, 'north'))
  expect(await cluster.through((await till(next)).ask('deposit', 5))).toBe(15)
  cluster.kill(next.name)
  await cluster.until(() => last.cluster.facts.memberCount === 2)
  await cluster.advance(3_000)
  expect(await cluster.through((await till(last)).ask('balance'))).toBe(15)
})
