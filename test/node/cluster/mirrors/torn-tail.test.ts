// A crash that tears the last write costs a node its copies only if the write was acknowledged.
import { expect, test } from 'vitest'
import { Machines } from './machines.ts'

function editLog(cluster, name: string, edit: (log: Buffer) => Buffer) {
  const disk = cluster.diskOf(name)
  const file = disk.files().findLast((one) => /^\/journal\/.*\d\.log$/.test(one))
  disk.put(file, edit(Buffer.from(disk.contents(file))))
}

test('two nodes serve everything after a torn write', async () => {
  await using cluster = await Machines.open()
  await cluster.all('kill', 'abc')
  editLog(cluster, 'a', (log) => Buffer.concat([log, Buffer.alloc(512)]))
  await cluster.all('boot', 'ab')
  await cluster.advance(6_000)
  expect(cluster.node('a').cluster.mirrors.copies.measure().shards[0]).toBe(0)
  await cluster.expectAllServed()
})

test('an acknowledged write that the disk tears is fetched from the other holder', async () => {
  await using cluster = await Machines.open()
  await cluster.fill(12)
  await cluster.all('kill', 'abc')
  editLog(cluster, 'a', (log) => log.subarray(0, -3))
  await cluster.all('boot', 'abc')
  await cluster.settle()
  await cluster.expectAllServed()
  await cluster.checkCopies()
})

test('a replaced machine keeps its copies once its journal is longer than the lost one', async () => {
  await using cluster = await Machines.open()
  await cluster.replace('a')
  await cluster.fill(200)
  await cluster.all('kill', 'abc')
  await cluster.all('boot', 'ab')
  await cluster.expectAllServed()
})

test('with a long lease, a crashed mirror gets only what it missed', async () => {
  await using cluster = new Machines({ journal: 'disk' })
  Object.assign(cluster.nodeOptions, { leaseMs: 5_000 })
  await cluster.open('abc', 600)
  const { visits } = cluster
  cluster.kill('c')
  // The writes to its own shards fail with it.
  await cluster.through(
    Promise.allSettled(Array.from({ length: 20 }, (_, key) => cluster.write(`item/k${key}`))),
  )
  await cluster.advance(6_000)
  await cluster.ready('c')
  await cluster.settle()
  expect(cluster.visits - visits).toBeLessThan(100)
  await cluster.checkCopies()
})
