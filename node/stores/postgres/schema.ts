// Checks the server, and creates or upgrades the schema.
import { Fault } from '../../../runtime/faults/fault.ts'
import { earlierMsDefault } from '../../cluster/trust/authority.ts'
import { renewalSchema } from './council/renewal-schema.ts'
import { Database } from './database.ts'
import { exactIndexFunctions } from './schema-exact-indexes.ts'
import { recordTailFunction } from './schema-record-tail.ts'
import { schemaV1 } from './schema-v1.ts'
import { parseStoreUrl } from '../../store-options.ts'

export interface Migration {
  /** PL/pgSQL statements. They must leave the schema usable by running nodes of the previous release. */
  readonly sql: string
  /** Builds that do not know this version refuse to start. Otherwise they ignore it, so a release can be undone. */
  readonly isRequired?: true
}

/** The schema's versions in order, from 1. A released version never changes: append a new one. */
export const migrations: readonly Migration[] = [
  { sql: schemaV1, isRequired: true },
  { sql: 'create table tokens (name text primary key, body bytea not null);', isRequired: true },
  // A published table without a primary key or replica identity rejects deletes.
  { sql: 'alter table obsolete replica identity full;' },
  { sql: `create index on records using gin (tags) with (fastupdate = off) where id like '%/keys$%';` },
  { sql: renewalSchema },
  { sql: recordTailFunction },
  { sql: exactIndexFunctions },
]

/** Applied migrations. Every build compares itself with the first table only. */
const versionTables = { required: 'schema_versions', optional: 'schema_additions' } as const

/** @throws {Fault} `store-invalid` `store-unavailable` `store-denied` `store-unsupported` `store-newer` */
export async function openDatabase(url: string): Promise<Database> {
  const database = new Database(parseStoreUrl(url))
  try {
    await checkServer(database)
    await migrateSchema(database)
    return database
  } catch (error) {
    await database.close()
    throw error
  }
}

/** Applies the missing steps. A current schema needs no privilege to create objects. */
export async function migrateSchema(
  database: Database,
  steps: readonly Migration[] = migrations,
): Promise<void> {
  const applied = await Promise.all(Object.values(versionTables).map((table) => lastVersion(database, table)))
  if (Math.max(...applied) < steps.length) await database.query(migrationSql(database, steps))
  await supportedVersion(database, steps)
}

/** The version that a build must know; 0 if there is none. @throws {Fault} `store-newer` */
export async function supportedVersion(
  database: Database,
  steps: readonly Migration[] = migrations,
): Promise<number> {
  const version = await lastVersion(database, versionTables.required)
  if (version <= steps.length) return version
  throw new Fault(
    'store-newer',
    `Cannot use PostgreSQL at ${database.address.label}: its schema has version ${version}, and this build supports ${steps.length}`,
    { hint: 'Run the version of Troupe that upgraded it, or a newer one.' },
  )
}

/** Nodes reject each other's certificates at twice this skew. @throws {Fault} `clock-skewed` */
export async function checkClock(database: Database, wall: () => number = Date.now): Promise<void> {
  const sentMs = wall()
  const ms = await database.wallMs()
  const aheadMs = Math.max(sentMs - ms, 0) + Math.min(wall() - ms, 0)
  if (Math.abs(aheadMs) <= earlierMsDefault / 2) return
  const skew = `${Math.round(Math.abs(aheadMs) / 1_000)} s ${aheadMs > 0 ? 'ahead of' : 'behind'}`
  throw new Fault(
    'clock-skewed',
    `Cannot join the cluster: this machine's clock is ${skew} that of PostgreSQL at ${database.address.label}`,
    {
      hint: `Synchronize the clocks to within ${earlierMsDefault / 2_000} s: certificates and timers depend on them.`,
    },
  )
}

/** @throws {Fault} `store-unsupported` */
export async function checkServer(database: Database): Promise<void> {
  const { problem } = await database.one<{ problem: string | null }>(`select case
    when current_setting('server_version_num')::integer < 130000 then 'it is older than version 13'
    when current_setting('transaction_read_only')::boolean then 'it is a standby or read-only'
    when current_setting('transaction_isolation') <> 'read committed' then 'it has another default isolation level'
    end as problem`)
  if (problem === null) return
  throw new Fault('store-unsupported', `Cannot use PostgreSQL at ${database.address.label}: ${problem}`, {
    hint: 'Use a primary of version 13 or newer, and a role whose default_transaction_isolation is "read committed".',
  })
}

async function lastVersion(database: Database, table: string): Promise<number> {
  const tables = await database.query(`select from pg_tables where schemaname = $1 and tablename = $2`, [
    database.address.schema,
    table,
  ])
  if (tables.length === 0) return 0
  const sql = `select coalesce(max(version), 0) as version from ${database.schema}.${table}`
  return (await database.one<{ version: number }>(sql)).version
}

/** One transaction under a lock: of several nodes that start together, the first applies each step. */
function migrationSql({ schema, address }: Database, steps: readonly Migration[]): string {
  const tables = Object.values(versionTables).map(
    (table) =>
      `create table if not exists ${schema}.${table} (version integer primary key, applied timestamptz default now());`,
  )
  const guarded = steps.map(({ sql, isRequired }, index) => {
    const table = isRequired ? versionTables.required : versionTables.optional
    return `
    if not exists (select from ${table} where version = ${index + 1}) then
      ${sql}
      insert into ${table} values (${index + 1});
    end if;`
  })
  return `do $migration$ begin
    perform pg_advisory_xact_lock(hashtext('troupe schema'), hashtext('${address.schema}'));
    if not exists (select from pg_namespace where nspname = '${address.schema}') then create schema ${schema}; end if;
    ${tables.join('\n')}
    set local search_path = ${schema}, pg_temp;
    ${guarded.join('\n')}
  end $migration$`
}
