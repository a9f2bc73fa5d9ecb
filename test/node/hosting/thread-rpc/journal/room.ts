// An entity that reads its own records.
import { defineEntity, Fault } from 'troupe'

export const room = defineEntity('room', {
  state: () => ({ count: 0 }),
  events: { posted: (state, _text: string) => void state.count++ },
  on: {
    post(self, text: string) {
      self.persist('posted', text)
      if (text === '') throw new Fault('post-empty', 'The post is empty')
      return self.state.count
    },
    texts: async (self) => (await self.history({ limit: 5 })).events.map(({ payload }) => payload),
  },
})
