// The HTTP and WebSocket API of a service in this process.
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, statSync } from 'node:fs'
import { get } from 'node:http'
import { get as getSecurely } from 'node:https'
import { join } from 'node:path'
import { defineActor, defineApp, defineCommand, topic } from 'troupe'
import { connect } from 'troupe/client'
import { afterAll, describe, expect, test, vi } from 'vitest'
import { WebSocket } from 'ws'
import { z } from 'zod'
import { findProgram, freePort } from '../../../support/programs.ts'
import { serveInProcess } from '../../../support/serve.ts'
import { app as shop } from '../../../support/shop-app.ts'
import { eventually } from '../../../support/readiness.ts'
import type { RefOf } from 'troupe'
import type { cart, ShopState } from '../../../support/shop-app.ts'

const friend = 'https://app.example'
const service = await serveInProcess({
  apps: [shop],
  http: { bodyBytesMax: 100_000, corsOrigins: [friend], allowedHosts: ['shop.example'] },
})
afterAll(() => service.stop())
const { state } = service.node.apps.get<unknown, ShopState>('shop')

const as = (token: string) => ({ authorization: `Bearer ${token}` })

async function send(route: string, body?: unknown, headers = {}) {
  const [method, path] = route.split(' ')
  const response = await service.fetch(path, {
    method,
    headers,
    body: typeof body === 'string' ? body : JSON.stringify(body),
  })
  const result = await response.json()
  return [response.status, result?.error?.code ?? result]
}

const openSocket = (path: string, headers = {}) => new WebSocket(`${service.url}${path}`, { headers })

