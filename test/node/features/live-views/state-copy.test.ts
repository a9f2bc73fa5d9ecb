import { expect, test } from 'vitest'
import { isolatedView } from '../../../../node/features/live-views/state-copy.ts'
import { lazyCopy } from '../../../../node/features/live-views/lazy-copy.ts'

const initial = () => ({ list: [3, 1, 2], players: { ada: {}, bo: {} }, seen: new Set(), hands: new Map() })

test.each<[string, (state: any, viewer: string) => unknown]>([
  ['sorts', (state) => state.list.reverse()],
  ['assigns', (state, viewer) => Object.assign(state.players[viewer], { hand: viewer }) && state.players],
  ['deletes', (state, viewer) => delete state.players[viewer] && state.players],
  ['adds to a set', (state, viewer) => state.seen.add(viewer)],
  ['sets in a map', (state, viewer) => state.hands.set(viewer, 1)],
  ['only reads', (state) => state],
])('a view that %s affects neither the state nor other viewers', (_, view) => {
  const state = initial()
  const valueFor = isolatedView(view, state)
  for (const viewer of ['ada', 'bo', 'ada']) expect(valueFor(viewer)).toEqual(view(initial(), viewer))
  expect(state).toEqual(initial())
})

test.each([{ isDone: false }, 1])(
  'looking up each of many items like %o does not scan them again',
  (item) => {
    let scans = 0
    const order = Array.from({ length: 1_000 }, (_, index) => `t${index}`)
    const tasks = new Proxy(Object.fromEntries(order.map((id) => [id, item])), {
      ownKeys: (target) => (scans++, Reflect.ownKeys(target)),
    })
    const state = { order, tasks }
    for (let version = 0; version < 3; version++) {
      const copy = lazyCopy(state, { isFrozen: true })
      expect(copy.order.map((id) => copy.tasks[id])).toEqual(order.map(() => item))
    }
    expect(scans).toBeLessThan(20)
  },
)
