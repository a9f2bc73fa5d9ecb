// Two releases of an app with orders.
import { defineApp, defineEntity } from 'troupe'
import { z } from 'zod'

const orderWith = (defaults: object) =>
  defineEntity('order', {
    state: () => ({ total: 0, ...defaults }),
    accepts: { add: z.object({ amount: z.number().positive() }) },
    on: { add: ({ state }, { amount }: { amount: number }) => void (state.total += amount) },
  })

export const order = orderWith({})
export const app = defineApp({ name: 'orders', entities: [order] })
export const nextRelease = () =>
  defineApp({ name: 'orders', entities: [orderWith({ due: '2025-01-01T10:00:00+02:00' })] })
