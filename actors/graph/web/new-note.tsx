// Asks for a new note's name. What the writer types while the note is being created becomes its first lines.
import { useRef, useState } from 'react'
import { Dialog, Field, Form, call, navigate } from 'troupe/inspector'
import { preloadEditor } from './editor.tsx'
import type { ReactNode } from 'react'
import type { GraphNode } from '../model.ts'
import type { Drafts } from './draft.ts'

export function NewNote({ drafts, onClose }: { drafts: Drafts; onClose: () => void }): ReactNode {
  const [isNamed, setNamed] = useState(false)
  const firstLines = useRef('')
  const write = (text: string): void => {
    firstLines.current = text
    drafts.created?.change({ text })
  }
  const create = async (values: { id: string }): Promise<void> => {
    const id = values.id.trim()
    if (id === '') throw new Error('Type a name for the note.')
    setNamed(true)
    await Promise.all([call('graph create', { id }), preloadEditor()])
    drafts.created = drafts.open(await call<GraphNode>('graph get', { id }))
    if (firstLines.current !== '') write(firstLines.current)
    navigate('graph', { note: id })
  }
  return (
    <Dialog title="New note" onClose={onClose}>
      <Form submit="Create" onSubmit={create}>
        <Field label="Name" name="id" placeholder="projects/Garden" required />
        {isNamed && <Field label="First lines" rows={2} autoFocus onChange={write} />}
      </Form>
    </Dialog>
  )
}
