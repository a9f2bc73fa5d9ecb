// The release of the tickets that TICKETS_RELEASE names, for `troupe serve`.
import { defineApp, defineCommand, param } from 'troupe'
import { releases, ticketOf } from './tickets-app.ts'

const ticket = ticketOf(releases[process.env['TICKETS_RELEASE'] ?? 'first'])

const fill = defineCommand({
  name: 'ticket fill',
  summary: 'Create tickets.',
  role: 'admin',
  parameters: { ids: param.json('their numbers') },
  async run({ ids }, { node }) {
    const patient = { timeoutMs: 60_000, retry: true }
    await Promise.all(
      (ids as number[]).map((id) => node.entity(ticket, `t${id}`).ask('set', { id, n: 1 }, patient)),
    )
  },
})

export const app = defineApp({
  name: 'tickets',
  entities: [ticket],
  commands: [fill],
  access: { ticket: { role: 'admin' } },
})
