// The deleted notes, which can be restored.
import { useState } from 'react'
import { Button, Card, Row, Table, mapResult, call, formatTime, toast } from 'troupe/inspector'
import { NoteLink, useLive } from './parts.tsx'
import type { ReactNode } from 'react'

const limit = 50

async function restore(id: string, version: number): Promise<void> {
  const { changed } = await call<{ changed: string[] }>('graph restore', { id, version })
  const renamed = changed.find((each) => each !== id && / \(restored( \d+)?\)/.test(each))
  toast(renamed === undefined ? 'Restored' : `Restored as "${renamed}", because its name is taken`)
}

export function DeletedNotes(): ReactNode {
  const [offset, setOffset] = useState(0)
  const query = useLive<{ id: string; version: number; deletedAtMs: number }[]>('graph deleted', {
    // One more row shows whether there is a next page.
    limit: limit + 1,
    offset,
  })
  return (
    <Card title="Deleted notes" flush>
      <Table
        label="Deleted notes"
        rows={mapResult(query, (rows) => rows.slice(0, limit))}
        empty="No deleted notes"
        columns={[
          { title: 'Note', cell: ({ id }) => <NoteLink id={id} /> },
          { title: 'Deleted', cell: ({ deletedAtMs }) => formatTime(deletedAtMs) },
          {
            title: 'Actions',
            cell: ({ id, version }) => (
              <Button requires="graph-editor" onClick={() => restore(id, version)}>
                Restore
              </Button>
            ),
          },
        ]}
      />
      <Row>
        {offset > 0 && <Button onClick={() => setOffset(offset - limit)}>Previous</Button>}
        {(query.data?.length ?? 0) > limit && <Button onClick={() => setOffset(offset + limit)}>Next</Button>}
      </Row>
    </Card>
  )
}
