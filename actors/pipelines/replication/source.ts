// The replicated database: its slot, publication and snapshots.
import { randomBytes } from 'node:crypto'
import { Fault } from 'troupe'
import { lsnNumber, SlotReader } from '../connectors/postgres/pgoutput.ts'
import { connect } from '../connectors/postgres/session.ts'
import { dropSlot, idleSlot } from '../connectors/postgres/slot.ts'
import { quoteName, quoteText } from '../data/columns.ts'
import { sourceTables } from './source-tables.ts'
import type { Client } from 'pg'
import type { Session } from '../connectors/postgres/session.ts'
import type { SourceTable } from './source-tables.ts'

export interface SourceOptions {
  readonly url: string
  readonly schema: string
  readonly exclude: readonly string[]
  readonly signal: AbortSignal
  /** The target cannot have a table without columns. */
  readonly needsColumns: boolean
  readonly warn: (message: string) => void
}

/** A session in a read-only transaction, which sees exactly the transactions that committed before `lsn`. */
export interface Snapshot extends AsyncDisposable {
  readonly client: Client
  readonly lsn: string | undefined
}

export class Source implements AsyncDisposable {
  readonly client: Session
  readonly #options: SourceOptions
  /** The name of the slot and of the publication, from `claim` on. */
  #name = ''
  readonly #postponed = new Set<string>()

  constructor(client: Session, options: SourceOptions) {
    this.client = client
    this.#options = options
  }

  static async open(options: SourceOptions): Promise<Source> {
    return new Source(await openSession(options), options)
  }

  /** Identifies the schema. Throws `option-invalid` if it cannot be replicated. */
  async identify(): Promise<string> {
    const { schema } = this.#options
    const { rows } = await this.client.query<{ id: string; isReady: boolean; hasSchema: boolean }>(
      `SELECT system_identifier || ' ' || current_database() AS id, EXISTS (SELECT FROM pg_namespace WHERE nspname = $1) AS "hasSchema",
         current_setting('wal_level') = 'logical' AND current_setting('server_version_num')::int >= 140000 AND NOT pg_is_in_recovery() AS "isReady"
       FROM pg_control_system()`,
      [schema],
    )
    if (rows[0]?.isReady !== true) {
      throw new Fault(
        'option-invalid',
        'The source is not a primary server of PostgreSQL 14 or newer with wal_level = logical',
        {
          hint: 'Run ALTER SYSTEM SET wal_level = logical on the primary, and restart it.',
        },
      )
    }
    if (!rows[0].hasSchema)
      throw new Fault('option-invalid', `The source has no schema "${schema}"`, {
        hint: 'Name it with --schema.',
      })
    return `${rows[0].id} ${schema}`
  }

  /** Keeps other processes from the slot until this session ends. */
  async claim(name: string): Promise<void> {
    this.#name = name
    await this.client
      .query(`SET lock_timeout = '10s'; SELECT pg_advisory_lock(hashtextextended(${quoteText(name)}, 0));
      SET lock_timeout = 0; SET synchronous_commit = local`)
  }

