// Entities whose index is whatever they were last given, one event-sourced and one with a saved state.
import { defineActor } from '../../../../index.ts'

type Fields = Record<string, any> | undefined

const indexOptions = { carries: ['text'], search: ({ fields }) => fields?.text ?? '' }

const on = {
  forget: (self) => self.forget(),
  find: (self, query) => self.query(item, query),
}

export const item = defineActor('item', {
  state: () => ({ fields: { a: null, b: null, list: [], amount: null } as Fields }),
  snapshots: { every: 3 },
  index: ({ fields }) => fields,
  ...indexOptions,
  orders: [
    ['a', 'b'],
    ['list', 'a'],
    ['b', 'list', 'a'],
  ],
  events: { set: (state, fields: Fields) => void (state.fields = fields) },
  on: { ...on, set: (self, fields: Fields) => self.persist('set', fields) },
})

export const savedItem = defineActor('savedItem', {
  durable: 'state',
  state: () => ({ fields: { a: null, b: null, list: [], amount: null } as Fields }),
  index: ({ fields }) => fields,
  ...indexOptions,
  on: {
    ...on,
    async set(self, fields: Fields) {
      self.state.fields = fields
      await self.save()
    },
  },
})
