// What a client without a token can do to a service: large bodies and frames, failed logins, ended sessions.
import { once } from 'node:events'
import { startService } from 'troupe'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { WebSocket } from 'ws'
import { socketPath } from '../../../../node/client/protocol.ts'

const token = 'the-administrator-token'
const admin = { authorization: `Bearer ${token}` }
const large = 'x'.repeat(2_000_000)
let service: Awaited<ReturnType<typeof startService>>
beforeAll(async () => {
  service = await startService({
    temporary: true,
    threads: 0,
    adminToken: token,
    http: { port: 0, behindProxy: true },
  })
})
afterAll(() => service.stop())

function post(path: string, body: object, headers = {}) {
  const all = { 'content-type': 'application/json', ...headers }
  return fetch(`${service.url}/api/v1${path}`, { method: 'POST', body: JSON.stringify(body), headers: all })
}

test('reads a large body only with a token', async () => {
  for (const path of ['/actors/ask', '/query', '/login', '/session', '/commands/user/list'])
    expect(await (await post(path, { large })).text()).toContain('Cannot read a body of more than')
  const body = new Blob([' '.repeat(1_100_000)]).stream()
  const chunked = { method: 'POST', body, duplex: 'half' } as RequestInit
  expect((await fetch(`${service.url}/api/v1/login`, chunked)).status).toBe(401)
  expect((await post('/session', { token, large }, admin)).status).toBe(200)
})

test('reads a large frame only after a valid token', async () => {
  const send = async (given: string) => {
    const socket = new WebSocket(service.url.replace('http', 'ws') + socketPath)
    await once(socket, 'open')
    socket.send(JSON.stringify({ type: 'auth', token: given }))
    socket.send(JSON.stringify({ type: 'call', id: 1, name: 'user list', large }))
    const result = await new Promise((resolve) => {
      socket.on('message', (data) => resolve(JSON.parse(String(data)).type))
      socket.on('close', () => resolve('closed')).on('error', () => {})
    })
    socket.terminate()
    return result
  }
  expect([await send('wrong'), await send(token)]).toEqual(['closed', 'result'])
})

test('throttles the address that guesses, and not the owner', async () => {
  const account = { name: 'ada', password: 'correct horse' }
  for (const password of ['Password1', '12345678', 'qwertyuiop', 'aaaaaaaa'])
    expect(await (await post('/users', { ...account, password }, admin)).text()).toContain('too common')
  await post('/users', account, admin)
  const login = (password: string, address: string) =>
    post('/login', { ...account, password }, { 'x-forwarded-for': address })
  const guesses = await Promise.all(Array.from({ length: 12 }, () => login('wrong', '192.0.2.1')))
  const waits = guesses
    .filter(({ status }) => status === 429)
    .map(({ headers }) => headers.get('retry-after'))
  expect(waits.map((seconds) => Number(seconds) > 30)).toEqual([true, true])
  expect((await login(account.password, '192.0.2.2')).status).toBe(200)
})

test("signing out revokes that administrator's session only", async () => {
  const start = async () => ({
    cookie: (await post('/session', { token })).headers.getSetCookie()[0]!.split(';')[0]!,
  })
  const [ended, other] = [await start(), await start()]
  await fetch(`${service.url}/api/v1/session`, { method: 'DELETE', headers: ended })
  const status = async (headers) => (await fetch(`${service.url}/api/v1/users`, { headers })).status
  expect([await status(ended), await status(other)]).toEqual([401, 200])
})
