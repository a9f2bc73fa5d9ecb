// Gives a file of its own to what a node's file cannot show: other versions of it, and its attachments.
// The names of the new documents depend only on their content, so devices that do this at once create the same ones.
import { hash } from 'node:crypto'
import { posix } from 'node:path'
import {
  conflictName,
  editFile,
  fileHash,
  fileOf,
  isPortablePath,
  setContent,
  sourceOf,
  substituteName,
} from '../files/node-file.ts'
import { attachmentSource, idOf, stateOf } from '../files/source-file.ts'
import { conflictsOf } from '../store/conflicts.ts'
import { contentOf, copyState, decideField, getField, rivalsOf } from '../store/node-state.ts'
import { author, create } from './reader.ts'
import type { DocumentRow } from '../store/document-index.ts'
import type { Graph } from '../store/graph.ts'
import type { NodeState } from '../store/node-state.ts'

export function isContested({ index }: Graph, id: string): boolean {
  return index.hasConflicts(id)
}

export function addSideFiles(graph: Graph, { name, id, key }: DocumentRow): void {
  const { documents, database } = graph.index
  const attached = database.value<number>('SELECT count(*) FROM uses WHERE document = ?', key) ?? 0
  if (!isContested(graph, id) && attached <= Number(graph.index.typeOf(id) === 'file')) return
  graph.transact((transaction) => {
    const state = transaction.document(name)
    if (!state.exists) return
    const seedOf = (side: NodeState): string => hash('sha256', name + fileHash(side)).slice(0, 12)
    for (const version of takeOtherVersions(state)) {
      const [copy, seed] = [conflictName(state.id, seedOf(version)), seedOf(version)]
      if (graph.index.typeOf(copy) === undefined || fileHash(graph.index.stateAt(copy)) !== fileHash(version))
        create(transaction, stateOf(sourceOf(version)), copy, seed)
    }
    for (const side of attachedFiles(state)) {
      const marker = `saved:attached:${fileHash(side).slice(0, 16)}`
      if (state.fields.has(marker)) continue
      state.fields.set(marker, 'true')
      const holder = documents.named(side.id)
      if (holder?.live !== 1) create(transaction, side, side.id, seedOf(side))
      else if (fileHash(documents.state(holder.name)) !== fileHash(side))
        create(
          transaction,
          side,
          side.id.replace(/(\.\w+)?$/, ` ${seedOf(side).slice(0, 6)}$&`),
          seedOf(side),
        )
    }
  }, author)
}

/** Resolves the conflicts that have no markers in the file, and returns the versions that lost. */
function takeOtherVersions(state: NodeState): NodeState[] {
  const others: NodeState[] = []
  const file = fileOf(state)
  for (const [field, content] of rivalsOf(state)) {
    state.fields.delete(field)
    others.push(copyState(state))
    setContent(others.at(-1) as NodeState, file, content)
  }
  for (const { field, versions } of conflictsOf(state)) {
    if (
      file.attachment === undefined ? /^(text$|edge:|file:)/.test(field) : field !== `file:${file.attachment}`
    )
      continue
    decideField(state, field, getField(state, field))
    for (const value of versions.filter((each) => each !== null)) {
      const other = copyState(state)
      decideField(other, field, value)
      others.push(editFile(other))
    }
  }
  return others.filter((other) => fileHash(other) !== fileHash(state))
}

function attachedFiles(state: NodeState): NodeState[] {
  const { file, attachment } = fileOf(state)
  return Object.entries(contentOf(state.id, state).attachments).flatMap(([name, stored]) => {
    const isUsable = isPortablePath(idOf(name)) && !name.includes('/')
    const path = posix.join(
      posix.dirname(file),
      isUsable ? name : substituteName(name) + (/\.\w{1,8}$/.exec(name)?.[0] ?? ''),
    )
    return name === attachment ? [] : stateOf(attachmentSource({ file: path }, stored))
  })
}
