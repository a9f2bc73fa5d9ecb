// Schemas against their handlers and clients, and entities that return each other's replies.
import { defineApp, defineEntity } from 'troupe'
import { connect, fetchClient } from 'troupe/client'
import { expectTypeOf } from 'vitest'
import { z } from 'zod'

const cart = defineEntity('cart', {
  state: () => ({ cents: 0 }),
  accepts: { pay: z.string().transform(Number) },
  on: {
    pay: ({ state }, cents: number) => (state.cents += cents),
    owner: (self) => self.entity(user, 'ada').ask('name'),
  },
})
const user = defineEntity('user', {
  state: () => ({ name: '' }),
  accepts: { rename: z.object({}) },
  on: {
    name: ({ state }) => state.name,
    rename: ({ state }, { name }: { name: string }) => (state.name = name),
    tip: (self) => self.entity(cart, 'a').ask('pay', 1),
  },
})

const checked = defineApp({ name: 'a', compatibility: '0.6', entities: [{ definition: cart }] })
const earlier = defineApp({ name: 'a', compatibility: '0.5', entities: [cart, user] })
// @ts-expect-error the schema of user.rename lacks the name
defineApp({ name: 'a', compatibility: '0.6', entities: [cart, user] })
defineEntity('typo', {
  // @ts-expect-error there is no such message
  accepts: { pay: z.string(), pya: z.string() },
  on: { pay: (_, text: string) => text },
})

expectTypeOf(await connect<typeof checked>().entity('cart', 'a').ask('pay', '5')).toBeNumber()
expectTypeOf(await connect<typeof earlier>().entity('cart', 'a').ask('pay', 5)).toBeNumber()
expectTypeOf(await fetchClient<typeof checked>('').entity('cart', 'a').ask('owner')).toBeString()
// @ts-expect-error the schema takes text
await connect<typeof checked>().entity('cart', 'a').ask('pay', 5)
