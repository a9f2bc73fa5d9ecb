// Opens the rebuildable index: a SQLite file, which is encrypted if there is a passphrase.
// Without the optional package for that, the index is held in memory and saved as an encrypted image.
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { replaceFile } from 'troupe'
import { messageOf } from '../../shared/values.ts'
import { encrypt, tryDecrypt } from '../keys/crypto.ts'
import { Database, connect } from './database.ts'
import { encryptionPackage, loadEncryption } from './encrypted-connection.ts'
import { countsSchema } from './node-counts.ts'
import type { Serializable } from './database.ts'

// A node that is deleted, or only known as the target of an edge, has no type.
const schema = `
  CREATE TABLE nodes (key INTEGER PRIMARY KEY, id TEXT UNIQUE, type TEXT, version INTEGER, title TEXT, tags TEXT,
    properties TEXT, attachments TEXT, text TEXT);
  CREATE INDEX nodes_by_type ON nodes (type);
  CREATE INDEX nodes_by_version ON nodes (version);
  CREATE TABLE edges (source INTEGER, type TEXT, target INTEGER, properties TEXT, PRIMARY KEY (source, type, target)) WITHOUT ROWID;
  CREATE INDEX edges_by_target ON edges (target, type);
  CREATE TABLE terms (name TEXT, value, node INTEGER, PRIMARY KEY (name, value, node)) WITHOUT ROWID;
  CREATE INDEX terms_by_node ON terms (node, name);
  CREATE TABLE names (name TEXT, node INTEGER, PRIMARY KEY (name, node)) WITHOUT ROWID;
  CREATE TABLE links (node INTEGER, name TEXT, link TEXT);
  CREATE INDEX links_by_node ON links (node);
  CREATE INDEX links_by_name ON links (name);
  CREATE TABLE changes (version INTEGER PRIMARY KEY, atMs INTEGER, author TEXT, device TEXT);
  CREATE INDEX changes_by_author ON changes (author);
  CREATE TABLE deltas (node INTEGER, version INTEGER, bytes BLOB, UNIQUE (node, version));
  CREATE INDEX deltas_by_version ON deltas (version);
  CREATE TABLE snapshots (node INTEGER PRIMARY KEY, version INTEGER, bytes BLOB);
  CREATE TABLE chunks (hash TEXT, part INTEGER, version INTEGER, PRIMARY KEY (hash, part))`

const derivedTables = [
  'nodes',
  'edges',
  'terms',
  'names',
  'links',
  'changes',
  'deltas',
  'snapshots',
  'chunks',
]

const laterTables = [
  'conflicts',
  'documents',
  'holders',
  'contents',
  'imports',
  'uses',
  'manifests',
  'counts',
]

const migrations = [
  schema,
  'DROP INDEX nodes_by_type; CREATE INDEX nodes_by_type ON nodes (type, version)',
  // Emptying the tables makes the graph index its log again, which finds links and tags with the Markdown parser.
  `${derivedTables.map((table) => `DELETE FROM ${table};`).join('')}
  CREATE TABLE conflicts (node INTEGER PRIMARY KEY, conflicts TEXT);
  CREATE TABLE imports (node INTEGER, field TEXT, PRIMARY KEY (node, field)) WITHOUT ROWID;
  CREATE INDEX imports_by_field ON imports (field)`,
  `${[...derivedTables, 'conflicts', 'imports'].map((table) => `DELETE FROM ${table};`).join('')}
  ALTER TABLE imports ADD COLUMN hash TEXT`,
  `${[...derivedTables, 'conflicts'].map((table) => `DELETE FROM ${table};`).join('')}
  DROP TABLE imports;
  ALTER TABLE deltas RENAME COLUMN node TO document;
  ALTER TABLE snapshots RENAME COLUMN node TO document;
  CREATE TABLE documents (key INTEGER PRIMARY KEY, name TEXT UNIQUE, wanted TEXT, id TEXT, live INTEGER, version INTEGER);
  CREATE INDEX documents_by_wanted ON documents (wanted);
  CREATE INDEX documents_by_id ON documents (id);
  CREATE INDEX documents_by_version ON documents (version);
  CREATE TABLE holders (id TEXT, version INTEGER, document INTEGER, PRIMARY KEY (id, version)) WITHOUT ROWID;
  CREATE INDEX holders_by_version ON holders (version);
  CREATE TABLE contents (hash TEXT, document INTEGER, version INTEGER, PRIMARY KEY (hash, document)) WITHOUT ROWID;
  CREATE TABLE imports (document INTEGER, field TEXT, file TEXT, digest TEXT, PRIMARY KEY (document, field)) WITHOUT ROWID;
  CREATE TABLE uses (document INTEGER, hash TEXT, PRIMARY KEY (document, hash)) WITHOUT ROWID;
  CREATE INDEX uses_by_hash ON uses (hash);
  CREATE TABLE manifests (hash TEXT, secret TEXT, size INTEGER, usedAtMs INTEGER, PRIMARY KEY (hash, secret)) WITHOUT ROWID`,
  // Every edge has `source > 0`. SQLite uses that index only for statements that say so, and never to find a node's edges.
  `CREATE INDEX nodes_by_title ON nodes (title); CREATE INDEX edges_by_type ON edges (type) WHERE source > 0; ${countsSchema}`,
  // Only a graph with escapes in links or with Logseq's settings gets other edges, and so indexes its log again.
  `CREATE TABLE day_format (format TEXT);
  CREATE TABLE redirects (node INTEGER, target TEXT, was TEXT, now TEXT, version INTEGER, PRIMARY KEY (node, target)) WITHOUT ROWID;
  CREATE TEMP TABLE outdated AS SELECT 1 FROM nodes WHERE id = 'logseq/config.edn'
    OR text || properties LIKE '%!%23%' ESCAPE '!' OR text || properties LIKE '%!%7C%' ESCAPE '!' LIMIT 1;
  ${[...derivedTables, ...laterTables].map((table) => `DELETE FROM ${table} WHERE EXISTS (SELECT 1 FROM outdated);`).join('')}
  DROP TABLE outdated`,
]

