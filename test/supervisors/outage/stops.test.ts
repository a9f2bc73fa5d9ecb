// The order in which roots and children stop.
import { beforeEach, expect, test, vi } from 'vitest'
import { defineActor } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { buffer, client, counter, database, load, relay, reset } from './actors.ts'

beforeEach(reset)

test.each([0, 1, 3])(
  'with %i threads, stopping hooks reach older roots through idle ones',
  async (threads) => {
    const node = await startTestNode({ threads, load })
    let next = await node.spawn(client, 'store')
    for (let count = 0; count < 5; count++) next = await node.spawn(relay, {}, next)
    for (const name of 'abc') await node.spawn(buffer, name, next)
    await node.stop()
    expect(database.log).toEqual(['+store', 'c', 'b', 'a'])
  },
)

test('idle roots take no call each', async () => {
  const node = await startTestNode({ threads: 2, load })
  for (let count = 0; count < 500; count++) await node.spawn(counter)
  const calls = vi.spyOn(node.coordinator, 'call')
  await node.stop()
  expect(calls.mock.calls.length).toBeLessThan(20)
})

test('all of 1,000 dynamic children clean up', async () => {
  await using node = await startTestNode()
  const { clock, events } = node.runtime.host
  const skipped = []
  events.follow(({ kind, detail }) => kind === 'log' && skipped.push(detail.details.skippedHooks))
  let cleaned = 0
  const child = defineActor('child', {
    stopping: () => new Promise((resolve) => clock.alarm(clock.now() + 110, () => resolve(void cleaned++))),
    on: {},
  })
  const parent = await node.spawn(defineActor('parent', { on: { add: (self) => void self.spawn(child) } }))
  for (let count = 0; count < 1_000; count++) await parent.ask('add')
  parent.stop()
  await node.advance(5_001)
  expect([cleaned, skipped]).toEqual([1_000, []])
})
