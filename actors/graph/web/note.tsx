// One note: its text, editor, properties, links and attachments.
import { useState } from 'react'
import {
  Button,
  Card,
  Facts,
  Field,
  Form,
  Link,
  Loaded,
  Row,
  Stack,
  call,
  formatBytes,
  parseJson,
} from 'troupe/inspector'
import { History } from './history.tsx'
import { Markdown } from './markdown.tsx'
import { NoteLink, Tags, splitList, upload, useLive } from './parts.tsx'
import type { ReactNode } from 'react'
import type { NoteView } from '../api/note-view.ts'
import type { Edge } from '../model.ts'

export function Note({ id }: { id: string }): ReactNode {
  const query = useLive<NoteView>('graph get', { id })
  const [draft, setDraft] = useState<NoteView>()
  const isMissing = (query.error as { code?: string } | undefined)?.code === 'graph-node-unknown'
  if (draft !== undefined) return <NoteEditor note={draft} onClose={() => setDraft(undefined)} />
  return (
    <>
      <Row>
        <Link page="graph">← All notes</Link>
      </Row>
      {isMissing ? (
        <Card
          title={id}
          actions={
            <Button requires="graph-editor" onClick={() => call('graph create', { id })}>
              Create
            </Button>
          }
        >
          This note does not exist, or it was deleted.
        </Card>
      ) : (
        <Loaded query={query}>{(note) => <NoteDetails note={note} onEdit={() => setDraft(note)} />}</Loaded>
      )}
      <History id={id} />
    </>
  )
}

function NoteDetails({ note, onEdit }: { note: NoteView; onEdit: () => void }): ReactNode {
  const { id } = note
  const properties = Object.entries(note.properties).map(([name, value]): [string, string] => [
    name,
    typeof value === 'string' ? value : JSON.stringify(value),
  ])
  const actions = (
    <Row>
      <Button requires="graph-editor" primary onClick={onEdit}>
        Edit
      </Button>
      <Button requires="graph-editor" danger onClick={() => call('graph delete', { id })}>
        Delete
      </Button>
    </Row>
  )
  return (
    <div className="note-columns">
      <Card title={note.title || id} actions={actions}>
        <Stack>
          <Markdown note={note} />
          <Tags tags={[...note.tags, ...note.inlineTags]} />
          <Facts items={{ ID: id, Type: note.type, ...Object.fromEntries(properties) }} />
        </Stack>
      </Card>
      <Stack>
        <Edges title="Backlinks" edges={note.backlinks} end="from" />
        <Edges title="Links" edges={note.edges} end="to" />
        <Card title="Attachments">
          <Stack>
            {Object.entries(note.attachments).map(([name, { hash, size }]) => (
              <a key={name} href={`/api/v1/attachments/${hash}`} download={name}>
                {name} ({formatBytes(size)})
              </a>
            ))}
            <Form<{ file: File }>
              submit="Attach"
              requires="graph-editor"
              reset
              onSubmit={async ({ file }) => call('graph attach', { id, file: await upload(file) })}
            >
              <Field label="File" name="file" type="file" required />
            </Form>
          </Stack>
        </Card>
      </Stack>
    </div>
  )
}

function Edges({
  title,
  edges,
  end,
}: {
  title: string
  edges: readonly Edge[]
  end: 'from' | 'to'
}): ReactNode {
  return (
    <Card title={title}>
      {edges.length === 0 && <span className="muted">None</span>}
      {edges.map((edge) => (
        <Row key={`${edge.type} ${edge[end]}`}>
          <NoteLink id={edge[end]} />
          {edge.type !== 'wikilink' && <span className="muted">{edge.type}</span>}
        </Row>
      ))}
    </Card>
  )
}

/** Saves only what the user changed, so edits that arrive while the editor is open are kept. */
function NoteEditor({ note, onClose }: { note: NoteView; onClose: () => void }): ReactNode {
  const save = async (values: Record<'title' | 'text' | 'tags' | 'properties', string>): Promise<void> => {
    const [oldTags, tags] = [splitList(note.tags.join()), splitList(values.tags)]
    const properties = (parseJson(values.properties) ?? {}) as Record<string, unknown>
    if (typeof properties !== 'object' || Array.isArray(properties))
      throw new Error('Properties must be a JSON object.')
    const changed = Object.keys({ ...note.properties, ...properties }).filter(
      (name) => JSON.stringify(properties[name]) !== JSON.stringify(note.properties[name]),
    )
    const put = {
      op: 'put',
      id: note.id,
      base: note.version,
      text: values.text,
      ...(values.title !== note.title && { title: values.title }),
      addTags: tags.filter((tag) => !oldTags.includes(tag)),
      removeTags: oldTags.filter((tag) => !tags.includes(tag)),
      properties: Object.fromEntries(changed.map((name) => [name, properties[name] ?? null])),
    }
    await call('graph update', { operations: [put] })
    onClose()
  }
  return (
    <Card title={note.id} actions={<Button onClick={onClose}>Cancel</Button>}>
      <Form submit="Save" onSubmit={save}>
        <Field label="Title" name="title" defaultValue={note.title} />
        <Field label="Text" name="text" rows={16} dir="auto" defaultValue={note.text} />
        <Field label="Tags" name="tags" hint="Separated by commas." defaultValue={note.tags.join(', ')} />
        <Field label="Properties" name="properties" rows={3} defaultValue={JSON.stringify(note.properties)} />
      </Form>
    </Card>
  )
}
