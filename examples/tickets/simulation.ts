// Five users of two organizations place 50 orders, and cancel or return some. The seats and the money must add up.
import assert from 'node:assert/strict'
import { Fault } from 'troupe'
import { checkout } from './app.ts'
import { seat, seatPrice, wallet } from './entities.ts'
import { MockProvider } from './mock-provider.ts'
import { providerUrl } from './payment.ts'
import type { SimulateAppOptions } from 'troupe/testing'
import type { app } from './app.ts'

const orgs = { ada: 'opera', bob: 'opera', cyd: 'opera', dan: 'circus', eve: 'circus' }
const patiently = { retry: { forMs: 120_000 } }
const sum = (amounts: Iterable<number>): number => [...amounts].reduce((a, b) => a + b, 0)

function expected(error: unknown): undefined {
  if (!Fault.is(error) || !/^(seat-taken|card-declined|workflow-cancelled)$/.test(error.code)) throw error
}

export const shopping: SimulateAppOptions<typeof app, { provider: MockProvider; tickets: string[] }> = {
  async setup({ as, request, service, sleep }) {
    async function deliver(report: object): Promise<void> {
      const headers = { 'content-type': 'application/json' }
      const response = await request('/api/v1/payment/report', {
        method: 'POST',
        headers,
        body: JSON.stringify(report),
      })
      assert.ok(response.ok, await response.text())
    }
    const provider = new MockProvider({ sleep, deliver })
    service(providerUrl, (charge) => provider.respond(charge))
    await as('ada').entity('org', 'opera').ask('found')
    await as('dan').entity('org', 'circus').ask('found')
    for (const [user, org] of Object.entries({ ...orgs, fay: 'opera' }))
      await as(org === 'opera' ? 'ada' : 'dan')
        .entity('org', org)
        .ask('invite', user)
    return { provider, tickets: [] }
  },

  async workload({ as, random, sleep, state }) {
    as('bob').watchQuery('seat', { tenant: 'opera' })
    as('fay').entity('org', 'opera').watch()
    const buy = async (user: string, org: string, number: number): Promise<void> => {
      await sleep(random.integer(12_000))
      const [row, first] = ['ABCD'[random.integer(4)], random.integer(9)]
      const labels = [`${row}${first}`, `${row}${first + 1}`].slice(random.integer(2))
      const key = `${org}/${user}/${number}`
      const order = as(user).entity('checkout', key)
      if (number === 0) [order, as(user).entity('wallet', user)].forEach((entity) => entity.watch())
      await order.ask('start', labels, patiently)
      if (random.integer(5) === 0)
        await sleep(random.integer(1_500)).then(() => order.ask('cancel', 'changed my mind', patiently))
      if ((await order.result().catch(expected)) === undefined) return
      if (random.integer(3) === 0)
        await as(user).call(
          'order refund',
          { tenant: org, order: key },
          { idempotencyKey: key, ...patiently },
        )
      else state.tickets.push(...labels.map((label) => `${org}/${label} ${user}`))
    }
    await Promise.all(
      Object.entries(orgs).flatMap(([user, org]) => Array.from({ length: 10 }, (_, n) => buy(user, org, n))),
    )
    await as('ada').entity('org', 'opera').ask('remove', 'fay', patiently)
    await Promise.all(state.provider.reports)
  },

  async check({ as, node, state: { provider, tickets } }) {
    const taken = (await node.query(seat)).rows
    assert.deepEqual(taken.map(({ key, fields }) => `${key} ${fields.holder}`).toSorted(), tickets.toSorted())
    const credit = sum((await node.query(wallet)).rows.map(({ fields }) => fields.credit))
    assert.equal(
      sum(provider.collected.values()),
      tickets.length * seatPrice + credit,
      'The money does not add up',
    )
    assert.equal((await node.query(checkout)).rows.length, 50)
    const { rows } = await as('eve').query('seat', { tenant: 'circus' })
    assert.ok(
      rows.every(({ key }) => key.startsWith('circus/')),
      'A tenant sees another',
    )
    await assert.rejects(as('eve').query('seat', { tenant: 'opera' }), { code: 'access-denied' })
  },
}
