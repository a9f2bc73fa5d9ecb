// What three nodes keep through a second fault, judged by the acknowledged writes and by each node's log.
import { describe, expect, test } from 'vitest'
import { entityAt, StockedCluster } from './stocked-cluster.ts'
import { voteKeptMs } from '../../../../../node/cluster/consensus/voters.ts'
import { clusterShrink } from '../../../../../node/commands/built-in/cluster/cluster-shrink.ts'

const size = 40

async function open(names = 'abc') {
  const cluster = new StockedCluster({ journal: 'disk' })
  await cluster.open(names, size)
  return cluster
}

const all = (cluster, action: string, names: string) =>
  cluster.through(Promise.all(names.split('').map((name) => cluster[action](name))))

const votersOf = (cluster) => cluster.running[0].cluster.councilClient.council.voters.length

async function expectAllServed(cluster) {
  const read = async (path) => [
    path,
    await entityAt(cluster.running[0].node, path).ask('get', undefined, { timeoutMs: 20_000 }),
  ]
  expect(new Map(await cluster.through(Promise.all(cluster.acknowledged.keys().map(read))))).toEqual(
    cluster.acknowledged,
  )
}

async function expectWritesOnTwoDisks(cluster) {
  await cluster.fill(size)
  const logs = []
  for (const { name } of cluster.running) logs.push(await cluster.logOf(name))
  const copiesOf = (path, note) =>
    logs.filter((log) => log.get(path)?.some(({ body }) => Buffer.from(body).includes(note))).length
  expect([...cluster.acknowledged].filter(([path, notes]) => copiesOf(path, notes.at(-1)) < 2)).toEqual([])
}

test.each([
  ['kill', 'ab'],
  ['kill', 'bc'],
  ['stop', 'ab'],
  ['stop', 'ac'],
  ['stop', 'bc'],
])('after a %s of all nodes, %s serve everything on two disks', async (how, pair) => {
  await using cluster = await open()
  await all(cluster, how, 'abc')
  await all(cluster, 'boot', pair)
  await expectWritesOnTwoDisks(cluster)
  await expectAllServed(cluster)
})

test.each(['ab', 'ac', 'bc'])(
  'after the nodes stop one by one between writes, %s serve everything',
  async (pair) => {
    await using cluster = await open()
    await all(cluster, 'stop', 'c')
    await cluster.fill(size / 2)
    await all(cluster, 'stop', 'b')
    await cluster.advance(5_000)
    const sinceMs = cluster.clock.now()
    await all(cluster, 'stop', 'a')
    expect(cluster.clock.now() - sinceMs).toBeLessThan(1_000)
    await all(cluster, 'boot', pair)
    await expectAllServed(cluster)
  },
)

test.each(['a', 'b'])(
  'when %s dies during the hold, the returning node and the substitute serve',
  async (dead) => {
    await using cluster = await open()
    await cluster.fill(10 * size)
    cluster.kill('c')
    await cluster.advance(6_000)
    await cluster.fill(2 * size)
    cluster.kill(dead)
    await all(cluster, 'boot', 'c')
    await cluster.advance(6_000)
    await expectAllServed(cluster)
    await cluster.ready(dead)
    await cluster.settle()
    await cluster.checkCopies()
  },
)

test.each([
  ['alone', '', 'c'],
  ['with all others', '', 'abc'],
  ['while its mirror has a substitute', 'a', 'c'],
  ['while it is a stand-in', 'b', 'c'],
])('a journal that returns a moment old %s loses nothing', async (_, away, crashing) => {
  await using cluster = await open()
  await all(cluster, 'kill', away)
  await cluster.advance(6_000)
  await cluster.fill(size)
  const rollBack = cluster.remainsOf('c').imageOfJournal()
  await cluster.fill(2 * size)
  await all(cluster, 'kill', crashing)
  rollBack()
  await all(cluster, 'boot', crashing)
  await cluster.advance(6_000)
  expect(cluster.facts.journalOf('c').lostPosition, 'the council could not tell').toBe(0)
  await expectAllServed(cluster)
})

test('the count of copies reports lasting gaps, and leaves a hold alone', async () => {
  await using cluster = await open('abcde')
  const measure = () => cluster.running[0].cluster.mirrors.copies.measure()
  expect(measure()).toMatchObject({ shards: [0, 0, 256], unavailable: 0, unprotected: 0 })
  const holders = cluster.facts.replicas('#0').inSync.join('')
  await all(cluster, 'kill', holders)
  await cluster.advance(70_000)
  expect(measure()).toMatchObject({ unavailable: measure().shards[0], unprotected: 0 })
  expect(Math.min(...measure().shards.slice(0, 2))).toBeGreaterThan(0)
  await all(cluster, 'boot', holders)
  await cluster.settle()
  expect(measure()).toMatchObject({ unavailable: 0, unprotected: 0 })
})

test('a node without a quorum does not count the copies of its dead peers', async () => {
  await using cluster = await open()
  const counts = async () => {
    const reports = await cluster.through(cluster.node('a').node.admin.nodes())
    return reports.find(({ name }) => name === 'a').statistics.copies.shards
  }
  expect(await counts()).toEqual([0, 0, 256])
  await all(cluster, 'kill', 'bc')
  await cluster.advance(5_000)
  expect(await counts()).toEqual([])
  await all(cluster, 'boot', 'bc')
  await cluster.settle()
  expect(await counts()).toEqual([0, 0, 256])
})

describe('the floor', () => {
  test('holds a write back while only one journal is up', async () => {
    await using cluster = await open()
    await all(cluster, 'stop', 'bc')
    await cluster.start('b', { hasJournal: false })
    await cluster.advance(10_000)
    expect(cluster.node('a').cluster.mayAct).toBe(true)
    const write = entityAt(cluster.node('a').node, 'item/new').ask('add', 1)
    await expect(cluster.through(write)).rejects.toMatchObject({ outcome: 'unknown' })
    await all(cluster, 'boot', 'c')
    await expectAllServed(cluster)
  })

  test('keeps three seats for any time, and gives an absent one to a node with a new name', async () => {
    await using cluster = await open()
    await all(cluster, 'stop', 'c')
    await cluster.advance(voteKeptMs + 5_000)
    expect(votersOf(cluster)).toBe(3)
    await cluster.ready('d')
    await cluster.settle()
    cluster.kill('a')
    await cluster.advance(6_000)
    expect(votersOf(cluster)).toBe(3)
    await expectAllServed(cluster)
  })

  test.each(['c', 'a,b'])('lets "cluster shrink %s" leave a cluster that restarts', async (nodes) => {
    await using cluster = await open()
    const context = { node: cluster.node('a').node, signal: new AbortController().signal }
    const { remaining, waitingFor } = await cluster.through(clusterShrink.run({ nodes }, context))
    expect(waitingFor).toBeNull()
    await all(cluster, 'kill', 'abc')
    await all(cluster, 'boot', remaining.join(''))
    await cluster.fill(size)
    await expectAllServed(cluster)
  })
})
