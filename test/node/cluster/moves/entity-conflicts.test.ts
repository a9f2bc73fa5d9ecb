// An entity's move meets another move, or loses its target.
import { expect, test } from 'vitest'
import { pause } from '../../../../runtime/time/pause.ts'
import { Bank } from '../membership/bank.ts'
import { poster, shop } from '../roots/print-shop.ts'

const load = [new URL('../roots/print-shop.ts', import.meta.url).pathname]

async function startOnA(cluster) {
  shop.wait = (ms) => pause(cluster.clock, ms)
  const [{ node }] = await cluster.startAll(['a', 'b', 'c'], { load })
  const entity = node.entity(poster, 'k')
  const moveTo = (name) => node.admin.move('poster/k', { node: name })
  await cluster.through(entity.ask('mark', 'first'))
  await cluster.through(moveTo('a'))
  return { entity, moveTo, epoch: () => node.cluster.facts.shardOf('poster/k').epoch }
}

test('two conflicting moves hand the shard off twice', async () => {
  await using cluster = new Bank('postgres')
  const { entity, moveTo, epoch } = await startOnA(cluster)
  for (const delayMs of [0, 7, 14, 21]) {
    const before = epoch()
    for (let count = 0; count < 20; count++) entity.tell('render', 25)
    await cluster.through(Promise.all([moveTo('b'), pause(cluster.clock, delayMs).then(() => moveTo('c'))]))
    await cluster.advance(1_000)
    expect(epoch() - before).toBe(2)
    await cluster.through(moveTo('a'))
  }
})

test('a move whose target is lost names the entity and the node', async () => {
  await using cluster = new Bank()
  const { entity, moveTo } = await startOnA(cluster)
  entity.tell('render', 20_000)
  await cluster.advance(10)
  const moved = moveTo('c').catch((fault) => fault.message)
  await cluster.advance(100)
  cluster.kill('c')
  expect(await cluster.through(moved)).toBe('Cannot move "poster/k" to "c": that node has left or was lost')
})
