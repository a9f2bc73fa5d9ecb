// The list of index tables. Each version of a type's index has a table of its own.
import { IndexTable, tableColumns } from './index-table.ts'
import type { IndexDatabase } from './index-database.ts'

/** Begins the signature of a table that no release may open any longer. */
export const retiredPrefix = 'retired '

export interface CatalogEntry {
  readonly name: string
  readonly signature: string
  readonly position: number
  readonly usedMs: number
}

/** What a release has declared about its index. The signature is a digest, so another release cannot read it there. */
export interface Declaration {
  readonly indexVersion: number | null
  readonly orders: IndexTable['orders']
  readonly carries: readonly string[]
  readonly hasSearch: boolean
}

/** The rows of `query_notes` for one table, each as JSON. */
export interface TableNotes {
  readonly declaration?: Declaration
  /** The `propertyDigest` of the first release that has opened the table. */
  readonly properties?: string
  /** When the table first had every stored entity. */
  readonly builtMs?: number
  /** The last path that the build has taken; null after the last. */
  readonly builtTo?: string | null
  /** The fields that the previous table had when this table's build began. */
  readonly inherited?: { readonly table: string; readonly fields: readonly string[] }
  /** Fields that are no longer current, because a release without them has written the table. */
  readonly lostFields?: readonly string[]
  /** The entities for which earlier tables with the same code had other values. Each start compares their rows. */
  readonly witnesses?: readonly string[]
  /** The last path that each pass of `ItemRepair` has checked; null after the last. */
  readonly finalRepairTo?: string | null
}

export interface TableRequest {
  readonly type: string
  readonly signature: string
  /** The name for a new table. */
  readonly name: string
  /** The journal's tip. */
  readonly position: number
  readonly nowMs: number
  /** The fields that are known before the build. */
  readonly fields: readonly string[]
  readonly declaration: Declaration
}

/** Runs no DDL if the table exists. Call `createCatalog` first. */
export async function openIndexTable(database: IndexDatabase, request: TableRequest): Promise<IndexTable> {
  const { type, signature, position, nowMs, declaration } = request
  const [{ name } = request] = await database.all<{ name: string }>(
    `insert into ${database.prefix}query_tables values ($1, $2, $3, $4, $5, $6)
    on conflict (type, signature) do update set used_ms = excluded.used_ms returning name`,
    [request.name, type, signature, position, `${type}/`, Math.floor(nowMs)],
  )
  await database.createTable(name, tableColumns(database))
  await saveNote(database, name, 'declaration', declaration)
  const table = new IndexTable(database, name, declaration.orders)
  // The cause, such as an event function that throws, may have been fixed.
  await table.retryFailed()
  await table.loadFields()
  await table.addFields(request.fields)
  return table
}

/** The versions of a type's index, with the most current first. */
export async function entriesOf(database: IndexDatabase, type: string): Promise<CatalogEntry[]> {
  if (!(await database.hasTable('query_tables'))) return []
  return await database.all<CatalogEntry>(
    `select name, signature, position, used_ms as "usedMs" from ${database.prefix}query_tables
    where type = $1 order by position desc, used_ms desc, name`,
    [type],
  )
}

/** Keeps the release that has made a table from finding it again. */
export async function replaceSignature(database: IndexDatabase, name: string, prefix: string): Promise<void> {
  const sql = `update ${database.prefix}query_tables set signature = $2 where name = $1`
  await database.all(sql, [name, prefix + name])
}

export async function notesOf(database: IndexDatabase, table: string): Promise<TableNotes> {
  const sql = `select name, value from ${database.prefix}query_notes where table_name = $1`
  const rows = await database.all<{ name: string; value: string }>(sql, [table])
  return Object.fromEntries(rows.map(({ name, value }) => [name, JSON.parse(value)]))
}

export async function saveNote<Name extends keyof TableNotes>(
  database: IndexDatabase,
  table: string,
  name: Name,
  value: Required<TableNotes>[Name],
): Promise<void> {
  await database.all(
    `insert into ${database.prefix}query_notes values ($1, $2, $3) on conflict (table_name, name) do update set value = excluded.value`,
    [table, name, JSON.stringify(value)],
  )
}

/** Removes the values that an entity had up to a record, from all versions of its type's index. */
export async function eraseEverywhere(database: IndexDatabase, id: string, seq: number): Promise<void> {
  const entries = await entriesOf(database, id.slice(0, id.indexOf('/')))
  if (entries.length > 0) await createCatalog(database)
  for (const { name } of entries) {
    const table = new IndexTable(database, name)
    if (await database.hasTable(name)) await table.erase(id, seq)
    else await database.all(`delete from ${table.items} where table_name = $1 and id = $2`, [name, id])
  }
}

export async function createCatalog(database: IndexDatabase): Promise<void> {
  const { path, key } = database.columnTypes
  // Records before `position` are marked in the table, and stored entities up to `listed`, or all if that is null.
  await database.createTable(
    'query_tables',
    `name text primary key, type text not null,
    signature text not null, position bigint not null, listed text, used_ms bigint not null, unique (type, signature)`,
  )
  await database.createTable(
    'query_fields',
    'table_name text, name text, place integer not null, primary key (table_name, name), unique (table_name, place)',
  )
  await database.createTable(
    'query_items',
    `table_name text, id ${path}, seq bigint, place integer, item ${key},
    primary key (table_name, id, seq, place, item), unique (table_name, place, item, id, seq)`,
  )
  await database.createTable(
    'query_notes',
    'table_name text, name text, value text not null, primary key (table_name, name)',
  )
}
