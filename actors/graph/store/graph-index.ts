// Maintains and reads the tables that are derived from the log.
import { configId, dayFormatOf } from '../files/logseq.ts'
import { findTags, fold } from '../markup.ts'
import { conflictsOf } from './conflicts.ts'
import { DocumentIndex } from './document-index.ts'
import { listEdges } from './edge-list.ts'
import { LinkIndex } from './link-index.ts'
import { NodeCounts } from './node-counts.ts'
import { contentOf, edgeEndsOf, isEdgeField } from './node-state.ts'
import { escapedColumns, unescaped } from '../../shared/sqlite-text.ts'
import type { Manifest } from '../attachments/manifest.ts'
import type { SearchIndex } from 'troupe/search'
import type { Change, Conflict, Edge, GraphNode, NodeContent, Revision } from '../model.ts'
import type { DocumentRow } from './document-index.ts'
import type { Database } from './database.ts'
import type { EdgeChanges, NodeState } from './node-state.ts'

const selectNode = `SELECT id, type, ${escapedColumns('title', 'text')}, tags, properties, attachments, version
  FROM nodes WHERE id = ? AND type IS NOT NULL`

export interface NodeUpdate {
  /** The name of the document. */
  readonly id: string
  readonly delta: Uint8Array
  /** The state after the delta, if it is already known. */
  readonly state?: NodeState
  /** Instead of the state, if the delta changes nothing but these edges. @internal */
  readonly edges?: EdgeChanges
}

export interface Paging {
  /** Default 100. */
  readonly limit?: number | undefined
  readonly offset?: number | undefined
}

export interface EdgeFilter extends Paging {
  readonly from?: string | undefined
  readonly to?: string | undefined
  readonly type?: string | undefined
}

export interface NodeConflicts {
  readonly id: string
  readonly title: string
  readonly conflicts: readonly Conflict[]
}

/** A received change of a node with more edges is examined first, because it may change only a few of them. */
const hubEdges = 64

type WithJson<T, K extends keyof T> = Omit<T, K> & Record<K, string>

export class GraphIndex {
  readonly database: Database
  readonly search: SearchIndex
  /** The same documents without stemming, because the beginning of a word may be longer than its stem. */
  readonly prefixes: SearchIndex
  readonly links: LinkIndex
  readonly documents: DocumentIndex
  readonly #counts: NodeCounts

  constructor(database: Database, search: SearchIndex, prefixes: SearchIndex) {
    this.database = database
    this.search = search
    this.prefixes = prefixes
    this.links = new LinkIndex(database)
    this.documents = new DocumentIndex(database)
    this.#counts = new NodeCounts(database)
  }

  get version(): number {
    return this.database.value('SELECT max(version) FROM changes') ?? 0
  }

  get size(): number {
    return this.#counts.ofNodes()
  }

  typeOf(id: string): string | undefined {
    return this.database.value('SELECT type FROM nodes WHERE id = ?', id)
  }

  /** The IDs of the nodes that later versions have changed or deleted. */
  changedAfter(version: number): string[] {
    return this.database.column('SELECT DISTINCT id FROM holders WHERE version > ?', version)
  }

  /** Deleted nodes that were not moved, the last deleted first, each with the version that `restore` needs. */
  deleted({ limit = 100, offset = 0 }: Paging): { id: string; version: number; deletedAtMs: number }[] {
    const { documents } = this
    const rows = this.database.all<DocumentRow>(
      'SELECT * FROM documents WHERE NOT live ORDER BY version DESC, id',
    )
    const found = rows.values().flatMap(({ id, name, key }) => {
      // Release 0.2 renamed a node by deleting it.
      if (documents.state(name).fields.has('moved:to')) return []
      const history = documents.history(name, { limit: -1 })
      const index = history.findIndex(({ version }) => documents.state(name, version).exists)
      const [present, deletion] = [history[index], history[index - 1]]
      return present && deletion
        ? [
            {
              id: this.#idAt(key, present.version) ?? id,
              version: present.version,
              deletedAtMs: deletion.atMs,
            },
          ]
        : []
    })
    return found.drop(offset).take(limit).toArray()
  }

  get(id: string): GraphNode | undefined {
    const row = this.database.get<WithJson<GraphNode, 'tags' | 'properties' | 'attachments'>>(selectNode, id)
    return (
      row && {
        ...row,
        title: unescaped(row.title),
        text: unescaped(row.text),
        tags: JSON.parse(row.tags) as GraphNode['tags'],
        properties: JSON.parse(row.properties) as GraphNode['properties'],
        attachments: JSON.parse(row.attachments) as GraphNode['attachments'],
      }
    )
  }

