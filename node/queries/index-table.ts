// The SQL table of one index: a row for each stored entity, with a column and an SQL index for each field.
import { missingKey, sortKey, typeOfKey } from './sort-key.ts'
import { shardCount, shardOf } from '../../runtime/cluster/placement/shard-of.ts'
import { itemsOf, wordsPlace } from './index-items.ts'
import { columnOf, indexFieldsMax } from './query-sql.ts'
import type { TableLayout } from './index-items.ts'
import type { Change, IndexDatabase, Upsert } from './index-database.ts'
import type { IndexFields } from '../../runtime/contracts/query.ts'

/** The `dirty` of an entity that cannot be indexed. If that is the fault of a definition, its version is subtracted. */
const failed = -1
/** Begins the names of the tables that have the columns `stamp` and `digest`. Those of earlier releases are only copied and erased. */
export const tablePrefix = 'query3_'
export const isQueried = 'data is not null and problem is null'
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

/** A row before a write. */
export interface StoredRow extends Pick<IndexRow, 'id' | 'seq' | 'data'> {
  readonly dirty: number
  readonly stamp: number
  readonly digest: string | null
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
 * `data`, which stops a late update and is in none of the indexes that queries read. `stamp` is the record at which
 * its items last changed, and `digest` identifies them.
 */
export function tableSchema({ prefix, columnTypes }: IndexDatabase, name: string): string[] {
  return [
    `create table if not exists ${prefix}${name} (id ${columnTypes.path} primary key, shard integer not null,
      seq bigint not null default 0, wanted bigint not null default 0, dirty bigint not null default 0, problem text,
      stamp bigint not null default 0, digest text, data bytea, ${fieldColumns.map((column) => `${column} ${columnTypes.key}`).join(', ')})`,
    `create index if not exists ${name}_dirty on ${prefix}${name} (shard, dirty) where dirty <> 0`,
    `create index if not exists ${name}_live on ${prefix}${name} (id) where ${isQueried}`,
  ]
}

export class IndexTable implements TableLayout {
  /** The place of each field's column. */
  readonly fields: Map<string, number> = new Map()
  readonly #database: IndexDatabase
  readonly name: string
  readonly table: string
  /** The members of list fields. Those with their row's `stamp` count, so the two tables need no transaction. */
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

