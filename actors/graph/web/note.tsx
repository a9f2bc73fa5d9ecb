// One note: its text, conflicts, properties, links and attachments.
import { useEffect, useState } from 'react'
import {
  Button,
  Card,
  Dialog,
  Facts,
  Field,
  Form,
  Grid,
  Link,
  Loaded,
  Notice,
  Row,
  call,
  navigate,
} from 'troupe/inspector'
import { redirectText } from '../markup.ts'
import { NoteFiles, Pictures, attach } from './attachments.tsx'
import { NoteConflicts } from './conflicts.tsx'
import { NoteEditor } from './editor.tsx'
import { History } from './history.tsx'
import { Markdown } from './markdown.tsx'
import { NoteLink, Tags, useLive } from './parts.tsx'
import { TodayButton } from './tree.tsx'
import type { ReactNode } from 'react'
import type { Mention } from '../api/navigation.ts'
import type { NoteView } from '../api/note-view.ts'
import type { Edge } from '../model.ts'
import type { Drafts } from './draft.ts'

export function Note({ id, drafts }: { id: string; drafts: Drafts }): ReactNode {
  const query = useLive<NoteView>('graph get', { id })
  const [draft, setDraft] = useState(() =>
    drafts.created?.state.id === id ? drafts.created : drafts.unsaved(id),
  )
  useEffect(() => {
    drafts.created = undefined
    const resume = (): void => setDraft((open) => open ?? drafts.unsaved(id))
    drafts.addEventListener('recovered', resume)
    return () => drafts.removeEventListener('recovered', resume)
  }, [drafts, id])
  /** The version in which this page deleted the note. */
  const [deletion, setDeletion] = useState<number>()
  const remove = async (): Promise<void> =>
    setDeletion((await call<{ version: number }>('graph delete', { id })).version)
  const create = async (): Promise<void> => {
    await call('graph create', { id })
    setDraft(drafts.open(await call<NoteView>('graph get', { id })))
  }
  const isMissing = (query.error as { code?: string } | undefined)?.code === 'graph-node-unknown'
  const renamedTo = (query.error as { details?: { renamedTo?: string } } | undefined)?.details?.renamedTo
  // Once the note is back, a later absence is not this page's deletion.
  useEffect(() => {
    if (!isMissing) setDeletion(undefined)
  }, [isMissing])
  if (draft !== undefined) {
    const close = (): void => {
      setDraft(undefined)
      query.refresh()
      if (draft.state.id !== id) navigate('graph', { note: draft.state.id })
    }
    return (
      <NoteEditor
        draft={draft}
        note={query.data}
        isMissing={isMissing && draft.state.id === id}
        onClose={close}
      />
    )
  }
  return (
    <>
      <Row>
        <Link page="graph">← All notes</Link>
        <TodayButton />
      </Row>
      {isMissing ? (
        <Card
          title={id}
          actions={
            deletion === undefined ? (
              <Button requires="graph-editor" onClick={create}>
                Create
              </Button>
            ) : (
              <Button primary onClick={() => call('graph undo', { version: deletion })}>
                Undo
              </Button>
            )
          }
        >
          {renamedTo !== undefined ? (
            <p>
              This note was renamed to <NoteLink id={renamedTo} />.
            </p>
          ) : deletion === undefined ? (
            'This note does not exist, or it was deleted.'
          ) : (
            'You have deleted this note. You can also restore it later, from the Deleted tab.'
          )}
        </Card>
      ) : (
        <Loaded query={query}>
          {(note) => <NoteDetails note={note} onDelete={remove} onEdit={() => setDraft(drafts.open(note))} />}
        </Loaded>
      )}
      {isMissing && <Mentions id={id} />}
      <History id={id} />
    </>
  )
}

function NoteDetails({
  note,
  onEdit,
  onDelete,
}: {
  note: NoteView
  onDelete: () => Promise<void>
  onEdit: () => void
}): ReactNode {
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
      <Rename id={id} />
      <Button requires="graph-editor" danger onClick={onDelete}>
        Delete
      </Button>
    </Row>
  )
  return (
    <>
      <Card title={note.title || id} actions={actions}>
        <NoteConflicts note={note} />
        {note.redirected?.map((link) => (
          <Notice key={link.target} tone="warn">
            Since this note was last changed, {redirectText(link)}.
          </Notice>
        ))}
        <Markdown note={note} />
        <Pictures note={note} besides={note.text} />
        <Tags tags={[...note.tags, ...note.inlineTags]} />
        <Facts items={{ ID: id, Type: note.type, ...Object.fromEntries(properties) }} />
      </Card>
      <Mentions id={id} />
      <Grid min={240}>
        <Edges
          title="Edges to this note"
          edges={note.backlinks.filter(({ type }) => type !== 'wikilink')}
          end="from"
        />
        <Edges title="Links" edges={note.edges} end="to" />
        <Card title="Attachments">
          <NoteFiles note={note} />
          <Form<{ file: File }>
            submit="Attach"
            requires="graph-editor"
            reset
            onSubmit={({ file }) => attach(id, file)}
          >
            <Field label="File" name="file" type="file" required />
          </Form>
        </Card>
      </Grid>
    </>
  )
}

function Rename({ id }: { id: string }): ReactNode {
  const [isOpen, setOpen] = useState(false)
  const rename = async ({ to }: { to: string }): Promise<void> => {
    const renamed = await call<{ id: string }>('graph rename', { id, to: to.trim() })
    navigate('graph', { note: renamed.id })
  }
  return (
    <>
      <Button requires="graph-editor" onClick={() => setOpen(true)}>
        Rename
      </Button>
      {isOpen && (
        <Dialog title="Rename or move" onClose={() => setOpen(false)}>
          <Form submit="Rename and update links" onSubmit={rename}>
            <Field label="Name" name="to" defaultValue={id} required />
          </Form>
        </Dialog>
      )}
    </>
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
  if (edges.length === 0) return undefined
  return (
    <Card title={title}>
      {edges.map((edge) => (
        <Row key={`${edge.type} ${edge[end]}`}>
          <NoteLink id={edge[end]} />
          {edge.type !== 'wikilink' && <span className="muted">{edge.type}</span>}
        </Row>
      ))}
    </Card>
  )
}

function Mentions({ id }: { id: string }): ReactNode {
  const { data = [] } = useLive<Mention[]>('graph mentions', { id })
  if (data.length === 0) return undefined
  return (
    <Card title="Backlinks">
      {data.map(({ id: from, title, lines }) => (
        <div key={from}>
          <NoteLink id={from}>{title || from}</NoteLink>
          <div className="note-plain muted">{lines.join('\n')}</div>
        </div>
      ))}
    </Card>
  )
}
