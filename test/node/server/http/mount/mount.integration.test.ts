// A service mounted on the servers of four frameworks, with their own login.
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { createServer, get } from 'node:http'
import { createServer as createSecureServer } from 'node:https'
import { createAdaptorServer } from '@hono/node-server'
import express from 'express'
import { fastify } from 'fastify'
import { Hono } from 'hono'
import { afterAll, describe, expect, test } from 'vitest'
import { WebSocket, WebSocketServer } from 'ws'
import { startService } from '../../../../../index.ts'
import { connect } from '../../../../../node/client/index.ts'
import { socketPath } from '../../../../../node/client/protocol.ts'
import { findProgram } from '../../../../support/programs.ts'
import { app } from './team-app.ts'
import type { AddressInfo, Server } from 'node:net'
import type { MountOptions } from '../../../../../index.ts'

const http = { listen: '127.0.0.1:0', bodyBytesMax: 10_000 }
const service = await startService({ apps: [app], temporary: true, threads: 0, http })
const servers: Server[] = []
afterAll(async () => {
  await service.stop()
  for (const server of servers) server.close()
})

const sessions = new Map([
  ['s 1', { id: 'ada' }],
  ['s2', { id: 'eve' }],
])
const login: MountOptions = {
  path: '/my/troupe',
  authenticate: ({ cookies, token }) => sessions.get(token ?? cookies['sid'] ?? ''),
}
const ada = { cookie: 'theme=dark; sid=s%201' }
const plainServer = () => createServer((_, response) => response.end('host'))

