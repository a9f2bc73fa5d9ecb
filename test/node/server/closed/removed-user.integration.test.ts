// A room takes no write from a connection whose login has ended, even before the periodic check notices.
import { once } from 'node:events'
import { defineApp, defineEntity } from 'troupe'
import { expect, test } from 'vitest'
import { WebSocket } from 'ws'
import { z } from 'zod'
import { serveInProcess } from '../../../support/serve.ts'

const store = ({ state }, line) => void state.lines.push(line)
const chat = defineEntity('chat', {
  state: () => ({ lines: [] }),
  connections: {},
  accepts: { say: z.string() },
  on: { say: store, frame: store, lines: ({ state }) => state.lines },
})

const doors = {
  async seat(service) {
    const seat = service.client('ada').entity('chat', 'one').presence()
    await seat.caughtUp()
    return { send: (line) => seat.send('say', line), refusal: () => seat.state.error?.code }
  },
  async socket(service) {
    const socket = new WebSocket(`${service.url}/chats/one`, { headers: { authorization: 'Bearer ada' } })
    let refusal
    socket.on('close', (_, reason) => (refusal = String(reason).split(':')[0]))
    await once(socket, 'open')
    return { send: (line) => socket.send(line), refusal: () => refusal }
  },
}

test.each(Object.keys(doors))("a removed user's %s stores nothing more", async (door) => {
  const users = new Set(['ada'])
  async function authenticate(id) {
    const caller = users.has(id) ? { id, kind: 'user', roles: [] } : undefined
    await new Promise(setImmediate)
    return caller
  }
  const app = defineApp({
    name: 'chats',
    entities: [chat],
    auth: () => ({ authenticate }),
    sockets: { '/chats/:key': { entity: chat } },
    access: { chat: { role: 'user', presence: true, messages: ['say'] } },
  })
  await using service = await serveInProcess({ apps: [app] })
  const stored = () => service.node.entity(chat, 'one').ask('lines')
  const { send, refusal } = await doors[door](service)
  const lines = Array.from({ length: 50 }, (_, index) => `line ${index}`)
  for (const line of lines) send(line)
  await expect.poll(stored).toEqual(lines)
  users.delete('ada')
  for (const line of lines) send(line)
  await expect.poll(refusal, { timeout: 10_000 }).toBe('auth-required')
  expect(await stored()).toEqual(lines)
})
