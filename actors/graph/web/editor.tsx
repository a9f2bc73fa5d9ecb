// The note editor: text, title, tags and properties, saved as they change.
import { Suspense, lazy, useEffect, useState, useSyncExternalStore } from 'react'
import { Button, Card, Field, Loading, Notice, Row } from 'troupe/inspector'
import { splitList } from './parts.tsx'
import { ParsedField, PropertyForm } from './properties.tsx'
import { Pictures } from './attachments.tsx'
import type { ComponentType, ReactNode } from 'react'
import type { NoteView } from '../api/note-view.ts'
import type { Draft } from './draft.ts'

let textEditor: ComponentType<{ draft: Draft }> = lazy(() => import('./text-editor.tsx'))

/** A lazy component first shows its fallback even if it is loaded, and keys pressed meanwhile would be lost. */
export async function preloadEditor(): Promise<void> {
  textEditor = (await import('./text-editor.tsx')).default
}

interface EditorProps {
  readonly draft: Draft
  /** The newest version that the page knows. */
  readonly note: NoteView | undefined
  readonly isMissing: boolean
  readonly onClose: () => void
}

export function NoteEditor({ draft, note, isMissing, onClose }: EditorProps): ReactNode {
  const { id, values, problem, isUnstored } = useSyncExternalStore(
    (notify) => {
      draft.addEventListener('change', notify)
      return () => draft.removeEventListener('change', notify)
    },
    () => draft.state,
  )
  const [TextEditor] = useState(() => textEditor)
  const { isEdited } = draft
  const status = isEdited ? (problem === undefined ? 'Saving…' : 'Not saved') : 'Saved'
  useEffect(() => note && draft.receive(note), [draft, note, isEdited])
  const close = async (): Promise<void> => {
    await draft.save()
    if (draft.state.problem === undefined) await draft.save()
    if (!draft.isEdited) onClose()
  }
  const actions = (
    <Row>
      <span role="status" className="muted">
        {draft.uploads > 0 ? 'Attaching…' : status}
      </span>
      <Button primary onClick={close}>
        Done
      </Button>
    </Row>
  )
  return (
    <Card title={id} actions={actions}>
      {isEdited && problem !== undefined && (
        <Notice tone="warn">
          <Row>
            {problem}.{' '}
            {isUnstored
              ? 'Keep this page open: the browser cannot store the draft.'
              : 'This browser keeps the draft.'}
            <Button confirm="Discard the unsaved changes?" onClick={() => draft.discard()}>
              Discard
            </Button>
          </Row>
        </Notice>
      )}
      {isMissing && (
        <Notice tone="warn">This note was deleted or renamed elsewhere. Edit it to keep it.</Notice>
      )}
      {note !== undefined && note.conflicts.length > 0 && (
        <Notice tone="warn">
          This note has a conflict. Edit the marked lines, or choose a version after Done.
        </Notice>
      )}
      <Suspense fallback={<Loading />}>
        <TextEditor draft={draft} />
      </Suspense>
      {note && <Pictures note={note} />}
      <Field label="Title" value={values.title} onChange={(title) => draft.change({ title })} />
      <ParsedField
        label="Tags"
        hint="Separated by commas."
        value={values.tags}
        format={(tags) => tags.join(', ')}
        parse={(text) => [...new Set(splitList(text).map((tag) => tag.replace(/^#(?=.)/, '')))].toSorted()}
        onChange={(tags) => draft.change({ tags })}
      />
      <PropertyForm properties={values.properties} onChange={(properties) => draft.change({ properties })} />
    </Card>
  )
}
