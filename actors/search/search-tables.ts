// The SQLite tables of a search index. Vectors are plain blobs, so only vector queries need the sqlite-vec extension.
import { Fault } from 'troupe'
import { indexedTokens, initialToken } from './text.ts'
import { checkDimensions } from './vectors.ts'
import { escapedColumns, unescaped } from '../shared/sqlite-text.ts'
import type { DatabaseSync, SQLInputValue, StatementSync } from 'node:sqlite'
import type { SearchDocument } from './search-input.ts'

const formatVersion = '1'
/** Changes with the tokens that are indexed. Each release rebuilds a full-text table that has other tokens. */
const tokensVersion = 2
/** With more matches, a prefix of one character is not ranked by BM25, which must visit every match. */
const rankedInitials = 500
const selectRows = `SELECT key, data, ${escapedColumns('id', 'title', 'text', 'scope')} FROM @documents`
const selectIds = `SELECT ${escapedColumns('id')} FROM @documents`

export interface Row {
  /** Changes with the title or text and is never reused, so a late embedding cannot attach to a newer version. */
  readonly key: number
  readonly id: string
  readonly title: string
  readonly text: string
  readonly scope: string
  readonly data: string | null
}

export interface Match {
  readonly key: number
  readonly score: number
  readonly similarity?: number
  /** The offset of the closest chunk. */
  readonly start?: number
}

function wholeRow({ key, data, id, title, text, scope }: Row): Row {
  return {
    key,
    data,
    id: unescaped(id),
    title: unescaped(title),
    text: unescaped(text),
    scope: unescaped(scope),
  }
}

export class SearchTables {
  readonly #database: DatabaseSync
  readonly #name: string
  /** An index without stemming serves search as you type, so it also indexes the first character of each word. */
  readonly #hasInitials: boolean
  readonly #statements = new Map<string, StatementSync>()

