// Gates whose messages fail in different ways until the gate is open.
import { defineApp, defineEntity, Fault } from 'troupe'
import { anything } from '../../support/schemas.ts'

/** A test sets how long `slow` and its access check take. */
export const pace = { handler: async () => {}, rule: async () => {} }

export const gate = defineEntity('gate', {
  state: () => ({ opened: undefined, label: '', count: 0 }),
  readOnly: ['read'],
  accepts: { checked: anything, label: anything, relabel: anything },
  on: {
    open: ({ state }) => void (state.opened = { label: 'passed' }),
    buggy: ({ state }) => void (state.label = state.opened.label),
    guarded: ({ state }) => void (state.label = 'passed'),
    checked({ state }) {
      if (state.opened === undefined) throw new Fault('gate-closed', 'Closed')
      state.label = 'passed'
    },
    label: ({ state }, label) => void (state.label = label),
    count: ({ state }) => ++state.count,
    async slow(self) {
      await pace.handler()
      return ++self.state.count
    },
    idle: () => pace.handler(),
    relabel: ({ state }, label) => `The label is "${(state.label = label)}"`,
    read: ({ state }) => state,
  },
})

export const app = defineApp({
  name: 'gates',
  entities: [gate],
  auth: () => ({ authenticate: (id) => ({ id, kind: 'user', roles: [] }) }),
  access: {
    gate: {
      role: 'user',
      messages: ['open', 'buggy', 'guarded', 'checked', 'label', 'count', 'slow', 'idle', 'relabel', 'read'],
      async allows({ message, key, entity }) {
        if (message === 'slow') await pace.rule()
        return message !== 'guarded' || (await entity(gate, key).ask('read')).opened !== undefined
      },
    },
  },
})
