// Keeps the cluster's indexes in tables of the store.
import { sharedTablesPolicy } from '../../features/queries/index.ts'
import { IndexStatistics } from './index-statistics.ts'
import { PostgresRecordTail } from './record-tail.ts'
import { SqlIndexBuilder, unlessLocked } from './online-ddl.ts'
import { Mutex } from '../../../runtime/base/mutex.ts'
import type { StoredRecord } from '../../../runtime/durable/state/replay.ts'
import type { SafeTip } from './record-tail.ts'
import type {
  Change,
  ChangePage,
  IndexDatabase,
  ReadOptions,
  RecordTail,
  RowWrite,
  SqlIndex,
  SqlValue,
  Upsert,
} from '../../features/queries/index.ts'
import type { Database } from './database.ts'

const positionsAtOnce = 20_000
/** An entity with more is left out of `currentRecords`. */
const currentMost = { records: 1_000, bytes: 131_072 }
/** A query or the next round retries. */
const options = { lane: 'index', retryMs: 0 } as const

/**
 * Null unless the value is a safe integer. A number's key is the byte 2 and the bits of its double: all of them inverted
 * if it is negative, else only the sign.
 */
const integerOfSummand = `(
  select case when bits = 0 then 0 when shift between 0 and 52 and digits & ((1::bigint << shift) - 1) = 0
    then sign * (digits >> shift) end::float8
  from (select ('x' || encode(substr(summand, 2), 'hex'))::bit(64)::bigint as stored
    where substr(summand, 1, 1) = decode('02', 'hex') offset 0) a,
  lateral (select case when stored < 0 then 1 else -1 end as sign,
    case when stored < 0 then stored else ~stored end & 9223372036854775807 as bits) b,
  lateral (select (1075 - (bits >> 52))::int as shift, bits & 4503599627370495 | 4503599627370496 as digits) c)`

export class PostgresIndexDatabase implements IndexDatabase {
  readonly policy: IndexDatabase['policy'] = sharedTablesPolicy
  // The inner limit keeps the database from computing the value once for each of its uses.
  readonly integerTallies = (matches: string, group: string): string => `
    select ${group}case when whole is null then summand end as summand, count(*) as count,
      sum(whole) as integers, sum(abs(whole)) as magnitude
    from (select *, ${integerOfSummand} as whole from (${matches}) found limit ${Number.MAX_SAFE_INTEGER}) matches
    group by ${group}${group === '' ? 1 : 2}`
  readonly prefix: string
  readonly columnTypes: IndexDatabase['columnTypes'] = {
    path: 'text collate "C"',
    key: `bytea not null default ''`,
  }
  readonly #database: Database
  readonly #builder: SqlIndexBuilder
  readonly #statistics: IndexStatistics
  /** Leaves the lane's other connection to lookups. */
  readonly #slowTurns = new Mutex()

  constructor(database: Database) {
    this.#database = database
    this.#builder = new SqlIndexBuilder(database)
    this.prefix = `${database.schema}.`
    this.#statistics = new IndexStatistics(this.prefix, (sql) => this.all(sql, [], { isSlow: true }))
  }

  all<Row>(
    sql: string,
    values: readonly SqlValue[] = [],
    { isSlow, abandonedAfterMs }: ReadOptions = {},
  ): Promise<Row[]> {
    const cancelAtMs = abandonedAfterMs === undefined ? undefined : performance.now() + abandonedAfterMs
    const read = (): Promise<Row[]> => this.#database.query<Row>(sql, [...values], { ...options, cancelAtMs })
    return isSlow === true ? this.#slowTurns.run(read) : read()
  }

  async putRows({ name, columns, rows, onConflict }: RowWrite): Promise<string[]> {
    const table = this.prefix + name
    // Concurrent writes lock their rows in the same order.
    const upsert = `insert into ${table} as t (${columns.join()})
      select ${columns.join()} from json_populate_recordset(null::${table}, $1) r
      where $2 ? r.id or (select true from ${table} o where o.id = r.id) order by r.id collate "C"
      on conflict ${onConflict} returning t.id, t.seq`
    const records = rows.map(({ values }) =>
      Object.fromEntries(
        values.map((value, index) => [
          columns[index] ?? '',
          value instanceof Uint8Array ? `\\x${hexOf(value)}` : value,
        ]),
      ),
    )
    const items = Object.fromEntries(
      rows.map((row) => [row.id, row.items?.map(([place, key]) => [place, hexOf(key)])]),
    )
    const written = await this.all<{ id: string }>(
      `select ${this.prefix}put_index_rows($1, $2, $3, $4) as id`,
      [name, upsert, JSON.stringify(records), JSON.stringify(items)],
    )
    this.#statistics.countWrites(name, written.length)
    return written.map(({ id }) => id)
  }

  async createTable(name: string, columns: string): Promise<void> {
    if (await this.hasTable(name)) return
    // Without the lock, nodes that start together would fail each other's statements.
    await this.all(`do $ddl$ begin
      perform pg_advisory_xact_lock(hashtext('troupe table'), hashtext('${this.prefix}${name}'));
      create table if not exists ${this.prefix}${name} (${columns});
    end $ddl$`)
  }

  createIndexes(table: string, indexes: readonly SqlIndex[]): Promise<void> {
    return this.#builder.create(table, indexes)
  }

  async dropTable(name: string): Promise<boolean> {
    await unlessLocked(this.#database, [`drop table if exists ${this.prefix}${name}`])
    return !(await this.hasTable(name))
  }

  analyze(name: string): Promise<void> {
    return this.#statistics.analyze(name)
  }

  async currentRecords(ids: readonly string[]): Promise<Map<string, StoredRecord[]>> {
    const rows = await this.all<StoredRecord & { id: string; isCut: boolean }>(
      `select h.id, r.seq, r.kind, r.is_cut as "isCut", case when r.is_cut then '' else r.body end as body
      from ${this.prefix}heads h cross join lateral (
        select seq, position, kind, body, sum(length(body)) over (order by seq, position) > ${currentMost.bytes} as is_cut
        from ${this.prefix}records where id = h.id and seq >= greatest(h.first_seq, h.snapshot_seq)
        order by seq, position limit ${currentMost.records}
      ) r where h.id in (${ids.map((_, index) => `$${index + 1}`).join()}) order by r.seq, r.position`,
      ids,
    )
    const current = new Map(ids.map((id): [string, StoredRecord[]] => [id, []]))
    for (const [id, own] of Map.groupBy(rows, (row) => row.id)) {
      if (own.length === currentMost.records || own.some(({ isCut }) => isCut)) current.delete(id)
      // Copies each body out of the driver's buffer pool.
      else
        current.set(
          id,
          own.map(({ seq, kind, body }) => ({ seq, kind, body: new Uint8Array(body) })),
        )
    }
    return current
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
    return { changes: await this.changesFrom(type, from, next), next }
  }

  async changesFrom(type: string, from: number, to: number = Number.MAX_SAFE_INTEGER): Promise<Change[]> {
    const rows = await this.all<{ id: string; seq: number; position: number }>(
      `select id, max(seq) as seq, min(position) as position from ${this.prefix}records
      where position >= $1 and position < $2 and starts_with(id || '', $3) and kind <> 'snapshot' group by id`,
      [from, to, `${type}/`],
    )
    return rows.map(({ id, seq, position }): Change => [id, seq, position])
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

  /** The journal closes the other connections. */
  close(): Promise<void> {
    this.#builder.close()
    return Promise.resolve()
  }
}

function hexOf({ buffer, byteOffset, byteLength }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, byteLength).toString('hex')
}