  /** All nodes in the order of their IDs. Writes may happen between steps. */
  *nodes(): Generator<GraphNode> {
    const sql = 'SELECT id FROM nodes WHERE id > ? AND +type IS NOT NULL ORDER BY id LIMIT 1'
    for (let id = this.database.value<string>(sql, ''); id !== undefined; id = this.database.value(sql, id))
      yield this.get(id) as GraphNode
  }

  edges(filter: EdgeFilter): Edge[] {
    return listEdges(this.database, filter)
  }

  /** The JSON of an edge's properties, also if its target is deleted. @internal */
  edgeJson(from: string, type: string, to: string): string | undefined {
    const sql = `SELECT properties FROM edges WHERE source = (SELECT key FROM nodes WHERE id = ?) AND type = ?
      AND target = (SELECT key FROM nodes WHERE id = ?)`
    return this.database.value(sql, from, type, to)
  }

  /** @internal */
  hasConflicts(id: string): boolean {
    return (
      this.database.get('SELECT 1 FROM nodes JOIN conflicts ON node = key WHERE id = ?', id) !== undefined
    )
  }

  conflicts(id: string | undefined, { limit = 100, offset = 0 }: Paging): NodeConflicts[] {
    const rows = this.database.all<WithJson<NodeConflicts, 'conflicts'>>(
      `SELECT id, ${escapedColumns('title')}, conflicts FROM conflicts CROSS JOIN nodes ON key = node WHERE ?1 IS NULL OR id = ?1
       ORDER BY id LIMIT ?2 OFFSET ?3`,
      id ?? null,
      limit,
      offset,
    )
    return rows.map((row) => ({
      id: row.id,
      title: unescaped(row.title),
      conflicts: JSON.parse(row.conflicts) as Conflict[],
    }))
  }

  /** Newest first. */
  history(id: string, paging?: Paging, at?: number): Revision[] {
    return this.documents.history(this.documents.namedAt(id, at) ?? id, paging, at)
  }

  change(version: number): Change | undefined {
    const revision = this.database.get<Revision>('SELECT * FROM changes WHERE version = ?', version)
    const sql = 'SELECT id FROM holders WHERE version = ?'
    return revision && { ...revision, nodes: this.database.column(sql, version) }
  }

  /** Newest first. */
  changesBy(author: string, limit: number = -1): Change[] {
    const sql = 'SELECT version FROM changes WHERE author = ? ORDER BY version DESC LIMIT ?'
    return this.database.column<number>(sql, author, limit).flatMap((version) => this.change(version) ?? [])
  }

  stateAt(id: string, at?: number): NodeState {
    return this.documents.state(this.documents.namedAt(id, at) ?? id, at)
  }

  /** The version that holds a part of an attachment of format 2. */
  chunkVersion(hash: string, part: number): number | undefined {
    return this.database.value('SELECT version FROM chunks WHERE hash = ? AND part = ?', hash, part)
  }

  apply(
    { version, atMs, author, device }: Revision,
    updates: readonly NodeUpdate[],
    {
      chunk,
      manifest,
    }: { chunk?: { hash: string; part: number } | undefined; manifest?: Manifest | undefined } = {},
  ): void {
    const { database } = this
    database.atomically(() => {
      database.run('INSERT INTO changes VALUES (?, ?, ?, ?)', version, atMs, author, device)
      if (chunk)
        database.run('INSERT OR IGNORE INTO chunks VALUES (?, ?, ?)', chunk.hash, chunk.part, version)
      if (manifest) {
        database.run(
          'INSERT OR REPLACE INTO manifests VALUES (?, ?, ?, ?)',
          manifest.hash,
          manifest.secret,
          manifest.size,
          Date.now(),
        )
        this.documents.useChanges++
      }
      const others = updates.filter((update) => !this.#applyToEdges(version, update))
      const nodes = [...this.documents.apply(version, others)].flatMap(
        ([id, state]) => this.#setNode(version, id, state) ?? [],
      )
      const isMove = (was: string, now: string): boolean =>
        this.documents.namedAt(was, version - 1) === this.documents.named(now)?.name
      this.links.flush(version, isMove)
      const documents = nodes.map((node) => ({
        id: node.id,
        title: node.title,
        scope: node.type,
        text: searchText(node),
      }))
      this.search.putAll(documents)
      this.prefixes.putAll(documents)
    })
  }

  /** Applies an update that changes only edges, without reading the rest of its node. Returns false for any other. */
  #applyToEdges(version: number, { id: name, delta, state, edges: known }: NodeUpdate): boolean {
    const row = state === undefined ? this.documents.get(name) : undefined
    if (row?.live !== 1) return false
    const key = this.#key(row.id)
    const isHub = (): boolean =>
      this.database.get(`SELECT 1 FROM edges WHERE source = ? LIMIT 1 OFFSET ${hubEdges}`, key) !== undefined
    const edges =
      known ??
      (isHub() ? this.documents.open.change(row, (document) => document.importEdges(delta)) : undefined)
    if (edges === undefined) return false
    this.documents.storeEdges(version, row, delta)
    this.database.run('UPDATE nodes SET version = ? WHERE key = ?', version, key)
    this.#setEdges(key, edges)
    return true
  }