describe('HTTP', () => {
  test('applies asks and forwarding commands once for each Idempotency-Key and caller', async () => {
    const keyed = (key: string, more = {}) => ({ 'idempotency-key': key, ...more })
    const ask = { path: 'cart/once', message: 'add', payload: 'tea' }
    for (const key of ['k', '"k"'])
      expect(await send('POST /api/v1/actors/ask', ask, keyed(key))).toMatchObject([200, { reply: 1 }])
    expect(await send('POST /api/v1/actors/ask', { ...ask, payload: 'milk' }, keyed('k'))).toEqual([
      422,
      'key-reused',
    ])
    for (const [route, body] of [
      ['tell', ask],
      ['stream', ask],
      ['ask', { ...ask, idempotencyKey: 'other' }],
    ])
      expect(await send(`POST /api/v1/actors/${route as string}`, body, keyed('k'))).toEqual([
        400,
        'request-invalid',
      ])
    const counts = []
    for (const caller of [{}, as('as-customer'), {}, as('as-customer')])
      counts.push((await send('POST /api/v1/carts/once/items', { item: 'tea' }, keyed('k', caller)))[1].count)
    expect(counts).toEqual([2, 3, 2, 3])
  })

  test('merges the path, the query and the body of a REST route', async () => {
    expect(await send('POST /api/v1/carts/jos%C3%A9/items', { item: 'tea' }, as('as-customer'))).toEqual([
      201,
      { count: 1, by: 'as-customer' },
    ])
    await send('POST /api/v1/carts/josé/items', '\uFEFF{"item":"milk","pin":null}', {
      'content-type': 'application/x-www-form-urlencoded',
    })
    expect(await send('GET /api/v1/carts/josé?limit=1')).toEqual([200, [{ position: 0, item: 'tea' }]])
    expect(await send('POST /api/v1/actors/ask', { path: 'cart/josé', message: 'items' })).toMatchObject([
      200,
      { reply: ['tea', 'milk'] },
    ])
  })

  test.each([
    ['GET /absent', undefined, 404, 'route-unknown'],
    ['GET /api/v1/carts/%E0%A4', undefined, 400, 'request-invalid'],
    ['GET /api/v1/actors/kill', undefined, 405, 'method-invalid'],
    ['GET /api/v1/carts/empty', undefined, 404, 'cart-unknown'],
    ['GET /api/v1/carts/a?limit=many', undefined, 400, 'argument-invalid'],
    ['GET /api/v1/carts/a?limt=1', undefined, 400, 'option-unknown'],
    ['POST /api/v1/commands/absent', {}, 404, 'command-unknown'],
    ['POST /api/v1/commands/cart/add', '', 400, 'argument-missing'],
    ['POST /api/v1/commands/shop/count', { to: 0, fail: true }, 400, 'count-refused'],
    ['POST /api/v1/actors/ask', '{', 400, 'request-invalid'],
    ['POST /api/v1/actors/ask', [], 400, 'request-invalid'],
    [
      'POST /api/v1/actors/ask',
      `{"path":"cart/a","message":"echo","payload":${'['.repeat(9_000)}${']'.repeat(9_000)}}`,
      400,
      'request-invalid',
    ],
    ['POST /api/v1/actors/ask', { payload: 'x'.repeat(100_001) }, 413, 'request-too-large'],
    ['POST /api/v1/actors/ask', { path: 'absent', message: 'a' }, 404, 'actor-unknown'],
    ['POST /api/v1/actors/tell', { path: 'absent', message: 'a' }, 404, 'actor-unknown'],
    ['POST /api/v1/actors/ask', { path: 'cart/a', message: '$call' }, 400, 'message-unknown'],
    ['POST /api/v1/actors/ask', { path: 'cart/a', message: 'add', payload: 1 }, 400, 'payload-refused'],
    [
      'POST /api/v1/actors/ask',
      { path: 'cart/a', message: 'add', payload: 1, idempotencyKey: 'k' },
      400,
      'payload-refused',
    ],
    [
      'POST /api/v1/actors/ask',
      { path: 'cart/a', message: 'add', payload: [{ a: 'Hi \ud83d' }] },
      400,
      'request-invalid',
    ],
    ['POST /api/v1/actors/tell', { path: 'cart/a', message: 'add', payload: 1 }, 400, 'payload-refused'],
  ])('refuses a bad request: %# %s', async (route, body, status, code) => {
    expect(await send(route, body)).toEqual([status, code])
  })

  test('streams lines, and ends a failed stream with its fault', async () => {
    const response = await service.fetch('/api/v1/commands/shop/count?to=2&fail', { method: 'POST' })
    expect(
      (await response.text())
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line)),
    ).toMatchObject([{ data: { n: 1 } }, { data: { n: 2 } }, { error: { code: 'count-refused' } }])
    const items = await service.fetch('/api/v1/actors/stream', {
      method: 'POST',
      body: '{"path":"cart/a","message":"count","payload":2}',
    })
    expect(await items.text()).toBe('{"data":1}\n{"data":2}\n')
  })

  test('sends the headers of a quiet stream, and stops a stream when its client leaves', async () => {
    const quiet = await service.fetch('/api/v1/actors/trace?actor=shop/manager')
    expect(quiet.status).toBe(200)
    await quiet.body.cancel()
    const response = await service.fetch('/api/v1/commands/shop/count?to=1000000000', { method: 'POST' })
    expect(state.openStreams).toBe(1)
    await response.body.cancel()
    await eventually(() => expect(state.openStreams).toBe(0))
  })

  test('raw routes are for administrators unless they say otherwise', async () => {
    expect(await send('GET /shop/open', undefined, as('wrong'))).toEqual([
      200,
      { currency: 'EUR', caller: 'anonymous' },
    ])
    expect(await send('GET /shop/office', undefined, as('wrong'))).toEqual([401, 'auth-required'])
    expect(await send('GET /shop/office', undefined, as('as-operate'))).toEqual([403, 'access-denied'])
    expect((await service.fetch('/shop/office')).headers.get('content-security-policy')).toContain(
      "default-src 'self'",
    )
  })

  test('checks Host and Origin, and answers CORS for listed origins', async () => {
    for (const [host, status] of [
      ['other.example', 403],
      ['shop.example:80', 200],
      ['localhost', 200],
    ]) {
      const [response] = await once(get(`${service.url}/health`, { headers: { host } }), 'response')
      expect(response.resume().statusCode).toBe(status)
    }
    for (const origin of ['https://other.example', 'null', 'http://127.0.0.1:1']) {
      expect(await send('POST /api/v1/actors/ls', {}, { origin })).toEqual([403, 'origin-forbidden'])
      await expect(once(openSocket('/api/v1/ws', { origin }), 'open')).rejects.toThrow(/403/)
    }
    const headers = { ...as(''), origin: friend, 'access-control-request-method': 'POST' }
    const preflight = await service.fetch('/api/v1/actors/ask', { method: 'OPTIONS', headers })
    expect([preflight.status, preflight.headers.get('access-control-allow-origin')]).toEqual([204, friend])
  })

  test('the login URL works once, and its cookie does not hold the token', async () => {
    const header = (await fetch(service.loginUrl, { redirect: 'manual' })).headers.get('set-cookie')
    expect(header).toMatch(/HttpOnly; SameSite=Strict/)
    expect(header).not.toContain(service.token)
    const [cookie] = header.split(';')
    const callerOf = async (cookie: string) =>
      (await send('GET /api/v1/session', undefined, { authorization: '', cookie }))[1].caller.id
    expect(await callerOf(cookie)).toBe('admin')
    expect(await callerOf(cookie.replace('.1', '.2'))).toBe('anonymous')
    expect((await fetch(service.loginUrl, { redirect: 'manual' })).status).toBe(401)
    expect(await send('POST /api/v1/session', { token: 'wrong' })).toEqual([401, 'auth-invalid'])
    expect((await send('POST /api/v1/session', { token: 'as-customer' }))[1].pages).toContainEqual(
      expect.objectContaining({ id: 'shop' }),
    )
    expect(statSync(join(service.data, 'service.json')).mode & 0o777).toBe(0o600)
  })

  test('limits the rate per caller on both transports, but not probes', async () => {
    await using limited = await serveInProcess({ apps: [shop], http: { requestsPerSecondMax: 2 } })
    const client = limited.client('as-trace')
    const burst = (run: () => Promise<unknown>) =>
      Promise.all(Array.from({ length: 40 }, () => run().catch(({ code }) => code)))
    expect(await burst(() => limited.call('ls', {}, 'as-view'))).toContain('rate-limited')
    expect(await burst(() => client.call('ls'))).toContain('rate-limited')
    expect(await burst(async () => (await fetch(`${limited.url}/readyz`)).status)).toEqual(
      Array(40).fill(200),
    )
  })

  test.skipIf(findProgram('openssl') === undefined)('serves HTTPS and secure WebSockets', async () => {
    const [tlsCert, tlsKey] = [join(service.data, 'cert.pem'), join(service.data, 'key.pem')]
    const request =
      'req -x509 -newkey ed25519 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1'.split(' ')
    execFileSync('openssl', [...request, '-out', tlsCert, '-keyout', tlsKey], { stdio: 'ignore' })
    await using secure = await serveInProcess({ http: { tlsCert, tlsKey } })
    const ca = readFileSync(tlsCert)
    const [response] = await once(getSecurely(secure.loginUrl, { ca }), 'response')
    expect(response.resume().headers['set-cookie'][0]).toContain('Secure')
    await once(new WebSocket(`${secure.url}/api/v1/ws`, { ca }), 'open')
    await expect(serveInProcess({ http: { tlsCert, tlsKey: tlsCert } })).rejects.toMatchObject({
      code: 'tls-invalid',
    })
  })

  test('is live but not ready while starting and stopping, and finishes requests in progress', async () => {
    const [mayStart, mayFinish] = [Promise.withResolvers<void>(), Promise.withResolvers<string>()]
    const run = vi.fn<() => Promise<string>>(() => mayFinish.promise)
    const commands = [defineCommand({ name: 'slow', summary: 'Wait.', role: 'view', run })]
    const listen = `127.0.0.1:${await freePort()}`
    const probes = () =>
      Promise.all(['livez', 'readyz'].map(async (path) => (await fetch(`http://${listen}/${path}`)).status))
    const starting = serveInProcess({
      apps: [defineApp({ name: 'slow', start: () => mayStart.promise, commands })],
      http: { listen },
    })
    await eventually(async () => expect(await probes()).toEqual([200, 503]))
    await expect(serveInProcess({ http: { listen } })).rejects.toThrow(/the port is in use/)
    mayStart.resolve()
    const slow = await starting
    expect(await probes()).toEqual([200, 200])
    using client = connect(listen, { token: slow.token })
    const calls = Promise.all([slow.call('slow'), client.call('slow')])
    await eventually(() => expect(run).toHaveBeenCalledTimes(2))
    const stopped = slow.stop()
    await eventually(async () => expect(await probes()).toEqual([200, 503]))
    mayFinish.resolve('finished')
    expect(await calls).toEqual(['finished', 'finished'])
    await stopped
  })
})

