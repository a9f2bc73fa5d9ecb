// The notes that have conflicts, and the choice between the versions of each.
import { Button, Notice, Row, Stack, call, formatBytes } from 'troupe/inspector'
import { isPicture } from '../markup.ts'
import { NoteLink, useLive } from './parts.tsx'
import type { ReactNode } from 'react'
import type { NoteView } from '../api/note-view.ts'
import type { NodeConflicts } from '../store/graph-index.ts'

export function ConflictList(): ReactNode {
  const { data = [] } = useLive<NodeConflicts[]>('graph conflicts')
  if (data.length === 0) return undefined
  return (
    <Notice tone="warn">
      <Row>
        Notes with conflicts:
        {data.map(({ id }) => (
          <NoteLink key={id} id={id} />
        ))}
      </Row>
    </Notice>
  )
}

export function NoteConflicts({ note }: { note: NoteView }): ReactNode {
  return note.conflicts.map(({ field, versions }, index) => (
    <Notice key={index} tone="warn">
      <Stack>
        <strong>Conflict in {field.replace(':', ' ')}</strong>
        {versions.map((version, position) => (
          <Row key={position}>
            <Button
              requires="graph-editor"
              onClick={() =>
                call('graph resolve', {
                  id: note.id,
                  conflict: index + 1,
                  keep: position + 1,
                  ifVersion: note.version,
                })
              }
            >
              Keep version {position + 1}
            </Button>
            <span className="note-plain">{describe(field, version)}</span>
          </Row>
        ))}
      </Stack>
    </Notice>
  ))
}

function describe(field: string, version: unknown): ReactNode {
  if (version === null || version === '') return '(removed)'
  if (field.startsWith('file:')) {
    const { hash, size } = version as NoteView['attachments'][string]
    const [name, url] = [field.slice('file:'.length), `/api/v1/attachments/${hash}`]
    return (
      <a className="note-pictures" href={url} download={name}>
        {isPicture(name) ? <img src={url} alt={name} /> : `${name} (${formatBytes(size)})`}
      </a>
    )
  }
  return typeof version === 'string' ? version : JSON.stringify(version)
}
