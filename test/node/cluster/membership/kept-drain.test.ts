// How long an operator's drain and a shrink last.
import { expect, test } from 'vitest'
import { holdersOf } from '../../../../runtime/cluster/state/replicas/replica-set.ts'
import { restoreState, snapshotState } from '../../../../runtime/cluster/state/state-snapshot.ts'
import { book, counting, library, Machines } from '../mirrors/machines.ts'

const holders = (cluster) => new Set([...cluster.facts.replicaSets()].flatMap(([, set]) => holdersOf(set)))
const votersOf = (cluster) => cluster.running[0].cluster.councilClient.council.voters.length

async function restart(cluster, name: string) {
  await cluster.all('kill', name)
  await cluster.all('boot', name)
  await cluster.advance(1_000)
}

test.each([
  [{}, 'draining'],
  [{ untilRestart: true }, 'up'],
])('a drain %j outlasts a lost lease, and a restart leaves the node %s', async (options, status) => {
  await using cluster = await Machines.open('abc', [counting])
  await cluster.drain('c', options)
  const before = cluster.facts.memberByName('c').number
  await cluster.loseLease('c')
  expect(cluster.facts.memberByName('c').number).toBeGreaterThan(before)
  expect(cluster.statusOf('c')).toBe('draining')
  await restart(cluster, 'c')
  expect(cluster.statusOf('c')).toBe(status)
  expect(await cluster.through(cluster.node('a').node.lookup('starts/c').ask('get'))).toBe(3)
})

test('a drain ends with an undo, also while the node is away, and with a new machine', async () => {
  await using cluster = await Machines.open()
  await cluster.drain('c')
  await restart(cluster, 'c')
  await expect(cluster.through(cluster.node('c').node.spawn(book, 'new'))).rejects.toMatchObject({
    code: 'node-draining',
  })
  await cluster.all('stop', 'c')
  await cluster.drain('c', { undo: true })
  await cluster.ready('c')
  expect(cluster.statusOf('c')).toBe('up')
  await cluster.drain('c')
  await cluster.replace('c')
  expect([cluster.statusOf('c'), ...cluster.facts.keptDrains()]).toEqual(['up'])
})

test('a shrink to one node lasts through a network cut and a restart', async () => {
  await using cluster = await Machines.open('abc', [library, counting])
  for (const name of 'bc') await cluster.addToBook(name, `book-${name}`, 5)
  const result = {
    remaining: ['a'],
    waitingFor: null,
    isRetired: true,
    endsFloor: true,
    endingRoots: ['starts/b', 'starts/c'],
    uncopiedRoots: [],
  }
  expect(await cluster.shrink('b,c')).toEqual(result)
  await expect(cluster.drain('b', { undo: true })).rejects.toMatchObject({ code: 'member-revoked' })
  await cluster.loseLease('bc')
  expect([cluster.facts.memberCount, votersOf(cluster), ...holders(cluster)]).toEqual([1, 1, 'a'])
  expect([...restoreState(snapshotState(cluster.facts)).keptDrains()]).toEqual([
    ...cluster.facts.keptDrains(),
  ])
  await cluster.all('kill', 'abc')
  await cluster.all('boot', 'a')
  await expect(cluster.all('boot', 'b')).rejects.toMatchObject({
    code: 'member-revoked',
    message: expect.stringContaining('retired'),
    hint: expect.stringContaining('troupe cluster join'),
  })
  expect(await cluster.shrink('b,c')).toMatchObject(result)
  await cluster.expectAllServed()
  cluster.reformat('b')
  await cluster.all('boot', 'b')
  expect(cluster.statusOf('b')).toBe('up')
})

test('a shrink removes a dead node, and waits for the data that only that node has', async () => {
  await using cluster = await Machines.open('abc', [library, counting])
  await cluster.addToBook('c', 'book', 5)
  const local = await cluster.through(
    cluster.node('c').node.spawn(book, { name: 'local', onNodeLoss: 'wait' }),
  )
  await cluster.through(local.ask('add', 1))
  cluster.kill('c')
  await cluster.advance(4_000)
  expect((await cluster.shrink('c')).waitingFor).toMatch(/1 roots and shards \(local\).*only on c/)
  await cluster.all('boot', 'c')
  await cluster.advance(2_000)
  await cluster.drain('c')
  cluster.kill('c')
  await cluster.advance(4_000)
  expect(await cluster.shrink('c')).toMatchObject({ waitingFor: null, endingRoots: ['starts/c'] })
  expect([votersOf(cluster), ...holders(cluster)].toSorted()).toEqual([1, 'a', 'b'])
  expect(await cluster.through(cluster.node('a').node.lookup('local').ask('get'))).toEqual([1, 1])
  await cluster.expectAllServed()
})
