import { once } from 'node:events'
import { cpSync, mkdtempSync, renameSync, rmSync } from 'node:fs'
import { connect as connectTcp, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { defineApp, startNode } from 'troupe'
import { connect } from 'troupe/client'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { freePort } from '../../../support/programs.ts'
import { eventually } from '../../../support/readiness.ts'
import { serveInProcess } from '../../../support/serve.ts'
import { app, barred, board, revoked, tokens } from './board-app.ts'
import { runModel } from './model-run.ts'
import type { AddressInfo, Socket } from 'node:net'
import type { ConnectOptions, Live } from 'troupe/client'

const data = mkdtempSync(join(tmpdir(), 'troupe-live-'))
const cleanup = new DisposableStack()
let service: Awaited<ReturnType<typeof serveInProcess>>
let port: number

async function start() {
  const config = { identity: { registration: 'view', ids: 'names' } }
  service = await serveInProcess({ apps: [app, tokens], data, config, http: { listen: `127.0.0.1:${port}` } })
}

beforeAll(async () => {
  port = await freePort()
  await start()
})
afterAll(async () => {
  cleanup.dispose()
  await service.stop()
  rmSync(data, { recursive: true })
})

const clientOf = (token?: ConnectOptions['token'], url = service.url) =>
  cleanup.use(connect<typeof app>(url, { token }))
const shows = (live: Live<unknown>, value: unknown) =>
  eventually(() => expect([live.state.status, live.state.value]).toEqual(['live', value]))
const failsWith = (live: Live<unknown>, code: string) =>
  eventually(() => expect(live.state).toMatchObject({ status: 'failed', value: undefined, error: { code } }))
const note = (id: number, owner = 'ada') => ({ id, owner, text: 'hello' })
const next = async <T>(items: AsyncGenerator<T>) => (await items.next()).value as T

/** A network between client and service that can break or stall. */
async function startProxy() {
  const sockets = new Set<Socket>()
  const proxy = { url: '', bytes: 0, isSubscribed: false, sockets }
  const server = createServer((client) => {
    const upstream = connectTcp(port, '127.0.0.1')
    sockets.add(upstream)
    upstream.on('data', (chunk) => {
      proxy.bytes += chunk.length
      proxy.isSubscribed ||= chunk.includes('"subscribed"')
      client.write(chunk)
    })
    client.pipe(upstream)
    for (const socket of [client, upstream])
      socket.on('error', () => {}).on('close', () => [client.destroy(), upstream.destroy()])
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  cleanup.defer(() => void server.close())
  proxy.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  return proxy
}

test('watches, feeds and queries follow the model through reconnections, passivation and restarts', async () => {
  const proxy = await startProxy()
  const cut = async () => proxy.sockets.forEach((socket) => socket.destroy())
  const restart = async () => {
    await service.stop()
    await start()
  }
  const { interruptions } = await runModel([proxy.url], [cut, cut, cut, cut, restart, restart], 30)
  expect(interruptions).toBeGreaterThan(0)
})

test('a watch activates nothing, lets the entity passivate, and sees it change afterwards', async () => {
  const entity = clientOf('user:ada').entity('board', 'idle')
  const watch = entity.watch()
  await shows(watch, { count: 0, notes: [] })
  expect(service.node.find('board/idle')).toBeUndefined()
  await entity.ask('change', [['posted', note(1)]])
  await eventually(() => expect(service.node.find('board/idle')).toBeUndefined())
  await entity.ask('change', [['posted', note(2)]])
  await shows(watch, { count: 2, notes: [note(1), note(2)] })
  await entity.ask('forget')
  await shows(watch, { count: 0, notes: [] })
})

test('sends only saved state, with its types', async () => {
  const entity = clientOf('user:ada').entity('draft', 'types')
  const value = { at: new Date(5), tags: new Set(['a']), sums: new Map([[1n, undefined]]), $odd: NaN }
  await entity.ask('save', value)
  await entity.ask('edit', 'unsaved')
  for await (const first of entity.watch()) {
    expect(first).toEqual(value)
    break
  }
  await entity.ask('save', 'x'.repeat(5_000_000))
  await failsWith(entity.watch(), 'view-too-large')
})

test('refuses what is not exposed, also in an app that is misspelt', async () => {
  await failsWith(clientOf().entity('board', 'a').watch(), 'auth-required')
  await failsWith(clientOf(service.token).entity('draft', 'a').presence(), 'access-denied')
  await expect(next(clientOf('user:ada').entity('draft', 'a').events())).rejects.toMatchObject({
    code: 'access-denied',
  })
  await failsWith(clientOf('user:ada').watchQuery('board', { limit: -1 }), 'query-invalid')
  const expose = [{ path: 'board/*', role: 'user', events: ['postd'] }]
  await expect(startNode({ apps: [defineApp({ name: 'bad', entities: [board], expose })] })).rejects.toThrow(
    /no such event/,
  )
})

test('a feed starts now or after a version, and refuses positions that it cannot continue', async () => {
  const entity = clientOf('user:ada').entity('board', 'feed')
  await entity.ask('change', [['posted', note(1)]])
  const first = await next(entity.events())
  const now = next(entity.events({ after: 'now' }))
  const later = next(entity.events({ after: first.version }))
  await eventually(async () => {
    await entity.ask('change', [['removed', 1]])
    expect(await Promise.race([now, {}])).toMatchObject({ event: 'removed' })
  })
  expect(await later).toMatchObject({ event: 'removed', version: first.version + 1 })
  for (const after of ['soon', 1e6, 1.5, `${first.position}1`])
    await expect(next(entity.events({ after }))).rejects.toMatchObject({ code: 'position-invalid' })
  await entity.ask('forget')
  await entity.ask('change', [['posted', note(2)]])
  await expect(next(entity.events({ after: first.position }))).rejects.toMatchObject({
    code: 'events-deleted',
  })
  expect(await next(entity.events())).toMatchObject({ payload: note(2) })
})

test('a feed delivers more events than its window and a page hold', async () => {
  const entity = clientOf('user:ada').entity('board', 'long')
  const ids = [...Array(600).keys()]
  await Promise.all(ids.map((id) => entity.ask('change', [['removed', id]], { timeoutMs: 60_000 })))
  const read: unknown[] = []
  for await (const { payload } of entity.events()) if (read.push(payload) === ids.length) break
  expect(read).toEqual(ids)
})

test('presence lists who has joined, with their data, until they leave', async () => {
  const bob = clientOf('user:bob')
  const mine = clientOf('user:ada').entity('board', 'room').presence()
  await eventually(() => expect(mine.state.value).toEqual([{ id: mine.id, caller: 'ada', data: undefined }]))
  const theirs = bob.entity('board', 'room').presence({ x: 1 })
  theirs.update({ x: 2 })
  await eventually(() =>
    expect(mine.state.value?.[1]).toEqual({ id: theirs.id, caller: 'bob', data: { x: 2 } }),
  )
  bob.close()
  await eventually(() => expect(mine.state.value).toHaveLength(1))
})

test('a slow client skips changes and ends with a snapshot', async () => {
  const proxy = await startProxy()
  const watch = clientOf(undefined, proxy.url).entity('draft', 'slow').watch()
  const entity = clientOf('user:ada').entity('draft', 'slow')
  const fast = entity.watch()
  await shows(watch, null)
  for (const socket of proxy.sockets) socket.pause()
  let text = ''
  for (let round = 0; round < 30; round++) {
    text = String.fromCodePoint(65 + round).repeat(1_000_000)
    await entity.ask('save', text)
    await eventually(() => expect(fast.state.value === text).toBe(true))
  }
  for (const socket of proxy.sockets) socket.resume()
  await eventually(() => expect(watch.state.value === text).toBe(true))
  expect([proxy.sockets.size, proxy.bytes < 20_000_000]).toEqual([1, true])
})

test('refreshes an expired token, ends a watch whose access is withdrawn, and keeps a quiet stream', async () => {
  let issued = 0
  const client = clientOf(async ({ isRefused }) => `user:ada:${isRefused ? ++issued : issued}`)
  const entity = client.entity('board', 'tokens')
  const quiet = Array.fromAsync(clientOf('user:bob').entity('board', 'quiet').stream('late', 5_500))
  const [watch, lost] = [entity.watch(), clientOf('user:eve').entity('board', 'tokens').watch()]
  await shows(watch, { count: 0, notes: [] })
  await shows(lost, { count: 0, notes: [] })
  revoked.add('user:ada:0')
  barred.add('eve')
  await entity.ask('change', [['audited', '']])
  await failsWith(lost, 'access-denied')
  expect(await quiet).toEqual(['done'])
  await entity.ask('change', [['audited', '']])
  await shows(watch, { count: 2, notes: [] })
  expect(issued).toBe(1)
  await expect(clientOf(() => `wrong:${issued++}`).call('board total', { of: 1 })).rejects.toMatchObject({
    code: 'auth-required',
  })
})

test('a login starts watches again, and a logout hides their values', async () => {
  const client = clientOf()
  const watch = client.entity('board', 'login').watch()
  await failsWith(watch, 'auth-required')
  await client.login('carol', 'correct horse', { register: true })
  await client.entity('board', 'login').ask('change', [['posted', note(1, 'carol')]])
  await shows(watch, { count: 1, notes: [note(1, 'carol')] })
  await client.logout()
  await failsWith(watch, 'auth-required')
})

test('a request never runs as another user, and watches follow the new one', async () => {
  let token = 'user:ada:switch'
  const entity = clientOf(() => token).entity('board', 'switch')
  const watch = entity.watch()
  await entity.ask('change', [['posted', note(1)]])
  await shows(watch, { count: 1, notes: [note(1)] })
  revoked.add(token)
  token = 'user:bo:switch'
  await expect(entity.ask('change', [['posted', note(2)]])).rejects.toMatchObject({ code: 'caller-changed' })
  await shows(watch, { count: 1, notes: [] })
  await entity.ask('change', [['posted', note(3, 'bo')]])
  await shows(watch, { count: 2, notes: [note(3, 'bo')] })
})

test('a feed that has had no event yet notices another history, and a failed watch tries again', async () => {
  const proxy = await startProxy()
  const client = clientOf('user:cy', proxy.url)
  const entity = client.entity('board', 'restored')
  await entity.ask('change', [['posted', note(1)]])
  await service.stop()
  cpSync(data, `${data}-backup`, { recursive: true })
  await start()
  await entity.ask('change', [['posted', note(2)]])
  const waiting = next(entity.events({ after: 'now' })).catch((error: unknown) => error)
  await eventually(() => proxy.isSubscribed)
  barred.add('di')
  const watch = clientOf('user:di').entity('board', 'restored').watch()
  await failsWith(watch, 'access-denied')
  barred.delete('di')
  await service.stop()
  rmSync(data, { recursive: true })
  renameSync(`${data}-backup`, data)
  const restored = await serveInProcess({ apps: [app, tokens], data, http: { listen: '127.0.0.1:0' } })
  const other = clientOf('user:ada', restored.url).entity('board', 'restored')
  await other.ask('change', [['posted', note(7)]])
  await other.ask('change', [['posted', note(8)]])
  await restored.stop()
  await start()
  expect(await waiting).toMatchObject({ code: 'position-invalid' })
  await shows(watch, { count: 3, notes: [] })
})

test('presence data that is too large is refused before it is sent', () => {
  using presence = clientOf('user:ada').entity('board', 'large').presence('')
  expect(() => presence.update('x'.repeat(3000))).toThrow('2048 are allowed')
})

test('a result schema filters and checks the result, and OpenAPI shows it', async () => {
  const client = clientOf('user:ada')
  expect(await client.call('board total', { of: 1 })).toEqual({ total: 2 })
  await expect(client.call('board total', { of: -5 })).rejects.toMatchObject({
    code: 'command-failed',
    outcome: 'unknown',
  })
  const { paths } = (await (await service.fetch('/api/v1/openapi.json')).json()) as any
  expect(
    paths['/api/v1/commands/board/total'].post.responses[200].content['application/json'].schema,
  ).toMatchObject({
    properties: { total: { type: 'number' } },
  })
})