describe('client', () => {
  const customer = service.client('as-customer')

  test('delivers tells in order, deduplicates asks by key, and reads streams', async () => {
    const mine = customer.entity<RefOf<typeof cart>>('cart', 'in/order 100%')
    const items = Array.from({ length: 30 }, (_, index) => String(index))
    await Promise.all(items.map((item) => mine.tell('add', item)))
    const options = { idempotencyKey: 'k', timeoutMs: 60_000 }
    expect([await mine.ask('add', 'last', options), await mine.ask('add', 'last', options)]).toEqual([31, 31])
    expect(await mine.ask('items')).toEqual([...items, 'last'])
    expect(await Array.fromAsync(mine.stream('count', 200))).toHaveLength(200)
  })

  test("a handler gets the caller's id, the schema's output and the cancellation", async () => {
    const signals: AbortSignal[] = []
    const definition = defineActor('waiter', {
      accepts: { who: z.number().transform((n) => n + 1) },
      on: {
        who: (self, n: number) => [self.metadata['caller'], n],
        trace: (self) => self.metadata['traceparent'],
        async wait({ signal }) {
          signals.push(signal)
          await once(signal, 'abort')
        },
      },
    })
    await service.node.spawn(definition, 'waiter')
    const waiter = service.client('as-operate').actor('waiter')
    expect(await waiter.ask('who', 1)).toEqual(['as-operate', 2])
    const traceparent = `00-${'a'.repeat(32)}-${'b'.repeat(16)}-00`
    expect(
      (await send('POST /api/v1/actors/ask', { path: 'waiter', message: 'trace' }, { traceparent }))[1].reply,
    ).toBe(traceparent)
    const body = JSON.stringify({ path: 'waiter', message: 'wait', timeout: 120_000 })
    const transports = [
      (signal) => waiter.ask('wait', undefined, { signal, timeoutMs: 120_000 }),
      (signal) => service.fetch('/api/v1/actors/ask', { method: 'POST', body, signal }),
    ]
    for (const [index, ask] of transports.entries()) {
      const controller = new AbortController()
      const asked = ask(controller.signal)
      await eventually(() => expect(signals[index].aborted).toBe(false))
      controller.abort()
      await expect(asked).rejects.toThrow(/cancelled|aborted/)
      await eventually(() => expect(signals[index].aborted).toBe(true))
    }
  })

  test.each([
    ['cart/a', 'internal'],
    ['cart/vip', 'items'],
    ['cart/a/child', 'items'],
    ['shop/manager', 'next'],
  ])('what is not exposed needs an operator: %s %s', async (path, message) => {
    await expect(customer.actor(path).ask(message)).rejects.toMatchObject({ code: 'access-denied' })
    await expect(customer.actor(path).tell(message)).rejects.toMatchObject({ code: 'access-denied' })
    for (const action of ['ask', 'tell', 'stream'])
      expect(await send(`POST /api/v1/actors/${action}`, { path, message }, as('as-customer'))).toEqual([
        403,
        'access-denied',
      ])
  })

  test('pauses a stream that is not read, and ends it when its token is revoked', async () => {
    const stream = service.client('as-trace').stream('shop count', { to: 1e9 })
    await stream.next()
    state.revoked.add('as-trace')
    await eventually(() => expect(state.openStreams).toBe(0))
    let received = 1
    await expect(Array.fromAsync(stream, () => received++)).rejects.toMatchObject({ code: 'auth-required' })
    expect(received).toBe(64)
  })

  test('subscribes to exposed topics only, and drops a subscriber that does not read', async () => {
    await expect(customer.subscribe('salaries', () => {}).ready).rejects.toMatchObject({
      code: 'access-denied',
    })
    const slow = openSocket('/api/v1/ws', as('as-customer'))
    await once(slow, 'open')
    slow.send(JSON.stringify({ type: 'subscribe', id: 1, topic: 'offers/tea' }))
    await once(slow, 'message')
    slow.pause()
    let arrival = Promise.withResolvers<string>()
    const unsubscribe = customer.subscribe<string>('offers/tea', (message) => arrival.resolve(message))
    await unsubscribe.ready
    for (let count = 0; count < 60; count++) {
      arrival = Promise.withResolvers()
      await topic('offers/tea').publish(service.node, 'x'.repeat(1e6))
      expect(await arrival.promise).toHaveLength(1e6)
    }
    expect(await service.node.apps.metrics()).toContainEqual(
      expect.objectContaining({ name: 'troupe_websockets_dropped_total', values: [{ value: 1 }] }),
    )
    unsubscribe()
    await eventually(async () => expect(await topic('offers/tea').publish(service.node, '')).toBe(0))
    slow.terminate()
  })

  test('reports malformed and oversized frames, and reconnects', async () => {
    const socket = openSocket('/api/v1/ws')
    socket.on('open', () => socket.send('{'))
    expect((await once(socket, 'close'))[0]).toBe(1008)
    await expect(customer.actor('cart/a').ask('echo', 'x'.repeat(100_001))).rejects.toThrow(/size limit/)
    expect(await customer.actor('cart/a').ask('echo', 1)).toBe(1)
  })

  test("authorizes an app's own socket", async () => {
    expect(String(await once(openSocket('/shop/socket', as('as-customer')), 'message'))).toContain(
      'as-customer',
    )
    await expect(once(openSocket('/shop/socket'), 'open')).rejects.toThrow(/401/)
  })

  test("a remote terminal completes lines, but neither lists nor reads the node's files", async () => {
    const complete = async (line: string, token: string) =>
      (await service.call('complete', { line }, token)).candidates
    expect(await complete('info shop/m', 'as-view')).toEqual(['shop/manager'])
    expect(await complete('info shop/m', 'as-customer')).toEqual([])
    expect(await complete('load ind', 'as-operate')).toEqual([])
    expect(await service.call('console', { line: 'shop count 2' })).toEqual([{ text: '#1' }, { text: '#2' }])
    expect(await service.call('console', { line: 'shop list read package.json' })).toMatchObject([
      { error: { code: 'argument-invalid' } },
    ])
  })
})
