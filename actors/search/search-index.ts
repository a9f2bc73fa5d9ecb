// A search index that combines full-text and vector rankings.
import { Fault, Mutex } from 'troupe'
import { checkDocument, checkQuery } from './search-input.ts'
import { SearchTables } from './search-tables.ts'
import { chunks, matchExpression, queryPhrases, snippet } from './text.ts'
import type { DatabaseSync } from 'node:sqlite'
import type { Embedder } from './embedder.ts'
import type { SearchDocument, SearchHit, SearchOptions } from './search-input.ts'
import type { Match, Row } from './search-tables.ts'

const documentsPerBatch = 32
/** How many results of each ranking are combined. Pages within this depth have a consistent order. */
const fusionDepth = 200
/** The usual constant of reciprocal rank fusion, which limits the weight of the first ranks. */
const fusionOffset = 60

export interface SearchIndexOptions {
  /** A file, or an open database that stays yours to close. For vectors it needs `allowExtension`. Default: in memory. */
  readonly database?: string | DatabaseSync | undefined
  /** The prefix of the tables. Default `search`. */
  readonly name?: string | undefined
  readonly embedder?: Embedder | undefined
  /** Match English word forms: "leaks" finds "leaking". Default true; turn it off for exact prefix search. */
  readonly stemming?: boolean | undefined
  /** If given, a hybrid search reports an embedder's failure here and returns full-text results instead of rejecting. */
  readonly onEmbedderError?: ((error: unknown) => void) | undefined
}

/** Opens or creates an index. Rejects with `index-invalid` or `index-unsupported`. */
export async function openSearchIndex<Data = unknown>(
  options: SearchIndexOptions = {},
): Promise<SearchIndex<Data>> {
  const { database: source = ':memory:', name = 'search', embedder, stemming = true, ...rest } = options
  const unknown = Object.keys(rest).find((key) => key !== 'onEmbedderError')
  const sqlite = await import('node:sqlite')
  let owned: DatabaseSync | undefined
  try {
    if (unknown !== undefined) throw new Error(`there is no option "${unknown}"`)
    if (!/^[a-z]\w*$/i.test(name)) throw new Error('its name is not an identifier')
    const database =
      typeof source === 'string' ? new sqlite.DatabaseSync(source, { allowExtension: true }) : source
    if (database !== source) owned = database
    owned?.exec('PRAGMA busy_timeout = 5000; PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL')
    if (embedder !== undefined) database.loadExtension((await import('sqlite-vec')).getLoadablePath())
    return new SearchIndex(new SearchTables(database, name, stemming, embedder?.model), owned, options)
  } catch (cause) {
    owned?.close()
    if (Fault.is(cause)) throw cause
    throw new Fault('index-invalid', `Cannot open the search index "${name}": ${(cause as Error).message}`, {
      hint: 'Give a writable SQLite file, or a database opened with allowExtension: true. Rebuild a damaged index.',
      cause,
    })
  }
}

export class SearchIndex<Data = unknown> {
  readonly #tables: SearchTables
  readonly #owned: DatabaseSync | undefined
  readonly #options: SearchIndexOptions
  readonly #embedding = new Mutex()
  #isClosed = false

  constructor(tables: SearchTables, owned: DatabaseSync | undefined, options: SearchIndexOptions) {
    this.#tables = tables
    this.#owned = owned
    this.#options = options
  }

  get size(): number {
    return this.#tables.count()
  }

  /** Adds or replaces a document. Full-text search finds it at once, and vector search after `embedPending`. */
  put(document: SearchDocument<Data>): void {
    this.putAll([document])
  }

