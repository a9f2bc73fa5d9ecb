// A device's local log: append-only feeds of signed, encrypted entries, and its encrypted records.
import { EventEmitter } from 'node:events'
import { pack, unpack } from 'msgpackr'
import { Fault } from 'troupe'
import { DeviceKeys, decrypt, deriveKey, encrypt, isSignedBy, randomId } from '../keys/crypto.ts'
import { Database, connect } from './database.ts'
import { authorOf, baseOf, isGraphFeed } from './feed-names.ts'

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

/** The current value of a record, encrypted. Null if it was removed. */
export interface RecordChange {
  readonly change: number
  readonly name: string
  readonly value: Uint8Array | null
}

export interface BatchLimits {
  /** Only a batch of one item may be larger. */
  readonly bytes: number
  readonly count: number
}

interface Writer {
  readonly slot: number
  readonly suffix: string
}

const migrations = [
  `CREATE TABLE entries (position INTEGER PRIMARY KEY, feed TEXT, sequence INTEGER, keyId TEXT, signature BLOB,
    body BLOB, UNIQUE (feed, sequence));
  CREATE TABLE pending (keyId TEXT, position INTEGER, PRIMARY KEY (keyId, position)) WITHOUT ROWID;
  CREATE TABLE versions (version INTEGER PRIMARY KEY, position INTEGER);
  CREATE TABLE records (name TEXT PRIMARY KEY, value BLOB)`,
  `CREATE TABLE local (name TEXT PRIMARY KEY, value BLOB);
  CREATE TABLE record_changes (name TEXT PRIMARY KEY, change INTEGER);
  CREATE INDEX record_changes_in_order ON record_changes (change);
  INSERT INTO record_changes SELECT name, rowid FROM records`,
]

/** Events may be emitted inside a transaction, so listeners must defer their work. `changed` includes records. */
export class FeedLog extends EventEmitter<{ appended: []; changed: [] }> {
  readonly #database: Database
  #master: Uint8Array
  #recordKey: Buffer
  #writer: Writer
  #keys: DeviceKeys

  constructor(path: string, master: Uint8Array) {
    super()
    this.#master = master
    this.#recordKey = deriveKey(master, 'records')
    const connection = connect(path)
    // This lock keeps a second process out of the whole folder.
    connection.exec('PRAGMA locking_mode = EXCLUSIVE')
    this.#database = new Database(connection, migrations)
    this.#database.connection.exec('PRAGMA synchronous = FULL; PRAGMA secure_delete = ON')
    this.#writer = this.readLocal('writer') ?? { slot: 0, suffix: '' }
    this.#keys = new DeviceKeys(master, this.#writer.slot)
  }

  get keys(): DeviceKeys {
    return this.#keys
  }

  /** The suffix of the feeds that this folder appends to. Empty unless they are continuations. */
  get suffix(): string {
    return this.#writer.suffix
  }

