// Three-way merge of whole nodes. A file merges as text, and what is derived from it follows.
import { hash } from 'node:crypto'
import {
  deriveFields,
  editFile,
  fileHash,
  fileOf,
  setContent,
  textOf,
  withoutDerived,
} from '../files/node-file.ts'
import { mergeNote, mergeOtherText, splitMatter } from '../merge/merge-file.ts'
import { breaksBlock, hasMarkers, isPluginNote } from '../merge/structured.ts'
import { mergeStates } from './conflicts.ts'
import { bodyRivalPrefix, getField, modifiedField, rivalPrefix, setField } from './node-state.ts'
import { stampsOf } from './stamps.ts'
import type { NodeFile, NodeState } from './node-state.ts'

type FileState = NodeState & { file: NodeFile }

const withFile = (state: NodeState): FileState => ({ ...state, file: fileOf(state) })
const hasReturns = ({ file }: FileState): boolean => file.content?.includes('\r') === true

/** Of two different renames, that of `ours` applies. */
export function mergeNodes(base: NodeState, ours: NodeState, theirs: NodeState): NodeState {
  if (ours.file === undefined && theirs.file === undefined)
    return { ...mergeContents(base, ours, theirs), id: ours.id === base.id ? theirs.id : ours.id }
  return mergeFiles(withFile(base), withFile(ours), withFile(theirs))
}

/** Merges text and fields. If that would damage structured content, it merges the files, which can keep two versions. */
export function mergeContents(base: NodeState, ours: NodeState, theirs: NodeState): NodeState {
  const merged = mergeStates(base, ours, theirs)
  if (stampsOf(ours, theirs) === undefined || ours.file?.attachment !== undefined) return merged
  const isDamaged =
    breaksBlock(merged.text, [ours.text, theirs.text]) ||
    (hasMarkers(merged.text) && isPluginNote(splitMatter(textOf(fileOf(ours))).matter))
  return isDamaged ? mergeFiles(withFile(base), withFile(editFile(ours)), withFile(editFile(theirs))) : merged
}

/** Merges the change of a file from `base` to `edited` into a node, which keeps its name. */
export function mergeEdit(state: NodeState, base: NodeState, edited: NodeState): void {
  const placed = (side: NodeState): FileState => ({
    ...side,
    id: state.id,
    file: { ...fileOf(side), file: fileOf(state).file },
  })
  Object.assign(state, mergeFiles(placed(base), placed(edited), withFile(state)))
}

function mergeFiles(base: FileState, ours: FileState, theirs: FileState): NodeState {
  const {
    id,
    file: { file },
  } = ours.id === base.id && ours.file.file === base.file.file ? theirs : ours
  const merged = { ...mergeStates(withoutDerived(base), withoutDerived(ours), withoutDerived(theirs)), id }
  const times = [ours, theirs].map((side) => Number(getField(side, modifiedField)))
  setField(merged, modifiedField, Math.max(...times) || undefined)
  const take = (side: FileState): NodeState => {
    const field = `file:${side.file.attachment}`
    if (side.fields.has(field)) setField(merged, field, getField(side, field))
    return deriveFields({ ...merged, file: { ...side.file, file } })
  }
  const keep = (rival: string, prefix: string = rivalPrefix): void =>
    setField(merged, prefix + hash('sha256', rival).slice(0, 16), rival)
  const [original, mine, other] = [base, ours, theirs].map(fileHash)
  if (mine === original || mine === other) return take(theirs)
  if (other === original) return take(ours)

  const isText = ours.file.content !== undefined && theirs.file.content !== undefined
  if (isText && ours.file.attachment === theirs.file.attachment) {
    const sides = [textOf(base.file), textOf(ours.file), textOf(theirs.file)] as const
    const isNote = ours.file.attachment === undefined
    const [text, rival] = isNote ? mergeNote(sides, stampsOf(ours, theirs)) : mergeOtherText(file, sides)
    setContent(merged, { ...(hasReturns(ours) === hasReturns(base) ? theirs : ours).file, file }, text)
    if (rival !== undefined)
      keep(
        rival,
        isNote && splitMatter(rival).body !== splitMatter(text).body ? bodyRivalPrefix : rivalPrefix,
      )
    return merged
  }
  // Two binary contents are a conflict of the attachment's field.
  const isOursShown = ours.file.content === undefined || theirs.file.attachment === undefined
  const [shown, hidden] = isOursShown ? [ours, theirs] : [theirs, ours]
  if (hidden.file.content !== undefined) keep(textOf(hidden.file))
  return take(shown)
}
