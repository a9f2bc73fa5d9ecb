// Changes the schema while nodes use it. A statement that waits for a lock makes all later statements on its table wait too,
// so these give up quickly, and their callers try again later.
import { Client } from 'pg'
import { databaseFault } from './database-faults.ts'
import type { SqlIndex } from '../../features/queries/index.ts'
import type { Database } from './database.ts'

const lockTimeoutMs = 50
/** Indexing a table of this size blocks its writers for a few milliseconds. */
const smallTableBytes = 1_048_576
const options = { lane: 'index', retryMs: 0 } as const

/** Runs the statements in one transaction, or does nothing if another session holds a lock that they need. */
export async function unlessLocked(database: Database, statements: readonly string[]): Promise<void> {
  await database.query(
    `do $ddl$ begin
      set local lock_timeout = ${lockTimeoutMs};
      ${statements.join(';\n')};
    exception when lock_not_available or deadlock_detected or unique_violation or duplicate_table then null;
    end $ddl$`,
    [],
    options,
  )
}

/** Lets tools find the sequences through their columns, as they do after a logical replication. */
export async function attachSequences(database: Database): Promise<void> {
  const { schema } = database
  const loose = await database.query(
    `select from pg_class where oid = $1::regclass and pg_has_role(relowner, 'usage') and pg_get_serial_sequence($2, 'position') is null`,
    [`${schema}.positions`, `${schema}.records`],
    options,
  )
  if (loose.length > 0)
    await unlessLocked(database, [
      `alter sequence ${schema}.epochs owned by ${schema}.heads.epoch`,
      `alter sequence ${schema}.positions owned by ${schema}.records.position`,
    ])
}

export class SqlIndexBuilder {
  readonly #database: Database
  /** A concurrent build waits for all older transactions, so it has a connection of its own, without a timeout. */
  #client: Client | undefined = undefined
  #isClosed = false

  constructor(database: Database) {
    this.#database = database
  }

  /** Creates the missing indexes of a small table at once, and starts to build those of a large one. */
  async create(table: string, indexes: readonly SqlIndex[]): Promise<void> {
    const { schema } = this.#database
    const target = `${schema}.${table}`
    // An index is invalid while another node builds it, which holds the same lock as a vacuum, and after a failed build.
    const { valid, invalid, bytes, isBusy } = await this.#database.one<{
      valid: string[]
      invalid: string[]
      bytes: number
      isBusy: boolean
    }>(
      `with own as (select relname::text, indisvalid from pg_index join pg_class on oid = indexrelid where indrelid = $1::regclass)
      select array(select relname from own where indisvalid) as valid, array(select relname from own where not indisvalid) as invalid,
        pg_relation_size($1::regclass) as bytes,
        exists (select from pg_locks where relation = $1::regclass and mode = 'ShareUpdateExclusiveLock') as "isBusy"`,
      [target],
      options,
    )
    const missing = indexes.filter(({ name }) => !valid.includes(name))
    if (missing.length === 0 || isBusy) return
    const statements = (mode: '' | 'concurrently'): string[] => [
      ...missing
        .filter(({ name }) => invalid.includes(name))
        .map(({ name }) => `drop index ${mode} if exists ${schema}.${name}`),
      ...missing.map(
        ({ name, definition }) => `create index ${mode} if not exists ${name} on ${target} ${definition}`,
      ),
    ]
    if (bytes <= smallTableBytes) await unlessLocked(this.#database, statements(''))
    else if (this.#client === undefined && !this.#isClosed) void this.#build(statements('concurrently'))
  }

  close(): void {
    this.#isClosed = true
    this.#client?.connection.stream.destroy()
  }

  async #build(statements: readonly string[]): Promise<void> {
    const { address } = this.#database
    const client = new Client({
      connectionString: address.connectionString,
      fallback_application_name: 'troupe index build',
      keepAlive: true,
    })
    // A broken connection also fails its statement.
    this.#client = client.on('error', () => {})
    try {
      await client.connect()
      for (const sql of statements) await client.query(sql)
    } catch (error) {
      if (!this.#isClosed)
        this.#database.warn(`An SQL index will be built again: ${databaseFault(error, address).message}`)
    } finally {
      this.#client = undefined
      await client.end()
    }
  }
}
