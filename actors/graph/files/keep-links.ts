// Rewrites the links that a change of names would lead elsewhere, in the transaction of that change.
import { posix } from 'node:path'
import { Fault } from 'troupe'
import { fold, isWikiTarget, replaceLinks } from '../markup.ts'
import { aliasesOf, byPreference, choose, lookupName, namesOf } from '../store/link-names.ts'
import {
  contentOf,
  copyState,
  defaultTitle,
  differences,
  getField,
  relinkedField,
  setField,
} from '../store/node-state.ts'
import { fileOf, place, setContent } from './node-file.ts'
import { bytesOf, isPlainText } from './source-file.ts'
import type { Attachment, NodeContent } from '../model.ts'
import type { Graph } from '../store/graph.ts'
import type { Candidate } from '../store/link-names.ts'
import type { NodeState } from '../store/node-state.ts'
import type { Transaction } from '../store/transaction.ts'

type Retarget = Parameters<typeof replaceLinks>[1]

/** A node of the transaction. Either side is undefined if the node does not exist there. */
interface Change {
  readonly before: NodeContent | undefined
  readonly after: NodeContent | undefined
  readonly state: NodeState
  /** The paths of its file, if it has moved. */
  readonly paths: readonly [string, string] | undefined
}

/** Throws `graph-update-invalid` if a link cannot be written so that it keeps its destination. */
export function keepLinks(graph: Graph, transaction: Transaction): void {
  const { links, database } = graph.index
  const changes = transaction.drafts().flatMap(({ id, before, state }): Change[] => {
    const hasMoved = before.exists && state.exists && before.id !== state.id
    // A conflict copy has another ID than its state, and keeps it.
    const [earlier, later] = [id ?? before.id, hasMoved || !before.exists ? state.id : (id ?? state.id)]
    return [
      {
        state,
        before: before.exists ? contentOf(earlier, before) : undefined,
        after: state.exists ? contentOf(later, state) : undefined,
        paths: hasMoved ? [fileOf(place(copyState(before), earlier)).file, fileOf(state).file] : undefined,
      },
    ]
  })
  const naming = new Naming(graph, changes)
  const names = changes.flatMap((change) => naming.affectedNames(change))
  if (names.length === 0) return
  const moves = changes.flatMap(({ paths }) => (paths ? [paths] : []))
  const moved = changes.flatMap(({ before, paths }) => (before && paths ? before.id : []))
  const canvases = database.column<string>("SELECT id FROM nodes WHERE type = 'file' AND id LIKE '%.canvas'")
  for (const id of new Set([...moved, ...names.flatMap((name) => links.sourcesOf(name, -1)), ...canvases])) {
    // Text that this transaction writes already means the new names.
    if (naming.idAfter(id) === undefined || naming.isRewritten(id)) continue
    const state = changes.find(({ before }) => before?.id === id)?.state ?? transaction.state(id)
    const retarget: Retarget = (target, isWiki) =>
      state.fields.has(`file:${target}`) ? undefined : naming.retarget(id, target, isWiki)
    const written = copyState(state)
    rewriteLinks(state, retarget)
    if (canvases.includes(id)) rewriteCanvas(graph, state, moves, retarget)
    if (differences(written, state).length > 0)
      setField(state, relinkedField, Number(getField(state, relinkedField)) + 1)
  }
}

/** What targets mean before and after the changes. */
class Naming {
  readonly #links: Graph['index']['links']
  readonly #dayFormat: string | undefined
  readonly #byEarlierId = new Map<string, Change>()
  /** By name, the changed nodes that have it afterwards. */
  readonly #holders = new Map<string, Candidate[]>()

