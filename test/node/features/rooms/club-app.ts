// A private room as the manual builds it.
import { defineApp, defineEntity, Fault } from 'troupe'
import { anything } from '../../../support/schemas.ts'

export const expired = new Set()
export const waits = { sleep: undefined }

const club = defineEntity('club', {
  state: () => ({ members: [], lines: [] }),
  creates: ['create'],
  recreates: ['create'],
  connections: {},
  transient: () => ({ draft: '' }),
  resources: { sessions: () => new Set() },
  view: ({ lines }, _viewer, { draft }) => ({ lines, draft }),
  readOnly: ['history'],
  accepts: { create: anything, say: anything },
  on: {
    create: ({ state }, members) => void (state.members = members),
    connected({ state, resources }, connection) {
      if (!state.members.includes(connection.caller) && connection.secret !== 'sesame')
        throw new Fault('club-denied', 'Members only')
      resources.sessions.add(connection.caller)
    },
    say(self, text) {
      self.state.lines.push((self.transient.draft = text))
      self.broadcast(text)
    },
    frame({ state, connection }, text) {
      if (text === 'close later') void waits.sleep(500).then(() => connection.close(4408))
      else state.lines.push(text)
    },
    async *history({ state }) {
      yield state.lines
    },
    async think(self) {
      await waits.sleep(40_000)
      self.broadcast('answer')
    },
    kick(self, id) {
      for (const connection of self.connections.values()) if (connection.caller === id) connection.close(4001)
    },
    remove: (self) => self.forget(),
    read: ({ state, transient, resources, connections }) => ({
      lines: state.lines,
      draft: transient.draft,
      sessions: [...resources.sessions],
      connections: Array.from(connections.values(), ({ caller, roles, attributes, secret }) => ({
        caller,
        roles,
        attributes,
        secret,
      })),
    }),
  },
})

const device = defineEntity('device', { state: () => ({}), connections: {}, on: { frame() {} } })
export const tickets = new Set()

export const app = defineApp({
  name: 'clubs',
  roles: { staff: { summary: 'Watches devices.' } },
  entities: [{ definition: club, idleMs: 4_000 }, device],
  auth: () => ({
    authenticate: (token) =>
      expired.has(token)
        ? undefined
        : {
            id: token.split('.')[0],
            kind: 'user',
            roles: [],
          },
  }),
  access: {
    club: [
      { role: 'public', presence: true, watch: true, messages: ['say', 'history', 'think'] },
      { role: 'user', messages: ['create'] },
    ],
    device: [
      { role: 'user', presence: true },
      { role: 'staff', presence: true, seats: true },
    ],
  },
  sockets: {
    '/clubs/:key': { entity: club },
    '/devices/:key': {
      entity: device,
      authenticate: ({ key, previous }) => previous ?? (tickets.delete(key) && { id: key }),
    },
  },
})
