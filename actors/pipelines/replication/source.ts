// The replicated database: its slot, publication and snapshots.
import { randomBytes } from 'node:crypto'
import { Fault } from 'troupe'
import { lsnNumber, SlotReader } from '../connectors/postgres/pgoutput.ts'
import { createPublication, repairPublication } from '../connectors/postgres/publication.ts'
import { connect, liftTransactionTimeout } from '../connectors/postgres/session.ts'
import { dropSlot, idleSlot } from '../connectors/postgres/slot.ts'
import { quoteName, quoteText } from '../data/columns.ts'
import { causeOf, codeOf, isRace } from './failures.ts'
import { cannotCapture, sourceTables } from './source-tables.ts'
import { checkExclusion, Exclusions } from './exclusions.ts'
import type { Client } from 'pg'
import type { Session } from '../connectors/postgres/session.ts'
import type { SourceTable } from './source-tables.ts'
import type { CopiedTable } from './target.ts'

export interface SourceOptions {
  readonly url: string
  readonly schema: string
  readonly signal: AbortSignal
  /** The target cannot have a table without columns. */
  readonly needsColumns: boolean
  readonly warn: (message: string) => void
}

/** A session in a read-only transaction, which sees exactly the transactions that committed before `lsn`. */
export interface Snapshot extends AsyncDisposable {
  readonly client: Client
  readonly lsn: string
  /** Those of the requested tables that it can read. */
  readonly tables: readonly SourceTable[]
}

/** A reader of a temporary slot, with a session for the values that its changes lack. */
export interface SecondReader extends AsyncDisposable {
  readonly reader: SlotReader
  readonly client: Client
}

