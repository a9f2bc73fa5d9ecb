// Schemas against their handlers and clients, and entities that return each other's replies.
import { defineApp, defineCommand, defineEntity, defineRead, defineWorkflow, param } from 'troupe'
import { connect, fetchClient } from 'troupe/client'
import { useEntity, useRoom } from 'troupe/react'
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

const checked = defineApp({ name: 'a', entities: [{ definition: cart }] })
// @ts-expect-error the schema of user.rename lacks the name
defineApp({ name: 'a', entities: [cart, user] })
defineEntity('typo', {
  // @ts-expect-error there is no such message
  accepts: { pay: z.string(), pya: z.string() },
  on: { pay: (_, text: string) => text },
})

expectTypeOf(await connect<typeof checked>().entity('cart', 'a').ask('pay', '5')).toBeNumber()
expectTypeOf(await fetchClient<typeof checked>('').entity('cart', 'a').ask('owner')).toBeString()
// @ts-expect-error the schema takes text
await connect<typeof checked>().entity('cart', 'a').ask('pay', 5)

const accepts = { start: z.object({ cents: z.string().transform(Number) }), cancel: z.string() }
const fitting = defineWorkflow('fitting', async (_, { cents }: { cents: number }) => cents, { accepts })
const lacking = defineWorkflow('lacking', async (_, { to }: { cents: number; to: string }) => to, { accepts })
const ignoring = defineWorkflow('ignoring', async () => 1, { accepts })
const commands = [
  defineRead({
    name: 'due',
    role: 'user',
    input: z.object({ days: z.array(z.date()), any: z.json().optional() }),
    run: () => 1,
  }),
  defineCommand({
    name: 'plan',
    summary: 'Plan.',
    role: 'user',
    parameters: { day: param.json('the day', z.coerce.date()) },
    run: ({ day }) => day.getDay(),
  }),
]
const strict = defineApp({ name: 'a', entities: [fitting, ignoring], commands })
// @ts-expect-error the schema lacks "to"
defineApp({ name: 'a', entities: [fitting, lacking] })

const client = connect<typeof strict>()
await client.entity('fitting', 'a').ask('start', { cents: '5' })
await client.call('due', { days: [], any: { deep: [1] } })
await client.call('plan', { day: '2026-01-01' })
// @ts-expect-error the read would get text
client.watchRead('due', { days: [new Date()] })
// @ts-expect-error the same for a call
await client.call('due', { days: [new Date()] })
// @ts-expect-error the command would get text
await client.call('plan', { day: new Date() })

export function useKey(key: string | undefined): void {
  useEntity(client, 'fitting', key, { skip: key === undefined })
  useRoom(client, 'fitting', key, { skip: key === undefined })
  // @ts-expect-error only with skip
  useEntity(client, 'fitting', key)
}

const note = defineEntity('note', {
  state: () => ({ text: '' }),
  accepts: { write: z.string() },
  on: {
    write: ({ state }, text: string) => (state.text = text),
    append: ({ state }, text: string) => (state.text += text),
    clear: ({ state }, text: string = '') => (state.text = text),
  },
})
const bare = defineEntity('bare', { on: { echo: (_, text: string) => text } })
defineApp({
  name: 'a',
  entities: [note],
  access: { note: { role: 'user', messages: ['write', 'clear'], allows: ({ key }) => key.startsWith('a') } },
})
// @ts-expect-error append has no schema
defineApp({ name: 'a', entities: [note], access: { note: { role: 'user', messages: ['append'] } } })
defineApp({
  name: 'a',
  entities: [note, { definition: bare }],
  // @ts-expect-error echo has no schema
  access: { bare: [{ role: 'user', messages: ['echo'], allows: ({ key }) => key.startsWith('a') }] },
})
