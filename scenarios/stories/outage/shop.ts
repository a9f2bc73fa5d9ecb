// A shop whose connection and mail workers need a database, and an actor that plays that database.
import { defineActor, definePool, defineSupervisor } from 'troupe'
import type { Self } from 'troupe'

export const database = defineActor('outage-database', {
  state: () => ({ isUp: true }),
  on: {
    setUp: (self, isUp: boolean) => void (self.state.isUp = isUp),
    isUp: (self) => self.state.isUp,
  },
})

async function connect(self: Self): Promise<void> {
  if ((await self.lookup('database').ask('isUp')) !== true) throw new Error('connection refused')
}

export const client = defineActor('outage-client', {
  started: connect,
  on: {
    async query(self) {
      await connect(self)
      return self.node.name
    },
  },
})

export const mailers = definePool('outage-mailers', { worker: client, size: 4 })

export const shop = defineSupervisor('outage-shop', {
  children: [
    { name: 'connection', actor: client, backoff: { minMs: 200, maxMs: 2_000 } },
    { name: 'mailers', actor: mailers },
  ],
})
