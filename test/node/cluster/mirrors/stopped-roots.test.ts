// The records of a durable root keep their copies while it does not run.
import { describe, expect, test } from 'vitest'
import { book, Machines } from './machines.ts'

const stoppedOf = (cluster) => cluster.running[0].cluster.mirrors.copies.measure().stopped

test('stopped roots and their children survive the replacement of every machine', async () => {
  await using cluster = await Machines.open()
  for (const name of 'abc') await cluster.addToBook(name, `book-${name}`, 5)
  for (const name of 'abc') {
    await cluster.replace(name)
    expect(stoppedOf(cluster).roots).toEqual([0, 0, 3])
  }
  await cluster.expectAllServed()
})

test('a copy does not count if the root has run since it began', async () => {
  await using cluster = await Machines.open()
  await cluster.addToBook('a', 'book', 1)
  const { version, inSync } = cluster.facts.replicas('book')
  await cluster.addToBook('a', 'book', 2)
  const other = cluster.running.find(({ name }) => !inSync.includes(name)).cluster
  const updates = [{ key: 'book', epoch: 0, version, add: [], remove: [] }]
  expect(
    await cluster.through(
      other.councilClient.proposals.order({ type: 'replicas', member: other.member, updates }),
    ),
  ).toEqual({ type: 'counted', count: 0 })
})

test('a drain waits until the stopped roots of its node are copied', async () => {
  await using cluster = await Machines.open()
  await cluster.addToBook('c', 'book', 5)
  expect(await cluster.drain('c')).not.toHaveProperty('stoppedRoots')
  expect(cluster.facts.replicas('book').inSync.toSorted()).toEqual(['a', 'b'])
})

test('a restart copies no stopped root, and a lost holder is counted', async () => {
  await using cluster = await Machines.open('abcde')
  await cluster.addToBook('e', 'book', 5)
  const before = cluster.facts.replicas('book')
  await cluster.all('stop', 'e')
  await cluster.advance(5_000)
  expect(stoppedOf(cluster)).toEqual({ roots: [0, 1, 0], unavailable: 0, unprotected: 0 })
  await cluster.ready('e')
  await cluster.settle()
  expect(cluster.facts.replicas('book')).toEqual(before)
  await cluster.all('kill', before.inSync.join(''))
  await cluster.advance(20_000)
  expect(stoppedOf(cluster)).toMatchObject({ roots: [1, 0, 0], unavailable: 1 })
})

test('records that arrive after their erasure are erased too', async () => {
  await using cluster = await Machines.open()
  await cluster.addToBook('a', 'book', 5)
  const { inSync } = cluster.facts.replicas('book')
  const { cluster: next } = cluster.running.find(({ name }) => !inSync.includes(name))
  // Only the next holder has carried out the erasure so far.
  const { erasures, fetcher } = next.mirrors
  await cluster.through(erasures.log.add([{ id: 'one', ...(await cluster.through(erasures.begin('book'))) }]))
  await cluster.through(fetcher.copyStopped('book', []))
  expect(cluster.facts.replicas('book').inSync).toEqual(inSync)
  await cluster.advance(5_000)
  const ref = await cluster.through(cluster.node('a').node.spawn(book, 'book'))
  expect(await cluster.through(ref.ask('get'))).toEqual([0, 0])
})

describe('a stopped root below a running actor', () => {
  const shelve = (cluster, name) => cluster.through(cluster.node(name).node.spawn(book, 'shelf'))

  test.for(['shelf', 'item/1'])('keeps its copies below %s', async (parent) => {
    await using cluster = await Machines.open()
    await cluster.addToBook('a', `${parent}/book`, 5)
    await shelve(cluster, 'b')
    for (const name of 'abc') {
      await cluster.replace(name)
      expect(stoppedOf(cluster).roots).toEqual([0, 0, 1])
    }
    await cluster.expectAllServed(cluster.node(cluster.facts.home('shelf').node))
  })

  test('is not overwritten by the outdated records on the node of that actor', async () => {
    await using cluster = await Machines.open()
    await cluster.addToBook('a', 'shelf/book', 1)
    await cluster.addToBook('a', 'shelf', 1)
    cluster.books.delete('shelf')
    const inner = await cluster.through(cluster.node('c').node.spawn(book, 'shelf/book'))
    await cluster.advance(5_000)
    inner.tell('close')
    await cluster.advance(1_000)
    await cluster.addToBook('c', 'shelf/book', 2)
    expect(cluster.facts.replicas('shelf/book').inSync).not.toContain('a')
    const shelf = await shelve(cluster, 'a')
    await cluster.through(shelf.ask('add', 1))
    await cluster.advance(5_000)
    for (const name of 'bc') {
      await cluster.through(cluster.node('a').node.move(shelf, { node: name }))
      await cluster.advance(5_000)
    }
    await cluster.expectAllServed(cluster.node('c'))
  })

  test('does not disturb a child that now writes under its name', async () => {
    await using cluster = await Machines.open()
    await cluster.addToBook('a', 'shelf/page', 5)
    const shelf = await shelve(cluster, 'a')
    const ask = (type, payload?) => cluster.through(shelf.ask(type, payload, { timeoutMs: 20_000 }))
    for (const name of 'bcbc') {
      await ask('add', 1)
      await cluster.replace(name)
    }
    expect(await ask('get')).toEqual([4, 9])
    expect(stoppedOf(cluster).roots).toEqual([0, 0, 1])
  })
})
