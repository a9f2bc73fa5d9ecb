// The versions of a note, with their differences.
import { diffWordsWithSpace } from 'diff'
import { useState } from 'react'
import {
  Button,
  Card,
  Dialog,
  Loaded,
  Row,
  Stack,
  Table,
  call,
  formatTime,
  useCommand,
} from 'troupe/inspector'
import { useLive } from './parts.tsx'
import type { ReactNode } from 'react'
import type { Difference, Revision } from '../model.ts'

/** After this time, a change is shown as a replacement of the whole text. */
const diffTimeoutMs = 500
const contextLines = 3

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
        <Stack>
          {rows.length === 0 && 'No visible change'}
          {rows.map(({ field, before, after }) => (
            <div key={field}>
              <strong>{field}</strong>
              <div className="note-plain note-changes" dir="auto">
                {markChanges(plain(before), plain(after))}
              </div>
            </div>
          ))}
        </Stack>
      )}
    </Loaded>
  )
}

function markChanges(before: string, after: string): ReactNode {
  const parts = diffWordsWithSpace(before, after, { timeout: diffTimeoutMs }) ?? [
    { value: before, removed: true, added: false },
    { value: after, removed: false, added: true },
  ]
  return parts.map(({ value, added, removed }, index) => {
    if (added) return <ins key={index}>{value}</ins>
    if (removed) return <del key={index}>{value}</del>
    const lines = value.split('\n')
    const hidden = lines.length - 2 * contextLines
    return hidden > 1
      ? lines.toSpliced(contextLines, hidden, `… ${hidden} unchanged lines …`).join('\n')
      : value
  })
}

function plain(value: unknown): string {
  return typeof value === 'string' || value === null ? (value ?? '') : JSON.stringify(value)
}
