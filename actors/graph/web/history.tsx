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
  UserName,
} from 'troupe/inspector'
import { useLive } from './parts.tsx'
import { sittingsOf } from './sittings.ts'
import type { ReactNode } from 'react'
import type { Difference, Revision } from '../model.ts'

/** After this time, a change is shown as a replacement of the whole text. */
const diffTimeoutMs = 500
const contextLines = 3

interface Span {
  readonly first: number
  readonly version: number
}

export function History({ id }: { id: string }): ReactNode {
  const { data = [] } = useLive<(Revision & { deviceName: string })[]>('graph history', { id, limit: 500 })
  const [shown, show] = useState<Span>()
  const [isGrouped, setGrouped] = useState(true)
  const sittings = sittingsOf(data)
  const toggle = sittings.length < data.length && (
    <Button onClick={() => setGrouped(!isGrouped)}>
      {isGrouped ? 'Show every version' : 'Group by sitting'}
    </Button>
  )
  const actions = ({ first, version }: Span): ReactNode => (
    <Row>
      <Button onClick={() => show({ first, version })}>Changes</Button>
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
    <Card title="History" actions={toggle} flush>
      <Table
        label="Versions"
        rows={isGrouped ? sittings : data.flatMap((revision) => sittingsOf([revision]))}
        empty="No versions"
        columns={[
          {
            title: 'Version',
            cell: ({ version, edits }) => (edits === 1 ? version : `${version} (${edits} edits)`),
          },
          { title: 'Time', cell: ({ atMs }) => formatTime(atMs) },
          { title: 'Author', cell: ({ author }) => <UserName id={author} /> },
          { title: 'Device', cell: ({ deviceName }) => deviceName },
          { title: 'Actions', cell: actions },
        ]}
      />
      {shown !== undefined && (
        <Dialog
          title={
            shown.first === shown.version
              ? `Version ${shown.version}`
              : `Versions ${shown.first} to ${shown.version}`
          }
          onClose={() => show(undefined)}
        >
          <Differences id={id} {...shown} />
        </Dialog>
      )}
    </Card>
  )
}

function Differences({ id, first, version }: Span & { id: string }): ReactNode {
  const query = useCommand<Difference[]>('graph diff', { id, from: first - 1, to: version })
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
