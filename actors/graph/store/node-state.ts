// A node as text plus a flat map of fields, each of which merges independently.
import type { Attachment, Difference, NodeContent, PutOperation } from '../model.ts'

/** A file of a vault. A note's text and properties are derived from its content. */
export interface NodeFile {
  /** The path inside the folder. */
  readonly file: string
  /** The bytes of a text file. */
  readonly content?: string | undefined
  readonly encoding?: 'utf8' | 'base64'
  readonly isLogseq?: boolean
  /** For a file that is not a note: the attachment under which the node shows it. */
  readonly attachment?: string
}

export interface NodeState {
  /** An attribute like the others: a rename changes it, and the document stays the same. */
  id: string
  file?: NodeFile | undefined
  exists: boolean
  text: string
  /**
   * JSON by key: `type`, `title`, `tag:NAME`, `property:NAME`, `file:NAME` and `edge:TYPE\tTARGET`.
   * `conflict:KEY` lists the values of a contested field. See `isHiddenField` for the others.
   */
  fields: Map<string, string>
}

export const emptyState = (id: string = ''): NodeState => ({
  id,
  file: undefined,
  exists: false,
  text: '',
  fields: new Map(),
})
export const copyState = (state: NodeState): NodeState => ({ ...state, fields: new Map(state.fields) })

/** The time of the last change of the file, in milliseconds. */
export const modifiedField = 'saved:time'
/** Counts the versions that changed only the spelling of the node's links, so that they kept their targets. */
export const relinkedField = 'saved:relinked'
/** Starts the fields with other contents of the file, which could not be merged. */
export const rivalPrefix = 'saved:rival:'
/** Starts those of them in which a note's body differs, and not only its front matter. */
export const bodyRivalPrefix = 'saved:rival:body:'

/** Records of imports (`source`, `import:…`), moves, undos and saves, which are not part of the node's content. */
export const isHiddenField = (key: string): boolean => /^(source$|import:|moved:|undone:|saved:)/.test(key)

export const edgeRecordPrefix = 'saved:edge-1:'
/** Holds what tables last gave for an edge. Release 0.4 would take a field under `import:` for a note. */
export const edgeRecordField = (type: string, to: string): string => `${edgeRecordPrefix}${type}\t${to}`
export const isEdgeRecord = (key: string): boolean => key.startsWith(edgeRecordPrefix)

const isImport = ([key]: [string, string]): boolean => key.startsWith('import:') || isEdgeRecord(key)

/** Replaces the content. The import records describe files, which this does not change. */
export function replaceContent(state: NodeState, content: NodeState): void {
  const fields = [
    ...[...content.fields].filter((field) => !isImport(field)),
    ...[...state.fields].filter(isImport),
  ]
  Object.assign(state, { ...content, file: content.file, fields: new Map(fields) })
}

/** Null and undefined remove the field. */
export function setField({ fields }: NodeState, key: string, value: unknown): void {
  if (value === null || value === undefined) fields.delete(key)
  else fields.set(key, JSON.stringify(value))
}

export function getField({ fields }: NodeState, key: string): unknown {
  return JSON.parse(fields.get(key) ?? 'null')
}

export function clearFields({ fields }: NodeState, prefix: string): void {
  for (const key of fields.keys()) if (key.startsWith(prefix)) fields.delete(key)
}

function group<T>(state: NodeState, prefix: string): [string, T][] {
  const keys = [...state.fields.keys()].filter((key) => key.startsWith(prefix))
  return keys.toSorted().map((key) => [key.slice(prefix.length), getField(state, key) as T])
}

export function defaultTitle(id: string): string {
  return id.slice(id.lastIndexOf('/') + 1)
}

export function contentOf(id: string, state: NodeState): NodeContent {
  return {
    id,
    type: (getField(state, 'type') as string | null) ?? 'note',
    title: (getField(state, 'title') as string | null) ?? defaultTitle(id),
    text: state.text,
    tags: group(state, 'tag:').map(([tag]) => tag),
    properties: Object.fromEntries(group(state, 'property:')),
    attachments: Object.fromEntries(group<Attachment>(state, 'file:')),
  }
}

/** The JSON of each edge's properties by its field, or undefined for an edge that is removed. It may also hold edges' records. */
export type EdgeChanges = ReadonlyMap<string, string | undefined>

export const isEdgeField = (key: string): boolean => key.startsWith('edge:')

export function edgeEndsOf(field: string): [type: string, to: string] {
  const [type = '', to = ''] = field.slice('edge:'.length).split('\t')
  return [type, to]
}

export function changedFields(before: NodeState, after: NodeState): string[] {
  const keys = new Set([...before.fields.keys(), ...after.fields.keys()])
  return [...keys].filter((key) => before.fields.get(key) !== after.fields.get(key))
}

export function differences(before: NodeState, after: NodeState): Difference[] {
  const fields = changedFields(before, after).filter((field) => !isHiddenField(field))
  return [
    { field: 'exists', before: before.exists, after: after.exists },
    { field: 'text', before: before.text, after: after.text },
    ...fields
      .toSorted()
      .map((field) => ({ field, before: getField(before, field), after: getField(after, field) })),
  ].filter((difference) => difference.before !== difference.after)
}

/** Sets a field, which also resolves its conflict. */
export function decideField(state: NodeState, key: string, value: unknown): void {
  setField(state, key, value)
  state.fields.delete(`conflict:${key}`)
}

export function applyPut(state: NodeState, put: PutOperation): void {
  const current = contentOf(put.id, state)
  for (const key of ['type', 'title'] as const)
    if (put[key] !== undefined && put[key] !== current[key]) decideField(state, key, put[key])
  state.text = put.text ?? state.text
  if (put.tags !== undefined) clearFields(state, 'tag:')
  for (const tag of [...(put.tags ?? []), ...(put.addTags ?? [])]) setField(state, `tag:${tag}`, true)
  for (const tag of put.removeTags ?? []) setField(state, `tag:${tag}`, null)
  for (const [name, value] of Object.entries(put.properties ?? {}))
    decideField(state, `property:${name}`, value)
  for (const [name, file] of Object.entries(put.attachments ?? {})) decideField(state, `file:${name}`, file)
}

/** The other contents of the file, by their fields. */
export function rivalsOf(state: NodeState): [field: string, content: string][] {
  return group<string>(state, rivalPrefix).map(([key, content]) => [rivalPrefix + key, content])
}
