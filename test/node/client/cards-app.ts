// Cards that log their edits. A token is a user's name, and may have a suffix, as in `ada.2`.
import { defineApp, defineEntity, defineRead, Fault } from 'troupe'
import { z } from 'zod'
import { anything } from '../../support/schemas.ts'

export const card = defineEntity('card', {
  state: () => ({ title: '', log: [] }),
  view: ({ title, log }) => {
    if (title === 'private') throw new Fault('member-unknown', 'Not a member')
    return { title, log }
  },
  index: ({ title }) => ({ title }),
  // A burst overflows it, so that Troupe refuses some asks and accepts later ones.
  mailbox: { messagesMax: 4 },
  readOnly: ['read'],
  accepts: { rename: anything, edit: anything },
  on: {
    rename: ({ state }, title) => void (state.title = title),
    edit({ state, metadata }, { title, ...edit }) {
      if (state.title === title) return
      state.title = title
      state.log.push({ ...edit, by: metadata.caller })
    },
    publish({ state }) {
      if (state.title !== 'ready') throw new Fault('card-unready', 'Not ready')
      state.title = 'published'
    },
    busy() {
      throw new Fault('printer-busy', 'Try later', { details: { isTransient: true } })
    },
    wait: (self) => void self.defer(),
    read: ({ state }) => state,
  },
})

export const room = defineEntity('room', {
  state: () => ({ joins: [], banned: '', text: '' }),
  transient: () => ({ count: 0 }),
  connections: {},
  view({ banned, text }, viewer, { count }) {
    if (banned === viewer.id) throw new Fault('room-closed', 'Banned')
    return { text, count }
  },
  on: {
    connected: ({ state }, { caller, secret }) => void state.joins.push(`${caller} ${secret}`),
    write: ({ state }, text) => void (state.text = text),
    count: ({ transient }) => ++transient.count,
    ban({ state, connections }, user) {
      state.banned = user
      for (const connection of connections.values()) connection.close(4001, 'banned')
    },
    joins: ({ state }) => state.joins,
  },
})

export const app = defineApp({
  name: 'cards',
  entities: [card, room],
  commands: [
    defineRead({ name: 'whole card', role: 'user', run: (_, { get }) => get(card, 'a') }),
    defineRead({
      name: 'columns',
      role: 'user',
      input: z.object({ sort: z.record(z.string(), z.number()) }),
      run: ({ sort }) => Object.keys(sort),
    }),
  ],
  auth: () => ({
    authenticate: (token) =>
      token === 'expired' ? undefined : { id: token.split('.')[0], kind: 'user', roles: [] },
  }),
  access: {
    card: {
      role: 'user',
      messages: ['rename', 'edit', 'publish', 'busy', 'wait', 'read'],
      watch: true,
      query: true,
    },
    room: [
      { role: 'public', watch: true },
      { role: 'public', presence: true },
    ],
  },
})
