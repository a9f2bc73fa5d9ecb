// Durable lists that say on which node they run.
import { defineActor, defineApp } from 'troupe'
import { anything } from '../../support/schemas.ts'

export const list = defineActor('list', {
  state: () => ({ values: [] as number[] }),
  events: {
    appended(state, value: number) {
      state.values.push(value)
    },
  },
  accepts: { append: anything, count: anything },
  on: {
    append: (self, value: number) => self.persist('appended', value),
    read: (self) => [...self.state.values],
    pid: () => process.pid,
    async *count(_, to: number) {
      for (let number = 1; number <= to; number++) yield number
    },
  },
})

export const app = defineApp({
  name: 'lists',
  entities: [list],
  expose: [{ path: 'list/*', role: 'public', messages: ['append', 'read', 'pid', 'count'] }],
})

/** The token `only:PID` is valid on that process alone. */
export const tokens = defineApp({
  name: 'tokens',
  auth: () => ({
    authenticate: (token) =>
      token === `only:${process.pid}` ? { id: 'ada', kind: 'user', roles: [] } : undefined,
  }),
})
