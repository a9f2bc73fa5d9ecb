// The checkout, refunds, and who may do what.
import { defineApp, defineCommand, defineQueue, defineRead, defineWorkflow, Fault, param } from 'troupe'
import { z } from 'zod'
import { org, seat, seatLabels, seatPrice, wallet } from './entities.ts'
import { payment, cancelPayment, retention, webhook } from './payment.ts'

const waitingRoom = defineQueue('waiting-room', { concurrency: 8 })

/** Its key is `ORG/USER/ANYTHING`, with the user's id percent-encoded. */
export const checkout = defineWorkflow(
  'checkout',
  async (flow, labels: string[]) => {
    const price = seatPrice * labels.length
    const parts = [
      [wallet, flow.caller ?? 'admin'],
      ...seatKeys(flow.tenant, labels).map((key) => [seat, key] as const),
    ] as const
    const credit = await flow.transact(
      'hold',
      parts,
      async (purse, ...seats) => {
        for (const one of seats) await one.ask('hold', flow.id)
        return await purse.ask('spend', price)
      },
      {
        compensate: (spent, { transact }) =>
          transact(parts, async (purse, ...seats) => {
            for (const one of seats) await one.ask('release', flow.id)
            await purse.ask('deposit', spent)
          }),
      },
    )
    if (credit < price) await flow.child(payment, flow.id, price - credit, { compensate: cancelPayment })
    return { labels, credit, card: price - credit }
  },
  {
    ...retention,
    queue: waitingRoom,
    accepts: { start: seatLabels },
    view: ({ status, steps, fault }) => ({ status, step: steps.at(-1)?.name, problem: fault?.message }),
    index: ({ input }) => ({ seats: input }),
    indexVersion: 1,
  },
)

const refund = defineCommand({
  name: 'order refund',
  summary: 'Return the seats of your order for store credit.',
  role: 'member',
  parameters: { order: param.text('the key of the checkout') },
  async run({ order }, { node, caller, tenant }) {
    const { startedBy, result } = await node.entity(checkout, order).ask('details')
    if (startedBy !== caller.id || result === undefined)
      throw new Fault('order-unknown', 'You have no such completed order')
    const refs = seatKeys(tenant, result.labels).map((key) => node.entity(seat, key))
    return await node.transact([node.entity(wallet, caller.id), ...refs], async (purse, ...seats) => {
      for (const one of seats) await one.ask('release', order)
      return await purse.ask('deposit', result.credit + result.card)
    })
  },
})

const myOrgs = defineRead({
  name: 'org list',
  role: 'user',
  tenant: 'all',
  run: async (_, { query, caller }) =>
    (await query(org, { where: { members: { contains: caller.id } } })).rows.map(({ key }) => key),
})

/** For staff: each organization's sales, and a search for the holders of seats. They need `@duckdb/node-api`. */
const sales = defineRead({
  name: 'sales report',
  role: 'operate',
  tenant: 'all',
  run: (_, { sql }) => sql<{ org: string; seats: number; buyers: number }>`
    select _tenant as org, count(*) as seats, count(distinct holder) as buyers
    from seat where "order" <> '' group by org order by seats desc, org limit 100`,
})

const holders = defineRead({
  name: 'holder search',
  role: 'operate',
  tenant: 'all',
  input: z.object({ text: z.string().max(100) }),
  run: ({ text }, { sql }) => sql<{ holder: string; seat: string; credit: number }>`
    select s.holder, s._key as seat, coalesce(w.credit, 0) as credit
    from seat s left join wallet w on w._key = s.holder
    where s."order" <> '' and contains(fold(s.holder), fold(${text}))
    order by s.holder collate en, seat limit 25`,
})

const seatKeys = (tenant: string, labels: string[]): string[] => labels.map((label) => `${tenant}/${label}`)

export const app = defineApp({
  name: 'tickets',
  tenants: {
    entity: org,
    roles: { member: {}, owner: { includes: ['member'] } },
    roleOf: ({ members }, id) => (members[0] === id ? 'owner' : members.includes(id) ? 'member' : undefined),
  },
  entities: [org, seat, { definition: wallet, tenant: 'none' }, checkout, payment, waitingRoom],
  commands: [refund, webhook, myOrgs, sales, holders],
  web: { dir: new URL('./dist', import.meta.url) },
  access: {
    org: [
      {
        role: 'user',
        tenant: 'any',
        messages: ['found'],
        allows: ({ key }) => /^[a-z0-9-]{1,40}$/.test(key),
      },
      { role: 'member', watch: true, presence: true },
      { role: 'owner', messages: ['invite', 'remove'] },
    ],
    seat: { role: 'member', query: true },
    wallet: { role: 'user', watch: true, allows: ({ caller, key }) => key === caller.id },
    checkout: {
      role: 'member',
      messages: ['start', 'cancel', 'ended'],
      watch: true,
      query: ({ caller }) => ({ startedBy: caller.id }),
      allows: ({ caller, key }) => key.split('/')[1] === encodeURIComponent(caller.id),
    },
  },
})
