// The history of each document, and which node ID it has. Of documents that want the same ID, all but one get the ID
// of a conflict copy. That depends only on their states, so devices agree.
import { hash } from 'node:crypto'
import { conflictName, fileHash, place, withoutConflictMark } from '../files/node-file.ts'
import { NodeDocument } from './node-document.ts'
import { OpenDocuments } from './open-documents.ts'
import type { Attachment, Revision } from '../model.ts'
import type { Database } from './database.ts'
import type { NodeUpdate, Paging } from './graph-index.ts'
import type { NodeState } from './node-state.ts'

const deltasPerSnapshot = 32
/** A hub gets fewer snapshots, so that their cost for each delta stays the same. */
const snapshotOperationsPerDelta = 64
const latest = Number.MAX_SAFE_INTEGER

export interface DocumentRow {
  readonly key: number
  /** Never changes. */
  readonly name: string
  readonly wanted: string
  readonly id: string
  readonly live: 0 | 1
  /** The last version that changed its state or its ID. */
  readonly version: number
}

export interface ImportRow extends DocumentRow {
  readonly file: string
  /** The hash of the imported source. */
  readonly digest: string
}

export class DocumentIndex {
  /** Grows whenever an attachment may have come into use. */
  useChanges: number = 0
  /** @internal */
  readonly open: OpenDocuments = new OpenDocuments((name) => new NodeDocument(this.updates(name), name))
  readonly #database: Database

  constructor(database: Database) {
    this.#database = database
  }

  get(name: string): DocumentRow | undefined {
    return this.#database.get('SELECT * FROM documents WHERE name = ?', name)
  }

  /** The document that has this ID, or else the one that was last deleted with it. */
  named(id: string): DocumentRow | undefined {
    return this.#database.get('SELECT * FROM documents WHERE id = ? ORDER BY live DESC, version DESC', id)
  }

  /** The document that an ID means at a version. The history of a renamed node is also found by its new ID. */
  namedAt(id: string, at: number = latest): string | undefined {
    const current = this.named(id)?.name
    if (
      current !== undefined &&
      (at === latest || this.history(current, { limit: 1 }, at)[0]?.version === at)
    )
      return current
    const sql = `SELECT name FROM holders h JOIN documents ON key = document WHERE h.id = ? AND h.version <= ?
      ORDER BY h.version DESC LIMIT 1`
    return this.#database.value(sql, id, at) ?? current
  }

