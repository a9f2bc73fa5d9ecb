// A durable root that has opted out of replication stays on one disk after it has stopped.
import { expect, test } from 'vitest'
import { restoreState, snapshotState } from '../../../../runtime/cluster/state/state-snapshot.ts'
import { book, Machines } from './machines.ts'

async function stopOn(cluster: Machines, name: string, onNodeLoss: 'wait' | 'stop') {
  const ref = await cluster.through(cluster.node(name).node.spawn(book, { name: 'book', onNodeLoss }))
  await cluster.through(ref.ask('add', 5))
  cluster.books.set('book', 5)
  ref.tell('close')
  await cluster.advance(3_000)
}

async function disksOf(cluster: Machines) {
  const names = cluster.running.map(async ({ name, node }) =>
    (await node.runtime.host.durability.journal.head('book')) === undefined ? [] : name,
  )
  return (await cluster.through(Promise.all(names))).flat()
}

test.each(['wait', 'stop'] as const)(
  'its records reach no other node, also in a restart: %s',
  async (policy) => {
    await using cluster = await Machines.open()
    await stopOn(cluster, 'c', policy)
    await cluster.all('stop', 'c')
    await cluster.ready('c')
    await cluster.advance(3_000)
    expect(await disksOf(cluster)).toEqual(['c'])
    expect(cluster.node('a').cluster.mirrors.copies.measure().stopped.roots).toEqual([0, 0, 0])
    expect(restoreState(snapshotState(cluster.facts)).wasUnmirrored('book')).toBe(true)

    await cluster.addToBook('a', 'book', 1)
    expect(cluster.facts.wasUnmirrored('book')).toBe(false)
    await cluster.replace('a')
    await cluster.replace('c')
    await cluster.expectAllServed()
  },
)

test('a shrink moves its records to one remaining node', async () => {
  await using cluster = await Machines.open()
  await stopOn(cluster, 'c', 'wait')
  expect(await cluster.shrink('c')).toMatchObject({ waitingFor: null })
  await cluster.all('kill', 'c')
  await cluster.advance(10_000)
  expect(await disksOf(cluster)).toHaveLength(1)
  await cluster.expectAllServed()
})
