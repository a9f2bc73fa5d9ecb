// What a simulated app gets in place of real time, randomness and HTTP.
import { createHash, getRandomValues, randomBytes, randomInt, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import https from 'node:https'
import net from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import OpenAI from 'openai'
import { pino } from 'pino'
import { Stripe } from 'stripe'
import { afterAll, afterEach, expect, test } from 'vitest'
import { defineApp, defineEntity, defineWorkflow } from 'troupe'
import { simulateApp } from 'troupe/testing'

// Every address in this file is that of this server, which must never be reached.
let connections = 0
const server = net.createServer((socket) => void (connections++, socket.destroy())).listen(0, '127.0.0.1')
await once(server, 'listening')
const { port } = server.address()
const origin = `https://127.0.0.1:${port}`
afterEach(() => assertUnreached())
afterAll(() => server.close())
const assertUnreached = () => expect(connections).toBe(0)

const calm = { seeds: 1, only: [], troubleMs: 1, workload() {} }

/** Runs the seed twice, as simulateApp does, and returns the result that both runs gave. */
async function inStep(run, respond = () => new Response()) {
  const job = defineWorkflow('job', (flow) => flow.step('work', run))
  const results = []
  await simulateApp(defineApp({ name: 'jobs', entities: [job] }), {
    ...calm,
    async setup({ node, service }) {
      service(origin, respond)
      await node.entity(job, 'one').ask('start')
    },
    async check({ node }) {
      const { fault, result } = await node.entity(job, 'one').ask('status')
      expect(fault).toBeUndefined()
      results.push(result)
    },
  })
  expect(results[1]).toEqual(results[0])
  return results[0]
}

test('dates, timers, random values and digests come from the simulation', async () => {
  const result = await inStep(async () => {
    const startMs = Date.now()
    let ticks = 0
    const interval = setInterval(() => ticks++, 300)
    clearTimeout(+setTimeout(() => (ticks += 100), 10))
    await delay(1_000)
    clearInterval(interval)
    await new Promise((resolve) => setImmediate(resolve))
    await once(AbortSignal.timeout(2_000), 'abort')
    return {
      ticks,
      seconds: Math.round((Date.now() - startMs) / 1_000),
      day: new Date().toISOString().slice(0, 10),
      ids: [randomUUID(), crypto.randomUUID()],
      drawn: [
        Math.random(),
        randomInt(5, 1e9),
        randomBytes(8).toString('hex'),
        ...getRandomValues(new Uint32Array(2)),
      ],
      digest: Buffer.from(await crypto.subtle.digest('SHA-256', Buffer.from('tea'))).toString('hex'),
    }
  })
  const digest = createHash('sha256').update('tea').digest('hex')
  expect(result).toMatchObject({ ticks: 3, seconds: 3, day: '2026-01-01', digest })
  expect(result.ids[0]).toMatch(/^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/)
  expect(result.ids[0]).not.toBe(result.ids[1])
})

test('SDKs and a logger that were made before the simulation reach its services', async () => {
  const stripe = new Stripe('sk_test_1', { host: '127.0.0.1', port })
  const openai = new OpenAI({ apiKey: 'test', baseURL: origin })
  const log = pino()
  const result = await inStep(
    async () => {
      log.info('charging')
      const { sent, key } = await stripe.paymentIntents.create({ amount: 900, currency: 'eur' })
      const stream = await openai.chat.completions.create({ model: 'small', messages: [], stream: true })
      const stalled = https.get(`${origin}/stall`, { timeout: 500 })
      await once(stalled, 'timeout')
      const [{ code }] = await once(stalled.destroy(), 'error')
      return { sent, key, code, chunks: await Array.fromAsync(stream) }
    },
    async (request) => {
      const sent = await request.text()
      if (request.url.endsWith('/stall')) await delay(5_000)
      if (!request.url.includes('/chat/'))
        return Response.json({ sent, key: request.headers.get('idempotency-key') })
      if (request.headers.get('x-stainless-retry-count') === '0') return new Response('', { status: 503 })
      return new Response(`data: ${sent}\n\ndata: [DONE]\n\n`)
    },
  )
  expect(result).toMatchObject({
    sent: 'amount=900&currency=eur',
    code: 'ECONNRESET',
    chunks: [{ model: 'small' }],
  })
})

test('replayed code and raw connections are refused, with what to use instead', async () => {
  const { connect } = net
  const calls = [() => Date.now(), () => randomUUID(), () => delay(1)]
  const job = defineWorkflow('job', (_, index) => calls[index]())
  const stamp = defineEntity('stamp', {
    state: () => ({ atMs: 0 }),
    events: { stamped: () => ({ atMs: Date.now() }) },
    on: { stamp: (self) => self.persist('stamped'), dial: () => void connect(port, '127.0.0.1') },
  })
  const report = await simulateApp(defineApp({ name: 'jobs', entities: [job, stamp] }), {
    ...calm,
    setup: ({ node }) =>
      Promise.allSettled([
        ...calls.map((_, index) => node.entity(job, `${index}`).ask('start', index)),
        ...['stamp', 'dial'].map((name) => node.entity(stamp, name).ask(name)),
      ]),
  }).catch(String)
  for (const text of ['flow.now()', 'flow.uuid()', 'flow.sleep()', 'An event function', 'Socket.connect'])
    expect(report).toContain(text)
})
