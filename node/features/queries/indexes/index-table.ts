// The SQL table of one index: a row for each stored entity, with a column and an SQL index for each field.
import { missingKey, sortKey, typeOfKey } from '../plan/sort-key.ts'
import { shardCount, shardOf } from '../../../../runtime/cluster/placement/shard-of.ts'
import { itemsOf, wordsPlace } from '../plan/index-items.ts'
import { columnOf, indexFieldsMax } from '../plan/query-sql.ts'
import { allShards } from '../../changes/shard-owners.ts'
import { tenantField } from '../../../../runtime/durable/state/index-fields.ts'
import type { TableLayout } from '../plan/index-items.ts'
import type { Change, IndexDatabase, SqlIndex, Upsert } from './index-database.ts'
import type { IndexFields } from '../../../../runtime/contracts/query.ts'

/** The `dirty` of an entity that cannot be indexed. If that is the fault of a definition, its version is subtracted. */
const failed = -1
/** Begins the names of the tables that have the columns `stamp` and `digest`. Those of earlier releases are only copied and erased. */
export const tablePrefix = 'query3_'
export const isQueried = 'data is not null and problem is null'
const idsAtOnce = 500
/** A backlog counts this many waiting entities at most, so that its cost does not grow with the table. */
export const countedBacklogMost = 5_000
/** Written as `stamp` to keep a row's items. */
const keptStamp = -1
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

/** A row before a write. */
export interface StoredRow extends DirtyRow, Pick<IndexRow, 'seq' | 'data'> {
  readonly dirty: number
  readonly digest: string | null
}

const storedColumns = 'id, seq, data, digest, dirty, wanted'

/** Entities that cannot be indexed and that one node names. */
const failedPathsMost = 20

/** The marked entities that a table does not reflect yet. */
export interface Lag {
  readonly waiting: number
  /** How many of them cannot be indexed. */
  readonly failed: number
  /** The first of those. */
  readonly failedPaths?: readonly string[]
  /** Why one of them cannot be indexed. */
  readonly problem: string | null
  /** The definition cannot index its type, as opposed to some odd entities. */
  readonly isUnusable?: boolean
}

export interface DirtyRow {
  readonly id: string
  readonly wanted: number
}

export interface Progress {
  readonly position: number
  readonly listed: string | null
}

/**
 * `seq` is the record that the fields are from, and `wanted` the last one seen in the journal. While that is higher,
 * `dirty` is a position before which the row lacks nothing; otherwise it is 0. A deleted entity keeps a row without
 * `data`, which stops a late update and is in none of the indexes that queries read. `stamp` is the record at which
 * its items last changed, and `digest` identifies them.
 */
export function tableColumns({ columnTypes }: IndexDatabase): string {
  return `id ${columnTypes.path} primary key, shard integer not null,
    seq bigint not null default 0, wanted bigint not null default 0, dirty bigint not null default 0, problem text,
    stamp bigint not null default 0, digest text, data bytea, ${fieldColumns.map((column) => `${column} ${columnTypes.key}`).join(', ')}`
}

/** An inserted row is clean, so the `wanted` of a write can carry its negated `asOf`. */
const replaceOlderRow = `(id) do update set seq = excluded.seq, data = excluded.data, problem = null, digest = excluded.digest,
  stamp = case when excluded.stamp = ${keptStamp} then t.stamp else excluded.stamp end,
  dirty = case when excluded.seq >= t.wanted then 0
    when t.dirty < -excluded.wanted then -excluded.wanted when t.dirty < 0 then 1 else t.dirty end,
  ${fieldColumns.map((column) => `${column} = excluded.${column}`).join(', ')}
  where excluded.seq >= t.seq and (excluded.stamp <> ${keptStamp} or excluded.digest = t.digest)`

export class IndexTable implements TableLayout {
  /** The place of each field's column. */
  readonly fields: Map<string, number> = new Map()
  readonly #database: IndexDatabase
  readonly name: string
  readonly table: string
  /** The members of list fields. Only those with their row's `stamp` count, because 0.5.0 writes them before the row. */
  readonly items: string
  readonly orders: TableLayout['orders']
  /** The type that all values of a field have, once `typesOf` has found it and until another is written. */
  readonly #onlyTypes = new Map<string, string>()
  #hasHeldRows = false

  constructor(database: IndexDatabase, name: string, orders: TableLayout['orders'] = []) {
    this.orders = orders
    this.#database = database
    this.name = name
    this.table = database.prefix + name
    this.items = `${database.prefix}query_items`
  }

  async loadFields(): Promise<void> {
    const database = this.#database
    const rows = await database.all<{ name: string; place: number }>(
      `select name, place from ${database.prefix}query_fields where table_name = $1 order by place`,
      [this.name],
    )
    for (const { name, place } of rows) this.fields.set(name, place)
  }

