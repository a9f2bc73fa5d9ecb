// The command `ask` reaches an entity once, also while its shard moves.
import { expect, test } from 'vitest'
import { defineApp, defineEntity, Fault } from 'troupe'
import { writerOf } from '../../../runtime/cluster/state/replicas/replica-set.ts'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'

let refusals = 0
const counter = defineEntity('counter', {
  state: () => ({ count: 0 }),
  on: {
    add: ({ state }) => ++state.count,
    refuse() {
      refusals++
      throw new Fault('actor-unknown', 'There is no such supplier', { hint: 'Name another.' })
    },
  },
})
const apps = [defineApp({ name: 'counters', entities: [counter] })]
const actors = Array.from({ length: 12 }, (_, key) => `counter/k${key}`)

async function open(cluster: TestCluster, names: string[]) {
  const nodes = (await cluster.startAll(names, { apps })).map(({ node }): any => node)
  await cluster.through(cluster.appsStarted())
  for (const node of nodes) await node.apps.describe('ask')
  return nodes
}

test('an owner that is outdated or unknown for several lookups is no missing entity', async () => {
  await using cluster = new TestCluster({ journal: 'disk' })
  const [node, ...others] = await open(cluster, ['a', 'b', 'c'])
  // The shards even out first.
  await cluster.advance(15_000)
  const { directory } = node.coordinator
  const awaken = directory.awaken.bind(directory)
  for (const actor of actors) {
    const former = others.find(({ cluster: { member, facts } }) => writerOf(facts.shardOf(actor)) !== member)
    const outdated = { top: actor, thread: -former.cluster.member, epoch: 0 }
    const answers = [outdated, outdated, undefined, outdated]
    directory.awaken = (path, waitMs, answer) =>
      answers.length > 0 ? answer(answers.shift()) : awaken(path, waitMs, answer)
    expect(await cluster.through(node.apps.call('ask', { actor, message: 'add' }))).toMatchObject({
      reply: 1,
    })
    expect(answers).toEqual([])
  }
})

test("a handler's own actor-unknown is an answer", async () => {
  await using cluster = new TestCluster({ journal: 'disk' })
  const [node] = await open(cluster, ['a', 'b'])
  refusals = 0
  for (const actor of actors)
    await expect(cluster.through(node.apps.call('ask', { actor, message: 'refuse' }))).rejects.toThrow(
      'supplier',
    )
  expect(refusals).toBe(actors.length)
})
