// A subscription app with ordinary libraries, and its test. Each variation plants one bug.
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import OpenAI from 'openai'
import { pino } from 'pino'
import { Stripe } from 'stripe'
import { defineApp, defineEntity, defineWorkflow } from 'troupe'
import type { App, Flow } from 'troupe'
import type { SimulateAppOptions } from 'troupe/testing'

const dayMs = 86_400_000
const monthMs = 30 * dayMs
const secret = 'whsec_test'

export interface Variation {
  /** Of a loopback server that stands for both providers, and that no request should reach. */
  readonly port: number
  readonly customers: number
  readonly months: number
  readonly bug?: 'keyless charge' | 'volatile timer'
}

export function subscriptionApp({ port, bug }: Variation): App {
  const stripe = new Stripe('sk_test_1', { host: '127.0.0.1', port })
  const openai = new OpenAI({ apiKey: 'test', baseURL: `https://127.0.0.1:${port}` })
  const log = pino({}, { write: () => undefined })
  const retry = { attemptsMax: 20 }

  const invoice = defineWorkflow('invoice', async (flow: Flow<{ paid: undefined }>) => {
    await flow.step(
      'charge',
      async ({ idempotencyKey }) => {
        log.info({ trace: randomUUID() }, 'charging')
        const charge = { amount: 900, currency: 'eur', description: flow.id }
        await stripe.paymentIntents.create(charge, bug === 'keyless charge' ? undefined : { idempotencyKey })
      },
      { retry },
    )
    await flow.waitFor('paid', { timeoutMs: dayMs })
    const write = async (): Promise<string> =>
      (await openai.chat.completions.create({ model: 'small', messages: [] })).id
    return await flow.step('thank', write, { retry })
  })

  const subscription = defineEntity('subscription', {
    state: (key: string) => ({ key, billed: [] as string[] }),
    on: {
      renew(self): void {
        const { key, billed } = self.state
        const number = billed.push(new Date().toISOString())
        self.entity(invoice, `${key}-${number}`).tell('start', undefined, { reliable: true })
        // A volatile timer of a whole month is refused at once, which would make the bug too easy to find.
        if (bug === 'volatile timer') self.after(24 * dayMs, 'renew', undefined, { durable: false })
        else self.after(monthMs, 'renew', undefined, { durable: true })
      },
    },
  })

  return defineApp({
    name: 'billing',
    entities: [subscription, invoice],
    access: {
      subscription: { role: 'user', messages: ['renew'] },
      invoice: { role: 'user', messages: ['status'] },
    },
    routes(http, { node }) {
      http.post('/stripe', { config: { role: 'public' } }, async ({ body, headers }) => {
        const { id } = stripe.webhooks.constructEvent(
          String(body),
          String(headers['stripe-signature']),
          secret,
        )
        const run = node.entity(invoice, id)
        if ((await run.ask('status')).status !== 'completed') await run.ask('signal', { name: 'paid', id })
        return 'ok'
      })
    },
  })
}

/** The customers subscribe on different days, so every renewal has a due time of its own. */
export function billing({
  port,
  customers,
  months,
}: Variation): SimulateAppOptions<App, Map<string | null, string>> {
  const names = Array.from({ length: customers }, (_, index) => `user${index}`)
  return {
    setup({ service, request, sleep }) {
      const charges = new Map<string | null, string>()
      async function report(payload: string): Promise<void> {
        await sleep(100)
        const headers = { 'stripe-signature': Stripe.webhooks.generateTestHeaderString({ payload, secret }) }
        const response = await request('/stripe', { method: 'POST', headers, body: payload }).catch(
          () => undefined,
        )
        if (response?.ok !== true) await sleep(1_000).then(() => report(payload))
      }
      service(`https://127.0.0.1:${port}`, async (sent) => {
        const id = new URLSearchParams(await sent.text()).get('description')
        const key = sent.headers.get('idempotency-key')
        if (id !== null && !charges.has(key)) {
          charges.set(key, id)
          void report(JSON.stringify({ id }))
        }
        return Response.json({ id: 'done' })
      })
      return charges
    },
    async workload({ as, skip }) {
      for (const name of names) {
        await as(name)
          .untyped.entity('subscription', name)
          .ask('renew', undefined, { retry: { forMs: 120_000 } })
        await skip(dayMs)
      }
      await skip((months - 1) * monthMs)
    },
    async check({ as, state: charges }) {
      const invoices = names.flatMap((name) => Array.from({ length: months }, (_, n) => `${name}-${n + 1}`))
      assert.ok(charges.size <= invoices.length, 'An invoice was charged twice')
      assert.deepEqual([...charges.values()].toSorted(), invoices.toSorted(), 'An invoice was not charged')
      const statusOf = (key: string): Promise<unknown> =>
        as('clerk').untyped.entity('invoice', key).ask('status')
      for (const key of invoices) assert.partialDeepStrictEqual(await statusOf(key), { result: 'done' })
    },
  }
}
