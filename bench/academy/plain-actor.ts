// The durable actor that an avatar's move is compared with.
import { defineActor } from 'troupe'

export const plain = defineActor('plain', {
  moves: 'anywhere',
  state: () => ({ text: '' }),
  events: { written: (_, text: string) => ({ text }) },
  on: {
    write: (self, text: string) => self.persist('written', text),
    size: (self) => self.state.text.length,
  },
})