async function mounted(server: Server, options = login, on = service): Promise<string> {
  on.mount(server, options)
  servers.push(server)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}${options.path}`
}

async function post(url: string, body: object, headers: object = ada) {
  const all = { 'content-type': 'application/json', ...headers }
  const response = await fetch(url, { method: 'POST', headers: all, body: JSON.stringify(body) })
  return JSON.parse(await response.text()).error?.code ?? response.status
}

const add = (url: string, headers: object = ada, payload = 'tea') =>
  post(`${url}/api/v1/actors/ask`, { path: 'team/acme', message: 'add', payload }, headers)

async function greeting(url: string, headers = {}): Promise<string> {
  const socket = new WebSocket(url, { headers })
  return String(
    await once(socket, 'message')
      .then(([data]) => data)
      .finally(() => socket.close()),
  )
}

const hosts = {
  http: plainServer(),
  express: createServer(
    express()
      .use(express.json())
      .use((_, response) => void response.send('host')),
  ),
  fastify: (
    await fastify()
      .get('/*', () => 'host')
      .ready()
  ).server,
  hono: createAdaptorServer(new Hono().get('*', (context) => context.text('host'))),
}

describe.each(Object.entries(hosts))('%s', async (name, server) => {
  const url = await mounted(server)

  test('decides by the cookie', async () => {
    expect(await add(url)).toBe(200)
    expect(await add(url, { cookie: 'sid=s2' })).toBe('access-denied')
    expect(await add(url, {})).toBe('auth-required')
    expect(await add(url, { authorization: `Bearer ${service.token}` })).toBe('auth-required')
    expect(await add(service.url)).toBe('auth-required')
    expect(await greeting(`${url}/hello`, ada)).toBe('ada')
    await expect(greeting(`${url}/hello`)).rejects.toThrow('401')
  })

  test('checks origins, host names and sizes', async () => {
    const foreign = { ...ada, origin: 'https://other.example' }
    expect(await add(url, foreign)).toBe('origin-forbidden')
    expect(await add(url, { ...ada, 'sec-fetch-site': 'cross-site' })).toBe('auth-required')
    await expect(greeting(url + socketPath, foreign)).rejects.toThrow('403')
    await expect(greeting(url + socketPath, { ...ada, host: 'other.example' })).rejects.toThrow('403')
    expect(await add(url, ada, 'x'.repeat(10_000))).toBe('request-too-large')
    const socket = new WebSocket(url + socketPath, { headers: ada })
    socket.on('open', () => socket.send('x'.repeat(10_001)))
    expect((await once(socket, 'close'))[0]).toBe(1009)
  })

  test('serves the client', async () => {
    using client = connect<typeof app>(url, { token: 's 1' })
    expect(await client.entity('team', name).ask('add', 'tea')).toBe(1)
  })

  test('gives a webhook its bytes, and handles a repeated delivery once', async () => {
    const body = `{ "id":"d1", "by":"é",\r\n "key" : "hook-${name}" }`
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body }
    const deliver = async () => await (await fetch(`${url}/hook`, request)).json()
    const expected = { count: 1, digest: createHash('sha256').update(body).digest('hex') }
    expect([await deliver(), await deliver()]).toEqual([expected, expected])
  })

  test('leaves other requests to the host', async () => {
    for (const path of ['/api/v1/session', '/my/troupers/a', '/my/troupe/inspector/'])
      expect(await (await fetch(new URL(path, url))).text()).toBe('host')
    await expect(greeting(`${url}rs`)).rejects.toThrow('200')
  })
})

test("shares a server with the host's WebSockets and a mount that takes Troupe's tokens", async () => {
  const server = plainServer()
  const url = await mounted(server)
  const { origin } = new URL(url)
  service.mount(server, { path: '/ops' })
  new WebSocketServer({ server }).on('connection', (socket) => socket.send('host'))
  expect(await greeting(origin)).toBe('host')
  expect(await greeting(`${url}/hello`, ada)).toBe('ada')
  expect(await greeting(`${origin}/ops/hello`, { authorization: `Bearer ${service.token}` })).toBe('admin')
  expect(await (await fetch(`${origin}/ops/api/v1/openapi.json`)).json()).toMatchObject({
    servers: [{ url: '/ops' }],
  })
  const offer = get(`${url}/api/v1/session`, { headers: { connection: 'upgrade', upgrade: 'h2c' } })
  expect((await once(offer, 'response'))[0].resume().statusCode).toBe(200)
})

test.skipIf(findProgram('openssl') === undefined)('serves a WebSocket on an HTTPS server', async () => {
  const request =
    'req -x509 -newkey ed25519 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1 -keyout -'
  const pem = execFileSync('openssl', request.split(' '), { stdio: ['ignore', 'pipe', 'ignore'] })
  const url = await mounted(createSecureServer({ cert: pem, key: pem }))
  const socket = new WebSocket(`${url.replace('http', 'wss')}/hello`, { headers: ada, ca: pem })
  expect(String((await once(socket, 'message'))[0])).toBe('ada')
  socket.close()
})

test('ends a watch and a socket when their session is deleted', async () => {
  const url = await mounted(plainServer())
  sessions.set('s3', { id: 'bob' })
  const socket = new WebSocket(`${url}/hello`, { headers: { cookie: 'sid=s3' } })
  await once(socket, 'message')
  const closed = once(socket, 'close')
  using client = connect<typeof app>(url, { token: 's3' })
  const views = client.entity('team', 'quiet').watch()[Symbol.asyncIterator]()
  expect((await views.next()).value).toBe('bob: ')
  sessions.delete('s3')
  await expect(views.next()).rejects.toMatchObject({ code: 'auth-required' })
  await closed
})

test('gives a user nothing of the Troupe account with the same name', async () => {
  const url = await mounted(plainServer())
  const password = 'a long and unusual phrase'
  await service.node.apps.call('user create', { name: 'ada', id: 'ada', password })
  using owner = connect(service.url)
  await owner.login('ada', password)
  await owner.call('token create', { name: 'laptop' })
  using namesake = connect(url, { token: 's 1' })
  await expect(namesake.call('token create', { name: 'second' })).rejects.toThrow(/Cannot/)
  expect(await owner.call('token list')).not.toEqual([])
  expect(await namesake.call('token list')).toEqual([])
})

test.each([
  () => ({ id: 7 }),
  () => true,
  () => ({ id: 'ada', roles: 'admin' }),
  () => Promise.reject(new Error('down')),
])('fails the request if authenticate is %s', async (authenticate) => {
  const url = await mounted(plainServer(), { path: '/t', authenticate: authenticate as never })
  expect(await add(url)).toBe('request-failed')
})

test('ignores cookies from an origin that only * allows, and answers 503 after a stop', async () => {
  await using open = await startService({
    apps: [app],
    temporary: true,
    threads: 0,
    http: { ...http, corsOrigins: ['*'] },
  })
  const url = await mounted(plainServer(), login, open)
  expect(await add(url, { ...ada, origin: 'https://other.example' })).toBe('auth-required')
  await open.stop()
  expect(await add(url)).toBe('service-unavailable')
  await expect(greeting(`${url}/hello`, ada)).rejects.toThrow('503')
  expect(await (await fetch(new URL('/', url))).text()).toBe('host')
})

test('names a wrong argument', () => {
  expect(() => service.mount(express() as never, login)).toThrow('app.listen()')
  for (const path of ['', '/', 'troupe', '/troupe/', '/troupe/*', '/..'])
    expect(() => service.mount(plainServer(), { path })).toThrow('mount.path')
  expect(() => service.mount(plainServer(), { path: '/t', auth: 1 } as never)).toThrow('mount.auth')
})

test.each(['/troupe', undefined])(
  'without a page, a client for %s stays idle and refuses requests',
  async (path) => {
    const resources = process.getActiveResourcesInfo()
    using client = connect(path)
    expect(client.entity('team', 'acme').watch().state.status).toBe('loading')
    expect(process.getActiveResourcesInfo()).toEqual(resources)
    await expect(client.call('whoami')).rejects.toThrow('only in a browser')
  },
)
