// A copy that begins with an entity's last record still has its wake time.
import { expect, test } from 'vitest'
import { defineApp, defineEntity } from 'troupe'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'

test('timers ring on nodes that have only copied their sleeping entities', async () => {
  const rung = []
  const alarm = defineEntity('alarm', {
    state: (key) => ({ key, changes: 0 }),
    on: {
      set: (self) => void self.after(30_000, 'ring', null, { durable: true }),
      change: ({ state }) => ++state.changes,
      ring: ({ state }) => void rung.push(state.key),
    },
  })
  const apps = [defineApp({ name: 'alarms', entities: [{ definition: alarm, idleMs: 1_000 }] })]
  await using cluster = new TestCluster({ journal: 'disk' })
  const { node } = await cluster.start('a', { apps })
  const keys = Array.from({ length: 9 }, (_, index) => `k${index}`)
  for (const message of ['set', 'change', 'change'])
    await cluster.through(Promise.all(keys.map((key) => node.entity(alarm, key).ask(message))))
  await cluster.advance(3_000)
  await cluster.startAll(['b', 'c'], { apps })
  await cluster.advance(5_000)
  cluster.kill('a')
  await cluster.advance(30_000)
  expect(rung.toSorted()).toEqual(keys)
})
