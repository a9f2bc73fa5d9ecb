// The properties that are time stamps. A merge may depend only on a document's history, because devices compute it
// independently. So each write records the writer's list in the document, and a history without a list merges as it
// did in release 0.3.0.
import { Fault } from 'troupe'
import { getField, modifiedField, setField } from './node-state.ts'
import type { Stamps } from '../merge/properties.ts'
import type { NodeState } from './node-state.ts'

const stampsField = 'saved:stamps'

export function checkStamps(names: readonly string[] = ['updated', 'modified']): readonly string[] {
  if (Array.isArray(names) && names.every((name) => typeof name === 'string')) return names
  throw new Fault('argument-invalid', 'graph.stamps must be a list of property names', {
    hint: 'Give a list such as ["updated", "date modified"], or [] for none.',
  })
}

/** A node without a file, a fenced block or a stamp does not need the list. */
export function recordStamps(state: NodeState, names: readonly string[] | undefined): void {
  if (names === undefined) return
  const isNeeded =
    state.file !== undefined ||
    /```|~~~/.test(state.text) ||
    names.some((name) => state.fields.has(`property:${name}`))
  setField(state, stampsField, isNeeded ? names : undefined)
}

export function stampsOf(ours: NodeState, theirs: NodeState): Stamps | undefined {
  const lists = [ours, theirs].map((side) => getField(side, stampsField) as string[] | null)
  if (lists.every((list) => list === null)) return undefined
  return {
    names: new Set(lists.flatMap((list) => list ?? [])),
    isOursSavedLater: Number(getField(ours, modifiedField)) >= Number(getField(theirs, modifiedField)),
  }
}
