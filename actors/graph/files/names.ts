// Gives nodes names that links can single out.
import { posix } from 'node:path'
import { Fault } from 'troupe'
import { fold, isPicture, isWikiTarget } from '../markup.ts'
import { defaultTitle } from '../store/node-state.ts'
import { place } from './node-file.ts'
import type { GraphIndex } from '../store/graph-index.ts'
import type { Transaction } from '../store/transaction.ts'

/** Links ignore case, so no link could tell these nodes from one that has the ID. */
const rivalsOf = ({ links }: GraphIndex, id: string): string[] =>
  links.candidates(id).flatMap((other) => (fold(other.id) === fold(id) ? other.id : []))

/** For the name of a note or a file. `own` is its present ID. Throws `graph-update-invalid` or `version-conflict`. */
export function checkLinkable(index: GraphIndex, id: string, own?: string): void {
  if (!isWikiTarget(id) || id.split('/').some((part) => /^\.{0,2}$/.test(part)))
    throw new Fault('graph-update-invalid', `Cannot use the name "${id}": links could not lead to it`, {
      hint: 'Leave out the characters []#|, the ending ".md", and a slash or space at either end.',
    })
  const rival = rivalsOf(index, id).find((other) => other !== own)
  if (rival !== undefined)
    throw new Fault('version-conflict', `The node "${rival}" already exists`, {
      hint: 'Use another name. Links do not tell upper from lower case.',
    })
}

/** The ID that a rename to `to` means: `folder/` keeps the name, and a file keeps its kind. */
export function renamedId(index: GraphIndex, from: string, to: string): string {
  const id = to.endsWith('/') ? to.replace(/^\/$/, '') + defaultTitle(from) : to
  if (index.typeOf(from) !== 'file') return id
  const keepsKind = isPicture(from) ? isPicture(id) : /\.[a-z][a-z\d]*$/i.test(id)
  return keepsKind ? id : id + posix.extname(from)
}

/** A name that no node has in any folder, and no deleted one that a link may still wait for. */
export function freeFileName(index: GraphIndex, wanted: string): string {
  const deleted = new Set(index.documents.deletedIds().map((id) => fold(defaultTitle(id))))
  let name = wanted
  for (let number = 2; deleted.has(fold(name)) || index.links.candidates(name).length > 0; number++)
    name = wanted.replace(/(\.[^.]*)?$/, ` ${number}$&`)
  return name
}

/** A node that returns to a name which another has taken meanwhile gets "(restored)" added to it. */
export function yieldTakenNames(index: GraphIndex, transaction: Transaction): void {
  const drafts = transaction.drafts()
  const leaves = (id: string): boolean =>
    drafts.some(
      (draft) => draft.before.exists && draft.id === id && !(draft.state.exists && draft.state.id === id),
    )
  const isTaken = (id: string): boolean => rivalsOf(index, id).some((other) => !leaves(other))
  for (const { before, state } of drafts) {
    if (!state.exists || (before.exists && before.id === state.id)) continue
    const extension = state.fields.get('type') === '"file"' ? posix.extname(state.id) : ''
    const stem = state.id.slice(0, state.id.length - extension.length)
    let { id } = state
    for (let number = 1; isTaken(id); number++)
      id = `${stem} (restored${number === 1 ? '' : ` ${number}`})${extension}`
    place(state, id)
  }
}
