// Asks and tells on keep-alive connections, to actors in workers.
import { existsSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import fc from 'fast-check'
import { afterAll, afterEach, expect, test } from 'vitest'
import { eventually } from '../../../support/readiness.ts'
import { adminToken, serveProcesses } from '../../../support/serve.ts'
import type { Socket } from 'node:net'

const apps = [join(import.meta.dirname, 'calls-app.ts')]
const service = await serveProcesses({
  apps,
  args: ['--threads=2', '--requests-per-second-max=50', '--thread-stall=60s'],
})
afterAll(() => service.stop())
const [node] = service.nodes
const sockets = new Set<Socket>()
afterEach(() => sockets.forEach((socket) => socket.destroy()))

function request(action: string, body: unknown, headers: Record<string, string> = {}) {
  const text = typeof body === 'string' ? body : JSON.stringify(body)
  const all = { host: 'localhost', authorization: `Bearer ${adminToken}`, ...headers }
  const lines = Object.entries(all).map(([name, value]) => `${name}: ${value}\r\n`)
  return `POST /api/v1/actors/${action} HTTP/1.1\r\n${lines.join('')}content-length: ${Buffer.byteLength(text)}\r\n\r\n${text}`
}

const ask = (key: string, message: string, more = {}, headers = {}) =>
  request('ask', { path: 'tally', key, message, ...more }, headers)
const livez = 'GET /livez HTTP/1.1\r\nhost: localhost\r\n\r\n'

/** One connection, on which the test chooses the bytes. */
function open() {
  const socket = connect({ host: '127.0.0.1', port: Number(new URL(node.url).port), noDelay: true })
  sockets.add(socket)
  const chunks = socket[Symbol.asyncIterator]()
  let received = Buffer.alloc(0)
  async function next() {
    for (;;) {
      const start = received.indexOf('\r\n\r\n') + 4
      const [line, ...lines] = received.toString('latin1', 0, start).trim().split('\r\n')
      const { date: _, ...headers } = Object.fromEntries(lines.map((one) => one.toLowerCase().split(': ')))
      const end = start + Number(headers['content-length'])
      if (start > 3 && received.length >= end) {
        const body = JSON.parse(received.toString('utf8', start, end))
        received = received.subarray(end)
        return { status: Number(line.split(' ')[1]), headers, body }
      }
      const { value, done } = await chunks.next()
      if (done) throw new Error('The connection closed')
      received = Buffer.concat([received, value])
    }
  }
  async function send(text: string, cutAt = 0) {
    const bytes = Buffer.from(text)
    if (cutAt % bytes.length > 0) {
      socket.write(bytes.subarray(0, cutAt % bytes.length))
      await setImmediate()
    }
    socket.write(bytes.subarray(cutAt % bytes.length))
    return await next()
  }
  return { socket, send, next }
}

async function metric(name: string) {
  const line = (await (await node.fetch('/metrics')).text()).split('\n').find((one) => one.startsWith(name))
  return Number(line?.split(' ').at(-1))
}

async function openWarm(count: number) {
  const connections = Array.from({ length: count }, open)
  await Promise.all(connections.map(({ send }, index) => send(ask(`warm${index}`, 'count'))))
  return connections
}

test('an ask sees every tell that was acknowledged before it, and each request counts once', async () => {
  const connections = await openWarm(8)
  const completed = () => metric('troupe_http_requests_total{status="2xx"')
  const before = await completed()
  await Promise.all(
    connections.map(async ({ send }, index) => {
      const other = open()
      for (let round = 1; round <= 100; round++) {
        const key = `order${index}-${round % 5}`
        const tell = request('tell', { path: 'tally', key, message: 'add' })
        await (round % 2 === 0 ? send(tell) : other.send(tell))
        expect((await send(ask(key, 'add'))).body.reply).toBe(2 * Math.ceil(round / 5))
        await send(ask(`warm${index}`, 'count'))
      }
    }),
  )
  expect((await completed()) - before).toBe(8 * 100 * 3 + 1)
})

test('a tell that cannot be delivered fails, unless the mailbox is meant to drop it', async () => {
  const { send } = open()
  await send(request('ask', { path: 'broken/one', message: 'add' }))
  const cooling = await send(request('tell', { path: 'broken/one', message: 'add' }))
  expect([cooling.status, cooling.body.error.code]).toEqual([503, 'entity-cooling'])
  for (const [type, status] of Object.entries({ narrow: 504, lossy: 200 })) {
    const payload = join(service.folder, type)
    const tell = async (timeout?: number) =>
      (await send(request('tell', { path: `${type}/one`, message: 'hold', payload, timeout }))).status
    await tell()
    await eventually(() => existsSync(`${payload}.begun`))
    expect([await tell(), await tell(100)]).toEqual([200, status])
    writeFileSync(payload, '')
  }
})

test('pipelined requests take effect in their order', async () => {
  const { socket, next } = open()
  const actions = fc.sample(fc.constantFrom('ask', 'tell'), { seed: 1, numRuns: 200 })
  socket.write(actions.map((action) => request(action, { path: 'tally/pipeline', message: 'add' })).join(''))
  for (const [index, action] of actions.entries())
    expect((await next()).body.reply).toBe(action === 'ask' ? index + 1 : undefined)
})

test('a reply keeps its value when the next message changes the state in it', async () => {
  const connections = [...(await openWarm(8)), ...Array.from({ length: 8 }, open)]
  await Promise.all(connections.slice(8).map(({ send }) => send(livez)))
  const counts: number[] = []
  await Promise.all(
    connections.map(async ({ send }) => {
      for (let round = 0; round < 20; round++)
        counts.push((await send(ask('shared', 'addToState'))).body.reply.state.count)
    }),
  )
  expect(counts.toSorted((a, b) => a - b)).toEqual(Array.from({ length: 320 }, (_, index) => index + 1))
})

test('refuses a body that reading would change', async () => {
  const echo = async (body: string | Buffer<ArrayBuffer>) => {
    const { reply, error } = await (await node.fetch('/api/v1/actors/ask', { method: 'POST', body })).json()
    return error?.message ?? reply
  }
  const withPayload = (text: string) => `{"path":"tally/exact","message":"echo","payload": ${text}}`
  expect(await echo(Buffer.from(withPayload('"Müller"'), 'latin1'))).toMatch('not UTF-8')
  for (const number of ['9007199254740993', '[-9007199254740993]', '1E999'])
    expect(await echo(withPayload(number))).toMatch('would be rounded')
  for (const kept of ['1152921504606846976', '1152921504606847000', '1.5e300', '",9007199254740993"'])
    expect(await echo(withPayload(kept))).toBe(JSON.parse(kept))
})

test('mixed, split and large requests are answered', async () => {
  const [pipelined, other, large] = await openWarm(3)
  pipelined.socket.write(ask('piped', 'add') + livez + ask('piped', 'add'))
  const bodies = [await pipelined.next(), await pipelined.next(), await pipelined.next()].map(
    ({ body }) => body,
  )
  expect(bodies).toMatchObject([{ reply: 1 }, { status: 'ok' }, { reply: 2 }])
  expect((await other.send(livez, 2)).status).toBe(200)
  const payload = 'é'.repeat(500_000)
  expect((await large.send(ask('large', 'echo', { payload }))).body.reply).toBe(payload)
  expect(await metric('troupe_http_worker_connections')).toBe(0)
})

test('a rate limit and a revocation span the connections', async () => {
  const connections = await openWarm(4)
  const asUser = (token: string) => ask('limited', 'count', {}, { authorization: `Bearer ${token}` })
  expect((await connections[0].send(asUser('user-gone'))).status).toBe(200)
  await node.call('tallies revoke', { token: 'user-gone' })
  for (const { send } of connections) expect((await send(asUser('user-gone'))).status).toBe(401)
  const startMs = performance.now()
  let admitted = 0
  await Promise.all(
    connections.map(async ({ send }) => {
      for (let count = 0; count < 100; count++)
        if ((await send(asUser('user-fast'))).status === 200) admitted++
    }),
  )
  expect(admitted).toBeLessThanOrEqual(50 * (Math.ceil((performance.now() - startMs) / 1_000) + 1))
  expect(admitted).toBeGreaterThanOrEqual(50)
})

test('closing a connection cancels its ask', async () => {
  const [{ socket }] = await openWarm(1)
  const file = join(service.folder, 'cancel')
  socket.write(ask('cancel', 'wait', { payload: file, timeout: 600_000 }))
  await eventually(() => existsSync(`${file}.begun`))
  socket.destroy()
  await eventually(() => existsSync(`${file}.ended`))
  await eventually(async () => (await metric('troupe_http_active_requests')) === 1)
  expect(existsSync(file)).toBe(false)
})

test('a handler that blocks its worker delays no probe, timeout or other actor', async () => {
  const [blocker, ...others] = await openWarm(9)
  const file = join(service.folder, 'block')
  const blocked = blocker.send(ask('warm0', 'block', { payload: file, timeout: 120_000 }))
  await eventually(() => existsSync(`${file}.begun`))
  const outcomes = await Promise.all([
    ...others.slice(0, 4).map(({ send }) => send(livez)),
    ...others.slice(4).map(({ send }) => send(ask('warm0', 'count', { timeout: 200 }))),
  ])
  expect(outcomes.map(({ status }) => status)).toEqual([200, 200, 200, 200, 504, 504, 504, 504])
  writeFileSync(file, '')
  expect((await blocked).body.reply).toBe('unblocked')
  for (const { send } of [blocker, ...others])
    expect((await send(ask('warm0', 'echo', { payload: 7 }))).body.reply).toBe(7)
})

test('a handler that ends its worker closes no connection', async () => {
  const connections = await openWarm(6)
  const lost = await connections[0].send(ask('exit', 'exit'))
  expect([lost.status, lost.body.error.code]).toEqual([503, 'thread-lost'])
  for (const { send } of connections) expect((await send(livez)).status).toBe(200)
})

test('new entities and busy connections outlive workers that end', async () => {
  const outcomes = new Set<string>()
  let [isOver, key] = [false, 0]
  const clients = (await openWarm(16)).map(async ({ send }) => {
    for (let done = false; !done; done = isOver)
      outcomes.add((await send(ask(`new${key++}`, 'add'))).body.error?.code ?? 'ok')
  })
  for (let round = 0; round < 3; round++) {
    await open().send(ask(`exit${round}`, 'exit'))
    const until = key + 600
    await Promise.race([eventually(() => key > until), ...clients])
  }
  isOver = true
  await Promise.all(clients)
  expect(outcomes.difference(new Set(['thread-lost']))).toEqual(new Set(['ok']))
})

test('a stopping node finishes the calls in its workers', async () => {
  const [waiting, idle] = await openWarm(2)
  const file = join(service.folder, 'stop')
  const response = waiting.send(ask('stop', 'wait', { payload: file, timeout: 60_000 }))
  await eventually(() => existsSync(`${file}.begun`))
  const stopped = node.stop()
  await eventually(async () => (await fetch(`${node.url}/readyz`)).status === 503)
  expect((await idle.send(ask('late', 'add'))).body.error.code).toBe('service-unavailable')
  writeFileSync(file, '')
  expect((await response).body.reply).toBe('waited')
  await stopped
})