  #setEdges(source: number, edges: EdgeChanges): void {
    for (const [field, properties] of edges) {
      if (!isEdgeField(field)) continue
      const [type, to] = edgeEndsOf(field)
      const edge = [source, type, this.#key(to)]
      if (properties === undefined)
        this.database.run('DELETE FROM edges WHERE source = ? AND type = ? AND target = ?', ...edge)
      else this.database.run('INSERT OR REPLACE INTO edges VALUES (?, ?, ?, ?)', ...edge, properties)
    }
  }

  /** The difference between the indexed edges and a state's. It removes the wikilinks, which are then derived again. */
  #changedEdges(source: number | undefined, state: NodeState | undefined): EdgeChanges {
    const fields = [...(state?.fields.keys() ?? [])].filter(isEdgeField).toSorted()
    const changes = new Map(fields.map((field) => [field, state?.fields.get(field)]))
    if (source === undefined) return changes
    const sql = `SELECT 'edge:' || e.type || char(9) || id AS field, e.properties
      FROM edges e CROSS JOIN nodes ON key = target WHERE source = ?`
    for (const { field, properties } of this.database.all<{ field: string; properties: string }>(
      sql,
      source,
    )) {
      if (changes.get(field) === properties) changes.delete(field)
      else if (!changes.has(field)) changes.set(field, undefined)
    }
    return changes
  }

  #setNode(version: number, id: string, state: NodeState | undefined): NodeContent | undefined {
    const { database } = this
    const before = this.get(id)
    const key = this.#key(id)
    const node = state && contentOf(id, state)
    this.#setEdges(key, this.#changedEdges(before && key, state))
    if (before !== undefined) {
      this.#counts.add(before, -1)
      database.run('DELETE FROM terms WHERE node = ?', key)
      database.run('DELETE FROM conflicts WHERE node = ?', key)
    }
    if (id === configId)
      this.links.setDayFormat(dayFormatOf(state?.file?.content ?? ''), () => this.#journals())
    this.links.update(key, before, node)
    if (state === undefined || node === undefined) {
      database.run('UPDATE nodes SET type = NULL, version = NULL, text = NULL WHERE key = ?', key)
      this.search.remove(id)
      this.prefixes.remove(id)
      return undefined
    }
    database.run(
      'UPDATE nodes SET type = ?, version = ?, title = ?, text = ?, tags = ?, properties = ?, attachments = ? WHERE key = ?',
      node.type,
      version,
      node.title,
      node.text,
      ...[node.tags, node.properties, node.attachments].map((value) => JSON.stringify(value)),
      key,
    )
    this.#counts.add(node, 1)
    for (const [name, value] of termsOf(node))
      database.run('INSERT OR IGNORE INTO terms VALUES (?, ?, ?)', name, value, key)
    const conflicts = conflictsOf(state)
    if (conflicts.length > 0)
      database.run('INSERT INTO conflicts VALUES (?, ?)', key, JSON.stringify(conflicts))
    return node
  }

  #journals(): [key: number, node: NodeContent][] {
    const sql = "SELECT key, id FROM nodes WHERE id GLOB 'journals/*' AND +type IS NOT NULL"
    return this.database
      .all<{ key: number; id: string }>(sql)
      .map(({ key, id }) => [key, this.get(id) as GraphNode])
  }

  #idAt(document: number, version: number): string | undefined {
    return this.database.value('SELECT id FROM holders WHERE version = ? AND document = ?', version, document)
  }

  #findKey(id: string): number | undefined {
    return this.database.get<{ key: number }>('SELECT key FROM nodes WHERE id = ?', id)?.key
  }

  #key(id: string): number {
    return this.#findKey(id) ?? this.database.insert('INSERT INTO nodes (id) VALUES (?)', id)
  }
}

/** The indexed values of a node. Tags have the empty name, which no property can have. */
function* termsOf({ tags, text, properties }: NodeContent): Generator<[string, string | number]> {
  for (const tag of [...tags, ...findTags(text)]) yield ['', fold(tag)]
  for (const [name, values] of Object.entries(properties)) {
    for (const value of [values].flat()) {
      if (typeof value !== 'object') yield [name, typeof value === 'string' ? value : Number(value)]
    }
  }
}

function searchText({ text, tags, properties }: NodeContent): string {
  return [text, ...tags, ...Object.values(properties).flat()]
    .filter((value) => typeof value === 'string')
    .join('\n')
}
