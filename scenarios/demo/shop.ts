// The demo's workload: regional shops that take orders, with a slow mailer and a bug in the payment service.
import { setTimeout as sleep } from 'node:timers/promises'
import { defineActor, defineSupervisor, Fault } from 'troupe'

interface Order {
  readonly customer: string
  readonly item: string
  readonly amount: number
  readonly currency: string
}

const prices: Readonly<Record<string, number>> = { coffee: 12, grinder: 85, kettle: 49, mug: 9, scale: 32 }
const exchangeRates: Readonly<Record<string, number>> = { EUR: 1, USD: 0.92 }
const customers = 24

export const customer = defineActor('customer', {
  state: () => ({ orders: 0, spent: 0, lastItem: '' }),
  events: {
    ordered(state, { item, amount }: Order) {
      state.orders++
      state.spent += amount
      state.lastItem = item
    },
  },
  on: {
    record: (self, order: Order) => self.persist('ordered', order),
    summary: (self) => ({ ...self.state }),
  },
})

export const inventory = defineActor('inventory', {
  state: () => ({ total: 0, sold: {} as Record<string, number> }),
  events: {
    reserved(state, item: string) {
      state.total++
      state.sold[item] = (state.sold[item] ?? 0) + 1
    },
  },
  on: {
    total: (self) => self.state.total,
    reserve: (self, item: string) => self.persist('reserved', item),
  },
})

export const payments = defineActor('payments', {
  state: () => ({ charges: 0, euros: 0 }),
  child: { backoff: { minMs: 400, maxMs: 800 } },
  events: {
    charged(state, euros: number) {
      state.charges++
      state.euros += euros
    },
  },
  on: {
    totals: (self) => ({ ...self.state }),
    async charge(self, { amount, currency }: Order) {
      const rate = exchangeRates[currency]
      // The deliberate bug: an unexpected error restarts the actor, where a Fault would only refuse the order.
      if (rate === undefined) throw new RangeError(`no exchange rate for ${currency}`)
      await self.persist('charged', Math.round(amount * rate))
    },
  },
})

const catalog = defineActor('catalog', {
  state: () => ({ views: 0 }),
  on: { view: (self) => void self.state.views++ },
})

const mailer = defineActor('mailer', {
  state: () => ({ sent: 0 }),
  on: {
    async send(self, _mail: { to: string; subject: string }) {
      await sleep(150)
      self.state.sent++
    },
  },
})

const checkout = defineActor('checkout', {
  state: () => ({ completed: 0, failed: 0 }),
  on: {
    async order(self, order: Order) {
      try {
        await self.lookup(payments, 'payments').ask('charge', order)
        await self.lookup(inventory, 'inventory').ask('reserve', order.item)
      } catch (error) {
        if (!Fault.is(error)) throw error
        self.state.failed++
        return
      }
      self.state.completed++
      self.entity(customer, order.customer).tell('record', order)
      self
        .lookup(mailer, sibling(self.path, 'mailer'))
        .tell('send', { to: order.customer, subject: 'Your receipt' })
    },
  },
})

/** Generates the traffic. */
const visitors = defineActor('visitors', {
  state: () => ({ orders: 0, phase: 0, hasSwiss: false }),
  started(self) {
    self.state.phase = self.random() * 2 * Math.PI
    self.every(200, 'browse')
    self.every(900, 'buy')
    self.every(9_000 + Math.round(self.random() * 6_000), 'advertise')
  },
  on: {
    admitSwiss: (self, hasSwiss: boolean) => void (self.state.hasSwiss = hasSwiss),
    browse(self) {
      const views = 50 + 25 * Math.sin(self.now() / 5_000 + self.state.phase) + 15 * self.random()
      const pages = self.lookup(catalog, sibling(self.path, 'catalog'))
      for (let view = 0; view < views; view++) pages.tell('view')
    },
    buy(self) {
      const offers = Object.entries(prices)
      const [item, amount] = offers[Math.floor(self.random() * offers.length)] as [string, number]
      const isSwiss = self.state.hasSwiss && ++self.state.orders % 8 === 2
      const buyer = String(1_001 + Math.floor(self.random() * customers))
      self
        .lookup(checkout, sibling(self.path, 'checkout'))
        .tell('order', { customer: buyer, item, amount, currency: isSwiss ? 'CHF' : 'EUR' })
    },
    advertise(self) {
      for (let index = 0; index < customers; index++)
        self
          .lookup(mailer, sibling(self.path, 'mailer'))
          .tell('send', { to: String(1_001 + index), subject: 'New offers' })
    },
  },
})

export const departments = [catalog, mailer, checkout, visitors]

export const shop = defineSupervisor('shop', {
  children: departments.map((actor) => ({ name: actor.name, actor })),
})

function sibling(path: string, name: string): string {
  return path.replace(/[^/]+$/, name)
}
