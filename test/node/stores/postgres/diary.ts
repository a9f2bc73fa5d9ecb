// Durable actors that may run on untrusted nodes.
import { defineActor } from 'troupe'

export const diary = defineActor('diary', {
  moves: 'anywhere',
  snapshots: { every: 10 },
  state: () => ({ entries: [] as string[] }),
  events: { written: (state, entry: string) => void state.entries.push(entry) },
  on: {
    async write(self, entry: string) {
      await self.persist('written', entry)
      return self.state.entries.length
    },
    writeAfter: (self, delayMs: number) => void self.after(delayMs, 'write', 'timer', { durable: true }),
    entries: (self) => [...self.state.entries],
    lengths: (self) => self.state.entries.map(({ length }) => length),
    crash() {
      throw new Error('crash')
    },
    async erase(self) {
      await self.forget()
    },
  },
})

export const shelf = defineActor('shelf', {
  moves: 'anywhere',
  on: { add: (self) => self.spawn(diary, 'diary').ask('write', 'child') },
})
