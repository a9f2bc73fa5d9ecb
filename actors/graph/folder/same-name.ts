// Settles documents that want the same ID but do not conflict. Those that remain appear as conflict copies.
// Devices that do this at the same time make equal changes, which apply once.
import { fileHash, fileOf, place, setContent, sourceOf, textOf } from '../files/node-file.ts'
import { stateOf, suffixedId } from '../files/source-file.ts'
import { splitMatter } from '../merge/merge-file.ts'
import { mergeEdit } from '../store/merge-nodes.ts'
import { copyState, differences, getField, setField } from '../store/node-state.ts'
import { author } from './reader.ts'
import { findVersion } from './survey.ts'
import type { DocumentIndex } from '../store/document-index.ts'
import type { Graph } from '../store/graph.ts'
import type { NodeState } from '../store/node-state.ts'

/** How many of a note's first versions are searched for its template. */
const firstVersions = 5

export function settleSameName(graph: Graph, id: string): void {
  if (graph.index.documents.wanting(id).length < 2) return
  separateFiles(graph, id)
  deleteRedundant(graph, id)
  mergeAlike(graph, id)
}

const isNote = (state: NodeState): boolean => fileOf(state).attachment === undefined
const isBlank = (state: NodeState): boolean => isNote(state) && textOf(fileOf(state)).trim() === ''
const pathOf = (state: NodeState): string => fileOf(state).file.normalize('NFC')

/** Oldest first. */
function statesOf(documents: DocumentIndex, name: string): IteratorObject<NodeState, undefined> {
  const history = documents.history(name, { limit: -1 }).toReversed()
  return history.values().map(({ version }) => documents.state(name, version))
}

/** `photo.jpg` and `photo.jpg.md` are two files. The shorter path keeps the ID, so that embeds find the photo. */
function separateFiles(graph: Graph, id: string): void {
  const { documents } = graph.index
  const files = documents.wanting(id).map(({ name }) => ({ name, path: pathOf(documents.state(name)) }))
  const [shortest] = files.toSorted((a, b) => a.path.length - b.path.length)
  for (const { name } of files.filter(({ path }) => path !== shortest?.path))
    graph.transact((transaction) => {
      const state = transaction.document(name)
      const { file } = fileOf(state)
      place(state, suffixedId(id, file), file)
    }, author)
}

/** Deletes the documents that were always empty, or never more than a copy of another's file. */
function deleteRedundant(graph: Graph, id: string): void {
  const { documents } = graph.index
  for (const { name } of documents.wanting(id).toReversed()) {
    const others = documents.wanting(id).filter((other) => other.name !== name)
    const state = documents.state(name)
    const hasMoreThanFile = differences(stateOf(sourceOf(state)), state).length > 0
    if (others.length === 0 || hasMoreThanFile) continue
    const [first] = statesOf(documents, name)
    const isCopy =
      first?.id === id &&
      fileHash(first) === fileHash(state) &&
      others.some((other) => findVersion(documents, other.name, fileHash(state)))
    if (isCopy || statesOf(documents, name).every(isBlank))
      graph.transact((transaction) => (transaction.document(name).exists = false), author)
  }
}

/** Merges notes that began alike into the first of them. */
function mergeAlike(graph: Graph, id: string): void {
  const { documents } = graph.index
  const [kept, ...others] = documents.wanting(id).map(({ name }) => name)
  if (kept === undefined) return
  // A device that has not seen the merge may edit its note again, which revives it. Only that edit is merged then.
  const mergedField = `saved:merged:${kept}`
  for (const name of others) {
    const merged = getField(documents.state(name), mergedField)
    const base =
      statesOf(documents, name)
        .take(merged === null ? 0 : Infinity)
        .find((state) => fileHash(state) === merged) ??
      commonBeginning(documents, id, kept, name) ??
      emptyBeginning(documents, id, kept, name)
    if (base === undefined) continue
    graph.transact((transaction) => {
      const state = transaction.document(name)
      mergeEdit(transaction.document(kept), stateOf(sourceOf(base)), state)
      setField(state, mergedField, fileHash(state))
      state.exists = false
    }, author)
  }
}

/** The template that both notes had under this ID. It may have filled in properties, such as a time, differently. */
function commonBeginning(documents: DocumentIndex, id: string, ...names: string[]): NodeState | undefined {
  const [ours = [], theirs = []] = names.map((name) =>
    statesOf(documents, name)
      .take(firstVersions)
      .filter((state) => state.id === id && isNote(state) && !isBlank(state))
      .toArray(),
  )
  const equal = ours.findLast((state) => theirs.some((other) => fileHash(other) === fileHash(state)))
  const [[mine], [other]] = [ours, theirs]
  if (equal !== undefined || mine === undefined || other === undefined) return equal
  const [one, two] = [splitMatter(textOf(fileOf(mine))), splitMatter(textOf(fileOf(other)))]
  if (one.body !== two.body || one.body.trim() === '') return undefined
  const lines = new Set(two.matter.split('\n'))
  const matter = one.matter.split('\n').filter((line) => lines.has(line))
  const base = copyState(mine)
  setContent(base, fileOf(mine), matter.join('\n') + one.body)
  return base
}

function emptyBeginning(documents: DocumentIndex, id: string, ...names: string[]): NodeState | undefined {
  const firsts = names.map((name) => statesOf(documents, name).next().value)
  return firsts.every((state) => state?.id === id && isBlank(state)) ? firsts[0] : undefined
}
