// The SQL table of one index: a row for each stored entity, with a column and an SQL index for each field.
import { itemKeys, missingKey, sortKey, typeOfKey } from './sort-key.ts'
import { shardCount, shardOf } from '../../runtime/cluster/placement/shard-of.ts'
import type { Change, IndexDatabase, SqlValue, Upsert } from './index-database.ts'
import type { IndexFields } from '../../runtime/contracts/query.ts'
import type { Place, QueryPlan } from './query-plan.ts'

/** Fields of one index. */
export const indexFieldsMax = 16

/** The `dirty` of an entity that cannot be indexed. If that is the fault of a definition, its version is subtracted. */
const failed = -1
const idsAtOnce = 500
const fieldColumns = Array.from({ length: indexFieldsMax }, (_, place) => `f${place}`)

export interface IndexRow {
  readonly id: string
  readonly seq: number
  /** Null if the entity is not in the index. */
  readonly fields: IndexFields | null
  /** The encoded fields. */
  readonly data: Uint8Array | null
  /** All of the entity's records before this position are applied; 0 if that is not known. */
  readonly asOf: number
}

export interface FoundRow extends Place {
  readonly data: Uint8Array
}

interface Lag {
  readonly waiting: number
  readonly failed: number
  readonly problem: string | null
  readonly isUnusable?: boolean
  readonly hasOldRows?: boolean
}

export interface Progress {
  readonly position: number
  readonly listed: string | null
}

/**
 * `seq` is the record that the fields are from, and `wanted` the last one seen in the journal. While that is higher,
 * `dirty` is a position before which the row lacks nothing; otherwise it is 0. A deleted entity keeps a row without
 * `data`, which stops a late update and is in none of the indexes that queries read.
 */
export function tableSchema({ prefix, columnTypes }: IndexDatabase, name: string): string[] {
  return [
    `create table if not exists ${prefix}${name} (id ${columnTypes.path} primary key, shard integer not null,
      seq bigint not null default 0, wanted bigint not null default 0, dirty bigint not null default 0, problem text,
      data bytea, ${fieldColumns.map((column) => `${column} ${columnTypes.key}`).join(', ')})`,
    `create index if not exists ${name}_dirty on ${prefix}${name} (shard, dirty) where dirty <> 0`,
    `create index if not exists ${name}_live on ${prefix}${name} (id) where data is not null`,
  ]
}

export class IndexTable {
  /** The place of each field's column. */
  readonly fields: Map<string, number> = new Map()
  readonly #database: IndexDatabase
  readonly #name: string
  readonly #table: string
  /** The members of list fields. Those with their row's `seq` count, so the two tables need no transaction. */
  readonly #items: string

  constructor(database: IndexDatabase, name: string) {
    this.#database = database
    this.#name = name
    this.#table = database.prefix + name
    this.#items = `${database.prefix}query_items`
  }