  async loadFields({ createsIndexes = false } = {}): Promise<void> {
    const database = this.#database
    const rows = await database.all<{ name: string; place: number }>(
      `select name, place from ${database.prefix}query_fields where table_name = $1 order by place`,
      [this.name],
    )
    for (const { name, place } of rows) {
      if (createsIndexes)
        await database.all(
          `create index if not exists ${this.name}_f${place} on ${this.table} (f${place}, id) where ${isQueried}`,
        )
      this.fields.set(name, place)
    }
    for (const [index, order] of createsIndexes ? this.orders.entries() : [])
      if (order.every((field) => this.fields.has(field)))
        await database.all(
          `create index if not exists ${this.name}_o${index} on ${this.table} (${order.map((field) => columnOf(this, field)).join()}, id) where ${isQueried}`,
        )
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
        this.name,
        missing[0] ?? '',
        this.fields.size,
      ])
      await this.loadFields({ createsIndexes: true })
    }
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
   * @param known the result of `rowsOf` for them, if the caller has it
   */
  async put(rows: readonly IndexRow[], known?: ReadonlyMap<string, StoredRow>): Promise<void> {
    const listed = rows.map((row) => ({ row, items: itemsOf(this, row.fields) }))
    const stored =
      known ??
      (listed.some(({ items }) => items.digest !== null)
        ? await this.rowsOf(rows.map(({ id }) => id))
        : undefined)
    const entries = listed.map(({ row, items }) => {
      const before = stored?.get(row.id)
      const isKept = items.digest !== null && before?.digest === items.digest
      // Without a digest, a row that a rebuild has copied may have items too.
      const mayHaveOthers =
        before?.seq === 0 ||
        (row.seq > 1 &&
          (stored === undefined ||
            this.#database.isShared ||
            (before !== undefined && before.digest !== null)))
      return { row, items, isKept, mayHaveOthers, stamp: isKept ? before.stamp : row.seq }
    })
    const changed = entries.filter(({ isKept }) => !isKept)
    await this.#putItems(
      changed.flatMap(({ row, items }) =>
        items.list().map((item) => [row.id, this.name, row.seq, item[0], item[1]]),
      ),
    )
    const places = [...this.fields]
    // Another node may have replaced the items that this write counts on. The row is then computed again.
    const lacksItems = 'excluded.stamp <> excluded.seq and excluded.stamp <> t.stamp'
    await this.#upsert({
      columns: [
        ['id', 'text'],
        ['shard', 'bigint'],
        ['seq', 'bigint'],
        ['wanted', 'bigint'],
        ['stamp', 'bigint'],
        ['digest', 'text'],
        ['data', 'bytea'],
        ...places.map(([, place]) => [`f${place}`, 'bytea'] as const),
      ],
      // An inserted row is clean, so its `wanted` can carry `asOf`.
      // oxlint-disable-next-line oxc/no-map-spread -- each row is a new list
      rows: entries.map(({ row: { id, seq, asOf, data, fields }, items, stamp }) => [
        id,
        shardOf(id),
        seq,
        -asOf,
        stamp,
        items.digest,
        data,
        ...places.map(([name]) => this.#keyOf(fields, name)),
      ]),
      onConflict: `seq = excluded.seq, data = excluded.data, problem = null, stamp = excluded.stamp,
        digest = case when ${lacksItems} then null else excluded.digest end,
        dirty = case when ${lacksItems} then 1 when excluded.seq >= t.wanted then 0
          when t.dirty < -excluded.wanted then -excluded.wanted when t.dirty < 0 then 1 else t.dirty end,
        ${fieldColumns.map((column) => `${column} = excluded.${column}`).join(', ')}
        where excluded.seq >= t.seq`,
    })
    await this.#dropOldItems(changed.filter(({ mayHaveOthers }) => mayHaveOthers).map(({ row }) => row.id))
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

  async #putItems(items: Upsert['rows']): Promise<void> {
    const columns = [
      ['id', 'text'],
      ['table_name', 'text'],
      ['seq', 'bigint'],
      ['place', 'bigint'],
      ['item', 'bytea'],
    ] as const
    if (items.length > 0)
      await this.#database.upsert({
        table: this.items,
        columns,
        rows: sortedById(items),
        onConflict: 'do nothing',
      })
  }

  async #dropOldItems(ids: readonly string[]): Promise<void> {
    // The join makes SQLite look each entity's items up, whatever its statistics say.
    const outdated = `select i.table_name, i.id, i.seq from ${this.table} t cross join ${this.items} i
      where i.table_name = '${this.name}' and i.id = t.id and i.seq < t.stamp`
    await this.#forIds(
      ids,
      (list) =>
        `delete from ${this.items} where (table_name, id, seq) in (${outdated} and t.id in (${list}))`,
    )
  }

  async #forIds<Row>(ids: readonly string[], sql: (list: string) => string): Promise<Row[]> {
    const rows: Row[] = []
    for (let from = 0; from < ids.length; from += idsAtOnce) {
      const some = ids.slice(from, from + idsAtOnce)
      rows.push(...(await this.#database.all<Row>(sql(some.map((_, index) => `$${index + 1}`).join()), some)))
    }
    return rows
  }

  /** @param wanted the row is left alone if it has changed since this was read */
  async fail(id: string, wanted: number, problem: string, wrongVersion = 0): Promise<void> {
    const sql = `update ${this.table} set dirty = ${failed - wrongVersion}, problem = $3 where id = $1 and wanted = $2 and dirty > 0`
    await this.#database.all(sql, [id, wanted, problem])
  }

  async retryFailed(): Promise<void> {
    await this.#database.all(
      `update ${this.table} set dirty = 1, problem = null where dirty <> 0 and dirty < 0`,
    )
  }

  /** On a shared store, a node of the previous release may have given up on what this one has written. @returns whether it had */
  async retryFailedBefore(version: number): Promise<boolean> {
    const sql = `update ${this.table} set dirty = 1, problem = null where dirty <> 0 and dirty < ${failed} and dirty > $1 returning 1`
    return (await this.#database.all(sql, [failed - version])).length > 0
  }

  /** The path of any entity that is in the index. */
  async anyRow(): Promise<string | undefined> {
    const sql = `select id from ${this.table} where data is not null and problem is null limit 1`
    return (await this.#database.all<{ id: string }>(sql))[0]?.id
  }

  async rowsOf(ids: readonly string[]): Promise<Map<string, StoredRow>> {
    const rows = await this.#forIds<StoredRow>(
      ids,
      (list) => `select id, seq, data, dirty, stamp, digest from ${this.table} where id in (${list})`,
    )
    return new Map(rows.map((row) => [row.id, row]))
  }

  /** Copies the rows of an earlier table as outdated ones, for the queries that accept those. */
  async seedFrom(old: IndexTable): Promise<void> {
    const moves = [...this.fields].flatMap(([name, to]) =>
      old.fields.has(name) ? { from: old.fields.get(name), to } : [],
    )
    await this.#database.all(
      `insert into ${this.table} (id, shard, wanted, dirty, data${moves.map(({ to }) => `, f${to}`).join('')})
      select id, shard, seq, 1, data${moves.map(({ from }) => `, f${from}`).join('')} from ${old.table}
      where data is not null order by id on conflict do nothing`,
    )
    for (const { from, to } of [...moves, { from: wordsPlace, to: wordsPlace }])
      await this.#database.all(
        `insert into ${this.items} (table_name, id, seq, place, item) select '${this.name}', id, 0, ${to}, item from ${this.items}
        where table_name = '${old.name}' and place = ${from} and (id, seq) in (select id, ${old.#stamp} from ${old.table}) on conflict do nothing`,
      )
  }

  async isClean(): Promise<boolean> {
    return (await this.#database.all(`select 1 from ${this.table} where dirty <> 0 limit 1`)).length === 0
  }

  /** Rows of these shards that may lack a record before the position. */
  dirty(
    shards: readonly number[],
    position: number,
    countMax: number,
  ): Promise<{ id: string; wanted: number }[]> {
    const sql = `select id, wanted from ${this.table} where ${dirtyIn(shards)} and dirty > 0 and dirty < $1 limit ${countMax}`
    return this.#database.all(sql, [position])
  }

  /** The next dirty rows in path order. It passes over all clean rows, so it suits a rebuild only. */
  dirtyAfter(
    id: string,
    shards: readonly number[],
    countMax: number,
  ): Promise<{ id: string; wanted: number }[]> {
    const ofShards = shards.length === shardCount ? '' : `and shard in (${shards.join() || -1})`
    const sql = `select id, wanted from ${this.table} where id > $1 and dirty > 0 ${ofShards} order by id limit ${countMax}`
    return this.#database.all(sql, [id])
  }

  /** @param paths counts only these entities */
  async backlog(shards: readonly number[], position: number, paths?: readonly string[]): Promise<Lag> {
    const ofPaths =
      paths === undefined ? '' : `and id in (${paths.map((_, index) => `$${index + 2}`).join() || 'null'})`
    const sql = `select count(*) as waiting, count(problem) as failed, min(problem) as problem, min(dirty) as least,
      count(case when seq = 0 and data is not null then 1 end) as seeded
      from ${this.table} where ${dirtyIn(shards)} and dirty < $1 ${ofPaths}`
    const [row] = await this.#database.all<Lag & { least: number; seeded: number }>(sql, [
      position,
      ...(paths ?? []),
    ])
    if (row === undefined || row.waiting === 0) return { waiting: 0, failed: 0, problem: null }
    const { least, seeded, ...lag } = row
    return { ...lag, isUnusable: least < failed, hasOldRows: seeded > 0 }
  }

  /** On a shared store, other nodes may have written values of other types. */
  forgetTypes(): void {
    this.#onlyTypes.clear()
  }

  holdsOnly(field: string, type: string): boolean {
    return this.#onlyTypes.get(field) === type
  }

  async hasHeldRows(): Promise<boolean> {
    return (this.#hasHeldRows ||= (await this.anyRow()) !== undefined)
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
  return shards.length === shardCount ? 'dirty <> 0' : `dirty <> 0 and shard in (${shards.join() || -1})`
}
