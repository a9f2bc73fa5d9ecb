// An entity's durable timers, and the reliable messages that it has not delivered yet.
import { ActorLink } from '../index.ts'
import { TableCard } from '../components/table.tsx'
import type { ReactNode } from 'react'
import type { EntityDetails } from '../../entities.ts'

export function PendingWork({ details: { pending, pendingCount } }: { details: EntityDetails }): ReactNode {
  return (
    <TableCard
      title={`Timers and outgoing messages: ${pending.length} of ${pendingCount}`}
      label="Pending work"
      rows={pending}
      empty="Nothing is pending"
      columns={[
        { title: 'Message', cell: ({ message }) => message },
        { title: 'To', cell: ({ to }) => <ActorLink path={to} /> },
        {
          title: 'Due',
          cell: ({ dueMs }) => (dueMs === null ? 'being delivered' : new Date(dueMs).toLocaleString()),
        },
        { title: 'Payload', cell: ({ payload }) => <code>{JSON.stringify(payload)}</code> },
      ]}
    />
  )
}
