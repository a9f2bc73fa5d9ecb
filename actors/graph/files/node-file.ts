// The file of a node, and the fields that are derived from it. All devices get the same bytes for the same node.
import { hash } from 'node:crypto'
import { posix } from 'node:path'
import { contentOf, copyState, defaultTitle, differences, getField, setField } from '../store/node-state.ts'
import { isSkipped } from './listing.ts'
import { writeMarkdown } from './markdown.ts'
import { encodeNote, nodeOf, patchMarkdown } from './patch-markdown.ts'
import {
  attachmentOf,
  attachmentSource,
  bytesOf,
  contentHash,
  idOf,
  isMarkdown,
  markdownSource,
  stateOf,
} from './source-file.ts'
import { storedText } from './stored-text/stored-text.ts'
import type { Attachment } from '../model.ts'
import type { NodeFile, NodeState } from '../store/node-state.ts'
import type { FileSource } from './source-file.ts'

const isMatterField = (key: string): boolean => /^(type$|title$|tag:|property:)/.test(key)
/** A file would hold other line endings and null characters only in its front matter, where edits miss them. */
const bodyOf = (text: string): string => text.replace(/\r\n?/g, '\n').replaceAll('\0', '')

/** A node that did not come from a file gets one without its edges and attachments. */
export function fileOf(state: NodeState): NodeFile {
  if (state.file !== undefined) return state.file
  const { id } = state
  const node = contentOf(id, state)
  if (node.type === 'file' && Object.hasOwn(node.attachments, defaultTitle(id)) && isPortablePath(id))
    return { file: id, attachment: defaultTitle(id) }
  const name = isPortablePath(id) ? id : substituteName(id)
  const content = writeMarkdown({ ...node, text: bodyOf(node.text), attachments: {}, edges: [] }, name)
  return { file: `${name}.md`, content, encoding: 'utf8', isLogseq: false }
}

/** What reading the node's file would give. */
export function sourceOf(state: NodeState): FileSource {
  const file = fileOf(state)
  return file.attachment === undefined
    ? file
    : attachmentSource(file, getField(state, `file:${file.attachment}`) as Attachment)
}

export const fileHash = (state: NodeState): string => contentHash(sourceOf(state))

/** The text that is merged. That of a note has plain line feeds. */
export function textOf(file: NodeFile): string {
  return file.attachment === undefined ? bodyOf(storedText(bytesOf(file))) : (file.content ?? '')
}

/** The reverse of `textOf`. */
export function setContent(state: NodeState, file: NodeFile, text: string): void {
  state.file =
    file.attachment === undefined
      ? markdownSource(file.file, encodeNote(file, text), file.isLogseq === true)
      : { ...file, content: text }
  deriveFields(state)
}

export function withoutDerived(state: NodeState): NodeState {
  const { file } = state
  if (file?.content === undefined) return copyState(state)
  const isNote = file.attachment === undefined
  const fields = [...state.fields].filter(([key]) =>
    isNote ? !isMatterField(key) : key !== `file:${file.attachment}`,
  )
  return { ...state, text: isNote ? '' : state.text, fields: new Map(fields) }
}

/** Brings the text and the fields up to date with the file. */
export function deriveFields(state: NodeState): NodeState {
  const { file } = state
  if (file?.content === undefined) return state
  if (file.attachment !== undefined) {
    setField(state, `file:${file.attachment}`, attachmentOf(bytesOf(file)))
    return state
  }
  const { text, fields } = stateOf(file)
  const derived = [...fields].filter(([key]) => isMatterField(key))
  return Object.assign(state, { text, fields: new Map([...withoutDerived(state).fields, ...derived]) })
}

/** Edits the file where the text or a derived field has been changed. */
export function editFile(state: NodeState): NodeState {
  const { file } = state
  if (file?.attachment !== undefined && !state.fields.has(`file:${file.attachment}`)) state.file = undefined
  else if (file === undefined || differences(state, deriveFields(copyState(state))).length === 0) return state
  else if (file.attachment !== undefined) state.file = { ...file, content: undefined }
  else {
    const { id, edges, attachments } = nodeOf(file)
    const note = { ...contentOf(id, state), text: bodyOf(state.text), edges, attachments }
    const bytes = patchMarkdown(note, file) ?? Buffer.from(writeMarkdown(note, idOf(file.file)))
    state.file = markdownSource(file.file, bytes, file.isLogseq === true)
  }
  return state
}

/** Sets the ID and the path. By default the path follows the ID. */
export function place(state: NodeState, id: string, path?: string): NodeState {
  if (id === state.id && (path === undefined || path === fileOf(state).file)) return state
  const file = fileOf(editFile(state))
  const name = isSkipped(id) ? substituteName(id) : id
  if (state.file !== undefined || path !== undefined || file.attachment !== undefined)
    state.file = { ...file, file: path ?? (isMarkdown(file.file) ? name + posix.extname(file.file) : name) }
  state.id = id
  return deriveFields(state)
}

/** The ID of a conflict copy, which keeps an extension at its end. */
export function conflictName(id: string, seed: string): string {
  return id.replace(/(\.[a-z][a-z\d]{0,9})?$/i, ` (conflict ${hash('sha256', seed).slice(0, 6)})$&`)
}

export const withoutConflictMark = (name: string): string => name.replace(/ \(conflict [\da-f]{6}\)/g, '')

/** Whether an ID is a path inside the folder that every file system accepts and an import reads. */
export function isPortablePath(id: string): boolean {
  const unsafe = /^~|[. ]$|\.md$|[<>:"\\|?*]|^(con|prn|aux|nul|com\d|lpt\d)$/i
  return (
    id === id.normalize('NFC') &&
    !isSkipped(id) &&
    id.split('/').every((part) => !unsafe.test(part) && Buffer.byteLength(part) < 240)
  )
}

/** The name of the file of a node whose ID cannot be a path. */
export function substituteName(id: string): string {
  return `${id.slice(0, 50).replace(/[^\p{L}\p{N}]+/gu, '_')}-${hash('sha256', id).slice(0, 12)}`
}
