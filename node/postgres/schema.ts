// Checks the server, and creates or upgrades the schema.
import { Fault } from '../../runtime/fault.ts'
import { Database } from './database.ts'
import { schemaV1 } from './schema-v1.ts'
import { parseStoreUrl } from './store-options.ts'

/** Each must leave the schema usable by nodes of the previous release that are still running. */
export const migrations: readonly string[] = [
  schemaV1,
  'create table tokens (name text primary key, body bytea not null);',
]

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
  steps: readonly string[] = migrations,
): Promise<void> {
  if ((await schemaVersion(database)) < steps.length) await database.query(migrationSql(database, steps))
  await supportedVersion(database, steps)
}

/** The schema's version; 0 if there is none. @throws {Fault} `store-newer` */
export async function supportedVersion(
  database: Database,
  steps: readonly string[] = migrations,
): Promise<number> {
  const version = await schemaVersion(database)
  if (version <= steps.length) return version
  throw new Fault(
    'store-newer',
    `Cannot use PostgreSQL at ${database.address.label}: its schema has version ${version}, and this build supports ${steps.length}`,
    { hint: 'Run the version of Troupe that upgraded it, or a newer one.' },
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

async function schemaVersion(database: Database): Promise<number> {
  const tables = await database.query(
    `select from pg_tables where schemaname = $1 and tablename = 'schema_versions'`,
    [database.address.schema],
  )
  if (tables.length === 0) return 0
  const sql = `select coalesce(max(version), 0) as version from ${database.schema}.schema_versions`
  return (await database.one<{ version: number }>(sql)).version
}

/** One transaction under a lock: of several nodes that start together, the first applies each step. */
function migrationSql({ schema, address }: Database, steps: readonly string[]): string {
  const guarded = steps.map(
    (step, index) => `
    if not exists (select from schema_versions where version = ${index + 1}) then
      ${step}
      insert into schema_versions values (${index + 1});
    end if;`,
  )
  return `do $migration$ begin
    perform pg_advisory_xact_lock(hashtext('troupe schema'), hashtext('${address.schema}'));
    if not exists (select from pg_namespace where nspname = '${address.schema}') then create schema ${schema}; end if;
    create table if not exists ${schema}.schema_versions (version integer primary key, applied timestamptz default now());
    set local search_path = ${schema}, pg_temp;
    ${guarded.join('\n')}
  end $migration$`
}
