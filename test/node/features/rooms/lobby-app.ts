// A room with the default settings.
import { defineApp, defineEntity } from 'troupe'

export const lobby = defineEntity('lobby', {
  state: () => ({}),
  connections: {},
  on: { attributes: ({ connections }) => Array.from(connections.values(), ({ attributes }) => attributes) },
})

export const app = defineApp({
  name: 'lobbies',
  entities: [{ definition: lobby, idleMs: 1_000, residentMax: 2 }],
  access: { lobby: { role: 'user', presence: true } },
})
