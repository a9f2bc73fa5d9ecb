// An entity that is deleted and used again under the same key.
import { defineEntity } from '../../../../index.ts'

export const cart = defineEntity('cart', {
  state: () => ({ items: 0 }),
  events: { added: (state) => void state.items++ },
  on: {
    add(self, note: string) {
      void self.persist('added')
      return note
    },
    close: (self) => self.forget(),
  },
})
