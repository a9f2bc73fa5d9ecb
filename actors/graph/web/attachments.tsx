// Attaches files to a note without replacing any, and shows its pictures.
import { call } from 'troupe/inspector'
import { findLinks, fold } from '../markup.ts'
import { upload } from './parts.tsx'
import type { ReactNode } from 'react'
import type { NoteView } from '../api/note-view.ts'
import type { GraphNode } from '../model.ts'

export const isPicture = (name: string): boolean => /\.(png|jpe?g|gif|webp)$/i.test(name)

/** Uploads take turns, so that two files cannot choose the same name. */
let lastUpload: Promise<unknown> = Promise.resolve()

/** Returns the attachment's name. A second `image.png` becomes `image 2.png`. */
export function attach(id: string, file: File): Promise<string> {
  const send = async (): Promise<string> => {
    const name = await freeName(id, file.name.normalize('NFC').replaceAll(/[[\]#|^]/g, '-'))
    await call('graph attach', { id, file: { ...(await upload(file)), name } })
    return name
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

/** Removes one attachment, or the whole note. Notes that link to a removed attachment get it in the same update. */
export async function removeFrom(id: string, name?: string): Promise<{ version: number }> {
  const { attachments, lent = [] } = await call<NoteView>('graph get', { id })
  const handOvers = lent
    .filter(([file]) => file === (name ?? file))
    .map(([file, other]) => ({ op: 'put', id: other, attachments: { [file]: attachments[file] } }))
  const removal = name === undefined ? { op: 'delete', id } : { op: 'put', id, attachments: { [name]: null } }
  return call('graph update', { operations: [...handOvers, removal] })
}

/** The attached pictures, apart from those that the Markdown `besides` or another note refers to. */
export function Pictures({
  note,
  besides = '',
}: {
  note: GraphNode & Pick<NoteView, 'lent'>
  besides?: string
}): ReactNode {
  const shown = new Set(findLinks(besides).map(({ target }) => target))
  for (const [name] of note.lent ?? []) shown.add(name)
  const pictures = Object.entries(note.attachments).filter(([name]) => isPicture(name) && !shown.has(name))
  if (pictures.length === 0) return undefined
  return (
    <div className="note-pictures">
      {pictures.map(([name, { hash }]) => (
        <img key={name} src={`/api/v1/attachments/${hash}`} alt={name} title={name} />
      ))}
    </div>
  )
}