  async loadFields({ createsIndexes = false } = {}): Promise<void> {
    const database = this.#database
    const rows = await database.all<{ name: string; place: number }>(
      `select name, place from ${database.prefix}query_fields where table_name = $1 order by place`,
      [this.#name],
    )
    for (const { name, place } of rows) {
      if (createsIndexes)
        await database.all(
          `create index if not exists ${this.#name}_f${place} on ${this.#table} (f${place}, id) where data is not null`,
        )
      this.fields.set(name, place)
    }
  }

  /** @returns false if there is no column left for one of them */
  async addFields(names: readonly string[]): Promise<boolean> {
    const fields = `${this.#database.prefix}query_fields`
    for (;;) {
      const missing = names.filter((name) => !this.fields.has(name))
      if (missing.length === 0) return true
      if (this.fields.size + missing.length > indexFieldsMax) return false
      // Another node may take the place first.
      await this.#database.all(`insert into ${fields} values ($1, $2, $3) on conflict do nothing`, [
        this.#name,
        missing[0] ?? '',
        this.fields.size,
      ])
      await this.loadFields({ createsIndexes: true })
    }
  }

  async progress(): Promise<Progress> {
    const sql = `select position, listed from ${this.#database.prefix}query_tables where name = $1`
    const [row] = await this.#database.all<Progress>(sql, [this.#name])
    if (row === undefined) throw new Error('the table of the index has been dropped')
    return row
  }

  async savePosition(position: number, nowMs: number): Promise<void> {
    const sql = `update ${this.#database.prefix}query_tables set position = $2, used_ms = $3 where name = $1 and position < $2`
    await this.#database.all(sql, [this.#name, position, Math.floor(nowMs)])
  }

  async saveListed(previous: string, listed: string | null): Promise<void> {
    const sql = `update ${this.#database.prefix}query_tables set listed = $3 where name = $1 and listed = $2`
    await this.#database.all(sql, [this.#name, previous, listed])
  }

  /** Records that entities have changed. */
  async mark(changes: readonly Change[]): Promise<void> {
    await this.#upsert({
      columns: [
        ['id', 'text'],
        ['shard', 'bigint'],
        ['wanted', 'bigint'],
        ['dirty', 'bigint'],
      ],
      rows: changes.map(([id, seq, position]) => [id, shardOf(id), seq, position]),
      onConflict: `wanted = excluded.wanted, problem = null,
        dirty = case when t.dirty = 0 or t.dirty > excluded.dirty then excluded.dirty when t.dirty < 0 then 1 else t.dirty end
        where excluded.wanted > t.seq and (excluded.wanted > t.wanted or t.dirty > excluded.dirty)`,
    })
  }

  /** Stores rows, unless newer ones are there. All of their fields must have been added. */
  async put(rows: readonly IndexRow[]): Promise<void> {
    if (rows.length === 0) return
    const places = [...this.fields]
    await this.#putItems(rows)
    const valuesOf = ({ id, seq, fields, data, asOf }: IndexRow): SqlValue[] => [
      id,
      shardOf(id),
      seq,
      // An inserted row is clean, so its `wanted` can carry this argument.
      -asOf,
      data,
      ...places.map(([name]) =>
        fields !== null && Object.hasOwn(fields, name) ? sortKey(fields[name]) : missingKey,
      ),
    ]
    await this.#upsert({
      columns: [
        ['id', 'text'],
        ['shard', 'bigint'],
        ['seq', 'bigint'],
        ['wanted', 'bigint'],
        ['data', 'bytea'],
        ...places.map(([, place]) => [`f${place}`, 'bytea'] as const),
      ],
      rows: rows.map(valuesOf),
      onConflict: `seq = excluded.seq, data = excluded.data, problem = null,
        dirty = case when excluded.seq >= t.wanted then 0 when t.dirty < -excluded.wanted then -excluded.wanted when t.dirty < 0 then 1 else t.dirty end,
        ${fieldColumns.map((column) => `${column} = excluded.${column}`).join(', ')}
        where excluded.seq >= t.seq`,
    })
    await this.#dropOldItems(rows)
  }

  async #putItems(rows: readonly IndexRow[]): Promise<void> {
    const items = rows.flatMap(({ id, seq, fields }) =>
      [...this.fields].flatMap(([name, place]) =>
        itemKeys(fields?.[name]).map((item) => [id, this.#name, seq, place, item]),
      ),
    )
    const columns = [
      ['id', 'text'],
      ['table_name', 'text'],
      ['seq', 'bigint'],
      ['place', 'bigint'],
      ['item', 'bytea'],
    ] as const
    if (items.length > 0)
      await this.#database.upsert({
        table: this.#items,
        columns,
        rows: sortedById(items),
        onConflict: 'do nothing',
      })
  }

  async #dropOldItems(rows: readonly IndexRow[]): Promise<void> {
    const own = `from ${this.#items} as i where table_name = '${this.#name}'`
    if ((await this.#database.all(`select 1 ${own} limit 1`)).length === 0) return
    for (let from = 0; from < rows.length; from += idsAtOnce) {
      const ids = rows.slice(from, from + idsAtOnce).map(({ id }) => id)
      const sql = `delete ${own} and id in (${ids.map((_, index) => `$${index + 1}`).join()})
        and seq < (select seq from ${this.#table} t where t.id = i.id)`
      await this.#database.all(sql, ids)
    }
  }

  /** @param wanted the row is left alone if it has changed since this was read */
  async fail(id: string, wanted: number, problem: string, wrongVersion = 0): Promise<void> {
    const sql = `update ${this.#table} set dirty = ${failed - wrongVersion}, problem = $3 where id = $1 and wanted = $2 and dirty > 0`
    await this.#database.all(sql, [id, wanted, problem])
  }

  async retryFailed(): Promise<void> {
    await this.#database.all(
      `update ${this.#table} set dirty = 1, problem = null where dirty <> 0 and dirty < 0`,
    )
  }

  /** On a shared store, a node of the previous release may have given up on what this one has written. @returns whether it had */
  async retryFailedBefore(version: number): Promise<boolean> {
    const sql = `update ${this.#table} set dirty = 1, problem = null where dirty <> 0 and dirty < ${failed} and dirty > $1 returning 1`
    return (await this.#database.all(sql, [failed - version])).length > 0
  }

  /** The path of any entity that is in the index. */
  async anyRow(): Promise<string | undefined> {
    const sql = `select id from ${this.#table} where data is not null and problem is null limit 1`
    return (await this.#database.all<{ id: string }>(sql))[0]?.id
  }

  /** The current rows of some entities. */
  rowsOf(ids: readonly string[]): Promise<Pick<IndexRow, 'id' | 'seq' | 'data'>[]> {
    const sql = `select id, seq, data from ${this.#table} where dirty = 0 and id in (${ids.map((_, index) => `$${index + 1}`).join()})`
    return this.#database.all(sql, ids)
  }

  /** Copies the rows of an earlier table as outdated ones, for the queries that accept those. */
  async seedFrom(old: IndexTable): Promise<void> {
    const moves = [...this.fields].flatMap(([name, to]) =>
      old.fields.has(name) ? { from: old.fields.get(name), to } : [],
    )
    await this.#database.all(
      `insert into ${this.#table} (id, shard, wanted, dirty, data${moves.map(({ to }) => `, f${to}`).join('')})
      select id, shard, seq, 1, data${moves.map(({ from }) => `, f${from}`).join('')} from ${old.#table}
      where data is not null order by id on conflict do nothing`,
    )
    for (const { from, to } of moves)
      await this.#database.all(
        `insert into ${this.#items} (table_name, id, seq, place, item) select '${this.#name}', id, 0, ${to}, item from ${this.#items}
        where table_name = '${old.#name}' and place = ${from} and (id, seq) in (select id, seq from ${old.#table}) on conflict do nothing`,
      )
  }

  /** Rows of these shards that may lack a record before the position. */
  dirty(
    shards: readonly number[],
    position: number,
    countMax: number,
  ): Promise<{ id: string; wanted: number }[]> {
    const sql = `select id, wanted from ${this.#table} where ${dirtyIn(shards)} and dirty > 0 and dirty < $1 limit ${countMax}`
    return this.#database.all(sql, [position])
  }

  async backlog(shards: readonly number[], position: number): Promise<Lag> {
    const sql = `select count(*) as waiting, count(problem) as failed, min(problem) as problem, min(dirty) as least,
      count(case when seq = 0 and data is not null then 1 end) as seeded
      from ${this.#table} where ${dirtyIn(shards)} and dirty < $1`
    const [row] = await this.#database.all<Lag & { least: number; seeded: number }>(sql, [position])
    if (row === undefined || row.waiting === 0) return { waiting: 0, failed: 0, problem: null }
    const { least, seeded, ...lag } = row
    return { ...lag, isUnusable: least < failed, hasOldRows: seeded > 0 }
  }

  /** Returns one row more than the limit, if there is one. */
  select(plan: QueryPlan, shards: readonly number[]): Promise<FoundRow[]> {
    const values: SqlValue[] = []
    const where = this.#where(plan, shards, values)
    const sort = plan.orderBy === null ? undefined : this.#column(plan.orderBy)
    const order = sort === undefined ? ['id'] : [sort, 'id']
    if (plan.after !== null) {
      const place = sort === undefined ? [plan.after.id] : [plan.after.sort, plan.after.id]
      where.push(
        `(${order.join()}) ${plan.descending ? '<' : '>'} (${place.map((value) => `$${values.push(value)}`).join()})`,
      )
    }
    return this.#database.all(
      `select id, data${sort === undefined ? '' : `, ${sort} as sort`} from ${this.#table} where ${where.join(' and ')}
      order by ${order.map((column) => column + (plan.descending ? ' desc' : '')).join()} limit ${plan.limit + 1}`,
      values,
    )
  }

  /** The types of a field's least and greatest value. If they are equal, it has no other. */
  async typesOf(field: string): Promise<string[]> {
    const column = this.#column(field)
    const ends = await Promise.all(
      ['asc', 'desc'].map((order) =>
        this.#database.all<{ value: Uint8Array }>(
          `select ${column} as value from ${this.#table} where data is not null and ${column} > $1 order by ${column} ${order} limit 1`,
          [missingKey],
        ),
      ),
    )
    return ends.flat().map(({ value }) => typeOfKey(value) ?? 'other')
  }

  async count(plan: QueryPlan, shards: readonly number[]): Promise<number> {
    const values: SqlValue[] = []
    const where = this.#where(plan, shards, values).join(' and ')
    const [row] = await this.#database.all<{ total: number }>(
      `select count(*) as total from ${this.#table} where ${where}`,
      values,
    )
    return row?.total ?? 0
  }

  #where({ conditions, paths }: QueryPlan, shards: readonly number[], values: SqlValue[]): string[] {
    const comparisons = conditions.map(({ field, operator, keys }) => {
      if (keys.length === 0) return 'false'
      const list = keys.map((key) => `$${values.push(key)}`).join()
      if (operator !== 'contains') return `${this.#column(field)} ${operator} (${list})`
      return `(id, seq) in (select id, seq from ${this.#items} where table_name = '${this.#name}'
        and place = ${this.fields.get(field) ?? -1} and item = ${list})`
    })
    return [
      'data is not null',
      'problem is null',
      ...(shards.length === shardCount ? [] : [`shard in (${shards.join()})`]),
      ...comparisons,
      ...(paths === undefined ? [] : [`id in (${paths.map((path) => `$${values.push(path)}`).join()})`]),
    ]
  }

  /** A field without a column is missing in every row, like that of the next free place. */
  #column(field: string): string {
    return `f${this.fields.get(field) ?? Math.min(this.fields.size, indexFieldsMax - 1)}`
  }

  async #upsert({ columns, rows, onConflict }: Omit<Upsert, 'table'>): Promise<void> {
    if (rows.length === 0) return
    await this.#database.upsert({
      table: this.#table,
      columns,
      rows: sortedById(rows),
      onConflict: `(id) do update set ${onConflict}`,
    })
  }
}

function sortedById(rows: Upsert['rows']): Upsert['rows'] {
  return rows.toSorted(
    ([a], [b]) => Number((a as string) > (b as string)) - Number((a as string) < (b as string)),
  )
}

function dirtyIn(shards: readonly number[]): string {
  return shards.length === shardCount ? 'dirty <> 0' : `dirty <> 0 and shard in (${shards.join() || -1})`
}
