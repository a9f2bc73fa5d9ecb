// Large requests to every route and socket of every built-in app, on a node with a heap of 256 MiB.
import { once } from 'node:events'
import { request } from 'node:http'
import { join } from 'node:path'
import { afterAll, expect, test, vi } from 'vitest'
import { WebSocket } from 'ws'
import { socketPath } from '../../../../node/client/protocol.ts'
import { familyModule, familyNames } from '../../../../node/platform/modules/families.ts'
import { adminToken, serveProcesses } from '../../../support/serve.ts'

vi.setConfig({ testTimeout: 600_000 })
const modules = await Promise.all(familyNames().map((name) => import(familyModule(name))))
const service = await serveProcesses({
  apps: [...modules.flatMap(({ app }) => app?.name ?? []), join(import.meta.dirname, 'route-list-app.ts')],
  env: { NODE_OPTIONS: '--max-old-space-size=256', TROUPE_THREADS: '0' },
})
afterAll(() => service.stop())
const [node] = service.nodes
const { routes, sockets } = await node.call('route-list')
/** Parsed, it would take more than the heap. */
const dense = Buffer.from(`{"id":1,"rows":[${'{},'.repeat(5_200_000)}{}]}`)

function send(method: string, route: string, token: string) {
  const headers = {
    authorization: `Bearer ${token}`,
    'content-type': 'application/json',
    'content-length': dense.length,
  }
  const sent = request(node.url + route.replaceAll(/:\w+|\*/g, 'x'), { method, headers, agent: false })
  return new Promise((resolve) => {
    sent
      .on('response', ({ statusCode }) => resolve(statusCode))
      .on('error', () => resolve('closed'))
      .end(dense)
  }).finally(() => sent.destroy())
}

async function open(path: string, token: string) {
  const socket = new WebSocket(node.url.replace('http', 'ws') + path, {
    headers: { authorization: `Bearer ${token}` },
  })
  const closed = new Promise((resolve) => socket.on('error', () => {}).on('close', resolve))
  await Promise.race([new Promise((resolve) => socket.on('open', resolve)), closed])
  return { socket, closed }
}

test('refuses a dense body on every route', async () => {
  const withBody = routes.filter(([method]) => !['GET', 'HEAD', 'OPTIONS'].includes(method))
  expect(withBody.length).toBeGreaterThan(100)
  for (const route of withBody) {
    for (const token of ['', adminToken])
      expect(await send(route[0], route[1], token), route.join(' ')).toBeOneOf([401, 403, 413, 415, 'closed'])
  }
  expect((await node.fetch('/livez')).status).toBe(200)
})

test('closes every socket that gets a dense message', async () => {
  for (const path of [socketPath, ...sockets]) {
    for (const token of ['', adminToken]) {
      const { socket, closed } = await open(path, token)
      socket.send(dense, { binary: false }, () => {})
      expect(await closed, path).toBeOneOf([1006, 1009])
    }
  }
  expect((await node.fetch('/livez')).status).toBe(200)
})

test('shares one budget between the unfinished messages of all sockets, and frees it', async () => {
  const all = await Promise.all(Array.from({ length: 20 }, () => open(socketPath, adminToken)))
  for (const { socket } of all) socket.send(dense, { fin: false }, () => {})
  const openCount = () => all.filter(({ socket }) => socket.readyState === socket.OPEN).length
  await expect.poll(openCount, { timeout: 60_000 }).toBeLessThan(5)
  expect(await node.call('user list')).toEqual([])
  for (const { socket } of all) socket.terminate()
  const callLarge = async () => {
    const { socket, closed } = await open(socketPath, adminToken)
    socket.send(JSON.stringify({ type: 'call', id: 1, name: 'user list', large: 'x'.repeat(15_000_000) }))
    return Promise.race([once(socket, 'message').then(([data]) => JSON.parse(data).type), closed]).finally(
      () => socket.terminate(),
    )
  }
  await expect.poll(callLarge, { timeout: 60_000 }).toBe('result')
})
