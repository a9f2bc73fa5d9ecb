import { defineApp, defineEntity, Fault, topic } from 'troupe'
import { z } from 'zod'
import { anything } from '../../../support/schemas.ts'

export const hall = defineEntity('hall', {
  state: () => ({ log: [], lines: [] }),
  events: {
    noted: ({ log }, entry) => void log.push(entry),
    said: ({ lines }, text) => void lines.push(text),
  },
  connections: {
    data: anything,
    graceMs: 10_000,
    silenceMs: 6_000,
    frameBytesMax: 2_000,
    framesPerSecondMax: 300,
    unsentBytesMax: 50_000,
  },
  resources: { mirror: ({ state }) => [...state.lines] },
  reopensOnUndo: ['mirror'],
  view: ({ lines }) => lines.at(-1) ?? '',
  accepts: { say: z.string() },
  on: {
    connected(self, connection) {
      connection.send('welcome')
      if (connection.caller === 'banned') throw new Fault('hall-denied', 'You may not enter')
      self.persist('noted', [connection.id, connection.caller, 'connected'])
    },
    disconnected(self, { connection, reason }) {
      if (connection.caller === 'buggy' && !self.state.lines.includes('fixed')) throw new TypeError('a bug')
      self.persist('noted', [connection.id, connection.caller, reason])
    },
    say,
    frame: say,
    async publish(self, text) {
      say(self, text)
      await topic(self.path).publish(self, text)
    },
    kick(self, caller) {
      for (const one of self.connections.values()) if (one.caller === caller) one.close(4001, 'kicked')
    },
    whoAmI: ({ connection, metadata }) => connection.send([metadata.caller, connection.data]),
    members: (self) => Array.from(self.connections.values(), ({ caller, isOnline }) => [caller, isOnline]),
    read: ({ state, resources }) => ({ ...state, mirror: resources.mirror }),
    clear: (self) => self.forget(),
  },
})

function say(self, text) {
  self.resources.mirror.push(text)
  self.persist('said', text)
  self.broadcast(text, { except: self.connection })
  if (text === 'bug') throw new TypeError('secret detail')
}

export const race = defineEntity('race', {
  state: () => ({ checkpoint: 0 }),
  transient: ({ checkpoint }) => ({ tick: checkpoint, hands: {} }),
  connections: {},
  view(_, { id }, { tick, hands }) {
    if (id === 'banned') throw new Fault('race-denied', 'You may not watch')
    return { tick, hand: hands[id] ?? null }
  },
  started: (self) => self.every(50, 'tick', undefined, { durable: false }),
  accepts: { draw: anything },
  on: {
    tick: ({ transient }) => void transient.tick++,
    draw: ({ transient, connection }, card) => void (transient.hands[connection.caller] = card),
    save: (self) => (self.state.checkpoint = self.transient.tick),
    pause: (self) => self.cancel('tick'),
  },
})

export const narrow = defineEntity('narrow', {
  connections: {},
  mailbox: { messagesMax: 1 },
  state: () => ({ count: 0 }),
  on: { frame: (self, text) => (self.state.count++, self.connection.send(text)) },
})

/** Has no connections, and its access rule asks it. */
export const club = defineEntity('club', {
  state: () => ({ banned: [], last: '' }),
  events: {
    said: (state, text) => void (state.last = text),
    banned: ({ banned }, id) => void banned.push(id),
  },
  view: ({ last }) => last,
  readOnly: ['admits'],
  accepts: { say: anything },
  on: {
    admits: ({ state }, id) => !state.banned.includes(id),
    ban: (self, id) => self.persist('banned', id),
    async say(self, text) {
      self.persist('said', text)
      await topic(self.path).publish(self, text)
    },
  },
})

const open = { role: 'user', presence: true }
export const app = defineApp({
  name: 'halls',
  entities: [{ definition: hall, idleMs: 4_000 }, { definition: race, idleMs: 4_000 }, narrow, club],
  auth: () => ({ authenticate: (id) => ({ id, kind: 'user', roles: [] }) }),
  access: {
    hall: {
      ...open,
      seats: true,
      watch: true,
      events: ['said'],
      topic: true,
      messages: ['say', 'whoAmI', 'connected'],
    },
    race: { ...open, watch: true, messages: ['draw'] },
    narrow: open,
    club: {
      ...open,
      watch: true,
      events: ['said'],
      topic: true,
      messages: ['say'],
      allows: ({ caller, key, entity }) => entity(club, key).ask('admits', caller.id),
    },
  },
  sockets: {
    '/halls/:key': { entity: hall },
    '/narrow/:key': { entity: narrow },
    '/devices/:key': {
      entity: hall,
      protocols: ['v2', 'v1'],
      authenticate: ({ headers, key }) => headers['x-secret'] === 'right' && { id: `device ${key}` },
    },
    '/echo/:word': { role: 'public', open: (socket, { params }) => socket.send(params.word) },
    '/echo/fixed': { role: 'public', open: (socket) => socket.send('the fixed path') },
  },
})
