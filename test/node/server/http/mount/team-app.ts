// An app whose teams decide who sees them, with a webhook that needs its raw body.
import { createHash } from 'node:crypto'
import { defineApp, defineEntity } from '../../../../../index.ts'
import { anything } from '../../../../support/schemas.ts'

export const team = defineEntity('team', {
  state: () => ({ members: ['ada', 'bob'], notes: [] as string[] }),
  view: ({ notes }, viewer) => `${viewer.id}: ${notes.join()}`,
  readOnly: ['has'],
  accepts: { add: anything },
  on: {
    has: (self, user: string) => self.state.members.includes(user),
    add: (self, note: string) => self.state.notes.push(note),
    remove(self, user: string) {
      self.state.members = self.state.members.filter((member) => member !== user)
    },
  },
})

export const app = defineApp({
  name: 'teams',
  entities: [team],
  access: {
    team: {
      role: 'user',
      messages: ['add'],
      watch: true,
      allows: ({ caller, key, entity }) => entity(team, key).ask('has', caller.id),
    },
  },
  sockets: { '/hello': { role: 'user', open: (socket, { caller }) => socket.send(caller.id) } },
  routes(http, { node }) {
    http.removeAllContentTypeParsers()
    http.addContentTypeParser('*', { parseAs: 'buffer' }, (_, bytes, done) => done(null, bytes))
    http.post<{ Body: Buffer }>('/hook', { config: { role: 'public' } }, async ({ body }) => {
      const { id, key } = JSON.parse(body.toString())
      const count = await node.entity(team, key).ask('add', 'paid', { idempotencyKey: id })
      return { count, digest: createHash('sha256').update(body).digest('hex') }
    })
  },
})