  constructor({ index }: Graph, changes: readonly Change[]) {
    this.#links = index.links
    this.#dayFormat = index.links.dayFormat
    for (const change of changes) {
      const { before, after } = change
      if (before) this.#byEarlierId.set(before.id, change)
      if (!after) continue
      const holder = { id: after.id, aliases: () => aliasesOf(after, this.#dayFormat) }
      for (const name of namesOf(after, this.#dayFormat))
        this.#holders.set(name, [...(this.#holders.get(name) ?? []), holder])
    }
  }

  /** The names whose links may lead elsewhere. The only holder of a name can come and go without that. */
  affectedNames({ before, after }: Change): string[] {
    const spellings = [before, after].map((node) => JSON.stringify(node && [node.id, aliasesOf(node)]))
    if (spellings[0] === spellings[1]) return []
    const names = [...namesOf(before, this.#dayFormat).union(namesOf(after, this.#dayFormat))]
    if (before && after) return names
    return names.filter((name) => this.#links.candidates(name).some(({ id }) => id !== before?.id))
  }

  /** Undefined for a node that is deleted. */
  idAfter(id: string): string | undefined {
    const change = this.#byEarlierId.get(id)
    return change ? change.after?.id : id
  }

  isRewritten(id: string): boolean {
    const { before, after } = this.#byEarlierId.get(id) ?? {}
    return (
      before?.text !== after?.text || JSON.stringify(before?.properties) !== JSON.stringify(after?.properties)
    )
  }

  /** The target to write instead in the note that had the ID `source`. */
  retarget(source: string, target: string, isWiki: boolean): string | undefined {
    const from = this.idAfter(source) ?? source
    const found = this.#links.resolve(source, target)?.id
    if (target.startsWith('((')) return undefined
    // A missing note that is named by its place stays that note.
    if (found === undefined)
      return from !== source && /^\.\.?\//.test(target)
        ? exactPath(from, posix.join(posix.dirname(source), target))
        : undefined
    const wanted = this.idAfter(found)
    const [exact, relative] = [exactPath(from, wanted ?? found), relativePath(from, wanted ?? found)]
    // Other editors read a Markdown link only as a relative path.
    const isRelative = !isWiki || target.startsWith('.')
    const hasMoved = wanted !== undefined && (wanted !== found || (isRelative && from !== source))
    let spellings = [target, wanted ?? found, exact]
    if (isRelative) spellings = [...(hasMoved ? [] : [target]), ...(isWiki ? [] : [relative]), exact]
    else if (hasMoved) spellings = [...this.#spellingsAfterMove(found, target), wanted, exact]
    const spelling = spellings.find(
      (each) => (!isWiki || isWikiTarget(each)) && this.#resolveAfter(from, each) === wanted,
    )
    if (spelling !== undefined) return spelling
    throw new Fault(
      'graph-update-invalid',
      `Cannot update the graph: the link to "${target}" in "${source}" would lead to another note`,
      { hint: 'Change that link first, or use another name.' },
    )
  }

  /** A link keeps its kind: a path, a name, or a title, which may have changed with the name. */
  #spellingsAfterMove(found: string, target: string): string[] {
    const { id = '', title = '' } = this.#byEarlierId.get(found)?.after ?? {}
    if (!fold(`/${found}`).endsWith(fold(`/${target}`.replace('//', '/')))) return [target, title]
    return target.includes('/') ? [] : [defaultTitle(id)]
  }

  #resolveAfter(from: string, target: string): string | undefined {
    const unchanged = this.#links.candidates(target).filter(({ id }) => !this.#byEarlierId.has(id))
    const candidates = [...unchanged, ...(this.#holders.get(lookupName(target)) ?? [])]
    return choose(candidates.toSorted(byPreference), from, target)?.id
  }
}

export function relativePath(from: string, to: string): string {
  const folder = posix.relative(`/${posix.dirname(from)}`, `/${posix.dirname(to)}`)
  return posix.join(folder, defaultTitle(to))
}

/** A target that starts with a dot means one place, and nothing while that place is empty. */
export function exactPath(from: string, to: string): string {
  const path = relativePath(from, to)
  return path.startsWith('../') ? path : `./${path}`
}

/** Changes the files that cards show and the links in their texts, and keeps the layout of the JSON. */
function rewriteCanvas(
  graph: Graph,
  state: NodeState,
  moves: readonly (readonly [string, string])[],
  retarget: Retarget,
): void {
  const file = fileOf(state)
  const stored = getField(state, `file:${file.attachment}`) as Attachment | null
  if (stored === null || !graph.hasFile(stored)) return
  const bytes = file.content === undefined ? graph.readFile(stored.hash) : bytesOf(file)
  if (!isPlainText(file.file, bytes)) return
  const values = /(?<="(file|background|text)"\s*:\s*)"(?:[^"\\\p{Cc}]|\\["\\/bfnrt]|\\u[\da-fA-F]{4})*"/gu
  const text = bytes.toString().replace(values, (json, key: string) => {
    const value = JSON.parse(json) as string
    const changed =
      key === 'text'
        ? replaceLinks(value, retarget)
        : (moves.find(([from]) => fold(from) === fold(value))?.[1] ?? value)
    return changed === value ? json : JSON.stringify(changed)
  })
  if (text === bytes.toString()) return
  setContent(state, file, text)
}

export function rewriteLinks(state: NodeState, retarget: Retarget): void {
  const rewrite = (_: string, value: unknown): unknown =>
    typeof value === 'string' ? replaceLinks(value, retarget) : value
  state.text = replaceLinks(state.text, retarget)
  for (const [key, json] of state.fields)
    if (key.startsWith('property:')) setField(state, key, JSON.parse(json, rewrite))
}
