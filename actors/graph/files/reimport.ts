// Merges an imported file into its node, against the version that was imported before.
import { hash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mergeStates } from '../store/conflicts.ts'
import { mergeEdit } from '../store/merge-nodes.ts'
import { differences, emptyState, getField, replaceContent, setField } from '../store/node-state.ts'
import { MoveFinder } from './move-finder.ts'
import { deriveFields, fileHash, sourceOf } from './node-file.ts'
import { contentHash, latestSourceField, rowRecordPrefix, stateOf } from './source-file.ts'
import type { ImportRow } from '../store/document-index.ts'
import type { FeedLog } from '../store/feed-log.ts'
import type { Graph } from '../store/graph.ts'
import type { NodeState } from '../store/node-state.ts'
import type { Source } from './source-file.ts'

/** The name of the local record that holds the version at which a folder was exported. */
export const exportRecord = (root: string): string => `export/${hash('sha256', root)}`

/** Stored in the field `import:DEVICE:FOLDER`. A content that is in the node's history is given by its hash. */
type ImportRecord = Source & { readonly hash?: string; readonly digest?: string }

const digestOf = (source: Source): string => hash('sha256', JSON.stringify(source))

export class Reimport {
  readonly moves: MoveFinder = new MoveFinder()
  readonly #graph: Graph
  readonly #log: FeedLog
  readonly #device: string
  readonly #field: string
  readonly #exportedVersion: number | undefined
  #conflicted: Set<string> | undefined
  #imported: Map<string, ImportRow> | undefined