  /** Stores all of the documents or none. Much faster than separate calls of `put`. */
  putAll(documents: Iterable<SearchDocument<Data>>): void {
    this.#tables.atomically(() => {
      for (const document of documents) {
        checkDocument(document)
        this.#tables.put(document)
      }
    })
  }

  get(id: string): SearchDocument<Data> | undefined {
    const row = this.#tables.byId(id)
    return row && { id, title: row.title, text: row.text, scope: row.scope, data: this.#data(row) }
  }

  /** Returns whether the document existed. */
  remove(id: string): boolean {
    const row = this.#tables.byId(id)
    if (row !== undefined) this.#tables.atomically(() => this.#tables.remove(row.key))
    return row !== undefined
  }

  /** Embeds new and changed documents and returns their number. After a failure, the next call resumes. */
  embedPending(signal?: AbortSignal): Promise<number> {
    return this.#embedding.run(() => this.#embedPending(signal))
  }

  searchText(query: string, options: SearchOptions = {}): SearchHit<Data>[] {
    const { start, end, filter } = checkQuery(query, options)
    options = { ...options, filter }
    const phrases = queryPhrases(query, options)
    return this.#hits(this.#matchText(phrases, options, end).slice(start), phrases)
  }

  /** The IDs of all documents that have the words, without ranking or limit. */
  matchingIds(query: string): string[] {
    checkQuery(query, {})
    const phrases = queryPhrases(query, {})
    return phrases.length === 0 ? [] : this.#tables.matchingIds(matchExpression(phrases, {}))
  }

  async search(query: string, options: SearchOptions = {}): Promise<SearchHit<Data>[]> {
    const { start, end, filter } = checkQuery(query, options)
    options = { ...options, filter }
    const vector = await this.#embedQuery(query, options)
    if (vector === undefined) return this.searchText(query, options)
    const { scope, mode, similarityMin = 0.2 } = options
    const depth = Math.max(end, fusionDepth)
    const nearest = this.#best(options, depth, (count) =>
      this.#tables.matchVector(vector, scope, count),
    ).filter(({ score }) => score >= similarityMin)
    if (mode === 'vector') return this.#hits(nearest.slice(start, end), [])
    const phrases = queryPhrases(query, options)
    return this.#hits(fuse([this.#matchText(phrases, options, depth), nearest]).slice(start, end), phrases)
  }

  /** Stops embedding, and closes the database if the index opened it. */
  close(): void {
    if (!this.#isClosed) this.#owned?.close()
    this.#isClosed = true
  }

  [Symbol.dispose](): void {
    this.close()
  }

  async #embedQuery(query: string, { mode, signal }: SearchOptions): Promise<Float32Array | undefined> {
    const { embedder, onEmbedderError } = this.#options
    if (mode === 'vector' && embedder === undefined) {
      throw new Fault('embedder-missing', 'Cannot search by meaning: no embedding model is configured', {
        hint: 'Configure a model, or use full-text search.',
      })
    }
    if (embedder === undefined || mode === 'text' || query.trim() === '') return undefined
    try {
      return (await embedder.embed([query], signal))[0]
    } catch (error) {
      if (onEmbedderError === undefined || mode === 'vector' || signal?.aborted === true) throw error
      onEmbedderError(error)
      return undefined
    }
  }

  async #embedPending(signal: AbortSignal | undefined): Promise<number> {
    const { embedder } = this.#options
    let count = 0
    while (embedder !== undefined && !this.#isClosed) {
      const rows = this.#tables.pending(documentsPerBatch)
      if (rows.length === 0) break
      const pieces = rows.flatMap(({ key, title, text }) =>
        chunks(title, text).map((chunk) => ({ key, chunk })),
      )
      const vectors = await embedder.embed(
        pieces.map(({ chunk }) => chunk.text),
        signal,
      )
      if (this.#isClosed) break
      const embedded = pieces.map(({ key, chunk }, index) => ({
        key,
        start: chunk.start,
        vector: vectors[index] as Float32Array,
      }))
      const byKey = Map.groupBy(embedded, ({ key }) => key)
      this.#tables.atomically(() => {
        for (const { key } of rows) this.#tables.setVectors(key, byKey.get(key) ?? [])
      })
      count += rows.length
    }
    return count
  }

  #matchText(phrases: readonly string[], options: SearchOptions, limit: number): Match[] {
    const [first] = phrases
    if (first === undefined) return []
    const isInitial = options.prefix === true && phrases.length === 1 && first.length === 1
    return this.#best(
      options,
      limit,
      (count) =>
        (isInitial ? this.#tables.matchCommonInitial(first, options.scope, count) : undefined) ??
        this.#tables.matchText(matchExpression(phrases, options), options.scope, count),
    )
  }

  /** With a filter, all matches are ranked: SQLite reads a limit of -1 as none. */
  #best({ filter }: SearchOptions, limit: number, rank: (count: number) => Match[]): Match[] {
    if (filter === undefined) return rank(limit)
    return rank(-1)
      .values()
      .filter(({ key }) => filter(this.#tables.idOf(key)))
      .take(limit)
      .toArray()
  }

  #hits(matches: readonly Match[], phrases: readonly string[]): SearchHit<Data>[] {
    return matches.flatMap(({ key, score, similarity, start }) => {
      const row = this.#tables.byKey(key)
      if (row === undefined) return []
      const { id, title, text } = row
      return { id, title, snippet: snippet(text, phrases, start), score, similarity, data: this.#data(row) }
    })
  }

  #data({ data }: Row): Data {
    return (data === null ? undefined : JSON.parse(data)) as Data
  }
}

/** Reciprocal rank fusion, which needs no calibration between BM25 and cosine scores. */
function fuse(rankings: readonly (readonly Match[])[]): Match[] {
  const fused = new Map<number, Match>()
  for (const ranking of rankings) {
    for (const [rank, match] of ranking.entries()) {
      const score = (fused.get(match.key)?.score ?? 0) + 1 / (fusionOffset + rank + 1)
      fused.set(match.key, { ...match, score })
    }
  }
  return [...fused.values()].toSorted((a, b) => b.score - a.score)
}