  /** The IDs that were in use at a version, each with its document. Reads all of them. @internal */
  holdersAt(at: number): { id: string; name: string }[] {
    return this.#database.all(
      `SELECT h.id, name FROM (SELECT id, document, max(version) FROM holders WHERE version <= ? GROUP BY id) h
       JOIN documents ON key = h.document`,
      at,
    )
  }

  /** The ID of the live node that last had this one. @internal */
  renamedFrom(id: string): string | undefined {
    const name = this.namedAt(id)
    const row = name === undefined ? undefined : this.get(name)
    return row?.live === 1 && row.id !== id ? row.id : undefined
  }

  /** @internal */
  namesStartingWith(prefix: string): string[] {
    // No character of UTF-8 begins with the byte FF.
    return this.#database.column(
      "SELECT name FROM documents WHERE name >= ?1 AND name < (?1 || x'FF')",
      prefix,
    )
  }

  /** Reads all names. */
  liveNamesEndingWith(suffix: string): string[] {
    return this.#database.column(
      'SELECT name FROM documents WHERE live AND substr(name, -length(?1)) = ?1',
      suffix,
    )
  }

  deletedIds(): string[] {
    return this.#database.column('SELECT id FROM documents WHERE NOT live')
  }

  wanting(id: string): DocumentRow[] {
    return this.#database.all('SELECT * FROM documents WHERE wanted = ? AND live ORDER BY name', id)
  }

  changedAfter(version: number): DocumentRow[] {
    return this.#database.all('SELECT * FROM documents WHERE version > ?', version)
  }

  changedIn(version: number): string[] {
    return this.#database.column(
      'SELECT name FROM deltas d JOIN documents ON key = document WHERE d.version = ?',
      version,
    )
  }

  /** The documents, including deleted ones, that have the import record of a file in this field. */
  importedInto(field: string): ImportRow[] {
    return this.#database.all(
      'SELECT * FROM imports JOIN documents ON key = document WHERE field = ? ORDER BY live',
      field,
    )
  }

  /** A version at which a text file had this content. */
  withContent(digest: string): { name: string; version: number } | undefined {
    return this.#database.get(
      'SELECT name, c.version FROM contents c JOIN documents ON key = document WHERE hash = ?',
      digest,
    )
  }

  /** Whether any version of a text file had this content. */
  hadContent(name: string, digest: string): boolean {
    const sql = 'SELECT 1 FROM contents JOIN documents ON key = document WHERE hash = ? AND name = ?'
    return this.#database.get(sql, digest, name) !== undefined
  }

  /** Newest first. */
  history(name: string, { limit = 100, offset = 0 }: Paging = {}, at: number = latest): Revision[] {
    return this.#database.all(
      `SELECT c.* FROM documents JOIN deltas d ON d.document = key JOIN changes c ON c.version = d.version
       WHERE name = ? AND d.version <= ? ORDER BY d.version DESC LIMIT ? OFFSET ?`,
      name,
      at,
      limit,
      offset,
    )
  }

  /** The Loro updates that make up a document at a version. */
  updates(name: string, at: number = latest): Uint8Array[] {
    const key = this.get(name)?.key
    if (key === undefined) return []
    const snapshot = this.#database.get<{ version: number; bytes: Uint8Array }>(
      'SELECT version, bytes FROM snapshots WHERE document = ? AND version <= ?',
      key,
      at,
    )
    const deltas = this.#database.column<Uint8Array>(
      'SELECT bytes FROM deltas WHERE document = ? AND version > ? AND version <= ?',
      key,
      snapshot?.version ?? 0,
      at,
    )
    return snapshot === undefined ? deltas : [snapshot.bytes, ...deltas]
  }

  state(name: string, at?: number): NodeState {
    using document = new NodeDocument(this.updates(name, at), name)
    return document.read()
  }

  /** The current state, with the ID and path that the document has been given. */
  placed({ name, id }: DocumentRow): NodeState {
    return place(this.state(name), id)
  }

  /** Returns the state of each affected ID, or undefined if no node has it any longer. */
  apply(version: number, updates: readonly NodeUpdate[]): Map<string, NodeState | undefined> {
    const database = this.#database
    const nodes = new Map<string, NodeState | undefined>()
    const states = new Map<string, NodeState>()
    const wanted = new Set<string>()
    const vacate = ({ id }: DocumentRow): void => {
      if (!nodes.has(id)) nodes.set(id, undefined)
      if (!nodes.get(id)) database.run('INSERT OR REPLACE INTO holders VALUES (?, ?, NULL)', id, version)
    }
    for (const update of updates) {
      const before = this.get(update.id)
      const state = this.#store(version, update, before)
      states.set(update.id, state)
      if (before?.live === 1) vacate(before)
      for (const id of [state.id, before?.wanted ?? state.id]) wanted.add(id).add(withoutConflictMark(id))
    }
    for (const [rank, row] of [...wanted].flatMap((id) => this.wanting(id).entries().toArray())) {
      let id = row.wanted
      if (rank > 0) while (this.wanting(id).length > 0) id = conflictName(id, row.name)
      const state = states.get(row.name)
      if (state === undefined && id === row.id) continue
      if (state === undefined) vacate(row)
      if (id !== row.id)
        database.run('UPDATE documents SET id = ?, version = ? WHERE key = ?', id, version, row.key)
      database.run('INSERT OR REPLACE INTO holders VALUES (?, ?, ?)', id, version, row.key)
      nodes.set(id, state ?? this.state(row.name))
    }
    return nodes
  }

  /** Stores a delta that changes only edges, and that went through `open.change`. @internal */
  storeEdges(version: number, row: DocumentRow, delta: Uint8Array): void {
    const database = this.#database
    database.run('INSERT OR IGNORE INTO deltas VALUES (?, ?, ?)', row.key, version, delta)
    database.run('UPDATE documents SET version = ? WHERE key = ?', version, row.key)
    database.run('INSERT OR REPLACE INTO holders VALUES (?, ?, ?)', row.id, version, row.key)
    this.#snapshotIfDue(row, version, this.open.confirm(row.name, version))
  }

  #store(
    version: number,
    { id: name, delta, state: known }: NodeUpdate,
    before: DocumentRow | undefined,
  ): NodeState {
    const database = this.#database
    const key = before?.key ?? database.insert('INSERT INTO documents (name) VALUES (?)', name)
    database.run('INSERT OR IGNORE INTO deltas VALUES (?, ?, ?)', key, version, delta)
    const state = known ?? this.state(name)
    database.run(
      'UPDATE documents SET wanted = ?1, id = ?1, live = ?2, version = ?3 WHERE key = ?4',
      state.id,
      Number(state.exists),
      version,
      key,
    )
    if (before !== undefined) {
      this.#snapshotIfDue(before, version)
      database.run('DELETE FROM imports WHERE document = ?', key)
      for (const used of database.column<string>('DELETE FROM uses WHERE document = ? RETURNING hash', key))
        database.run('UPDATE manifests SET usedAtMs = ? WHERE hash = ?', Date.now(), used)
    }
    if (state.file?.content !== undefined)
      database.run('INSERT OR IGNORE INTO contents VALUES (?, ?, ?)', fileHash(state), key, version)
    for (const [field, value] of state.fields) {
      if (field.startsWith('import:')) {
        const { file, digest = hash('sha256', value) } = JSON.parse(value) as Partial<ImportRow>
        if (file !== undefined)
          database.run('INSERT INTO imports VALUES (?, ?, ?, ?)', key, field, file, digest)
      } else if (state.exists && /^(conflict:)?file:/.test(field)) {
        if (state.file?.content === undefined || field !== `file:${state.file.attachment}`) this.useChanges++
        for (const used of [JSON.parse(value) as Attachment | (Attachment | null)[]].flat())
          if (used !== null) database.run('INSERT OR IGNORE INTO uses VALUES (?, ?)', key, used.hash)
      }
    }
    return state
  }

  #snapshotIfDue({ key, name }: DocumentRow, version: number, open?: NodeDocument): void {
    const deltas = this.#database.value<number>(
      `SELECT count(*) FROM deltas WHERE document = ?1
       AND version > coalesce((SELECT version FROM snapshots WHERE document = ?1), 0)`,
      key,
    )
    if ((deltas ?? 0) < Math.max(deltasPerSnapshot, (open?.size ?? 0) / snapshotOperationsPerDelta)) return
    using loaded = new DisposableStack()
    const document = open ?? loaded.use(new NodeDocument(this.updates(name)))
    // A snapshot omits updates that still wait for their predecessors.
    if (document.isComplete)
      this.#database.run(
        'INSERT OR REPLACE INTO snapshots VALUES (?, ?, ?)',
        key,
        version,
        document.snapshot(),
      )
  }
}
