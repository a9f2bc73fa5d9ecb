// An app that uses every part of the app contract.
import { threadId } from 'node:worker_threads'
import { appSettings, defineActor, defineApp, defineCommand, Fault, param, topic } from 'troupe'
import { z } from 'zod'
import { anything } from './schemas.ts'
import type { AppCommandContext, AuditEvent } from 'troupe'

export const cart = defineActor('cart', {
  state: () => ({ items: [] as string[] }),
  events: { added: (state, item: string) => void state.items.push(item) },
  accepts: { echo: anything, count: anything, add: z.string() },
  on: {
    async add(self, item: string) {
      await self.persist('added', item)
      return self.state.items.length
    },
    items: (self) => [...self.state.items],
    echo: (_, value: unknown) => value,
    internal: () => 'operators only',
    async *count(_, to: number) {
      for (let n = 1; n <= to; n++) yield n
    },
  },
})

const clerk = defineActor('clerk', {
  state: () => 0,
  accepts: { measure: z.string().transform((text) => text.length) },
  on: {
    measure: (_, length: number) => length,
    announce: (self, offer: string) => topic('offers/all').publish(self, offer),
    settings: (self) => ({ ...appSettings(self, 'shop'), threadId }),
    next: (self) => ++self.state,
    block(_, ms: number) {
      const end = Date.now() + ms
      while (Date.now() < end);
      return 'done'
    },
  },
})

export interface ShopState {
  readonly audited: AuditEvent[]
  readonly revoked: Set<string>
  openStreams: number
}

export const app = defineApp({
  name: 'shop',
  entities: [cart],
  singletons: { 'shop/manager': clerk },
  perNode: { 'shop/clerk': clerk },
  config: {
    currency: param.optionOr(param.text('currency'), 'EUR'),
    itemsMax: param.optionOr(param.count('items per cart', { min: 1, max: 99 }), 10),
  },
  roles: { customer: { summary: 'fills carts' } },
  start: (): ShopState => ({ audited: [], revoked: new Set(), openStreams: 0 }),
  audit: (event, { state }) => state.audited.push(event),
  // The token `as-ROLE` is a user with that role.
  auth: ({ state }) => ({
    authenticate: (token) =>
      token.startsWith('as-') && !state.revoked.has(token)
        ? { id: token, roles: [token.slice(3)], kind: 'user' }
        : undefined,
  }),
  commands: [
    defineCommand({
      name: 'cart add',
      summary: 'Add an item.',
      role: 'customer',
      parameters: {
        id: param.text('cart'),
        item: param.text('item'),
        pin: param.option(param.secret('PIN')),
      },
      http: { method: 'POST', path: '/carts/:id/items', status: 201 },
      run: async ({ id, item }, { node, caller, idempotencyKey }) => ({
        count: await node.entity(cart, id).ask('add', item, { idempotencyKey }),
        by: caller.id,
      }),
    }),
    defineCommand({
      name: 'cart show',
      summary: 'List the items.',
      role: 'user',
      parameters: {
        id: param.text('cart'),
        limit: param.optionOr(param.count('items', { min: 1, max: 999 }), 999),
      },
      http: { method: 'GET', path: '/carts/:id' },
      async run({ id, limit }, { node }) {
        const items = await node.entity(cart, id).ask('items')
        if (items.length === 0)
          throw new Fault('cart-unknown', 'There is no such cart', { hint: 'Add an item.' })
        return items.slice(0, limit).map((item, position) => ({ position, item }))
      },
    }),
    defineCommand({
      name: 'shop list read',
      summary: 'Read a shopping list.',
      role: 'public',
      parameters: {
        list: param.content('list'),
        options: param.option(param.json('options', z.object({ upper: z.boolean() }))),
      },
      run: ({ list, options }) => (options?.upper === true ? list.text().toUpperCase() : list.text()),
      exitCode: (text) => (text === '' ? 1 : 0),
    }),
    defineCommand({
      name: 'shop count',
      summary: 'Count.',
      role: 'view',
      parameters: {
        to: param.count('last number', { min: 0, max: 1e9 }),
        fail: param.flag('fail at the end'),
      },
      async *run({ to, fail }, { app }: AppCommandContext<unknown, ShopState>) {
        app.state.openStreams++
        try {
          for (let n = 1; n <= to; n++) yield { n }
          if (fail) throw new Fault('count-refused', 'Cannot count', { hint: 'Omit --fail.' })
        } finally {
          app.state.openStreams--
        }
      },
      render: ({ n }) => `#${n}`,
    }),
  ],
  routes(http, { config }) {
    http.get('/shop/open', { config: { role: 'public' } }, ({ caller }) => ({
      currency: config.currency,
      caller: caller.id,
    }))
    http.get('/shop/office', () => ({ isOpen: true }))
  },
  sockets: { '/shop/socket': { role: 'customer', open: (socket, { caller }) => socket.send(caller.id) } },
  expose: [
    {
      path: 'cart/*',
      messages: ['add', 'items', 'echo', 'count'],
      role: 'customer',
      allows: (_, path) => path !== 'cart/vip',
    },
  ],
  topics: [{ topic: 'offers/*', role: 'customer' }],
  metrics: ({ state }) => [
    { name: 'shop_streams', help: 'Open streams.', type: 'gauge', values: [{ value: state.openStreams }] },
  ],
  pages: [{ id: 'shop', title: 'Shop', role: 'customer' }],
})
