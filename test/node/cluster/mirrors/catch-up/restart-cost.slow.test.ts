// A restart costs what changed: counts of visited entities and of copies, in simulated time.
import { holdFindings } from '../../../../../node/service/doctor/cluster-checks.ts'
import { expect, test } from 'vitest'
import { placementHoldMs } from '../../../../../runtime/cluster/state/replicas/held-placement.ts'
import { restoreState, snapshotState } from '../../../../../runtime/cluster/state/state-snapshot.ts'
import { StockedCluster } from '../in-sync/stocked-cluster.ts'

const writes = 60

async function costsAt(size: number) {
  await using cluster = new StockedCluster()
  await cluster.open('abc', size)
  const stop = (name) => cluster.through(cluster.stop(name))
  const costs = []
  const restart = ['c', stop, 1]
  const failover = ['a', (name) => cluster.kill(name), 1]
  const releases = [1, 2].map((version) => ['abc', stop, version])
  for (const [names, end, version] of [restart, failover, ...releases]) {
    const before = cluster.visits
    for (const name of names) {
      await end(name)
      await cluster.until(() => cluster.facts.memberCount === 2)
      await cluster.fill(writes)
      await cluster.ready(name, version)
    }
    await cluster.settle()
    await cluster.renew()
    costs.push(cluster.visits - before)
    expect(await cluster.checkCopies()).toBeGreaterThanOrEqual(size)
  }
  return costs
}

test('a restart, a failover and a release visit no more entities with ten times the idle ones', async () => {
  const small = await costsAt(150)
  expect(Math.min(...small)).toBeGreaterThan(writes / 2)
  expect(await costsAt(1_500)).toEqual(small)
})

test('three releases give none of six nodes a copy of another idle entity', async () => {
  await using cluster = new StockedCluster()
  await cluster.open('abcdef', 400)
  async function idleCopies() {
    const counts = []
    for (const name of 'abcdef')
      counts.push([...(await cluster.logOf(name)).keys()].filter((id) => id.slice(6) >= writes).length)
    return counts
  }
  const before = await idleCopies()
  for (const name of 'abcdef'.repeat(3)) {
    await cluster.through(cluster.stop(name))
    await cluster.fill(writes)
    await cluster.ready(name)
  }
  await cluster.settle()
  expect(await idleCopies()).toEqual(before)
  expect(Math.max(...before) / (400 - writes)).toBeLessThan(0.45)
  await cluster.checkCopies()
})

test.each([
  ['after five minutes', (cluster) => cluster.advance(placementHoldMs)],
  ['at its drain', (cluster) => cluster.through(cluster.node('a').node.admin.drain('d'))],
  ['when a new node joins', (cluster) => cluster.ready('e')],
  [
    'at a drain',
    (cluster) => cluster.through(cluster.node('b').cluster.drain(cluster.node('b').cluster.member)),
  ],
])('the wait for an absent node ends %s, and its shards get new copies', async (_, end) => {
  await using cluster = new StockedCluster()
  await cluster.open('abcd', 100)
  const before = cluster.visits
  cluster.kill('d')
  await cluster.advance(10_000)
  expect(cluster.visits).toBe(before)
  expect(holdFindings(cluster.facts)).toMatchObject([
    { message: expect.stringMatching(/^d is away.* [1-9]\d+ shards/) },
  ])
  const restored = restoreState(snapshotState(cluster.facts))
  expect(restored.heldPlacement).toEqual(cluster.facts.heldPlacement)
  expect(restored.ledger.baselines.all()).toEqual(cluster.facts.ledger.baselines.all())
  await end(cluster)
  expect(cluster.facts.heldPlacement).toBeUndefined()
  await cluster.settle()
  await cluster.checkCopies()
})

test('nodes that stop one after the other pass on their last copies', async () => {
  await using cluster = new StockedCluster()
  await cluster.open('abcde', 200)
  const [mirror] = cluster.facts.memberByName('e').mirrors
  for (const name of ['e', cluster.facts.member(mirror).name]) {
    await cluster.through(cluster.stop(name))
    await cluster.fill(200)
  }
  await cluster.checkCopies()
})

test.each(['memory', 'disk'])(
  'a wiped %s journal is copied once, and not at its next restart',
  async (journal) => {
    await using cluster = new StockedCluster({ journal })
    await cluster.open('abc', 60)
    for (let round = 0; round < 4; round++) await cluster.fill(60)
    await cluster.renew()
    cluster.kill('c')
    cluster.remainsOf('c').loseJournal()
    await cluster.ready('c')
    await cluster.settle()
    await cluster.renew()
    const before = cluster.visits
    await cluster.through(cluster.stop('c'))
    await cluster.ready('c')
    await cluster.settle()
    expect(cluster.visits).toBe(before)
    await cluster.checkCopies()
  },
)
