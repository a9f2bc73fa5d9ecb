// A room that shows whatever it is given, with and without code in its rule.
import { defineApp, defineEntity } from 'troupe'
import { anything } from '../../../support/schemas.ts'

export const refused = new Set()

const room = (name) =>
  defineEntity(name, {
    state: () => ({ shown: null, got: [] }),
    transient: ({ shown }) => ({ shown, input: 0 }),
    connections: {},
    view: (_, __, { shown, input }) => ({ shown, input }),
    accepts: { note: anything, steer: anything },
    on: {
      show: (self, value) => void (self.transient.shown = self.state.shown = value),
      note: ({ state }, value) => void state.got.push(value),
      bare: ({ state }, ...payload) => void state.got.push(payload[0] ?? 'bare'),
      steer: ({ transient }, value) => void (transient.input = value),
      pace: (self, ms) => void self.every(ms, 'tick', undefined, { durable: false }),
      tick: ({ transient }) => void (transient.shown = (transient.shown ?? 0) + 1),
      got: ({ state }) => state.got,
    },
  })

export const board = room('board')
export const guarded = room('guarded')

const rule = { role: 'user', presence: true, watch: true, messages: ['note', 'bare', 'steer'] }
export const app = defineApp({
  name: 'boards',
  entities: [board, guarded],
  access: { board: rule, guarded: { ...rule, allows: ({ caller }) => !refused.has(caller.id) } },
})
