// An app that exposes some messages of an entity and a workflow, with schemas.
import { defineApp, defineEntity, defineWorkflow } from 'troupe'
import { z } from 'zod'

const item = z.object({
  article: z.string(),
  get parts() {
    return z.array(item).optional()
  },
})
const cart = defineEntity('cart', {
  state: () => ({ count: 0 }),
  accepts: { add: item },
  on: {
    add: ({ state }, _: z.infer<typeof item>) => ++state.count,
    count: ({ state }) => state.count,
    hidden: () => 0,
  },
})
const order = defineWorkflow('order', (_, { total }: { total: number }) => Promise.resolve(total), {
  accepts: { start: z.object({ total: z.number() }) },
})

export const app = defineApp({
  name: 'shop',
  entities: [cart, order],
  access: {
    cart: { role: 'public', messages: ['add', 'count'] },
    order: { role: 'user', messages: ['start'], signals: ['paid'] },
  },
})
