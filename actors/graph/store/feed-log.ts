// The source of truth: append-only feeds of signed, encrypted entries, and this device's encrypted records.
// A feed is named AUTHOR/graph for graph changes, or AUTHOR/RECIPIENT for messages.
import { EventEmitter } from 'node:events'
import { pack, unpack } from 'msgpackr'
import { Fault } from 'troupe'
import { DeviceKeys, decrypt, deriveKey, encrypt, isSignedBy } from '../keys/crypto.ts'
import { Database } from './database.ts'

export interface Entry {
  readonly feed: string
  /** Counts from 1 without gaps. */
  readonly sequence: number
  /** The ID of the content key, `roster` or `mail`. */
  readonly keyId: string
  readonly body: Uint8Array
  /** Also covers the previous entry's signature, so a feed cannot be reordered or spliced. */
  readonly signature: Uint8Array
}

export interface StoredEntry extends Entry {
  readonly position: number
}

export const graphFeed = (device: string): string => `${device}/graph`
export const authorOf = (feed: string): string => feed.slice(0, 64)
export const isFeedName = (feed: string): boolean => /^[\da-f]{64}\/(graph|[\da-f]{64})$/.test(feed)

const schema = `
  CREATE TABLE entries (position INTEGER PRIMARY KEY, feed TEXT, sequence INTEGER, keyId TEXT, signature BLOB,
    body BLOB, UNIQUE (feed, sequence));
  CREATE TABLE pending (keyId TEXT, position INTEGER, PRIMARY KEY (keyId, position)) WITHOUT ROWID;
  CREATE TABLE versions (version INTEGER PRIMARY KEY, position INTEGER);
  CREATE TABLE records (name TEXT PRIMARY KEY, value BLOB)`

/** `appended` may be emitted inside a transaction, so listeners must defer their work. */
export class FeedLog extends EventEmitter<{ appended: [] }> {
  readonly keys: DeviceKeys
  readonly #database: Database
  readonly #recordKey: Buffer

  constructor(path: string, master: Uint8Array) {
    super()
    this.keys = new DeviceKeys(master)
    this.#recordKey = deriveKey(master, 'records')
    this.#database = new Database(path, schema)
    this.#database.connection.exec('PRAGMA synchronous = FULL; PRAGMA secure_delete = ON')
  }

  get version(): number {
    return this.#database.value('SELECT max(version) FROM versions') ?? 0
  }

  get bytes(): number {
    return this.#database.value('SELECT page_count * page_size FROM pragma_page_count, pragma_page_size') ?? 0
  }

  head(feed: string): number {
    return this.#database.value('SELECT max(sequence) FROM entries WHERE feed = ?', feed) ?? 0
  }

  positionOf(feed: string, sequence: number): number | undefined {
    return this.#database.value(
      'SELECT position FROM entries WHERE feed = ? AND sequence = ?',
      feed,
      sequence,
    )
  }

  at(position: number): StoredEntry {
    return this.#database.get('SELECT * FROM entries WHERE position = ?', position) as StoredEntry
  }

  atVersion(version: number): StoredEntry {
    return this.at(this.#database.value('SELECT position FROM versions WHERE version = ?', version) ?? 0)
  }

  /** Appends to one of this device's feeds and returns the position. */
  append(channel: string, keyId: string, body: Uint8Array): number {
    const feed = `${this.keys.id}/${channel}`
    const entry = { feed, sequence: this.head(feed) + 1, keyId, body }
    return this.#insert({ ...entry, signature: this.keys.sign(this.#signedBytes(entry)) })
  }

  /** Stores the next entry of a feed as pending, and ignores any other. Throws `graph-entry-invalid`. */
  receive(entry: Entry): void {
    const { feed, sequence, keyId, signature } = entry
    if (sequence !== this.head(feed) + 1) return
    if (!isSignedBy(authorOf(feed), this.#signedBytes(entry), signature)) {
      throw new Fault(
        'graph-entry-invalid',
        `Update ${sequence} of device ${feed.slice(0, 8)} has an invalid signature`,
        {
          hint: 'It was altered, or the device was restored from a backup and edited. Pair that device again from an empty folder.',
        },
      )
    }
    const position = this.#insert(entry)
    if (feed.endsWith('/graph') || feed.endsWith(this.keys.id))
      this.#database.run('INSERT INTO pending VALUES (?, ?)', keyId, position)
  }

  /** The positions of received entries that have not been processed. */
  pending(keyId: string): number[] {
    return this.#database.column('SELECT position FROM pending WHERE keyId = ? ORDER BY position', keyId)
  }

  markProcessed({ keyId, position }: StoredEntry): void {
    this.#database.run('DELETE FROM pending WHERE keyId = ? AND position = ?', keyId, position)
  }

  /** Gives an entry the next version. Versions are stable, also when the index is rebuilt. */
  assignVersion(position: number): number {
    return this.#database.insert('INSERT INTO versions (position) VALUES (?)', position)
  }

  // oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- the caller names the stored type
  read<T>(name: string): T | undefined {
    const box = this.#database.value<Uint8Array>('SELECT value FROM records WHERE name = ?', name)
    return box && (unpack(decrypt(this.#recordKey, box)) as T)
  }

  /** The records named `folder/…` in order, or the last `limit` of them before the name `before`. */
  list<T>(folder: string, limit: number = -1, before: string = '~'): T[] {
    const sql = 'SELECT value FROM records WHERE name > ? AND name < ? ORDER BY name DESC LIMIT ?'
    const boxes = this.#database.column<Uint8Array>(sql, `${folder}/`, `${folder}/${before}`, limit)
    return boxes.toReversed().map((box) => unpack(decrypt(this.#recordKey, box)) as T)
  }

  /** The name is not encrypted. */
  write(name: string, value: unknown): void {
    this.#database.run(
      'INSERT OR REPLACE INTO records VALUES (?, ?)',
      name,
      encrypt(this.#recordKey, pack(value)),
    )
  }

  remove(name: string): void {
    this.#database.run('DELETE FROM records WHERE name = ?', name)
  }

  atomically<T>(work: () => T): T {
    return this.#database.atomically(work)
  }

  close(): void {
    this.#database.close()
  }

  #signedBytes({ feed, sequence, keyId, body }: Omit<Entry, 'signature'>): Buffer {
    const sql = 'SELECT hex(signature) FROM entries WHERE feed = ? AND sequence = ?'
    const previous = this.#database.value<string>(sql, feed, sequence - 1) ?? ''
    return Buffer.concat([
      Buffer.from(JSON.stringify(['troupe-graph-1', feed, sequence, keyId, previous])),
      body,
    ])
  }

  #insert({ feed, sequence, keyId, signature, body }: Entry): number {
    const position = this.#database.insert(
      'INSERT INTO entries VALUES (NULL, ?, ?, ?, ?, ?)',
      feed,
      sequence,
      keyId,
      signature,
      body,
    )
    this.emit('appended')
    return position
  }
}
