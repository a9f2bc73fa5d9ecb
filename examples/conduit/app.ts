// Conduit, the blogging site of the RealWorld specification.
import { defineApp } from 'troupe'
import { accountCommands, authenticate, secret } from './accounts.ts'
import { article, claim, comment, favorite, user } from './entities.ts'
import { reads } from './reads.ts'
import { routes } from './routes.ts'
import { writes } from './writes.ts'

export const app = defineApp({
  name: 'conduit',
  entities: [user, claim, article, comment, favorite],
  commands: [...accountCommands, ...reads, ...writes],
  start: () => void secret(),
  auth: ({ node }) => ({ authenticate: (token) => authenticate(node, token) }),
  routes,
  web: { dir: new URL('./dist', import.meta.url) },
})
