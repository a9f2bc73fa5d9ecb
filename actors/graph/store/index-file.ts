// Opens the rebuildable index: a SQLite file or, with a passphrase, a database in memory with an encrypted image.
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { encrypt, tryDecrypt } from '../keys/crypto.ts'
import { replaceFile } from '../keys/replace-file.ts'
import { messageOf } from '../validation.ts'
import { Database } from './database.ts'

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

/** Without it, as in early releases of Node.js 24, an encrypted index is rebuilt at each start. */
const canSerialize = 'serialize' in DatabaseSync.prototype

export class IndexFile {
  readonly database: Database
  readonly #path: string
  readonly #key: Uint8Array | undefined

  constructor(
    folder: string,
    key: Uint8Array | undefined,
    logVersion: number,
    warn: (message: string) => void,
  ) {
    this.#path = join(folder, 'index')
    this.#key = key
    if (key !== undefined) this.#remove('sqlite', 'sqlite-wal')
    try {
      this.database = this.#open(logVersion)
    } catch (error) {
      warn(`Rebuilding the graph index: ${messageOf(error)}`)
      this.#remove('sqlite', 'sqlite-wal', 'encrypted')
      this.database = this.#open(logVersion)
    }
    this.database.connection.exec('PRAGMA synchronous = NORMAL; PRAGMA cache_size = -65536')
  }

  close(): void {
    try {
      if (this.#key !== undefined && canSerialize)
        replaceFile(`${this.#path}.encrypted`, encrypt(this.#key, this.database.connection.serialize()))
    } finally {
      this.database.close()
    }
  }

  #open(logVersion: number): Database {
    const key = this.#key
    const imagePath = `${this.#path}.encrypted`
    const image =
      key && canSerialize && existsSync(imagePath) ? tryDecrypt(key, readFileSync(imagePath)) : undefined
    const database = new Database(key ? ':memory:' : `${this.#path}.sqlite`, schema, image)
    if ((database.value<number>('SELECT max(version) FROM changes') ?? 0) <= logVersion) return database
    database.close()
    throw new Error('it is newer than the log')
  }

  #remove(...extensions: string[]): void {
    for (const extension of extensions) rmSync(`${this.#path}.${extension}`, { force: true })
  }
}
