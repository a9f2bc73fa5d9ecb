// Durable list actors for crash tests; one variant snapshots and drops its events.
import { defineActor } from 'troupe'

export const diary = defineActor('diary', {
  state: () => ({ lines: [] as string[] }),
  events: {
    written(state, line: string) {
      state.lines.push(line)
    },
  },
  snapshots: { every: 7 },
  on: {
    async write(self, line: string) {
      await self.persist('written', line)
      return self.state.lines.length
    },
    crash() {
      throw new Error('asked to')
    },
    lines: (self) => [...self.state.lines],
  },
})

export const digest = defineActor('digest', {
  state: () => ({ lines: [] as string[] }),
  events: {
    written(state, line: string) {
      state.lines.push(line)
    },
  },
  snapshots: { every: 4, deletesEvents: true },
  on: {
    async write(self, line: string) {
      await self.persist('written', line)
      return self.state.lines.length
    },
    crash() {
      throw new Error('asked to')
    },
    lines: (self) => [...self.state.lines],
  },
})
