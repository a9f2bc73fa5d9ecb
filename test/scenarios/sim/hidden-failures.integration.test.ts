// Failures that a skip or the app's error handling must not hide, and ordinary code that must not fail a seed.
import nodeCrypto from 'node:crypto'
import { once } from 'node:events'
import { mkdtempDisposableSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { gzipSync } from 'node:zlib'
import { pino, destination } from 'pino'
import { expect, test } from 'vitest'
import { defineApp, defineEntity } from 'troupe'
import { simulateApp } from 'troupe/testing'

const dayMs = 86_400_000
const origin = 'http://127.0.0.1:47551'
const calm = { seeds: 1, only: [], troubleMs: 1, workload() {} }

/** Runs `renew` from a durable timer on 2 January, during a skip to March. */
function simulateRenewal(renew, setup = (_) => {}) {
  const plan = defineEntity('plan', {
    state: () => ({}),
    on: { open: (self) => void self.after(dayMs, 'renew', undefined, { durable: true }), renew },
  })
  return simulateApp(defineApp({ name: 'plans', entities: [plan] }), {
    ...calm,
    async setup(simulation) {
      setup(simulation)
      await simulation.node.entity(plan, 'ada').ask('open')
    },
    workload: ({ skip }) => skip(60 * dayMs),
  })
}

test('a skip fails on a timer that is stuck only until a later date', async () => {
  await expect(
    simulateRenewal(() => {
      if (new Date().getUTCMonth() === 0) throw new Error('no previous month')
    }),
  ).rejects.toThrow(/Cannot skip past stuck work.*plan\/ada.*no previous month/)
})

test('a skip waits for the retry of a timer that fails briefly', async () => {
  const days = new Set()
  await simulateRenewal(() => {
    if (Date.now() < Date.parse('2026-01-02T00:00:05Z')) throw new Error('unavailable')
    days.add(new Date().toISOString().slice(0, 10))
  })
  expect([...days]).toEqual(['2026-01-02'])
})

test('mistakes that a service finds or makes fail the seed, although the app catches them', async () => {
  const outcomes = new Set()
  const paths = {
    '/strict': () => expect('eur').toBe('usd'),
    '/plain': () => ({}),
    '/down': () => Response.error(),
  }
  const report = await simulateRenewal(
    async () => {
      const calls = Object.keys(paths).map((path) => fetch(origin + path))
      for (const { status } of await Promise.allSettled(calls)) outcomes.add(status)
    },
    ({ service }) => {
      service(origin, ({ url }) => paths[new URL(url).pathname]())
      expect(() => service(`${origin}/v2`, () => new Response())).toThrow('already answers every path')
    },
  ).catch(String)
  expect(report).toContain('/strict failed an assertion')
  expect(report).toContain('/plain did not return a Response')
  expect([...outcomes]).toEqual(['rejected'])
})

test('a handler may fetch a data URL and log to an open file', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-log-'))
  const file = join(folder.path, 'app.log')
  const stream = destination(file)
  const log = pino(stream)
  await simulateRenewal(async () => log.info(await (await fetch('data:,renewed')).text()))
  stream.end()
  await once(stream, 'close')
  expect(readFileSync(file, 'utf8')).toContain('"msg":"renewed"')
})

test('a check may use the definitions of either version', async () => {
  const versions = [1, 2].map(() => defineEntity('plan', { state: () => ({}), on: { price: () => 9 } }))
  const [app, newer] = versions.map((plan) => defineApp({ name: 'plans', entities: [plan] }))
  await simulateApp(app, {
    ...calm,
    newer,
    async check({ node }) {
      for (const plan of versions) expect(await node.entity(plan, 'ada').ask('price')).toBe(9)
    },
  })
})

test('Intl reads the virtual date, and fetch follows a redirect to a compressed body', async () => {
  let seen
  await simulateRenewal(
    async () => {
      const response = await fetch(`${origin}/old`, { method: 'POST', body: 'tea' })
      seen = [
        response.url,
        await response.text(),
        new Intl.DateTimeFormat('sv', { timeZone: 'UTC' }).format(),
        new Date().constructor === Date,
      ]
    },
    ({ service }) =>
      service(origin, async (request) =>
        request.url.endsWith('/old')
          ? Response.redirect(`${origin}/new`, 307)
          : new Response(gzipSync(await request.text()), { headers: { 'content-encoding': 'gzip' } }),
      ),
  )
  expect(seen).toEqual([`${origin}/new`, 'tea', '2026-01-02', true])
})

async function signAndDerive() {
  const { subtle } = crypto
  const [secret, data] = [Buffer.from('secret'), Buffer.from('event')]
  const key = await subtle.importKey('raw', secret, { name: 'HMAC', hash: 'SHA-256' }, false, [
    'sign',
    'verify',
  ])
  const signature = Buffer.from(await subtle.sign('HMAC', key, data))
  return [
    signature,
    await subtle.verify('HMAC', key, signature, data),
    await subtle.verify('HMAC', key, signature, secret),
    await promisify(nodeCrypto.scrypt)('password', 'salt', 8, { N: 16 }),
  ]
}

test('signatures equal the real ones, and a timeout ends a body that is still streaming', async () => {
  let seen
  await simulateRenewal(
    async () => {
      const response = await fetch(origin, { signal: AbortSignal.timeout(1_000) })
      seen = [
        await response.text().catch(({ name }) => name),
        await signAndDerive(),
        Math.abs(performance.timeOrigin + performance.now() - Date.now()) < 2,
      ]
    },
    ({ service }) => service(origin, () => new Response(new ReadableStream())),
  )
  expect(seen).toEqual(['TimeoutError', await signAndDerive(), true])
})

test('a state that a restart would change fails a seed', async () => {
  let lastNumber = 0
  const order = defineEntity('order', {
    state: () => ({ number: 0 }),
    events: { placed: (state) => void (state.number = ++lastNumber) },
    on: { place: (self) => self.persist('placed') },
  })
  const simulation = simulateApp(defineApp({ name: 'orders', entities: [order] }), {
    ...calm,
    setup: ({ node }) => node.entity(order, 'ada').ask('place'),
  })
  await expect(simulation).rejects.toThrow(/order\/ada has the state .* after a restart/)
})
