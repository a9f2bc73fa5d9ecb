import { expect, test } from 'vitest'
import { defineApp, defineEntity } from 'troupe'
import { handoffStopMsMax } from '../../../../node/hosting/shard-handoff/timings.ts'
import { writerOf } from '../../../../runtime/cluster/state/replicas/replica-set.ts'
import { pause } from '../../../../runtime/time/pause.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'

const meter = defineEntity('meter', {
  state: () => ({ count: 0 }),
  on: { count: ({ state }) => void state.count++, where: (self) => [self.node.name, self.state.count] },
})

test('an entity that is written to all the time leaves a draining node with a slow disk', async () => {
  await using cluster = new TestCluster({ journal: 'disk' })
  await cluster.startAll(['a', 'b', 'c'], { apps: [defineApp({ name: 'meters', entities: [meter] })] })
  await cluster.advance(3_000)
  const ref = cluster.node('a').node.entity(meter, 'one')
  const [owner] = await cluster.through(ref.ask('where'))
  const slow = cluster.node(owner).cluster
  cluster.diskOf(owner).hook = ({ op, path }) =>
    op === 'sync' && path.includes('journal')
      ? { delay: pause(cluster.clock, 2 * handoffStopMsMax) }
      : undefined
  let sent = 0
  async function writeFor(ms: number) {
    for (let left = ms; left > 0; left -= 50, sent++, await cluster.advance(50)) ref.tell('count')
  }
  await writeFor(1_000)
  const drained = slow.drain(slow.member)
  await writeFor(20_000)
  expect(writerOf(slow.facts.shardOf(ref.path))).not.toBe(slow.member)
  cluster.diskOf(owner).hook = undefined
  await cluster.through(drained)
  expect((await cluster.through(ref.ask('where')))[1]).toBe(sent)
})
