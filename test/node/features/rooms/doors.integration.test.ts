// Every way to send to a private room, tried by every kind of caller.
import { once } from 'node:events'
import { connect } from 'troupe/client'
import { afterAll, expect, test } from 'vitest'
import { WebSocket } from 'ws'
import { serveInProcess } from '../../../support/serve.ts'
import { app, expired } from './club-app.ts'

const service = await serveInProcess({ apps: [app] })
const admin = connect(service.url, { token: service.token })
afterAll(() => (admin.close(), service.stop()))
const soon = { timeout: 20_000 }

const post =
  (action) =>
  ({ key, headers }, payload) =>
    fetch(`${service.url}/api/v1/actors/${action}`, {
      method: 'POST',
      headers: { ...headers, 'content-type': 'application/json' },
      body: JSON.stringify({ path: 'club', key, message: 'say', payload }),
    })

/** Each makes the room store its own name, if it gets through. */
const channels = {
  send: async ({ seat }, name) => seat.send('say', name),
  ask: ({ room }, name) => room.ask('say', name),
  retry: ({ room }, name) => room.ask('say', name, { retry: true }),
  key: ({ room }, name) => room.ask('say', name, { idempotencyKey: 'k' }),
  tell: ({ room }, name) => room.tell('say', name),
  stream: ({ room, key }, name) =>
    Array.fromAsync(room.stream('history')).then(() => admin.entity('club', key).ask('say', name)),
  httpAsk: post('ask'),
  httpTell: post('tell'),
  async socket({ key, headers }, name) {
    const socket = new WebSocket(`${service.url}/clubs/${key}`, { headers })
    await once(socket, 'open')
    socket.send(name)
    socket.close()
    await once(socket, 'close')
  },
}

test.for(
  Object.entries({
    member: Object.keys(channels),
    stranger: [],
    kicked: ['socket'],
    banned: [],
    expired: [],
    anonymous: ['send'],
  }),
)('the channels of a caller who is %s', async ([key, open]) => {
  const token = key === 'anonymous' ? undefined : key
  const own = admin.entity('club', key)
  await own.ask('create', ['member', 'kicked', 'banned', 'expired'])
  using client = connect(service.url, { token })
  const room = client.entity('club', key)
  const seat = room.presence(undefined, { secret: token ? 'a guess' : 'sesame' })
  await seat.caughtUp()
  if (key === 'banned') await own.ask('create', [])
  if (key === 'banned' || key === 'kicked') await own.ask('kick', key)
  if (key === 'expired') expired.add(token)
  await expect.poll(() => seat.isConnected, soon).toBe(open.includes('send'))
  const headers = token && { authorization: `Bearer ${token}` }
  for (const [name, use] of Object.entries(channels))
    await use({ room, seat, key, headers }, name).catch(() => {})
  await expect.poll(async () => (await own.ask('read')).lines).toEqual(open)
})

test('a seat is not live while its token is renewed', async () => {
  const renewed = Promise.withResolvers()
  using client = connect(service.url, { token: ({ isRefused }) => (isRefused ? renewed.promise : 'ada.1') })
  await client.entity('club', 'renewal').ask('create', ['ada'])
  const seat = client.entity('club', 'renewal').presence()
  await seat.caughtUp()
  expired.add('ada.1')
  await expect.poll(() => [seat.state.status, seat.isConnected], soon).toEqual(['stale', false])
  renewed.resolve('ada.2')
  await expect.poll(() => [seat.state.status, seat.isConnected], soon).toEqual(['live', true])
})