  async createIndexes(): Promise<void> {
    const on = (suffix: string, columns: readonly string[]): SqlIndex => ({
      name: `${this.name}_${suffix}`,
      definition: `(${[...columns, 'id'].join()}) where ${isQueried}`,
    })
    await this.#database.createIndexes(this.name, [
      { name: `${this.name}_dirty`, definition: '(shard, dirty) where dirty <> 0' },
      on('live', []),
      ...this.fields.values().map((place) => on(`f${place}`, [`f${place}`])),
      ...[...this.fields].flatMap(([field, place]) =>
        field === tenantField || !this.fields.has(tenantField)
          ? []
          : on(`t${place}`, [columnOf(this, tenantField), `f${place}`]),
      ),
      ...this.orders.flatMap((order, index) =>
        order.every((field) => this.fields.has(field))
          ? on(
              `o${index}`,
              order.map((field) => columnOf(this, field)),
            )
          : [],
      ),
    ])
  }

  /** @returns false if there is no column left for one of them */
  async addFields(names: readonly string[]): Promise<boolean> {
    const fields = `${this.#database.prefix}query_fields`
    for (;;) {
      const missing = names.filter((name) => !this.fields.has(name))
      if (missing.length === 0) break
      if (this.fields.size + missing.length > indexFieldsMax) return false
      // Another node may take the place first.
      await this.#database.all(`insert into ${fields} values ($1, $2, $3) on conflict do nothing`, [
        this.name,
        missing[0] ?? '',
        this.fields.size,
      ])
      await this.loadFields()
    }
    await this.createIndexes()
    return true
  }

  async progress(): Promise<Progress> {
    const sql = `select position, listed from ${this.#database.prefix}query_tables where name = $1`
    const [row] = await this.#database.all<Progress>(sql, [this.name])
    if (row === undefined) throw new Error('the table of the index has been dropped')
    return row
  }

  async savePosition(position: number, nowMs: number): Promise<void> {
    const sql = `update ${this.#database.prefix}query_tables set position = $2, used_ms = $3 where name = $1 and position < $2`
    await this.#database.all(sql, [this.name, position, Math.floor(nowMs)])
  }

  async saveListed(previous: string, listed: string | null): Promise<void> {
    const sql = `update ${this.#database.prefix}query_tables set listed = $3 where name = $1 and listed = $2`
    await this.#database.all(sql, [this.name, previous, listed])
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

  /**
   * Stores rows, unless newer ones are there. All of their fields must have been added.
   * Most changes keep an entity's lists and words, so its items are sent only if the stored digest turns out to differ.
   * @param replacesItems sends them at once, and replaces them whatever the stored digest is
   */
  async put(rows: readonly IndexRow[], { replacesItems = false } = {}): Promise<void> {
    for (let from = 0; from < rows.length; from += idsAtOnce) {
      const refused = await this.#putRows(rows.slice(from, from + idsAtOnce), replacesItems)
      if (refused.length > 0) await this.#putRows(refused, true)
    }
  }

  /** @returns the rows that were sent without items and not written */
  async #putRows(rows: readonly IndexRow[], replacesItems: boolean): Promise<IndexRow[]> {
    const places = [...this.fields]
    const sent = rows.map(({ id, seq, asOf, data, fields }) => {
      const { digest, list } = itemsOf(this, fields)
      const items = replacesItems || seq === 1 || digest === null ? list() : undefined
      const keys = places.map(([name]) => this.#keyOf(fields, name))
      const stamp = items === undefined ? keptStamp : seq
      return { id, seq, items, values: [id, shardOf(id), seq, -asOf, stamp, digest, data].concat(keys) }
    })
    const written = new Set(
      await this.#database.putRows({
        name: this.name,
        columns: [
          'id',
          'shard',
          'seq',
          'wanted',
          'stamp',
          'digest',
          'data',
          ...places.map(([, place]) => `f${place}`),
        ],
        rows: sent,
        onConflict: replaceOlderRow,
      }),
    )
    return rows.filter(({ id }, index) => sent[index]?.items === undefined && !written.has(id))
  }

  /** Removes the values that an entity had up to a record. */
  async erase(id: string, seq: number): Promise<void> {
    const emptied = ['seq', 'data', 'problem', ...(this.#stamp === 'seq' ? [] : ['digest']), ...fieldColumns]
    await this.#upsert({
      columns: [
        ['id', 'text'],
        ['shard', 'bigint'],
        ['seq', 'bigint'],
      ],
      rows: [[id, shardOf(id), seq]],
      onConflict: `${emptied.map((column) => `${column} = excluded.${column}`).join()},
        dirty = case when excluded.seq >= t.wanted then 0 else 1 end where excluded.seq >= t.seq`,
    })
    await this.#database.all(
      `delete from ${this.items} where table_name = $1 and id = $2 and seq <= $3
        and seq not in (select ${this.#stamp} from ${this.table} where id = $2 and data is not null)`,
      [this.name, id, seq],
    )
  }

  get #stamp(): string {
    return this.name.startsWith(tablePrefix) ? 'stamp' : 'seq'
  }

  #keyOf(fields: IndexFields | null, name: string): Uint8Array {
    if (fields === null || !Object.hasOwn(fields, name)) return missingKey
    const key = sortKey(fields[name])
    if (key.length > 0 && this.#onlyTypes.get(name) !== typeOfKey(key)) this.#onlyTypes.delete(name)
    return key
  }

  /** @param wanted the row is left alone if it has changed since this was read */
  async fail(id: string, wanted: number, problem: string, wrongVersion = 0): Promise<void> {
    const sql = `update ${this.table} set dirty = ${failed - wrongVersion}, problem = $3 where id = $1 and wanted = $2 and dirty > 0`
    await this.#database.all(sql, [id, wanted, problem])
  }

  async retryFailed(): Promise<void> {
    await this.#database.all(
      `update ${this.table} set dirty = 1, problem = null where ${inShards(allShards)} and dirty < 0`,
    )
  }

  /** On a shared store, a node of the previous release may have given up on what this one has written. @returns whether it had */
  async retryFailedBefore(version: number): Promise<boolean> {
    const sql = `update ${this.table} set dirty = 1, problem = null where dirty <> 0 and dirty < ${failed} and dirty > $1 returning 1`
    return (await this.#database.all(sql, [failed - version])).length > 0
  }

  /** Some entities that are in the index. @param field they have a value in it */
  someRows(count: number, field?: string): Promise<Pick<IndexRow, 'id' | 'seq'>[]> {
    const column = field === undefined ? 'id' : columnOf(this, field)
    const sql = `select id, seq from ${this.table} where ${isQueried} and ${column} > $1 order by ${column} limit ${count}`
    return this.#database.all(sql, [field === undefined ? '' : missingKey])
  }

  async rowsOf(ids: readonly string[]): Promise<Map<string, StoredRow>> {
    const rows = new Map<string, StoredRow>()
    for (let from = 0; from < ids.length; from += idsAtOnce) {
      const some = ids.slice(from, from + idsAtOnce)
      const sql = `select ${storedColumns} from ${this.table} where id in (${some.map((_, at) => `$${at + 1}`).join()})`
      for (const row of await this.#database.all<StoredRow>(sql, some)) rows.set(row.id, row)
    }
    return rows
  }

  /** The next rows in path order, with those of entities that `index` has left out. */
  comparedRowsAfter(id: string, countMax: number): Promise<StoredRow[]> {
    const sql = `select ${storedColumns} from ${this.table} where id > $1 order by id limit ${countMax}`
    return this.#database.all(sql, [id])
  }

  /** Copies a range of an earlier table's rows as outdated ones, for the queries that accept those. */
  async seedFrom(old: IndexTable, afterId: string, lastId: string): Promise<void> {
    const moves = [...this.fields].flatMap(([name, to]) =>
      old.fields.has(name) ? { from: old.fields.get(name), to } : [],
    )
    await this.#database.all(
      `insert into ${this.table} (id, shard, wanted, dirty, data${moves.map(({ to }) => `, f${to}`).join('')})
      select id, shard, seq, 1, data${moves.map(({ from }) => `, f${from}`).join('')} from ${old.table}
      where id > $1 and id <= $2 and data is not null order by id on conflict do nothing`,
      [afterId, lastId],
    )
    const places = [...moves, { from: wordsPlace, to: wordsPlace }]
    const newPlace = `case i.place ${places.map(({ from, to }) => `when ${from} then ${to}`).join(' ')} end`
    await this.#database.all(
      `insert into ${this.items} (table_name, id, seq, place, item) select '${this.name}', i.id, 0, ${newPlace}, i.item
      from ${this.items} i where i.table_name = '${old.name}' and i.id > $1 and i.id <= $2 and ${newPlace} is not null
        and i.seq = (select o.${old.#stamp} from ${old.table} o where o.id = i.id)
        and 0 = (select t.seq from ${this.table} t where t.id = i.id) on conflict do nothing`,
      [afterId, lastId],
    )
  }

  /** Whether an entity has failed in this table and not in the other. */
  async lacksRowOf(other: IndexTable): Promise<boolean> {
    const sql = `select 1 from ${this.table} t where ${inShards(allShards)} and dirty < 0
      and (select o.dirty from ${other.table} o where o.id = t.id) >= 0 limit 1`
    return (await this.#database.all(sql)).length > 0
  }

  async isClean(): Promise<boolean> {
    return (await this.#database.all(`select 1 from ${this.table} where dirty <> 0 limit 1`)).length === 0
  }

  /** Rows of these shards that may lack a record before the position. */
  dirty(shards: readonly number[], position: number, countMax: number): Promise<DirtyRow[]> {
    const sql = `select id, wanted from ${this.table} where ${dirtyIn(shards)} and dirty > 0 and dirty < $1 limit ${countMax}`
    return this.#database.all(sql, [position])
  }

  /** Rows of these shards whose entities cannot be indexed. */
  failedRows(shards: readonly number[], countMax: number): Promise<DirtyRow[]> {
    return this.#database.all(
      `select id, wanted from ${this.table} where ${inShards(shards)} and dirty < 0 limit ${countMax}`,
    )
  }

  /** The next rows in path order. */
  rowsAfter(id: string, countMax: number): Promise<Pick<StoredRow, 'id' | 'wanted' | 'dirty'>[]> {
    const sql = `select id, wanted, dirty from ${this.table} where id > $1 order by id limit ${countMax}`
    return this.#database.all(sql, [id])
  }

  /** @param paths counts only these entities */
  async backlog(shards: readonly number[], position: number, paths?: readonly string[]): Promise<Lag> {
    const ofPaths =
      paths === undefined ? '' : `and id in (${paths.map((_, index) => `$${index + 2}`).join() || 'null'})`
    const due = `select 1 from ${this.table} where ${dirtyIn(shards)} and dirty > 0 and dirty < $1 ${ofPaths} limit ${countedBacklogMost}`
    const sql = `select count(*) + (select count(*) from (${due}) due) as waiting, count(*) as failed,
      min(problem) as problem, min(dirty) as least from ${this.table} where ${inShards(shards)} and dirty < 0 ${ofPaths}`
    const [row] = await this.#database.all<Lag & { least: number | null }>(sql, [position, ...(paths ?? [])])
    if (row === undefined || row.waiting === 0) return { waiting: 0, failed: 0, problem: null }
    const { least, ...lag } = row
    if (lag.failed === 0) return { ...lag, isUnusable: false }
    const named = await this.#database.all<{ id: string }>(
      `select id from ${this.table} where ${inShards(shards)} and dirty < $1 ${ofPaths} order by id limit ${failedPathsMost}`,
      [0, ...(paths ?? [])],
    )
    return { ...lag, failedPaths: named.map(({ id }) => id), isUnusable: (least ?? 0) < failed }
  }

  /** By shard. */
  async countDirty(): Promise<Map<number, number>> {
    const sql = `select shard, count(*) as count from ${this.table} where dirty <> 0 group by shard`
    const rows = await this.#database.all<{ shard: number; count: number }>(sql, [], { isSlow: true })
    return new Map(rows.map(({ shard, count }) => [shard, count]))
  }

  /** On a shared store, other nodes may have written values of other types. */
  forgetTypes(): void {
    this.#onlyTypes.clear()
  }

  holdsOnly(field: string, type: string): boolean {
    return this.#onlyTypes.get(field) === type
  }

  async hasHeldRows(): Promise<boolean> {
    return (this.#hasHeldRows ||= (await this.someRows(1)).length > 0)
  }

  /** The types of a field's least and greatest value. If they are equal, it has no other. */
  async typesOf(field: string): Promise<string[]> {
    const column = columnOf(this, field)
    const ends = await Promise.all(
      ['asc', 'desc'].map((order) =>
        this.#database.all<{ value: Uint8Array }>(
          `select ${column} as value from ${this.table} where ${isQueried} and ${column} > $1 order by ${column} ${order} limit 1`,
          [missingKey],
        ),
      ),
    )
    const types = ends.flat().map(({ value }) => typeOfKey(value) ?? 'other')
    if (types[0] !== undefined && types[0] === types[1]) this.#onlyTypes.set(field, types[0])
    return types
  }

  async #upsert({ columns, rows, onConflict }: Omit<Upsert, 'table'>): Promise<void> {
    if (rows.length === 0) return
    await this.#database.upsert({
      table: this.table,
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
  return shards.length === shardCount ? 'dirty <> 0' : inShards(shards)
}

/** Naming each shard lets the SQL index find a range of `dirty` without passing over the other dirty rows. */
function inShards(shards: readonly number[]): string {
  return `dirty <> 0 and shard in (${shards.join() || -1})`
}
