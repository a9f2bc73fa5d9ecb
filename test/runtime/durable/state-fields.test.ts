// A state factory can gain fields without a new version.
import { expect, test } from 'vitest'
import { defineActor, defineEntity } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { MemoryJournal } from '../../../node/journal/memory-journal.ts'
import { ManualClock } from '../../../scenarios/testing/index.ts'

const change = (state) => {
  state.count++
  if ('views' in state) state.views++
  delete state.coupon
}
const kinds = {
  saved: {
    durable: 'state',
    on: { change: (self) => (change(self.state), self.save()), get: (self) => self.state },
  },
  snapshot: {
    events: { changed: change },
    snapshots: { every: 1 },
    on: { change: (self) => self.persist('changed'), get: (self) => self.state },
  },
}

test.each(Object.entries(kinds))(
  'a %s state takes new fields, and a removed field stays removed',
  async (kind, spec) => {
    const journal = new MemoryJournal(new ManualClock())
    const ask = async (initial: object, message: string) => {
      await using node = await startTestNode({ journal })
      const cart = defineActor('cart', { ...spec, state: () => ({ ...initial }) } as never)
      return await (node.entity(cart as never, 'a') as any).ask(message)
    }
    await ask({ count: 0, coupon: 5 }, 'change')
    expect(await ask({ count: 0, coupon: 5, views: 0 }, 'get')).toEqual({
      count: 1,
      views: kind === 'saved' ? 0 : 1,
    })
  },
)

test.for([
  { removed: undefined, entries: 'shipping' },
  { removed: ['welcome'], entries: 'shipping,spring' },
])('a dictionary never gets a deleted entry back: %j', async ({ removed, entries }) => {
  const dictionary = (from: object) => Object.assign(Object.create(null), from)
  await using node = await startTestNode()
  const { journal, codec } = node.runtime.host.durability
  // A record of 0.6.0 has no list of removed fields.
  const state = { version: 1, data: dictionary({ shipping: 1 }), removed }
  const { epoch } = await journal.recover('coupons/a', undefined, () => {})
  const body = codec.encode({ state }, 'store').slice()
  await new Promise((resolve) =>
    journal.append({ id: 'coupons/a', epoch, seq: 1, kind: 'whole', body, atMs: 0, tags: [] }, resolve),
  )
  journal.release('coupons/a', epoch)
  const coupons = defineEntity('coupons', {
    state: () => dictionary({ welcome: 1, shipping: 1, spring: 1 }),
    on: { list: (self) => Object.keys(self.state).join() },
  })
  expect(await node.entity(coupons, 'a').ask('list')).toBe(entries)
})

test('a dictionary that has lost no entry gains new ones', async () => {
  const journal = new MemoryJournal(new ManualClock())
  async function use(entries: object) {
    await using node = await startTestNode({ journal })
    const coupons = defineEntity('coupons', {
      state: () => Object.assign(Object.create(null), entries),
      on: { use: ({ state }) => (state.welcome++, { ...state }) },
    })
    return await node.entity(coupons, 'a').ask('use')
  }
  await use({ welcome: 0 })
  expect(await use({ welcome: 0, spring: 0 })).toEqual({ welcome: 2, spring: 0 })
})
