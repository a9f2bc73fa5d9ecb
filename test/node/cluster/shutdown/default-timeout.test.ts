// A cluster's node that code has started stops as `troupe serve` does.
import { expect, test } from 'vitest'
import { pause } from '../../../../runtime/time/pause.ts'
import { Bank } from '../membership/bank.ts'
import { poster, shop } from '../roots/print-shop.ts'

const load = [new URL('../roots/print-shop.ts', import.meta.url).pathname]

/** Three nodes, and an entity as another node than its owner sees it. */
async function open(cluster, options) {
  shop.wait = (ms) => pause(cluster.clock, ms)
  await cluster.startAll(['a', 'b', 'c'], { load, ...options })
  const owner = await cluster.through(cluster.node('a').node.entity(poster, 'k').ask('render', 1))
  await cluster.advance(3_000)
  const { node } = cluster.running.find(({ name }) => name !== owner)
  return { owner, node, ref: node.entity(poster, 'k') }
}

test.for([
  { store: 'embedded', threads: 0, count: 1 },
  { store: 'embedded', threads: 2, count: 100 },
  { store: 'postgres', threads: 0, count: 100 },
])('a mailbox behind a slow handler moves: %o', async ({ store, threads, count }) => {
  await using cluster = new Bank(store)
  const { owner, ref } = await open(cluster, { threads })
  const marks = Array.from({ length: count }, (_, mark) => mark)
  const rendered = ref.ask('render', 12_000, { timeoutMs: 60_000 })
  for (const mark of marks) ref.tell('mark', mark)
  await cluster.advance(100)

  const [home] = await cluster.through(Promise.all([rendered, cluster.stop(owner)]))
  expect(home).toBe(owner)
  expect(await cluster.through(ref.ask('marks'))).toEqual(marks)
})

test('the node stays for the replies of an entity that has moved away', async () => {
  await using cluster = new Bank()
  const { owner, node, ref } = await open(cluster)
  const replies = Array.from({ length: 100 }, () => ref.ask('render', 100, { timeoutMs: 60_000 }))
  await cluster.advance(200)
  const target = cluster.names.find((name) => name !== owner && name !== node.name)
  await cluster.through(node.admin.move(ref.path, { node: target }))

  const [homes] = await cluster.through(Promise.all([Promise.all(replies), cluster.stop(owner)]))
  expect(new Set(homes)).toEqual(new Set([owner, target]))
})
