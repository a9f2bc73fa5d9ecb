// How a document stores a node. Format 3 has a file's bytes as its text, and nothing that is derived from them.
// Format 2 has the parsed note, and its file in a field.
import { isSkipped } from '../files/listing.ts'
import { deriveFields, editFile, withoutDerived } from '../files/node-file.ts'
import { bytesOf, latestSourceField, nodeFileOf } from '../files/source-file.ts'
import { getField, setField } from './node-state.ts'
import type { Source } from '../files/source-file.ts'
import type { NodeFile, NodeState } from './node-state.ts'

/** Only format 3 has it. */
export const formField = 'form'
const remarkField = 'remark'
const linkedField = 'import:linked'

interface Form {
  /** Absent while it is the ID that the document was created with. */
  readonly id?: string | undefined
  /** `content` is empty for a text file. */
  readonly file?: NodeFile | undefined
}

/** A document is named by its first ID. A tab and a suffix tell it from others that have had that ID. */
export const firstIdOf = (document: string): string => document.split('\t')[0] ?? ''

export function encodeState(state: NodeState, document: string): NodeState {
  const [stored, { id, file }] = [withoutDerived(state), state]
  if (file?.content !== undefined) {
    setField(stored, remarkField, stored.text || undefined)
    stored.text = file.encoding === 'base64' ? bytesOf(file).toString('latin1') : file.content
  }
  const form: Form = {
    id: id === firstIdOf(document) ? undefined : id,
    file: file && { ...file, content: file.content && '' },
  }
  setField(stored, formField, form)
  return stored
}

export function decodeState(state: NodeState): NodeState {
  const form = getField(state, formField) as Form | null
  if (form === null) return decodeFormat2(state)
  const { id = state.id, file } = form
  const text = (getField(state, remarkField) as string | null) ?? ''
  for (const key of [formField, remarkField]) state.fields.delete(key)
  if (file?.content === undefined) return { ...state, id, file }
  const content =
    file.encoding === 'base64' ? Buffer.from(state.text, 'latin1').toString('base64') : state.text
  return deriveFields({ ...state, id, text, file: { ...file, content } })
}

function decodeFormat2(state: NodeState): NodeState {
  const latest = String(getField(state, latestSourceField))
  const file = nodeFileOf((getField(state, latest) as Source | null) ?? {})
  state.fields.delete(linkedField)
  if (latest === linkedField) state.fields.delete(latestSourceField)
  return editFile({ ...state, file: file && isSkipped(file.file) ? undefined : file })
}
