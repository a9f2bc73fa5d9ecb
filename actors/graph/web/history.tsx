// The versions of a note, with their differences.
import { useState } from 'react'
import { Button, Card, Dialog, Loaded, Row, Table, call, formatTime, useCommand } from 'troupe/inspector'
import { useLive } from './parts.tsx'
import type { ReactNode } from 'react'
import type { Difference, Revision } from '../model.ts'

export function History({ id }: { id: string }): ReactNode {
  const { data = [] } = useLive<(Revision & { deviceName: string })[]>('graph history', { id, limit: 500 })
  const [shown, show] = useState<number>()
  const actions = ({ version }: Revision): ReactNode => (
    <Row>
      <Button onClick={() => show(version)}>Changes</Button>
      {version !== data[0]?.version && (
        <Button
          requires="graph-editor"
          success="Restored"
          onClick={() => call('graph restore', { id, version })}
        >
          Restore
        </Button>
      )}
    </Row>
  )
  return (
    <Card title="History" flush>
      <Table
        label="Versions"
        rows={data}
        empty="No versions"
        columns={[
          { title: 'Version', cell: ({ version }) => version },
          { title: 'Time', cell: ({ atMs }) => formatTime(atMs) },
          { title: 'Author', cell: ({ author }) => author },
          { title: 'Device', cell: ({ deviceName }) => deviceName },
          { title: 'Actions', cell: actions },
        ]}
      />
      {shown !== undefined && (
        <Dialog title={`Version ${shown}`} onClose={() => show(undefined)}>
          <Differences id={id} version={shown} />
        </Dialog>
      )}
    </Card>
  )
}

function Differences({ id, version }: { id: string; version: number }): ReactNode {
  const query = useCommand<Difference[]>('graph diff', { id, from: version - 1, to: version })
  return (
    <Loaded query={query}>
      {(rows) => (
        <Table
          label="Differences"
          rows={rows}
          empty="No visible change"
          columns={[
            { title: 'Field', cell: ({ field }) => field },
            { title: 'Before', cell: ({ before }) => plain(before) },
            { title: 'After', cell: ({ after }) => plain(after) },
          ]}
        />
      )}
    </Loaded>
  )
}

function plain(value: unknown): ReactNode {
  return (
    <span className="note-plain">
      {typeof value === 'string' || value === null ? value : JSON.stringify(value)}
    </span>
  )
}
