// Keeps the cluster's indexes in tables of the store.
import { PostgresRecordTail } from './record-tail.ts'
import type { SafeTip } from './record-tail.ts'
import type {
  Change,
  ChangePage,
  IndexDatabase,
  RecordTail,
  SqlValue,
  Upsert,
} from '../queries/index-database.ts'
import type { Database } from './database.ts'

const positionsAtOnce = 20_000
/** A query or the next round retries. */
const options = { lane: 'index', retryMs: 0 } as const

export class PostgresIndexDatabase implements IndexDatabase {
  readonly isShared = true
  readonly prefix: string
  readonly columnTypes: IndexDatabase['columnTypes'] = {
    path: 'text collate "C"',
    key: `bytea not null default ''`,
  }
  readonly #database: Database

  constructor(database: Database) {
    this.#database = database
    this.prefix = `${database.schema}.`
  }

  all<Row>(sql: string, values: readonly SqlValue[] = []): Promise<Row[]> {
    return this.#database.query<Row>(sql, [...values], options)
  }

  async hasTable(name: string): Promise<boolean> {
    return (await this.all('select where to_regclass($1) is not null', [this.prefix + name])).length > 0
  }

  async upsert({ table, columns, rows, onConflict }: Upsert): Promise<void> {
    const arrays = columns.map(([, type], index) => `$${index + 1}::${type}[]`)
    await this.#database.query(
      `insert into ${table} as t (${columns.map(([name]) => name).join()}) select * from unnest(${arrays.join()}) on conflict ${onConflict}`,
      columns.map((_, index) => rows.map((row) => row[index])),
      options,
    )
  }

  async changes(type: string, from: number, to: number): Promise<ChangePage> {
    const next = Math.min(to, from + positionsAtOnce)
    const rows = await this.all<{ id: string; seq: number; position: number }>(
      `select id, max(seq) as seq, min(position) as position from ${this.prefix}records
      where position >= $1 and position < $2 and starts_with(id || '', $3) and kind <> 'snapshot' group by id`,
      [from, next, `${type}/`],
    )
    return { changes: rows.map(({ id, seq, position }): Change => [id, seq, position]), next }
  }

  async changedTypes(from: number, to: number): Promise<ReadonlySet<string>> {
    const rows = await this.all<{ type: string }>(
      `select distinct split_part(id, '/', 1) as type from ${this.prefix}records where position >= $1 and position < $2`,
      [from, to],
    )
    return new Set(rows.map(({ type }) => type))
  }

  openTail(journal: SafeTip): RecordTail {
    return new PostgresRecordTail(this.#database, journal)
  }

  async scrub(): Promise<void> {
    // Vacuuming is left to the server.
  }

  async close(): Promise<void> {
    // The journal closes the connections.
  }
}