  constructor(database: DatabaseSync, name: string, stemming: boolean, model: string | undefined) {
    this.#database = database
    this.#name = name
    this.#hasInitials = !stemming
    this.atomically(() => {
      this.#createTables()
      const tokenizer = stemming ? 'porter ascii' : 'ascii'
      const setting = `${tokenizer} ${tokensVersion}`
      if (this.#replaceSetting('tokenizer', setting) !== setting) this.#rebuildText(tokenizer)
      if (model !== undefined && this.#replaceSetting('model', model) !== model) {
        this.#run('DELETE FROM @vectors')
        this.#run('UPDATE @documents SET pending = 1')
      }
    })
  }

  /** Uses a savepoint, so that it also works inside the caller's transaction. */
  atomically<T>(work: () => T): T {
    this.#run('SAVEPOINT @write')
    try {
      return work()
    } catch (error) {
      if (this.#database.isTransaction) this.#run('ROLLBACK TO @write')
      throw error
    } finally {
      if (this.#database.isTransaction) this.#run('RELEASE @write')
    }
  }

  count(): number {
    return this.#run<{ count: number }>('SELECT count(*) AS count FROM @documents')[0]?.count ?? 0
  }

  byId(id: string): Row | undefined {
    return this.#run<Row>(`${selectRows} WHERE @documents.id = ?`, id).map(wholeRow)[0]
  }

  byKey(key: number): Row | undefined {
    return this.#run<Row>(`${selectRows} WHERE key = ?`, key).map(wholeRow)[0]
  }

  put({ id, text, title = '', scope = '', data }: SearchDocument): void {
    const json = JSON.stringify(data) ?? null
    const previous = this.byId(id)
    if (previous?.text === text && previous.title === title) {
      this.#run('UPDATE @documents SET scope = ?, data = ? WHERE key = ?', scope, json, previous.key)
      return
    }
    if (previous !== undefined) this.remove(previous.key)
    const insert = this.#prepare(
      'INSERT INTO @documents (id, scope, title, data, text) VALUES (?, ?, ?, ?, ?)',
    )
    this.#indexText(Number(insert.run(id, scope, title, json, text).lastInsertRowid), title, text)
  }

  remove(key: number): void {
    this.#run('DELETE FROM @text WHERE rowid = ?', BigInt(key))
    this.#run('DELETE FROM @vectors WHERE key = ?', key)
    this.#run('DELETE FROM @documents WHERE key = ?', key)
  }

  pending(limit: number): Row[] {
    return this.#run<Row>(`${selectRows} WHERE pending = 1 LIMIT ?`, limit).map(wholeRow)
  }

  /** Does nothing if the document has changed or gone since it was read. */
  setVectors(key: number, vectors: readonly { start: number; vector: Float32Array }[]): void {
    // A statement's `run` would throw when FTS5 has left a last row ID above 2^53.
    const claim = 'UPDATE @documents SET pending = 0 WHERE key = ? AND pending = 1 RETURNING key'
    if (this.#run(claim, key).length === 0) return
    for (const { start, vector } of vectors)
      this.#run('INSERT INTO @vectors VALUES (?, ?, ?)', key, start, this.#blob(vector))
  }

  matchText(expression: string, scope: string | undefined, limit: number): Match[] {
    return this.#run(
      `SELECT rowid AS key, -bm25(@text, 5, 1) AS score FROM @text WHERE @text MATCH ?
       AND (? IS NULL OR ? = (SELECT scope FROM @documents WHERE @documents.key = @text.rowid))
       ORDER BY score DESC, key LIMIT ?`,
      expression,
      scope ?? null,
      scope ?? null,
      limit,
    )
  }

  /** For a common first character: matches in titles, then the others, each newest first. Otherwise undefined. */
  matchCommonInitial(initial: string, scope: string | undefined, limit: number): Match[] | undefined {
    const [anywhere, inTitle] = [`"${initial}"*`, `"${initialToken(initial)}"`]
    const probe = `SELECT 1 FROM @text WHERE @text MATCH ? LIMIT 1 OFFSET ${rankedInitials}`
    if (!this.#hasInitials || this.#run(probe, anywhere).length === 0) return undefined
    const newest = (expression: string, score: number, count: number): Match[] =>
      this.#run(
        `SELECT rowid AS key, ? AS score FROM @text WHERE @text MATCH ?
         AND (? IS NULL OR ? = (SELECT scope FROM @documents WHERE @documents.key = @text.rowid))
         ORDER BY rowid DESC LIMIT ?`,
        score,
        expression,
        scope ?? null,
        scope ?? null,
        count,
      )
    const titles = newest(inTitle, 2, limit)
    return titles.concat(newest(`${anywhere} NOT ${inTitle}`, 1, limit - titles.length))
  }

  matchingIds(expression: string): string[] {
    const sql = `${selectIds} WHERE key IN (SELECT rowid FROM @text WHERE @text MATCH ?)`
    return this.#run<Row>(sql, expression).map(({ id }) => unescaped(id))
  }

  idOf(key: number): string {
    return unescaped(this.#run<Row>(`${selectIds} WHERE key = ?`, key)[0]?.id ?? '')
  }

  matchVector(vector: Float32Array, scope: string | undefined, limit: number): Match[] {
    const filter = scope === undefined ? '? IS NULL' : 'key IN (SELECT key FROM @documents WHERE scope = ?)'
    const matches = this.#run<Match>(
      `SELECT key, start, max(1 - vec_distance_cosine(vector, ?)) AS score FROM @vectors WHERE ${filter}
       GROUP BY key ORDER BY score DESC, key LIMIT ?`,
      this.#blob(vector),
      scope ?? null,
      limit,
    )
    return matches.map(({ key, start = 0, score }) => ({ key, start, score, similarity: score }))
  }

  #createTables(): void {
    this.#run('CREATE TABLE IF NOT EXISTS @settings (name TEXT PRIMARY KEY, value TEXT)')
    const version = this.#replaceSetting('version', formatVersion) ?? formatVersion
    if (version !== formatVersion) {
      throw new Fault(
        'index-unsupported',
        `Cannot open the search index "${this.#name}": it has format ${version}`,
        {
          hint: 'Upgrade Troupe, or delete the index and rebuild it.',
        },
      )
    }
    this.#run(`CREATE TABLE IF NOT EXISTS @documents (key INTEGER PRIMARY KEY AUTOINCREMENT, id TEXT UNIQUE,
      scope TEXT, pending INTEGER DEFAULT 1, title TEXT, data TEXT, text TEXT)`)
    this.#run('CREATE INDEX IF NOT EXISTS @by_scope ON @documents (scope)')
    this.#run('CREATE INDEX IF NOT EXISTS @pending ON @documents (pending) WHERE pending = 1')
    this.#run(
      'CREATE TABLE IF NOT EXISTS @vectors (key INTEGER, start INTEGER, vector BLOB, UNIQUE (key, start))',
    )
  }

  #rebuildText(tokenizer: string): void {
    const prefix = this.#hasInitials ? ', prefix=1' : ''
    this.#run('DROP TABLE IF EXISTS @text')
    this.#run(
      `CREATE VIRTUAL TABLE @text USING fts5(title, text, content='', contentless_delete=1, tokenize='${tokenizer}'${prefix})`,
    )
    for (const row of this.#prepare(selectRows).iterate()) {
      const { key, title, text } = wholeRow(row as unknown as Row)
      this.#indexText(key, title, text)
    }
  }

  #indexText(key: number, title: string, text: string): void {
    const titleTokens = indexedTokens(title)
    const initials = new Set(this.#hasInitials ? titleTokens.map(initialToken) : [])
    const columns = [[...titleTokens, ...initials].join(' '), indexedTokens(text).join(' ')]
    this.#run('INSERT INTO @text (rowid, title, text) VALUES (?, ?, ?)', BigInt(key), ...columns)
  }

  /** Returns the previous value. */
  #replaceSetting(name: string, value: string): string | undefined {
    const previous = this.#run<{ value: string }>('SELECT value FROM @settings WHERE name = ?', name)[0]
      ?.value
    if (previous !== value) this.#run('INSERT OR REPLACE INTO @settings VALUES (?, ?)', name, value)
    return previous
  }

  #blob(vector: Float32Array): Uint8Array {
    const [stored] = this.#run<{ size: number }>('SELECT length(vector) / 4 AS size FROM @vectors LIMIT 1')
    checkDimensions(stored?.size ?? vector.length, vector.length)
    return new Uint8Array(vector.buffer, vector.byteOffset, vector.byteLength)
  }

  #run<T>(sql: string, ...values: SQLInputValue[]): T[] {
    return this.#prepare(sql).all(...values) as T[]
  }

  /** `@` stands for this index's table prefix. */
  #prepare(sql: string): StatementSync {
    const statement =
      this.#statements.get(sql) ?? this.#database.prepare(sql.replaceAll('@', `${this.#name}_`))
    this.#statements.set(sql, statement)
    return statement
  }
}