  /** `root` is the real path of the folder. */
  constructor(graph: Graph, log: FeedLog, root: string) {
    this.#graph = graph
    this.#log = log
    this.#device = `import:${(log.readLocal<string>('first-device') ?? log.keys.id).slice(0, 12)}:`
    this.#field = this.#device + hash('sha256', root).slice(0, 12)
    this.#exportedVersion = log.readLocal(exportRecord(root))
    if (log.readLocal(this.#field) === undefined) log.writeLocal(this.#field, root)
  }

  /** Whether a node without conflicts was last imported from exactly this source, which then need not be parsed. */
  isUnchanged(source: Source): boolean {
    this.#conflicted ??= new Set(this.#graph.conflicts({ limit: -1 }).map(({ id }) => id))
    const row = this.#files.get(source.file ?? '')
    return row?.live === 1 && row.digest === digestOf(source) && !this.#conflicted.has(row.id)
  }

  /** The current ID of the node that this file gave, which may have been renamed since. */
  idOf({ file = '' }: Source): string | undefined {
    const row = this.#files.get(file)
    return row?.live === 1 ? row.id : undefined
  }

  /** Whether the node was imported from this folder before. */
  isKnown(state: NodeState): boolean {
    return state.fields.has(this.#field)
  }

  findMissing(presentIds: ReadonlySet<string>, presentFiles: ReadonlySet<string>): void {
    for (const { id, name, file } of this.#files.values()) {
      if (presentIds.has(id) || presentFiles.has(file)) continue
      this.moves.add({ id, file }, this.#sourceIn(this.#graph.index.documents.state(name), this.#field) ?? {})
    }
  }

  /** A deleted node returns only if its source has changed. */
  merge(id: string, state: NodeState, source: Source): void {
    const last = getField(state, this.#field) as ImportRecord | null
    if (last !== null && (last.digest ?? digestOf(last)) === digestOf(source)) return
    const imported = { ...stateOf(source), id: state.id }
    const found = this.baseOf(id, state, imported)
    const base = found ?? emptyState(id)
    if (found === undefined && !state.exists) replaceContent(state, imported)
    else if (imported.file && state.file && (found === undefined || found.file)) {
      if (fileHash(base) !== fileHash(imported)) mergeEdit(state, base, imported)
    } else {
      const isEdited = differences(base, imported).length > 0
      Object.assign(state, isEdited ? mergeStates(base, imported, state) : {}, {
        file: state.file ?? imported.file,
      })
    }
    const isInHistory =
      source.content !== undefined &&
      state.file?.content === source.content &&
      differences(contentState(state), contentState(imported)).length === 0
    const record: ImportRecord = isInHistory
      ? { file: source.file, hash: contentHash(source), digest: digestOf(source) }
      : source
    setField(state, this.#field, record)
    setField(state, latestSourceField, this.#field)
  }

  /** Undefined if nothing shows what the source was edited from. Differences then become conflicts. */
  baseOf(id: string, state: NodeState, imported: NodeState): NodeState | undefined {
    const own = this.folderBase(state, id)
    if (own !== undefined) return own
    const others = this.#importsOf(state)
    // A file is also identified by its folder, which may have been renamed.
    const continued = others.filter(
      ({ field }) => field.startsWith(this.#device) && !existsSync(this.#log.readLocal(field) ?? '.'),
    )
    const found =
      others.find(({ base }) => differences(base, imported).length === 0) ??
      continued.find(({ field }) => field === getField(state, latestSourceField)) ??
      continued[0]
    return found?.base ?? (others.length === 0 ? this.#hashedImport(id, state) : undefined)
  }

  /** The node as it was last imported from this folder, or else as it was exported to it. */
  folderBase(state: NodeState, id: string = state.id): NodeState | undefined {
    const own = this.#sourceIn(state, this.#field)
    if (own !== undefined) return stateOf(own)
    if (this.#exportedVersion === undefined) return undefined
    const exported = this.#graph.index.stateAt(id, this.#exportedVersion)
    return exported.exists ? contentState(exported) : undefined
  }

  /** What files gave the node, and what rows gave it before release 0.5. */
  importedStates(state: NodeState): NodeState[] {
    const states = this.#importsOf(state).map(({ base }) => base)
    return states.length > 0 ? states : [this.#hashedImport(state.id, state) ?? []].flat()
  }

  #importsOf(state: NodeState): { field: string; base: NodeState }[] {
    return [...state.fields.keys()]
      .filter(
        (field) =>
          field.startsWith('import:') && field !== latestSourceField && !field.startsWith(rowRecordPrefix),
      )
      .flatMap((field) => {
        const source = this.#sourceIn(state, field)
        return source === undefined ? [] : { field, base: stateOf(source) }
      })
  }

  get #files(): Map<string, ImportRow> {
    return (this.#imported ??= new Map(
      this.#graph.index.documents.importedInto(this.#field).map((row) => [row.file, row]),
    ))
  }

  #sourceIn(state: NodeState, field: string): Source | undefined {
    const record = getField(state, field) as ImportRecord | null
    if (record?.hash === undefined) return record ?? undefined
    const { documents } = this.#graph.index
    const found = documents.withContent(record.hash)
    const { content, encoding = 'utf8' } = (found && documents.state(found.name, found.version).file) ?? {}
    if (content === undefined || state.file === undefined) return undefined
    return sourceOf(deriveFields({ ...emptyState(state.id), file: { ...state.file, content, encoding } }))
  }

  /** Release 0.1 stored only a hash in `source`, and replaced the node whenever the hash changed. */
  #hashedImport(id: string, state: NodeState): NodeState | undefined {
    const source = state.fields.get('source')
    if (source === undefined) return undefined
    let found: NodeState | undefined
    for (const { version } of this.#graph.index.history(id, { limit: -1 })) {
      const earlier = this.#graph.index.stateAt(id, version)
      if (earlier.fields.get('source') !== source) break
      found = earlier
    }
    return found && contentState(found)
  }
}

/** Without edges, which are imported separately, and without records. */
function contentState({ id, file, text, fields }: NodeState): NodeState {
  const content = [...fields].filter(([key]) => /^(type$|title$|tag:|property:|file:)/.test(key))
  return { id, file, exists: true, text, fields: new Map(content) }
}
