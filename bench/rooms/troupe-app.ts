// The rooms, as the manual teaches them. The chat and the editor sync each message before they deliver it.
import { defineApp, defineEntity } from 'troupe'
import * as Y from 'yjs'
import { missingUpdatesFrame, newGame, newPlayer, readSync, step, tickMs, viewFor } from './rules.ts'
import { z } from 'zod'
import type { Connection } from 'troupe'
import type { Move } from './rules.ts'

const game = defineEntity('game', {
  transient: newGame,
  connections: {},
  view: (_, viewer, transient) => viewFor(transient, viewer.id),
  started: (self) => self.every(tickMs, 'tick', undefined, { durable: false }),
  accepts: { input: z.object({ dx: z.number(), dy: z.number() }) },
  on: {
    connected: ({ transient }, { caller }: Connection) =>
      void transient.players.set(caller, newPlayer(caller)),
    input: ({ transient, connection }, move: Move) =>
      void transient.inputs.set(connection?.caller ?? '', move),
    tick: ({ transient }) => step(transient, transient.inputs),
  },
})

const chat = defineEntity('chat', {
  state: () => ({ count: 0 }),
  events: { said: (state, _text: string) => void state.count++ },
  connections: {},
  accepts: { input: z.string() },
  on: {
    input(self, text: string) {
      self.persist('said', text)
      self.broadcast(text)
    },
  },
})

const editor = defineEntity('editor', {
  state: () => ({ updates: [] as Uint8Array[] }),
  events: {
    edited: (state, update: Uint8Array) => void state.updates.push(update),
    compacted: (state, all: Uint8Array) => void (state.updates = [all]),
  },
  resources: {
    doc({ state }) {
      const doc = new Y.Doc()
      for (const update of state.updates) Y.applyUpdate(doc, update)
      return doc
    },
  },
  reopensOnUndo: ['doc'],
  connections: {},
  on: {
    frame(self, frame: Uint8Array) {
      const [sync, { doc }] = [readSync(frame), self.resources]
      if (sync === undefined) return self.broadcast(frame)
      if (sync.isStateVector)
        return self.connection?.send(missingUpdatesFrame(Y.encodeStateAsUpdate(doc, sync.body)))
      Y.applyUpdate(doc, sync.body)
      self.persist('edited', sync.body)
      if (self.state.updates.length > 500) self.persist('compacted', Y.encodeStateAsUpdate(doc))
      self.broadcast(frame, { except: self.connection })
    },
  },
})

const member = { role: 'user', presence: true, messages: ['input'] }

export const app = defineApp({
  name: 'rooms',
  entities: [game, chat, editor],
  // The token is the user's name. The other systems have no login at all.
  auth: () => ({ authenticate: (id) => ({ id, kind: 'user', roles: [] }) }),
  access: { game: { ...member, watch: true }, chat: member, editor: { role: 'public', presence: true } },
  sockets: { '/editor/:key': { entity: editor } },
})