  /** Makes an empty log that of the device in `slot`, with new continuations of its feeds. */
  continueAs(slot: number): void {
    this.#writer = { slot, suffix: `.${randomId()}` }
    this.#keys = new DeviceKeys(this.#master, slot)
    this.writeLocal('writer', this.#writer)
  }

  /** Encrypts the records anew, without the obsolete ones, and continues as the first device of the new key. */
  replaceMaster(master: Uint8Array, isObsolete: (name: string) => boolean): void {
    const database = this.#database
    const key = deriveKey(master, 'records')
    this.atomically(() => {
      for (const table of ['records', 'local']) {
        for (const name of database.column<string>(`SELECT name FROM ${table}`)) {
          const box = database.value<Uint8Array>(
            `SELECT value FROM ${table} WHERE name = ?`,
            name,
          ) as Uint8Array
          if (isObsolete(name)) database.run(`DELETE FROM ${table} WHERE name = ?`, name)
          else
            database.run(
              `UPDATE ${table} SET value = ? WHERE name = ?`,
              encrypt(key, decrypt(this.#recordKey, box)),
              name,
            )
        }
      }
      database.run("DELETE FROM pending WHERE keyId = 'mail'")
    })
    this.#master = master
    this.#recordKey = key
    this.#writer = { slot: 0, suffix: '' }
    this.#keys = new DeviceKeys(master, 0)
  }

  get lastChange(): number {
    return this.#database.value('SELECT max(change) FROM record_changes') ?? 0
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

  /** A feed and its stored continuations. */
  feedsOf(base: string): string[] {
    const sql = 'SELECT min(feed) FROM entries WHERE feed > ? AND feed < ?'
    const feeds: string[] = []
    for (
      let feed: string | undefined = base;
      feed !== undefined;
      feed = this.#database.value(sql, feed, `${base}/`)
    )
      feeds.push(feed)
    return feeds
  }

  /** The entries that follow `heads`, in log order. */
  entriesAfter(heads: ReadonlyMap<string, number>, limits: BatchLimits): Entry[] {
    const positions = new Set([...heads].flatMap(([feed, head]) => this.positionOf(feed, head + 1) ?? []))
    const entries: Entry[] = []
    let bytes = 0
    while (positions.size > 0 && entries.length < limits.count) {
      const { position, ...entry } = this.at(Math.min(...positions))
      bytes += entry.body.length
      if (bytes > limits.bytes && entries.length > 0) break
      entries.push(entry)
      positions.delete(position)
      const next = this.positionOf(entry.feed, entry.sequence + 1)
      if (next !== undefined) positions.add(next)
    }
    return entries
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
    const feed = `${this.keys.id}/${channel}${this.suffix}`
    const entry = { feed, sequence: this.head(feed) + 1, keyId, body }
    return this.#insert({ ...entry, signature: this.keys.sign(this.#signedBytes(entry)) })
  }

  /** Stores the next entry of a feed as pending, and returns false for any other. Throws `graph-entry-invalid`. */
  receive(entry: Entry): boolean {
    const { feed, sequence, keyId, signature } = entry
    if (sequence !== this.head(feed) + 1) return false
    if (!isSignedBy(authorOf(feed), this.#signedBytes(entry), signature)) {
      throw new Fault(
        'graph-entry-invalid',
        `Update ${sequence} of device ${feed.slice(0, 8)} has an invalid signature`,
        {
          hint: 'It was altered, or two copies of the graph folder were edited. Export the notes of that device, pair an empty folder and import them.',
        },
      )
    }
    const position = this.#insert(entry)
    if (isGraphFeed(feed) || baseOf(feed).endsWith(this.keys.id))
      this.#database.run('INSERT INTO pending VALUES (?, ?)', keyId, position)
    return true
  }

  /** The positions of received entries that have not been processed. */
  pending(keyId: string): number[] {
    return this.#database.column('SELECT position FROM pending WHERE keyId = ? ORDER BY position', keyId)
  }

  markProcessed({ keyId, position }: StoredEntry): void {
    this.#database.run('DELETE FROM pending WHERE keyId = ? AND position = ?', keyId, position)
  }

  unreadMail(): [feed: string, sequence: number][] {
    return this.pending('mail').map((position) => {
      const { feed, sequence } = this.at(position)
      return [feed, sequence]
    })
  }

  /** Marks all other mail as processed. */
  restoreUnreadMail(unread: readonly (readonly [feed: string, sequence: number])[]): void {
    const positions = unread.flatMap(([feed, sequence]) => this.positionOf(feed, sequence) ?? [])
    const sql =
      "DELETE FROM pending WHERE keyId = 'mail' AND position NOT IN (SELECT value FROM json_each(?))"
    this.#database.run(sql, JSON.stringify(positions))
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
    const plain = pack(value)
    const stored = this.#database.value<Uint8Array>('SELECT value FROM records WHERE name = ?', name)
    if (stored !== undefined && decrypt(this.#recordKey, stored).equals(plain)) return
    this.putRecord({ change: this.lastChange + 1, name, value: encrypt(this.#recordKey, plain) })
  }

  remove(name: string): void {
    if (this.read(name) !== undefined) this.putRecord({ change: this.lastChange + 1, name, value: null })
  }

  recordsAfter(change: number, limits: BatchLimits): RecordChange[] {
    const sql = `SELECT change, name, value FROM record_changes LEFT JOIN records USING (name)
      WHERE change > ? ORDER BY change LIMIT ?`
    let bytes = 0
    return this.#database
      .all<RecordChange>(sql, change, limits.count)
      .filter(({ value }, index) => (bytes += value?.length ?? 0) <= limits.bytes || index === 0)
  }

  putRecord({ change, name, value }: RecordChange): void {
    this.atomically(() => {
      if (value === null) this.#database.run('DELETE FROM records WHERE name = ?', name)
      else this.#database.run('INSERT OR REPLACE INTO records VALUES (?, ?)', name, value)
      this.#database.run('INSERT OR REPLACE INTO record_changes VALUES (?, ?)', name, change)
    })
    this.emit('changed')
  }

  /** Reads state that belongs to this folder and is not copied to the journal. */
  // oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- the caller names the stored type
  readLocal<T>(name: string): T | undefined {
    const box = this.#database.value<Uint8Array>('SELECT value FROM local WHERE name = ?', name)
    return box && (unpack(decrypt(this.#recordKey, box)) as T)
  }

  *listLocal<T>(prefix: string): Generator<T> {
    const sql = 'SELECT name FROM local WHERE name >= ? AND name < ?'
    for (const name of this.#database.column<string>(sql, prefix, `${prefix}~`))
      yield this.readLocal(name) as T
  }

  /** Removes the local records whose names start with `prefix`. */
  removeLocal(prefix: string): void {
    this.#database.run('DELETE FROM local WHERE name >= ? AND name < ?', prefix, `${prefix}~`)
  }

  writeLocal(name: string, value: unknown): void {
    this.#database.run(
      'INSERT OR REPLACE INTO local VALUES (?, ?)',
      name,
      encrypt(this.#recordKey, pack(value)),
    )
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
    this.emit('changed')
    return position
  }
}
