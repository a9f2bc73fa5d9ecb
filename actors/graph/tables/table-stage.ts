// Parses the tables of an import into a temporary database, and hands their rows back in batches. Edges come back
// sorted by their source, so that each node's document is written once, and memory does not grow with the table.
import { readFileSync } from 'node:fs'
import { basename, extname } from 'node:path'
import { isRecord, messageOf } from '../../shared/values.ts'
import { digestOf } from '../files/edge-rows.ts'
import { readJson, readJsonLines, readJsonRows } from '../files/json.ts'
import { operationsOf, withoutFence } from '../files/record.ts'
import { Database, connect, isStorageError } from '../store/database.ts'
import { readCsv } from './csv-reader.ts'
import { decodeText } from '../../shared/text/encoding.ts'
import type { CsvHeader } from './csv-reader.ts'
import type { TableDeclarations } from './declarations.ts'
import type { Imported, RowKind } from '../files/record.ts'
import type { EdgeOperation } from '../model.ts'

const batchRows = 1_000
const schema = `
  CREATE TABLE rows (file TEXT, isEdge INTEGER, record INTEGER, json TEXT, PRIMARY KEY (file, isEdge, record)) WITHOUT ROWID;
  CREATE TABLE edges (source TEXT, type TEXT, target TEXT, properties TEXT, place TEXT, origin TEXT);
  CREATE TABLE row_ends (id TEXT PRIMARY KEY) WITHOUT ROWID;
  CREATE TABLE occurrences (origin TEXT, digest TEXT, count INTEGER, PRIMARY KEY (origin, digest)) WITHOUT ROWID`

export const isTable = (file: string): boolean => /.\.(csv|tsv|json|jsonl|ndjson)$/i.test(file)
export const placeOf = (file: string, record: number): string => `${file}, record ${record}`

export interface TableFile {
  readonly path: string
  readonly file: string
  readonly key: string
  readonly encoding: string | undefined
  readonly edgesAsNodes: boolean
  readonly reading: TableDeclarations
  /** It may then be any other table, which its first row shows. */
  readonly isBesideNotes: boolean
}

/** A node with its edges, or the reason why the row cannot be read. */
export interface StagedRow {
  readonly record: number
  readonly content: Imported[] | string
  /** The edge that the node stands for. */
  readonly edge?: EdgeOperation
}

export interface StagedEdge {
  /** The file and the record. */
  readonly file: string
  /** The key of the table or note. */
  readonly table: string
  readonly operation: EdgeOperation
}

export class TableStage {
  // SQLite removes a database without a name, even if the process is killed.
  readonly #database = new Database(connect(''), [schema], 'FILE')
  /** Of the table that is being read. */
  #edgeTypes = new Set<string>()

  /** Stages all rows of the file, or none if it throws. */
  read(table: TableFile): {
    rows: number
    nodes: number
    notes: string[]
    columns: Set<string>
    edgeTypes: Set<string>
    header?: CsvHeader | undefined
  } {
    const notes = new Set<string>()
    const note = (text: string): void => void notes.add(text)
    const text = withoutFence(decodeText(readFileSync(table.path), table.encoding))
    let [rows, nodes] = [0, 0]
    const columns = new Set<string>()
    const { type } = table.reading
    this.#edgeTypes = new Set()
    let header: CsvHeader | undefined
    const add = (given: unknown, record: number, kind?: RowKind): void => {
      if (given === undefined) return
      const isTyped = type !== undefined && isRecord(given) && !(given instanceof Error)
      const row = isTyped ? { ...given, type: given['type'] ?? type } : given
      if (rows++ === 0 && table.isBesideNotes) operationsOf(row, kind)
      if (this.#add(table, row, record, kind) !== 'put' || !isRecord(row)) return
      nodes++
      for (const name of Object.keys(row)) columns.add(name)
      if (isRecord(row['properties'])) for (const name of Object.keys(row['properties'])) columns.add(name)
    }
    try {
      this.#database.atomically(() => {
        const extension = extname(table.file).toLowerCase()
        if (extension === '.csv' || extension === '.tsv') header = readCsv(text, add, note, table.reading)
        else readJsonRows(extension === '.json' ? readJson(text, note) : readJsonLines(text, note), add)
      })
      for (const name of header?.names ?? []) columns.add(name)
      return { rows, nodes, notes: [...notes], columns, edgeTypes: this.#edgeTypes, header }
    } catch (error) {
      if (!table.isBesideNotes || isStorageError(error)) throw error
      return {
        rows: 0,
        nodes: 0,
        columns,
        edgeTypes: new Set(),
        notes: [...notes, `no rows were read, and it is kept as a file: ${messageOf(error)}`],
      }
    }
  }

