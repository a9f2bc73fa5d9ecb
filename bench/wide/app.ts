// The app of the suite `wide`: boards whose state grows, and orders to query.
import { defineApp, defineCommand, defineEntity, defineRead, param } from 'troupe'
import type { App } from 'troupe'

export interface Order {
  customer: string
  status: string
  total: number
  placed: number
}

export function orderOf(at: number): Order {
  return {
    customer: `c${at % 1_000}`,
    status: ['open', 'paid', 'sent', 'done'][(at * 7) % 4] ?? '',
    total: (at * 7_919) % 100_000,
    placed: at,
  }
}

const cardOf = (id: number): { id: number; title: string; votes: number } => ({
  id,
  title: `Card number ${id} of this board`,
  votes: 0,
})

const board = defineEntity('board', {
  state: () => ({
    list: [] as ReturnType<typeof cardOf>[],
    text: '',
    byName: new Map<string, ReturnType<typeof cardOf>>(),
  }),
  view: ({ list }) => list.slice(-20),
  on: {
    list: ({ state }, count: number) =>
      void (state.list = Array.from({ length: count }, (_, id) => cardOf(id))),
    map: ({ state }, count: number) =>
      void (state.byName = new Map(Array.from({ length: count }, (_, id) => [`c${id}`, cardOf(id)]))),
    text: ({ state }, count: number) =>
      void (state.text = 'Fifty characters of a text that nobody has tuned. '.repeat(count)),
    change({ state }, turn: number) {
      const card = state.list.at(-1 - (turn % 20)) ?? state.byName.get(`c${turn % 20}`)
      if (card === undefined) state.text += '!'
      else card.votes++
    },
  },
})

const order = defineEntity('order', {
  state: () => orderOf(0),
  index: (state) => state,
  indexVersion: 1,
  on: { raise: ({ state }) => ++state.total },
})

export const app: App = defineApp({
  name: 'wide',
  entities: [board, order],
  commands: [
    defineCommand({
      name: 'pair',
      summary: 'Change two boards in a transaction.',
      role: 'user',
      parameters: { key: param.text('the second board') },
      run: ({ key }, { node }) =>
        node.transact([node.entity(board, 'first'), node.entity(board, key)], async (...both) => {
          for (const one of both) await one.ask('change', 0)
        }),
    }),
    defineRead({
      name: 'first card',
      role: 'user',
      run: async (_, { get }) => (await get(board, 'watched'))?.list[0],
    }),
    defineRead({
      name: 'best customers',
      role: 'user',
      run: (_, { sql }) => sql`select customer, sum(total) from "order" group by 1 order by 2 desc limit 10`,
    }),
  ],
})
