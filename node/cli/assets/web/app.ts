import { defineEntity, defineApp } from 'troupe'
import { z } from 'zod'

export interface Order {
  readonly id: number
  readonly item: string
  readonly by: string
  isDone: boolean
}

/** One per list. A handler's change is stored when it returns, and undone if it throws. */
export const list = defineEntity('list', {
  state: () => ({ orders: [] as Order[], lastId: 0 }),
  /** What a browser sees. The rest of the state stays on the server. */
  view: ({ orders }, viewer) => ({ orders, me: viewer.id }),
  /** Types do not check what arrives from the network; these schemas do. */
  accepts: {
    order: z.string().trim().min(1).max(200),
    mark: z.object({ id: z.int(), isDone: z.boolean() }),
  },
  on: {
    order({ state, metadata }, item: string) {
      state.orders.push({ id: ++state.lastId, item, by: metadata['caller'] ?? 'system', isDone: false })
    },
    mark({ state }, { id, isDone }: { id: number; isDone: boolean }) {
      for (const order of state.orders) if (order.id === id) order.isDone = isDone
    },
    clear({ state }) {
      state.orders = state.orders.filter(({ isDone }) => !isDone)
    },
    items: (self) => self.state.orders.map(({ item }) => item),
  },
})

export const app = defineApp({
  name: 'shop',
  entities: [list],
  roles: { shopper: { summary: 'shares the order lists' } },
  access: { list: { role: 'shopper', messages: ['order', 'mark', 'clear'], watch: true, presence: true } },
  web: { dir: new URL('./dist', import.meta.url) },
})