  /** The next rows of a file that are nodes or bad, or else the next ones that stand for edges. */
  rows(file: string, afterRecord: number, standForEdges: boolean): StagedRow[] {
    const sql = `SELECT json FROM rows WHERE file = ? AND isEdge = ? AND record > ? ORDER BY record LIMIT ${batchRows}`
    return this.#database
      .column<string>(sql, file, Number(standForEdges), afterRecord)
      .map((json) => JSON.parse(json) as StagedRow)
  }

  addEdges(edges: readonly StagedEdge[]): void {
    for (const {
      file,
      table,
      operation: { from, type, to, properties },
    } of edges)
      this.#database.run(
        'INSERT INTO edges VALUES (?, ?, ?, ?, ?, ?)',
        from,
        type,
        to,
        JSON.stringify(properties),
        file,
        table,
      )
  }

  /** Keeps the last of a table's rows with the same ends and type. Returns how many others there were, and an example. */
  sortEdges(): { edges: number; repeats: number; example: StagedEdge | undefined } {
    const database = this.#database
    database.run(`CREATE TABLE sorted AS SELECT *, max(rowid) AS position, count(*) - 1 AS repeats
      FROM edges GROUP BY source, type, target, origin ORDER BY source, type, target, position`)
    return {
      edges: database.value('SELECT max(rowid) FROM sorted') ?? 0,
      repeats: database.value('SELECT sum(repeats) FROM sorted') ?? 0,
      example: this.#sorted('repeats > ? ORDER BY position LIMIT 1', 0)[0],
    }
  }

  edges(offset: number): StagedEdge[] {
    return this.#sorted(`rowid > ? ORDER BY rowid LIMIT ${batchRows}`, offset)
  }

  /** The next IDs that edges begin or end at. */
  ends(offset: number): string[] {
    this.#database.run(
      'CREATE TABLE IF NOT EXISTS ends AS SELECT id FROM row_ends UNION SELECT source FROM edges UNION SELECT target FROM edges',
    )
    return this.#database.column(
      `SELECT id FROM ends WHERE rowid > ? ORDER BY rowid LIMIT ${batchRows}`,
      offset,
    )
  }

  close(): void {
    this.#database.close()
  }

  /** Returns the kind of the row, unless it is invalid. */
  #add(table: TableFile, row: unknown, record: number, kind?: RowKind): Imported['op'] | undefined {
    const { file, key, edgesAsNodes } = table
    const store = (content: StagedRow['content'], edge?: EdgeOperation): void =>
      this.#database.run(
        'INSERT INTO rows VALUES (?, ?, ?, ?)',
        file,
        Number(edge !== undefined),
        record,
        JSON.stringify({ record, content, edge }),
      )
    try {
      if (row instanceof Error) throw row
      const operations = operationsOf(row, kind)
      for (const each of operations) if (each.op === 'link') this.#edgeTypes.add(each.type)
      const [operation] = operations
      if (operation?.op !== 'link') store(operations)
      else if (edgesAsNodes) store(this.#asNode(operation, table), operation)
      else this.addEdges([{ file: placeOf(file, record), table: key, operation }])
      return operation?.op
    } catch (error) {
      if (isStorageError(error)) throw error
      store(messageOf(error))
      return undefined
    }
  }

  /** A row without an ID is known by its content, so that a repeated or reordered file adds nothing. */
  #asNode({ from, type, to, properties = {} }: EdgeOperation, { path, key }: TableFile): Imported[] {
    this.#database.run('INSERT OR IGNORE INTO row_ends VALUES (?), (?)', from, to)
    let name = properties['id']
    if (typeof name !== 'string' && typeof name !== 'number') {
      const digest = digestOf(properties, [from, type, to]).slice(0, 20)
      const sql =
        'INSERT INTO occurrences VALUES (?, ?, 1) ON CONFLICT DO UPDATE SET count = count + 1 RETURNING count'
      name = `${digest}-${this.#database.value<number>(sql, key, digest)}`
    }
    const id = `${String(name)}@${basename(path, extname(path)).replaceAll('@', '-')}-${key}`
    return [
      ...operationsOf({ id, type, properties, edges: [{ type, to }] }),
      ...operationsOf({ from, type, to: id }),
    ]
  }

  #sorted(condition: string, value: number): StagedEdge[] {
    return this.#database
      .all<Record<'source' | 'type' | 'target' | 'properties' | 'place' | 'origin', string>>(
        `SELECT * FROM sorted WHERE ${condition}`,
        value,
      )
      .map(({ source, type, target, properties, place, origin }) => ({
        file: place,
        table: origin,
        operation: {
          op: 'link',
          from: source,
          type,
          to: target,
          properties: JSON.parse(properties) as EdgeOperation['properties'],
        },
      }))
  }
}
