// An entity's hooks are independent of the request that activates it, and of other entities' hooks.
import { AsyncLocalStorage } from 'node:async_hooks'
import { expect, test } from 'vitest'
import { defineActor } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { MemoryJournal } from '../../../../node/journal/memory-journal.ts'
import { ManualClock } from '../../../../scenarios/testing/index.ts'

test.each([{}, { durable: 'state' }, { resources: { none: () => 1 } }])(
  'hooks see no values of the request (%o)',
  async (extra) => {
    await using node = await startTestNode({ journal: new MemoryJournal(new ManualClock()) })
    const request = new AsyncLocalStorage()
    const seen: unknown[] = []
    const note = () => queueMicrotask(() => seen.push(request.getStore()))
    const cart = defineActor('cart', {
      ...(extra as object),
      state: () => ({}),
      on: { ping: () => 1 },
      started: note,
      stopping: note,
    })
    await request.run('ada', () => node.entity(cart, 'a').ask('ping'))
    await request.run('ada', () => node.stop())
    expect(seen).toEqual([undefined, undefined])
  },
)

test('a node stops entities concurrently, while the actors that their hooks use keep running', async () => {
  const node = await startTestNode()
  const gate = Promise.withResolvers<void>()
  const flushed: string[] = []
  let begun = 0
  const on = { flush: (_, path: string) => void flushed.push(path) }
  const store = await node.spawn(defineActor('store', { on, stopping: () => void flushed.push('store') }))
  const cart = defineActor('cart', {
    on: { ping: () => 1 },
    async stopping(self) {
      if (++begun === 200) gate.resolve()
      await gate.promise
      await store.ask('flush', self.path)
    },
  })
  for (let key = 0; key < 200; key++) {
    await node.entity(cart, String(key)).ask('ping')
    await node.spawn(defineActor('other', { on: {} }))
  }
  await node.stop()
  expect([flushed.length, flushed.at(-1)]).toEqual([201, 'store'])
})
