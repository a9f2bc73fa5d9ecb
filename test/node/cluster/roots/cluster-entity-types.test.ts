// Tests entity types that only some nodes have loaded.
import { expect, test } from 'vitest'
import { counter } from '../../../../scenarios/stories/hello/counter.ts'
import { refAt } from '../../../../runtime/messaging/ref.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'

const counterFile = new URL('../../../../scenarios/stories/hello/counter.ts', import.meta.url).pathname
const keys = Array.from({ length: 24 }, (_, index) => `k${index}`)

test('assigns shards to nodes that host the entity type on first use', async () => {
  await using cluster = new TestCluster()
  const a = await cluster.start('a', { load: [counterFile] })
  const b = await cluster.start('b')
  const c = await cluster.start('c', { load: [counterFile] })
  await cluster.until(() => [a, b, c].every(({ cluster: own }) => own.mayAct && own.facts.memberCount === 3))
  const owners = (): string[] =>
    [...new Set(a.cluster.facts.shards().map(({ owner }) => a.cluster.facts.member(owner)!.name))].toSorted()
  expect(owners()).toEqual(['a', 'b', 'c'])
  a.node.entities(counter)
  await cluster.until(() => owners().join() === 'a,c')
  await cluster.advance(500)
  for (const key of keys) {
    // The path suffices for b, which has not loaded the type, and c, which has not registered it.
    for (const { node } of [a, b, c]) refAt(node.runtime.host, `counter/${key}`).tell('increment', 1)
    await cluster.advance(20)
    expect(await cluster.through(a.node.entity(counter, key).ask('value'))).toBe(3)
  }
  const awake = (node: typeof a): number =>
    keys.filter((key) => node.node.runtime.cellAt(`counter/${key}`) !== undefined).length
  expect([awake(b), awake(a) + awake(c), awake(c) > 0]).toEqual([0, keys.length, true])
})

test('delivers messages sent before the entity type is announced', async () => {
  await using cluster = new TestCluster({ shape: { latencyMs: 5, jitterMs: 20 } })
  await cluster.startAll(['a', 'b', 'c'], { load: [counterFile] })
  await cluster.until(() => cluster.running.every(({ cluster: own }) => own.mayAct))
  // Use a follower, whose announcement takes longer to commit.
  const { node } = cluster.node('b')
  const asked = keys.map((key) => node.entity(counter, key).ask('value'))
  expect(await cluster.through(Promise.all(asked))).toEqual(keys.map(() => 0))
})

test('fails with "entity-unhosted" until the shard owner loads the definition', async () => {
  await using cluster = new TestCluster()
  const a = await cluster.start('a')
  const laptop = await cluster.start('laptop', { load: [counterFile], kind: 'local' })
  await cluster.until(() => a.cluster.mayAct && laptop.cluster.mayAct)
  a.node.entityManager.defined('counter')
  await cluster.advance(50)
  const ref = laptop.node.entity(counter, 'ada')
  await expect(cluster.through(ref.ask('value'))).rejects.toMatchObject({ code: 'entity-unhosted' })
  await a.node.load(counterFile)
  expect(await cluster.through(ref.ask('value'))).toBe(0)
})
