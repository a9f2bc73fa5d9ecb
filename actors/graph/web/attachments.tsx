// Attaches files to a note without replacing any, and shows and removes them.
import { Button, Row, call, fileInput, formatBytes, useCommand } from 'troupe/inspector'
import { findLinks, fold, isPicture } from '../markup.ts'
import { NoteLink } from './parts.tsx'
import type { ReactNode } from 'react'
import type { NoteView } from '../api/note-view.ts'
import type { GraphNode } from '../model.ts'

/** Uploads take turns, so that two files cannot choose the same name. */
let lastUpload: Promise<unknown> = Promise.resolve()

/** Returns the attachment's name. A second `image.png` becomes `image 2.png`. @param linked the text will link to it */
export function attach(id: string, file: File, linked: boolean = false): Promise<string> {
  const send = async (): Promise<string> => {
    const name = await freeName(id, file.name.normalize('NFC').replaceAll(/[[\]#|^]/g, '-'))
    const input = { id, file: { ...(await fileInput(file)), name }, linked }
    return (await call<{ name: string }>('graph attach', input)).name
  }
  const sent = lastUpload.then(send, send)
  lastUpload = sent
  return sent
}

/** Browsers call every copied picture `image.png`, so two offline devices would choose the same name for different ones. */
export function namePasted(file: File): File {
  if (!/^image\.\w+$/.test(file.name)) return file
  const suffix = crypto.getRandomValues(new Uint32Array(1))[0]?.toString(36)
  return new File([file], file.name.replace('.', ` ${suffix}.`))
}

async function freeName(id: string, wanted: string): Promise<string> {
  const { attachments, text } = await call<GraphNode>('graph get', { id })
  // The text may embed a file of a linked folder, which an attachment of the same name would hide.
  const taken = new Set(
    [...Object.keys(attachments), ...findLinks(text).map(({ target }) => target)].map(fold),
  )
  // A linked folder has the attachments of all its notes side by side.
  const isFile = async (typed: string): Promise<boolean> =>
    (await call<{ id: string }[]>('graph link-targets', { id, typed })).some((other) =>
      fold(`/${other.id}`).endsWith(fold(`/${typed}`)),
    )
  let name = wanted
  for (let number = 2; taken.has(fold(name)) || (await isFile(name)); number++)
    name = wanted.replace(/(\.[^.]*)?$/, ` ${number}$&`)
  return name
}

/** The note's attachments, and the pictures that its text links to. */
export function NoteFiles({ note }: { note: NoteView }): ReactNode {
  const { id, attachments, lent = [] } = note
  const detach = (name: string): Promise<unknown> =>
    call('graph update', { operations: [{ op: 'put', id, attachments: { [name]: null } }] })
  const borrowers = (name: string): string =>
    lent.flatMap(([file, other]) => (file === name ? other : [])).join(', ')
  const pictures = new Set(linkedPictures(note).map(([, node]) => node))
  return (
    <>
      {Object.entries(attachments).map(([name, { hash, size }]) => (
        <Row key={name}>
          <a href={`/api/v1/attachments/${hash}`} download={name}>
            {name} ({formatBytes(size)})
          </a>
          <Button
            requires="graph-editor"
            confirm={`Remove ${name} from this note?${borrowers(name) && ` It is also shown in ${borrowers(name)}.`}`}
            onClick={() => detach(name)}
          >
            Remove
          </Button>
        </Row>
      ))}
      {[...pictures].map((picture) => (
        <Row key={picture}>
          <NoteLink id={picture}>{picture}</NoteLink>
          <Button
            requires="graph-editor"
            confirm={`Remove ${picture} from every note that shows it? The Deleted tab can restore it.`}
            onClick={() => call('graph delete', { id: picture })}
          >
            Remove
          </Button>
        </Row>
      ))}
    </>
  )
}

/** The note's pictures, apart from those that the Markdown `besides` or another note refers to. */
export function Pictures({
  note,
  besides = '',
}: {
  note: GraphNode & Partial<Pick<NoteView, 'lent' | 'targets'>>
  besides?: string
}): ReactNode {
  const shown = new Set(findLinks(besides).map(({ target }) => target))
  for (const [name] of note.lent ?? []) shown.add(name)
  const pictures = Object.entries(note.attachments).filter(([name]) => isPicture(name) && !shown.has(name))
  const nodes = linkedPictures(note).filter(([name]) => !shown.has(name))
  if (pictures.length + nodes.length === 0) return undefined
  return (
    <div className="note-pictures">
      {pictures.map(([name, { hash }]) => (
        <img key={name} src={`/api/v1/attachments/${hash}`} alt={name} title={name} />
      ))}
      {nodes.map(([name, id]) => (
        <EmbeddedImage key={name} id={id} />
      ))}
    </div>
  )
}

export function EmbeddedImage({ id }: { id: string }): ReactNode {
  const [file] = Object.values(useCommand<NoteView>('graph get', { id }).data?.attachments ?? {})
  return file && <img src={`/api/v1/attachments/${file.hash}`} alt={id} />
}

/** The nodes of the pictures that the text links to. */
function linkedPictures({
  targets,
  attachments,
}: GraphNode & Partial<Pick<NoteView, 'targets'>>): [name: string, id: string][] {
  return (targets ?? []).filter(([name, id]) => isPicture(id) && !Object.hasOwn(attachments, name))
}
