// A handler's change of the state is stored or refused, and never lost.
import { inspect } from 'node:util'
import { describe, expect, test } from 'vitest'
import { defineEntity } from 'troupe'
import { startTestNode } from 'troupe/testing'

const edits = {
  field: (self) => self.state.total++,
  item: (self) => self.state.cards.at(-2).votes++,
  push: (self) => self.state.cards.push({ votes: 1 }),
  sort: (self) => self.state.cards.reverse(),
  map: (self) => self.state.names.set('a', 'b'),
  date: (self) => self.state.at.setTime(5),
  replace: (self) => (self.state = { ...self.state }),
  beforeEvent: (self) => (self.state.total++, self.persist('filled', 1)),
  afterEvent: (self) => {
    const { state } = self
    self.persist('filled', 1)
    state.total++
  },
}
const board = defineEntity('board', {
  state: () => ({ total: 0, cards: [] as any[], names: new Map(), at: new Date(0) }),
  events: {
    filled(state, count: number) {
      for (let id = 0; id < count; id++) state.cards.push({ id, votes: 0 })
    },
  },
  on: {
    ...edits,
    fill: (self, count: number) => (self.state.total, self.persist('filled', count), self.state.cards.length),
    throwing(self) {
      edits.field(self)
      throw new Error('after a change')
    },
    clone: ({ state }) => structuredClone(state),
  },
})

describe.each([3, 3_000])('with events and %i items', (count) => {
  test('a direct change fails and is undone', async () => {
    await using node = await startTestNode({ strict: false })
    const ref: any = node.entity(board, 'one')
    expect(await ref.ask('fill', count)).toBe(count)
    const before = await ref.ask('clone')
    for (const name of [...Object.keys(edits), 'throwing']) {
      const code = name === 'throwing' ? 'handler-failed' : 'event-failed'
      await expect(ref.ask(name), name).rejects.toMatchObject({ code })
      expect(await ref.ask('clone'), name).toEqual(before)
    }
  })
})

const initial = () => ({ count: 0, place: { shelf: 1 }, sizes: [0, 0], since: new Date(0) })
const stock = defineEntity('stock', {
  state: initial,
  index: ({ count }) => ({ count }),
  started: ({ state }) => void (state.count = state.count + 0),
  on: {
    field: ({ state }) => void (state.count = 0),
    nested: ({ state }) => void (state.place.shelf = 1),
    item: ({ state }) => void (state.sizes[1] = 0),
    whole: (self) => void (self.state = initial()),
    again: (self) => void (self.forget(), (self.state.count = 0)),
    close: (self) => self.forget(),
    refused({ state }) {
      state.count = 0
      throw new Error('refused')
    },
    read: ({ state }) => state,
    show: ({ state }) => [inspect(state), structuredClone(state), JSON.stringify(state)],
    pass: (self) => (self.entity(stock, 'other') as any).ask('echo', self.state),
    echo: (_, value: unknown) => value,
  },
})

test('an entity with nothing stored is stored by an assignment, and not by a read', async () => {
  await using node = await startTestNode()
  const ask = (name: string, key = name) => (node.entity(stock, key) as any).ask(name)
  for (const name of ['field', 'nested', 'item', 'whole', 'again']) await ask(name)
  await ask('field', 'closed').then(() => ask('close', 'closed'))
  await expect(ask('refused')).rejects.toMatchObject({ code: 'handler-failed' })
  expect([await ask('read'), await ask('pass')]).toEqual([initial(), initial()])
  expect(await ask('show')).toEqual([inspect(initial()), initial(), JSON.stringify(initial())])
  await node.transact(
    [node.entity(stock, 'paid'), node.entity(stock, 'seen')],
    async (paid: any, seen: any) => {
      await paid.ask('field')
      await seen.ask('read')
    },
  )
  const { rows } = await node.query(stock, {})
  expect(rows.map(({ key }) => key)).toEqual(['again', 'field', 'item', 'nested', 'paid', 'whole'])
})
