// An app with tenants keeps its types, and its clients may name a tenant.
import { defineApp, defineCommand, defineEntity, defineRead, param } from 'troupe'
import { connect } from 'troupe/client'
import { z } from 'zod'

const org = defineEntity('org', { state: () => ({ members: new Map<string, string>() }), on: {} })
const person = defineEntity('person', { state: (id: string) => ({ id }), on: {} })
const ticket = defineEntity('ticket', {
  state: () => ({ subject: '' }),
  index: (state) => state,
  accepts: { open: z.string() },
  on: { open: (self, subject: string) => void (self.state.subject = `${self.tenant}: ${subject}`) },
})

const app = defineApp({
  name: 'desk',
  tenants: { entity: org, roles: { agent: {} }, roleOf: (state, id) => state.members.get(id) },
  entities: [org, ticket, { definition: person, tenant: 'none' }],
  access: {
    ticket: { role: 'user', tenant: 'any', messages: ['open'], allows: ({ tenant }) => tenant !== '' },
  },
  commands: [
    defineCommand({
      name: 'open',
      summary: 'Open a ticket.',
      role: 'agent',
      parameters: { subject: param.text('subject') },
      run: ({ subject }, { node, tenant }) => node.entity(ticket, `${tenant}/1`).ask('open', subject),
    }),
    defineRead({ name: 'roles', role: 'agent', run: (_, { tenantRoles }) => tenantRoles }),
  ],
})

const client = connect<typeof app>('http://localhost')
await client.call('open', { tenant: 'acme', subject: 'Printer' })
await client.query('ticket', { tenant: 'acme', where: { subject: 'Printer' } })
client.watchRead('roles', { tenant: 'acme' })
// @ts-expect-error -- the command's own input is still required
await client.call('open', { tenant: 'acme' })

defineApp({
  name: 'desk',
  // @ts-expect-error -- roleOf gets the state of the tenants' entity
  tenants: { entity: org, roles: {}, roleOf: (state) => state.owner },
})
