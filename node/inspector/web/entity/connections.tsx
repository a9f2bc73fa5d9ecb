// The clients that are connected to an entity.
import { TableCard } from '../components/table.tsx'
import type { ReactNode } from 'react'
import type { ConnectionRow } from '../../entities.ts'

export function Connections({ rows, count }: { rows: readonly ConnectionRow[]; count: number }): ReactNode {
  return (
    <TableCard
      title={`Connections: ${rows.length} of ${count}`}
      label="Connections"
      rows={rows}
      empty="Nobody is connected"
      columns={[
        { title: 'Caller', cell: ({ caller }) => caller },
        {
          title: 'Status',
          cell: ({ untilMs }) =>
            untilMs === null ? 'online' : `lost, may return until ${new Date(untilMs).toLocaleTimeString()}`,
        },
        { title: 'Node', cell: ({ node }) => node },
        { title: 'Kind', cell: ({ isRaw }) => (isRaw ? 'socket' : 'presence') },
        { title: 'ID', cell: ({ id }) => <code>{id}</code> },
      ]}
    />
  )
}
