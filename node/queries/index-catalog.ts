// The list of index tables. Each version of a type's index has a table of its own.
import { IndexTable, tableSchema } from './index-table.ts'
import type { IndexDatabase, SqlValue } from './index-database.ts'

/** During an upgrade on a shared store, nodes of two versions use their tables side by side. */
const unusedMs = 3_600_000

export interface TableRequest {
  readonly type: string
  readonly signature: string
  /** The name for a new table. */
  readonly name: string
  /** The journal's tip. */
  readonly position: number
  readonly nowMs: number
  /** The fields that are known without an entity. */
  readonly fields: readonly string[]
  readonly orders: IndexTable['orders'] | undefined
  fieldsOf(path: string): Promise<string[]>
}

export async function openIndexTable(database: IndexDatabase, request: TableRequest): Promise<IndexTable> {
  const { type, signature, position, nowMs } = request
  const { prefix } = database
  await createCatalog(database)
  // An index that is ahead of its journal has seen records that are lost.
  if (!database.isShared) await dropTables(database, 'type = $1 and position > $2', [type, position])
  await database.all(
    `insert into ${prefix}query_tables values ($1, $2, $3, $4, $5, $6) on conflict do nothing`,
    [request.name, type, signature, position, `${type}/`, Math.floor(nowMs)],
  )
  const [{ name } = request] = await database.all<{ name: string }>(
    `select name from ${prefix}query_tables where type = $1 and signature = $2`,
    [type, signature],
  )
  for (const sql of tableSchema(database, name)) await database.all(sql)
  const table = new IndexTable(database, name, request.orders)
  // The cause, such as an event function that throws, may have been fixed.
  await table.retryFailed()
  await table.loadFields({ createsIndexes: true })
  await table.addFields(request.fields)
  if (name === request.name) await seedTable(database, table, request)
  const unusedSinceMs = database.isShared ? Math.floor(nowMs) - unusedMs : Number.MAX_SAFE_INTEGER
  await dropTables(database, 'type = $1 and signature <> $2 and used_ms < $3', [
    type,
    signature,
    unusedSinceMs,
  ])
  return table
}

async function seedTable(database: IndexDatabase, table: IndexTable, request: TableRequest): Promise<void> {
  const [previous] = await database.all<{ name: string }>(
    `select name from ${database.prefix}query_tables where type = $1 and signature <> $2 order by position desc limit 1`,
    [request.type, request.signature],
  )
  if (previous === undefined || !(await database.hasTable(previous.name))) return
  const old = new IndexTable(database, previous.name)
  const sample = await old.anyRow()
  if (sample === undefined) return
  await old.loadFields()
  await table.addFields(await request.fieldsOf(sample))
  await table.seedFrom(old)
}

async function dropTables(
  database: IndexDatabase,
  condition: string,
  values: readonly SqlValue[],
): Promise<void> {
  const { prefix } = database
  const outdated = await database.all<{ name: string }>(
    `select name from ${prefix}query_tables where ${condition}`,
    values,
  )
  for (const { name } of outdated) {
    await database.all(`drop table if exists ${prefix}${name}`)
    await database.all(`delete from ${prefix}query_fields where table_name = $1`, [name])
    await database.all(`delete from ${prefix}query_tables where name = $1`, [name])
  }
  // Also the items of tables that version 0.2.0 has dropped.
  if (outdated.length > 0)
    await database.all(
      `delete from ${prefix}query_items where table_name not in (select name from ${prefix}query_tables)`,
    )
}

/** The table that a release with this signature would use. Writes nothing. */
export async function findTable(
  database: IndexDatabase,
  type: string,
  signature: string,
): Promise<IndexTable | undefined> {
  if (!(await database.hasTable('query_tables'))) return undefined
  const sql = `select name from ${database.prefix}query_tables where type = $1 and signature = $2`
  const [row] = await database.all<{ name: string }>(sql, [type, signature])
  return row && new IndexTable(database, row.name)
}

/** The tables of all versions of a type's index. */
export async function tablesOf(database: IndexDatabase, type: string): Promise<IndexTable[]> {
  if (!(await database.hasTable('query_tables'))) return []
  await createCatalog(database)
  const rows = await database.all<{ name: string }>(
    `select name from ${database.prefix}query_tables where type = $1`,
    [type],
  )
  const tables: IndexTable[] = []
  for (const { name } of rows) if (await database.hasTable(name)) tables.push(new IndexTable(database, name))
  return tables
}

async function createCatalog(database: IndexDatabase): Promise<void> {
  const { prefix, columnTypes } = database
  // Records before `position` are marked in the table, and stored entities up to `listed`, or all if that is null.
  await database.all(`create table if not exists ${prefix}query_tables (name text primary key, type text not null,
    signature text not null, position bigint not null, listed text, used_ms bigint not null, unique (type, signature))`)
  await database.all(`create table if not exists ${prefix}query_fields (table_name text, name text,
    place integer not null, primary key (table_name, name), unique (table_name, place))`)
  await database.all(`create table if not exists ${prefix}query_items (table_name text, id ${columnTypes.path}, seq bigint,
    place integer, item ${columnTypes.key}, primary key (table_name, id, seq, place, item), unique (table_name, place, item, id, seq))`)
}