/** A graph with more versions gets a warning if its index is in memory. */
const largeLogVersions = 100

/** Without it, as in early releases of Node.js 24, an encrypted index is rebuilt at each start. */
const canSerialize = 'serialize' in DatabaseSync.prototype

/** Limits the work of closing a large index. */
const mergedPages = 200

const plainFiles = ['sqlite', 'sqlite-wal', 'sqlite-shm']
const encryptedFiles = ['encrypted.sqlite', 'encrypted.sqlite-wal', 'encrypted.sqlite-shm']
const imageFile = 'encrypted'

export function removeIndex(
  folder: string,
  files: readonly string[] = [...plainFiles, ...encryptedFiles, imageFile],
): void {
  for (const extension of files) rmSync(join(folder, `index.${extension}`), { force: true })
}

/** What another thread needs to read the index. */
export type IndexSource =
  | { readonly kind: 'file'; readonly path: string; readonly key: Uint8Array | undefined }
  | { readonly kind: 'image'; readonly bytes: Uint8Array }

export function openReader(source: IndexSource): Database {
  if (source.kind === 'image') return new Database(connect(':memory:', source.bytes), migrations)
  const { path, key } = source
  const database = new Database(
    (key && loadEncryption()?.(path, key)) ?? connect(path),
    migrations,
    key ? 'MEMORY' : 'FILE',
  )
  database.connection.exec('PRAGMA query_only = ON; PRAGMA busy_timeout = 5000; PRAGMA cache_size = -32768')
  return database
}

export class IndexFile {
  readonly database: Database
  readonly #path: string
  readonly #key: Uint8Array | undefined
  readonly #connectEncrypted: ReturnType<typeof loadEncryption>

  constructor(
    folder: string,
    key: Uint8Array | undefined,
    logVersion: number,
    warn: (message: string) => void,
  ) {
    this.#path = resolve(folder, 'index')
    this.#key = key
    this.#connectEncrypted = key && loadEncryption()
    if (key !== undefined)
      removeIndex(folder, [...plainFiles, ...(this.#isInMemory ? encryptedFiles : [imageFile])])
    try {
      this.database = this.#open(logVersion)
    } catch (error) {
      warn(`Rebuilding the graph index: ${messageOf(error)}`)
      removeIndex(folder)
      this.database = this.#open(logVersion)
    }
    // A long query in another thread lets the write-ahead log grow, and the size limit shrinks it afterwards.
    this.database.connection.exec(
      'PRAGMA synchronous = NORMAL; PRAGMA cache_size = -65536; PRAGMA wal_autocheckpoint = 8192; PRAGMA journal_size_limit = 67108864',
    )
    if (this.#isInMemory && logVersion > largeLogVersions)
      warn(
        `The graph index is held in memory. To keep it on disk, run "npm install ${encryptionPackage}@13".`,
      )
  }

  /** Threads cannot share an index in memory, so each gets a copy. Undefined if this Node.js cannot make one. */
  source(): IndexSource | undefined {
    if (!this.#isInMemory)
      return { kind: 'file', path: `${this.#path}.${this.#key ? 'encrypted.' : ''}sqlite`, key: this.#key }
    return canSerialize ? { kind: 'image', bytes: this.#image() } : undefined
  }

  #image(): Uint8Array {
    return (this.database.connection as Serializable).serialize()
  }

  close(): void {
    try {
      this.#shrink()
      if (this.#key !== undefined && this.#isInMemory && canSerialize)
        replaceFile(`${this.#path}.${imageFile}`, encrypt(this.#key, this.#image()))
    } finally {
      this.database.close()
    }
  }

  /** A search table keeps the words of replaced texts until its segments are merged. */
  #shrink(): void {
    const { connection } = this.database
    for (const table of this.database.column<string>(
      "SELECT name FROM sqlite_schema WHERE sql LIKE '%USING fts5(%'",
    ))
      connection.exec(`INSERT INTO ${table} (${table}, rank) VALUES ('merge', -${mergedPages})`)
    connection.exec('PRAGMA incremental_vacuum')
  }

  get #isInMemory(): boolean {
    return this.#key !== undefined && this.#connectEncrypted === undefined
  }

  #open(logVersion: number): Database {
    const database = new Database(this.#connect(), migrations)
    if ((database.value<number>('SELECT max(version) FROM changes') ?? 0) <= logVersion) return database
    database.close()
    throw new Error('it is newer than the log')
  }

  #connect(): DatabaseSync {
    const key = this.#key
    if (key === undefined) return connect(`${this.#path}.sqlite`)
    if (this.#connectEncrypted !== undefined)
      return this.#connectEncrypted(`${this.#path}.encrypted.sqlite`, key)
    const imagePath = `${this.#path}.${imageFile}`
    const hasImage = canSerialize && existsSync(imagePath)
    return connect(':memory:', hasImage ? tryDecrypt(key, readFileSync(imagePath)) : undefined)
  }
}