  /** Whether the slot has every transaction from `lsn` on. */
  async hasChangesFrom(lsn: string): Promise<boolean> {
    const confirmed = await idleSlot(this.client, this.#name)
    const { rowCount } = await this.client.query('SELECT FROM pg_publication WHERE pubname = $1', [
      this.#name,
    ])
    return rowCount === 1 && confirmed !== undefined && lsnNumber(confirmed) <= lsnNumber(lsn)
  }

  /** Returns the position from which the new slot has changes. */
  async createSlot(): Promise<string> {
    await this.release()
    await this.client.query(`CREATE PUBLICATION ${quoteName(this.#name)} WITH (publish_via_partition_root)`)
    const { rows } = await this.client.query<{ lsn: string }>(
      `SELECT lsn FROM pg_create_logical_replication_slot($1, 'pgoutput')`,
      [this.#name],
    )
    return rows[0]?.lsn ?? ''
  }

  /** Drops the slot and the publication, and returns whether there was one of them. */
  async release(): Promise<boolean> {
    const { rowCount } = await this.client.query(
      'SELECT FROM pg_publication WHERE pubname = $1 UNION ALL SELECT FROM pg_replication_slots WHERE slot_name = $1',
      [this.#name],
    )
    await dropSlot(this.client, this.#name)
    await this.client.query(`DROP PUBLICATION IF EXISTS ${quoteName(this.#name)}`)
    return rowCount !== 0
  }

  async read(lsn: string): Promise<{ reader: SlotReader } & AsyncDisposable> {
    const session = await connect(this.#options, this.#options.signal, true)
    const reader = new SlotReader(session, this.#name, this.#name, lsn)
    return {
      reader,
      async [Symbol.asyncDispose]() {
        reader[Symbol.dispose]()
        await session[Symbol.asyncDispose]()
      },
    }
  }

  async tables(client: Client = this.client): Promise<SourceTable[]> {
    const { schema, exclude, needsColumns } = this.#options
    const all = (await sourceTables(client, schema, this.#name)).filter(({ name }) => !exclude.includes(name))
    if (!needsColumns) return all
    for (const table of all) if (table.columns.length === 0) await this.#postpone(client, table)
    return all.filter(({ columns }) => columns.length > 0)
  }

  /** A migration may create a table and then add its columns, so only rows are a reason to stop. */
  async #postpone(client: Client, { name, from }: SourceTable): Promise<void> {
    if ((await client.query(`SELECT FROM ${from} LIMIT 1`)).rowCount !== 0) {
      throw new Fault(
        'option-invalid',
        `The table "${name}" has rows but no columns, which the target cannot store`,
        {
          hint: 'Add a column, or leave the table out with --exclude.',
        },
      )
    }
    if (!this.#postponed.has(name))
      this.#options.warn(
        `The table "${name}" has neither columns nor rows, and is copied once it has a column`,
      )
    this.#postponed.add(name)
  }

  async unknownExclusion(): Promise<string | undefined> {
    const all = await sourceTables(this.client, this.#options.schema, this.#name)
    return this.#options.exclude.find((name) => !all.some((table) => table.name === name))
  }

  /** The current tables, after the publication has been made to hold exactly the streamed ones. */
  async publishedTables(): Promise<SourceTable[]> {
    const tables = await this.tables()
    const streamed = tables.filter(({ isStreamed }) => isStreamed)
    const { rows: surplus } = await this.client.query<{ name: string }>(
      `SELECT prrelid::regclass::text AS name FROM pg_publication_rel JOIN pg_publication p ON p.oid = prpubid
       WHERE pubname = $1 AND prrelid <> ALL ($2)`,
      [this.#name, streamed.map(({ id }) => id)],
    )
    // One table at a time, so that its lock cannot deadlock with the application.
    const changes = [
      ...surplus.map(({ name }) => `DROP TABLE ONLY ${name}`),
      ...streamed.filter(({ isPublished }) => !isPublished).map(({ from }) => `ADD TABLE ${from}`),
    ]
    for (const change of changes)
      await this.client.query(`ALTER PUBLICATION ${quoteName(this.#name)} ${change}`)
    return changes.length === 0 ? tables : this.publishedTables()
  }

  /** A position after every transaction so far. The slot has a transaction that commits after it. */
  async mark(): Promise<string> {
    const { rows } = await this.client.query<{ lsn: string }>(
      `SELECT pg_logical_emit_message(true, 'troupe', '') AS lsn`,
    )
    return rows[0]?.lsn ?? ''
  }

  async walPosition(): Promise<string> {
    return (
      (await this.client.query<{ lsn: string }>('SELECT pg_current_wal_insert_lsn() AS lsn')).rows[0]?.lsn ??
      ''
    )
  }

  /** Only the creation of a slot gives a snapshot a position. It waits for the transactions that are writing. */
  async snapshot(needsPosition: boolean): Promise<Snapshot> {
    await using stack = new AsyncDisposableStack()
    const client = stack.use(await openSession(this.#options))
    await client.query('BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY')
    let lsn
    if (needsPosition) {
      await using exporter = await connect(this.#options, this.#options.signal, true)
      const { rows } = await exporter.query<{ consistent_point: string; snapshot_name: string }>(
        `CREATE_REPLICATION_SLOT ${this.#name}_${randomBytes(4).toString('hex')} TEMPORARY LOGICAL pgoutput EXPORT_SNAPSHOT`,
      )
      await client.query(`SET TRANSACTION SNAPSHOT ${quoteText(rows[0]?.snapshot_name ?? '')}`)
      lsn = rows[0]?.consistent_point
    }
    const owned = stack.move()
    return { client, lsn, [Symbol.asyncDispose]: () => owned.disposeAsync() }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.client[Symbol.asyncDispose]()
  }
}

async function openSession(options: SourceOptions): Promise<Session> {
  const client = await connect(options, options.signal)
  // Replication ignores row security, so a snapshot that a policy would filter must fail.
  await client.query(`SET row_security = off; SET search_path = pg_catalog; SET statement_timeout = 0; SET jit = off;
    SET idle_in_transaction_session_timeout = 0; SET tcp_keepalives_idle = 10; SET tcp_keepalives_interval = 5`)
  return client
}

/** Changes whenever a row does. */
export async function checksumOf(client: Client, { from }: SourceTable): Promise<string> {
  const { rows } = await client.query<{ sum: string }>(
    `SELECT concat(count(*), ' ', sum(hashtextextended(ROW(t.*)::text, 0))) AS sum FROM ${from} AS t`,
  )
  return rows[0]?.sum ?? ''
}
