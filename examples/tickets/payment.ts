// Charges a card. The provider reports the result later, through a signed webhook.
import { createHmac, timingSafeEqual } from 'node:crypto'
import { defineCommand, defineWorkflow, Fault, param } from 'troupe'
import type { Flow, StepContext } from 'troupe'

export const providerUrl = process.env['PAYMENT_URL'] ?? 'http://127.0.0.1:7411'
const secret = process.env['PAYMENT_SECRET'] ?? 'only for the mock provider'
export const retention = process.env['RETAIN_MS'] ? { retainMs: Number(process.env['RETAIN_MS']) } : {}

export const sign = (event: string): string => createHmac('sha256', secret).update(event).digest('hex')

async function post(path: string, body: object, { idempotencyKey }: StepContext): Promise<void> {
  const headers = { 'idempotency-key': idempotencyKey }
  const response = await fetch(providerUrl + path, { method: 'POST', headers, body: JSON.stringify(body) })
  if (!response.ok) throw new Error(`The payment provider answered ${response.status}`)
}

/** Refunds what was charged under this reference, and makes the provider refuse a charge that is still on its way. */
export const cancelPayment = (reference: string, step: StepContext): Promise<void> =>
  post('/cancellations', { reference }, step)

export const payment = defineWorkflow(
  'payment',
  async (flow: Flow<{ paid: undefined; declined: undefined }>, amount: number) => {
    // The compensation comes first, so that it also covers a charge whose reply never arrives.
    const reference = await flow.step('open', (step) => step.idempotencyKey, { compensate: cancelPayment })
    await flow.step('charge', (step) => post('/charges', { reference, amount, order: flow.id }, step), {
      retry: { attemptsMax: 6 },
      needsCompensation: false,
    })
    const { name } = await flow.waitForAny(['paid', 'declined'], { timeoutMs: 900_000 })
    if (name === 'declined') throw new Fault('card-declined', 'The card was declined')
    return reference
  },
  retention,
)

export const webhook = defineCommand({
  name: 'payment report',
  summary: "Receive the provider's result for a charge.",
  role: 'public',
  tenant: 'all', // the signature shows that the provider has named the order
  http: { method: 'POST', path: '/payment/report' },
  parameters: { event: param.text('the event, as JSON'), signature: param.text('its HMAC') },
  async run({ event, signature }, { node }) {
    const [given, expected] = [Buffer.from(signature), Buffer.from(sign(event))]
    if (given.length !== expected.length || !timingSafeEqual(given, expected))
      throw new Fault('signature-invalid', 'The signature does not match')
    const { id, order, name } = JSON.parse(event) as { id: string; order: string; name: 'paid' | 'declined' }
    await node
      .entity(payment, order)
      .ask('signal', { name, id })
      .catch((error: unknown) => {
        // The provider also reports on payments that have been cancelled meanwhile.
        if (!Fault.is(error) || error.code !== 'workflow-ended') throw error
      })
  },
})