export class Source implements AsyncDisposable {
  readonly client: Session
  readonly #options: SourceOptions
  /** The name of the slot and of the publication, from `claim` on. */
  #name = ''
  /** An administrator's publication, which is neither changed nor dropped. */
  publication: string | undefined
  exclusions: Exclusions = new Exclusions()
  #stream: { session: Session; reader: SlotReader } | undefined
  readonly #warnings = new Set<string>()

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
    await repairPublication(this.client, name)
    // A frozen process keeps its temporary slot.
    await idleSlot(this.client, `${name}_sync`)
  }

  /** Whether the slot has every transaction from `lsn` on. */
  async hasChangesFrom(lsn: string): Promise<boolean> {
    const confirmed = await idleSlot(this.client, this.#name)
    return (await this.#hasPublication()) && confirmed !== undefined && lsnNumber(confirmed) <= lsnNumber(lsn)
  }

  async #hasPublication(): Promise<boolean> {
    const name = this.publication ?? this.#name
    return (await this.client.query('SELECT FROM pg_publication WHERE pubname = $1', [name])).rowCount === 1
  }

  /** Returns the position from which the new slot has changes. */
  async createSlot(): Promise<string> {
    if (this.publication !== undefined && !(await this.#hasPublication()))
      throw new Fault('option-invalid', `The source has no publication "${this.publication}"`, {
        hint: 'See pg_publication.',
      })
    await this.release()
    if (this.publication === undefined) await createPublication(this.client, this.#name)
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

  /** The open reader, or a new one that starts at `lsn`. */
  async reader(lsn: string): Promise<SlotReader> {
    if (this.#stream === undefined) {
      await idleSlot(this.client, this.#name)
      const session = await connect(this.#options, this.#options.signal, true)
      await session.query('SET search_path = pg_catalog')
      this.#stream = {
        session,
        reader: new SlotReader(session, this.#name, this.publication ?? this.#name, lsn),
      }
    }
    return this.#stream.reader
  }

  /** Reads a copy of the slot, which must not have been confirmed beyond `lsn`. */
  async secondReader(lsn: string): Promise<SecondReader> {
    await using stack = new AsyncDisposableStack()
    const slot = `${this.#name}_sync`
    const client = stack.use(await openSession(this.#options))
    await idleSlot(client, slot)
    const session = stack.use(await connect(this.#options, this.#options.signal, true))
    await session.query(`SET search_path = pg_catalog;
      SELECT pg_copy_logical_replication_slot(${quoteText(this.#name)}, ${quoteText(slot)}, true)`)
    const reader = stack.use(new SlotReader(session, slot, this.publication ?? this.#name, lsn))
    const owned = stack.move()
    return { reader, client, [Symbol.asyncDispose]: () => owned.disposeAsync() }
  }

  async closeReader(): Promise<void> {
    const stream = this.#stream
    this.#stream = undefined
    stream?.reader[Symbol.dispose]()
    await stream?.session[Symbol.asyncDispose]()
  }

  #describe(client: Client): Promise<SourceTable[]> {
    const { publication } = this
    return sourceTables(client, {
      ...this.#options,
      publication: publication ?? this.#name,
      excludesColumn: (table, column) => this.exclusions.matchColumn(table, column),
      isGiven: publication !== undefined,
    })
  }

  /** Throws for a new exclusion that cannot hide what it names, before the target can remember it. */
  async checkExclusions(names: readonly string[]): Promise<void> {
    const tables = await this.#describe(this.client)
    const copied = tables.filter((table) => !this.exclusions.matchTable(table))
    for (const name of names) checkExclusion(name, tables, copied, this.#options.schema)
  }

  async unknownTable(names: readonly string[]): Promise<string | undefined> {
    const all = await this.#describe(this.client)
    return names.find(
      (name) =>
        !all.some(
          (table) =>
            table.name === name || table.hidden.some((column) => `${table.name}.${column.name}` === name),
        ),
    )
  }

  async #tables(
    known: readonly CopiedTable[],
    isNew: (table: SourceTable) => boolean,
  ): Promise<SourceTable[]> {
    const { needsColumns } = this.#options
    const tables = []
    const { exclusions } = this
    const all = await this.#describe(this.client)
    const isFirstStart = known.length === 0
    const layouts = new Map(known.map(({ layout }) => [layout?.id, layout]))
    const problemOfNew = (table: SourceTable): string | undefined =>
      (isFirstStart ? undefined : exclusions.problemOfNewTable(table)) ??
      exclusions.problemOfRenamedTable(table, all, isFirstStart)
    for (const table of all.filter((each) => !exclusions.matchTable(each))) {
      const { name, from, columns, problem } = table
      const revealed =
        exclusions.problemOfPartitions(table) ??
        (isNew(table) ? problemOfNew(table) : exclusions.problemOfNewColumn(table, layouts.get(table.id)))
      if (revealed !== undefined)
        tables.push({
          ...table,
          problem: cannotCapture(
            name,
            `${revealed}; hide the data in this table too with --exclude, or allow it with --include`,
          ),
        })
      else if (!needsColumns || columns.length > 0 || problem !== undefined) tables.push(table)
      else if ((await this.client.query(`SELECT FROM ${from} LIMIT 1`)).rowCount !== 0)
        tables.push({
          ...table,
          problem: cannotCapture(name, 'it has rows but no columns, which the target cannot store'),
        })
      // A migration may create a table and then add its columns.
      else
        this.#warnOnce(`The table "${name}" has neither columns nor rows, and is copied once it has a column`)
    }
    for (const { blockedWrites } of all) if (blockedWrites !== undefined) this.#warnOnce(blockedWrites)
    return tables
  }

  #warnOnce(message: string): void {
    if (!this.#warnings.has(message)) this.#options.warn(message)
    this.#warnings.add(message)
  }

  /**
   * The current tables, after the publication has been made to hold exactly the streamed ones. An administrator's
   * publication selects the tables instead, and a `known` table that has left it has a problem.
   * @param isNew whether the replica has never had the table, also not as a partition
   */
  async publishedTables(
    known: readonly CopiedTable[],
    isNew: (table: SourceTable) => boolean,
  ): Promise<SourceTable[]> {
    const tables = await this.#tables(known, isNew)
    if (this.publication !== undefined)
      return tables.filter(({ name, isPublished }) => isPublished || known.some((each) => each.name === name))
    const { rows: surplus } = await this.client.query<{ name: string }>(
      `SELECT prrelid::regclass::text AS name FROM pg_publication_rel JOIN pg_publication p ON p.oid = prpubid
       WHERE pubname = $1 AND prrelid <> ALL ($2)`,
      [this.#name, tables.filter(({ isStreamed }) => isStreamed).map(({ id }) => id)],
    )
    // One table at a time, so that its lock cannot deadlock with the application.
    const alter = `ALTER PUBLICATION ${quoteName(this.#name)}`
    for (const { name } of surplus) await this.client.query(`${alter} DROP TABLE ONLY ${name}`)
    let isChanged = surplus.length > 0
    for (const [index, table] of tables.entries()) {
      if (!table.isStreamed || table.isPublished || table.problem !== undefined) continue
      try {
        await this.client.query(`${alter} ADD TABLE ${table.from}`)
        isChanged = true
      } catch (error) {
        if (codeOf(error) !== '42501') throw error
        tables[index] = {
          ...table,
          problem: cannotCapture(table.name, `${causeOf(error)}, or use --publication`),
        }
      }
    }
    return isChanged ? this.publishedTables(known, isNew) : tables
  }

  async walPosition(): Promise<string> {
    return (
      (await this.client.query<{ lsn: string }>('SELECT pg_current_wal_insert_lsn() AS lsn')).rows[0]?.lsn ??
      ''
    )
  }

  /** Only the creation of a slot gives a snapshot a position. It waits for the transactions that are writing. */
  async snapshot(wanted: readonly SourceTable[], lockTimeoutMs = 0): Promise<Snapshot> {
    await using stack = new AsyncDisposableStack()
    const client = stack.use(await openSession(this.#options))
    await client.query(`SET lock_timeout = ${lockTimeoutMs}`)
    await client.query('BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY')
    await using other = await openSession(this.#options)
    let lsn
    if (wanted.some(({ isStreamed }) => isStreamed)) {
      await using exporter = await connect(this.#options, this.#options.signal, true)
      await exporter.query(`SET lock_timeout = ${lockTimeoutMs}`)
      const { rows } = await exporter.query<{ consistent_point: string; snapshot_name: string }>(
        `CREATE_REPLICATION_SLOT ${this.#name}_${randomBytes(4).toString('hex')} TEMPORARY LOGICAL pgoutput EXPORT_SNAPSHOT`,
      )
      await client.query(`SET TRANSACTION SNAPSHOT ${quoteText(rows[0]?.snapshot_name ?? '')}`)
      lsn = rows[0]?.consistent_point
    }
    // A table that is rewritten after a snapshot appears empty in it, so the tables are locked and compared.
    for (const { from } of wanted) await client.query(`LOCK ${from} IN ACCESS SHARE MODE`)
    const now = new Set((await this.#describe(other)).map(({ name, shape }) => JSON.stringify([name, shape])))
    const tables = (await this.#describe(client))
      .filter(
        ({ name, origin, shape }) =>
          wanted.some((each) => each.name === name && each.origin === origin) &&
          now.has(JSON.stringify([name, shape])),
      )
      .filter((table) => this.exclusions.problemOfPartitions(table) === undefined)
    lsn ??= await mark(other)
    const owned = stack.move()
    return { client, lsn, tables, [Symbol.asyncDispose]: () => owned.disposeAsync() }
  }

  /** Undefined if it would have to wait for a long transaction, or a table is being changed. */
  async promptSnapshot(wanted: readonly SourceTable[]): Promise<Snapshot | undefined> {
    const snapshot = await this.snapshot(wanted, 2000).catch((error: unknown) => {
      if (!isRace(error) && !/^(55P03|53400)$/.test(codeOf(error))) throw error
    })
    if (snapshot?.tables.length === wanted.length) return snapshot
    await snapshot?.[Symbol.asyncDispose]()
    return undefined
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.closeReader()
    await this.client[Symbol.asyncDispose]()
  }
}

/** A position after every transaction so far. A slot has a transaction that commits after it. */
export async function mark(client: Client): Promise<string> {
  const { rows } = await client.query<{ lsn: string }>(
    `SELECT pg_logical_emit_message(true, 'troupe', '') AS lsn`,
  )
  return rows[0]?.lsn ?? ''
}

export async function openSession(options: Pick<SourceOptions, 'url' | 'signal'>): Promise<Session> {
  const client = await connect(options, options.signal)
  // Replication ignores row security, so a statement that a policy would filter must fail.
  await client.query(`SET row_security = off; SET search_path = pg_catalog; SET statement_timeout = 0; SET jit = off;
    SET idle_in_transaction_session_timeout = 0; SET tcp_keepalives_idle = 10; SET tcp_keepalives_interval = 5`)
  await liftTransactionTimeout(client)
  return client
}
