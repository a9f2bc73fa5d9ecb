// Merges the states of a node, and lists and resolves the conflicts that this leaves.
// A conflict in the text is part of the text. The values of a contested field are in the field `conflict:KEY`.
import { Fault } from 'troupe'
import { setContent, textOf } from '../files/node-file.ts'
import { replaceConflicts, textConflicts } from '../merge/conflict-markers.ts'
import { splitMatter } from '../merge/merge-file.ts'
import { mergeText } from '../merge/merge-text.ts'
import { laterStamp } from '../merge/properties.ts'
import { bodyRivalPrefix, decideField, getField, isHiddenField, rivalsOf } from './node-state.ts'
import { stampsOf } from './stamps.ts'
import type { Stamps } from '../merge/properties.ts'
import type { Conflict } from '../model.ts'
import type { NodeState } from './node-state.ts'

const prefix = 'conflict:'

/** Merges the text and the fields. A contested field has the value of `ours` until it is resolved, unless `ours` removed it. */
export function mergeStates(base: NodeState, ours: NodeState, theirs: NodeState): NodeState {
  const text = mergeText(base.text, ours.text, theirs.text)
  const merged: NodeState = { ...ours, exists: ours.exists || theirs.exists, text, fields: new Map() }
  const keys = [...ours.fields.keys(), ...theirs.fields.keys()]
  for (const key of new Set(
    keys.map((name) => (name.startsWith(prefix) ? name.slice(prefix.length) : name)),
  )) {
    const [original, mine, other] = [valuesOf(base, key), valuesOf(ours, key), valuesOf(theirs, key)]
    let values = [...new Set([...mine, ...other])]
    if (mine.join() === original.join()) values = other
    else if (other.join() === original.join()) values = mine
    else if (key.startsWith('property:'))
      values =
        mergeStamp(key, values, stampsOf(ours, theirs)) ?? mergeAdditions(original, mine, other) ?? values
    const value = values.find((json) => json !== 'null')
    if (value !== undefined) merged.fields.set(key, value)
    if (values.length > 1 && !isHiddenField(key)) merged.fields.set(prefix + key, `[${values.join()}]`)
  }
  return merged
}

function mergeStamp(key: string, values: string[], stamps: Stamps | undefined): string[] | undefined {
  if (values.length !== 2 || stamps?.names.has(key.slice('property:'.length)) !== true) return undefined
  const later = laterStamp(values[0] ?? '', values[1] ?? '', stamps)
  return later === undefined ? undefined : [later]
}

const isTexts = (list: unknown): list is string[] =>
  Array.isArray(list) && list.every((item) => typeof item === 'string')

/** Undefined unless both sides have only appended texts to a list, such as aliases. */
function mergeAdditions(...fields: string[][]): string[] | undefined {
  const lists = fields.map((values): unknown => JSON.parse(values.length === 1 ? values.join() : 'null'))
  if (!lists.every(isTexts)) return undefined
  const [base = [], ours = [], theirs = []] = lists
  if (!base.every((item, index) => ours[index] === item && theirs[index] === item)) return undefined
  return [JSON.stringify([...ours, ...theirs.slice(base.length).filter((item) => !ours.includes(item))])]
}

/** Those of the text come first, in its order. */
export function conflictsOf(state: NodeState): Conflict[] {
  const keys = [...state.fields.keys()].filter((key) => key.startsWith(prefix)).toSorted()
  return [
    ...textConflicts(state.text).map((versions) => ({ field: 'text', versions })),
    ...keys.map((key) => ({ field: key.slice(prefix.length), versions: getField(state, key) as unknown[] })),
    ...fileConflict(state),
  ]
}

/** Both numbers count from 1. */
export function resolveConflict(state: NodeState, conflict: number, keep: number): void {
  const found = conflictsOf(state)[conflict - 1]
  const version = found?.versions[keep - 1]
  if (found === undefined || version === undefined) {
    throw new Fault('graph-conflict-unknown', `The node has no conflict ${conflict} with a version ${keep}`, {
      hint: 'Run "graph conflicts" to see the conflicts and their versions.',
    })
  }
  if (state.file !== undefined && /^(content|front matter)$/.test(found.field)) {
    const body = found.field === 'content' ? '' : splitMatter(textOf(state.file)).body
    if (keep > 1) setContent(state, state.file, (version as string) + body)
    for (const [key] of rivalsOf(state)) state.fields.delete(key)
  } else if (found.field !== 'text') decideField(state, found.field, version)
  else
    state.text = replaceConflicts(state.text, (versions, index) =>
      index === conflict - 1 ? versions[keep - 1] : undefined,
    )
}

/** The JSON of a field's value, or of each value if it is contested. */
function valuesOf(state: NodeState, key: string): string[] {
  if (!state.fields.has(prefix + key)) return [state.fields.get(key) ?? 'null']
  return (getField(state, prefix + key) as unknown[]).map((value) => JSON.stringify(value))
}

function fileConflict(state: NodeState): Conflict[] {
  const [{ file }, rivals] = [state, rivalsOf(state)]
  if (file === undefined || rivals.length === 0) return []
  const versions = [textOf(file), ...rivals.map(([, content]) => content)]
  if (file.attachment !== undefined || rivals.some(([key]) => key.startsWith(bodyRivalPrefix)))
    return [{ field: 'content', versions }]
  return [{ field: 'front matter', versions: versions.map((text) => splitMatter(text).matter) }]
}
