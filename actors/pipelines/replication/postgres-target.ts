// A replica in PostgreSQL. Values pass in PostgreSQL's own forms, and each batch is one transaction.
import { randomBytes } from 'node:crypto'
import { pipeline } from 'node:stream/promises'
import { ensureEnum, enumType } from '../connectors/postgres/enums.ts'
import { takeOver } from '../connectors/postgres/session.ts'
import { nameList, quoteName, quoteText } from '../data/columns.ts'
import { loadLibrary } from '../data/libraries.ts'
import { layoutOf } from './evolution.ts'
import { attempt } from './failures.ts'
import { scanTable } from './polling.ts'
import { ForeignKeys } from './postgres-keys.ts'
import { PostgresTable } from './postgres-table.ts'
import { ownPrefix } from './source-tables.ts'
import { openSession } from './source.ts'
import { hasRowSecurity, inheritSecurity } from './postgres-security.ts'
import type { Client } from 'pg'
import type { SourceTable } from './source-tables.ts'
import type { ReplicaState, Target, TargetContext, TargetTransaction } from './target.ts'

/** These are faster to copy in binary form, which is the same in every version and database. */
const binaryTypes =
  /^(boolean|bytea|smallint|integer|bigint|real|double precision|numeric|text|character|date|time|timestamp|uuid|jsonb?)(\(| |$)/

const stagingPrefix = `${ownPrefix}staging_`

export async function postgresTarget(url: string, context: TargetContext): Promise<Target> {
  const { default: streams } = await loadLibrary('pg-copy-streams', () => import('pg-copy-streams'))
  const { schema = context.sourceSchema, signal, warn } = context
  const client = await openSession({ url, signal })
  const nameOf = (table: string): string => `${quoteName(schema)}.${quoteName(table)}`
  const stateTable = nameOf(`${ownPrefix}replica`)
  const ensured = new Map<string, string>()
  const has = async (name: string, session: Client = client): Promise<boolean> =>
    (await session.query('SELECT WHERE to_regclass($1) IS NOT NULL', [nameOf(name)])).rowCount === 1

  async function typesOf(session: Client, table: SourceTable): Promise<string[]> {
    const { rows: unknown } = await session.query<{ type: string }>(
      'SELECT type FROM unnest($1::text[]) AS type WHERE to_regtype(type) IS NULL',
      [table.columns.map(({ type }) => type)],
    )
    return table.columns.map((column) => {
      if (column.enum !== null) return enumType(schema, column.enum)
      if (!unknown.some(({ type }) => type === column.type)) return column.type
      warn(`${table.name}.${column.name} is text, because the target has no type ${column.type}`)
      return 'text'
    })
  }

  async function ensureEnums(session: Client, tables: readonly SourceTable[]): Promise<void> {
    for (const declared of tables.flatMap(({ columns }) => columns.flatMap((column) => column.enum ?? []))) {
      if (ensured.get(declared.name) !== JSON.stringify(declared.labels))
        await ensureEnum(session, schema, declared, true)
      ensured.set(declared.name, JSON.stringify(declared.labels))
    }
  }

  /** Fills a table that this transaction has created or truncated. Frozen rows are visible to earlier snapshots too. */
  async function copyRows(
    source: Client,
    { columns, from }: SourceTable,
    session: Client,
    into: string,
    types: readonly string[],
  ): Promise<number> {
    const isBinary = types.every((type, index) => type === columns[index]?.type && binaryTypes.test(type))
    const format = `FORMAT ${isBinary ? 'binary' : 'text'}`
    const list = nameList(columns)
    const input = session.query(
      streams.from(`COPY ${into} ${list && `(${list})`} FROM STDIN (${format}, FREEZE)`),
    )
    await pipeline(
      source.query(streams.to(`COPY (SELECT ${list} FROM ${from}) TO STDOUT (${format})`)),
      input,
    )
    return input.rowCount
  }

  function writer(session: Client): Target['begin'] {
    let isOpen = false
    let rollbacks = 0
    const keys = new ForeignKeys(session, warn)
    async function refresh(tables: readonly SourceTable[]): Promise<void> {
      // A transaction cannot use the enum values that it has added.
      await ensureEnums(client, tables)
      keys.tables = tables.map(({ name }) => nameOf(name))
    }
    const transaction: TargetTransaction = {
      refresh,
      async install(table, { place, types }, before) {
        const name = nameOf(table.name)
        if (!(await has(table.name, session))) {
          await session.query(
            `ALTER TABLE ${place} DISABLE ROW LEVEL SECURITY; ALTER TABLE ${place} RENAME TO ${quoteName(table.name)}`,
          )
          if (!(await has(`${table.name}_pkey`, session)))
            await session.query(
              `ALTER INDEX IF EXISTS ${place}_pkey RENAME TO ${quoteName(`${table.name}_pkey`)}`,
            )
          return
        }
        const target = new PostgresTable(session, keys, name, table, types)
        const { retyped, foreign } = await target.alterColumns(before, layoutOf(table))
        if (retyped.length === 0) {
          await session.query(`ANALYZE ${place}`)
          return keys.without(name, 'delete', () => target.withKey((key) => target.merge(place, key)))
        }
        if (foreign.length > 0)
          throw new Error(
            `A new type for ${nameList(retyped)} would lose the values of ${nameList(foreign)}; change the type in the target`,
          )
        // A table that ALTER rewrites appears empty to earlier snapshots, so it is filled with frozen rows instead.
        await using reader = await openSession({ url, signal })
        await target.retype(
          retyped,
          async () => void (await copyRows(reader, { ...table, from: place }, session, name, types)),
        )
      },
      async alter(table, before, after) {
        const types = await typesOf(session, table)
        const target = new PostgresTable(session, keys, nameOf(table.name), table, types)
        await target.retype((await target.alterColumns(before.layout, after)).retyped)
        return types
      },
      apply(table, types, changes) {
        const target = new PostgresTable(session, keys, nameOf(table.name), table, types)
        return keys.without(
          nameOf(table.name),
          changes.isTruncated || changes.deletes.length > 0 ? 'delete' : 'upsert',
          () => target.apply(changes),
        )
      },
      rename: async (name, next) =>
        void (await session.query(`ALTER TABLE IF EXISTS ${nameOf(name)} RENAME TO ${quoteName(next)}`)),
      inheritSecurity: (name, from, takes) => inheritSecurity(session, nameOf(name), nameOf(from), takes),
      async drop(name, isExcluded = false) {
        if (!isExcluded && (await hasRowSecurity(session, nameOf(name))))
          throw new Error(
            'The source no longer has it, and dropping it would lose its row security; drop it in the target if it will not return',
          )
        await session.query(`DROP TABLE IF EXISTS ${nameOf(name)}`)
      },
      async commit(state) {
        await keys.restore()
        if (state === undefined) await session.query(`DROP TABLE IF EXISTS ${stateTable}`)
        else {
          await session.query(`CREATE TABLE IF NOT EXISTS ${stateTable} (id int PRIMARY KEY, state text NOT NULL);
          INSERT INTO ${stateTable} VALUES (1, ${quoteText(JSON.stringify(state))}) ON CONFLICT (id) DO UPDATE SET state = excluded.state`)
        }
        await session.query('COMMIT')
        isOpen = false
      },
      // A lost connection has rolled back too.
      [Symbol.asyncDispose]: async () =>
        void (isOpen && (await session.query('ROLLBACK').catch(() => undefined))),
    }
    return async (tables) => {
      if ((await client.query('SELECT FROM pg_namespace WHERE nspname = $1', [schema])).rowCount === 0)
        await client.query(`CREATE SCHEMA ${quoteName(schema)}`)
      await refresh(tables)
      keys.begin()
      // Readers queue behind a waiting ALTER or deadlock with it, so the replica gives way and tries again for longer.
      rollbacks = isOpen ? Math.min(rollbacks + 1, 6) : 0
      // A deferred constraint would fail the commit, which names no table.
      await session.query(
        `BEGIN; SET CONSTRAINTS ALL IMMEDIATE; SET LOCAL lock_timeout = ${100 * 2 ** rollbacks}`,
      )
      isOpen = true
      return transaction
    }
  }

  const sessions = new AsyncDisposableStack()
  const first = writer(sessions.use(client))
  let second: Target['begin'] | undefined
  const lockOf = (index: number): string => `hashtextextended(${quoteText(stateTable)}, ${index})`
  async function secondWriter(): Promise<Target['begin']> {
    const session = sessions.use(await openSession({ url, signal }))
    if (context.owner !== undefined)
      await session.query(`SET application_name = ${quoteText(`${context.owner} target`)}`)
    await session.query(`SELECT pg_advisory_lock(${lockOf(1)})`)
    return writer(session)
  }

  const { host, pathname } = new URL(url)
  return {
    location: JSON.stringify([host, pathname, schema]),
    ignoresCase: false,
    needsColumns: false,
    isAtomic: true,
    isConcurrent: true,
    async stage(table, source) {
      await using session = await openSession({ url, signal })
      await ensureEnums(session, [table])
      const types = await typesOf(session, table)
      const place = `${quoteName(schema)}.${stagingPrefix}${randomBytes(8).toString('hex')}`
      const declared = table.columns.map(({ name }, index) => `${quoteName(name)} ${types[index]}`)
      await session.query(`BEGIN; CREATE TABLE ${place} (${declared.join(', ')})`)
      const rows = await copyRows(source, table, session, place, types)
      if (table.key.length > 0)
        await session.query(`ALTER TABLE ${place} ADD PRIMARY KEY (${nameList(table.key)})`)
      // Default privileges must not reveal rows that the policies of the real table hide.
      await session.query(`ALTER TABLE ${place} ENABLE ROW LEVEL SECURITY; COMMIT`)
      return {
        place,
        rows,
        types,
        discard: async () => void (await client.query(`DROP TABLE IF EXISTS ${place}`)),
      }
    },
    async freeze() {
      const session = await openSession({ url, signal })
      await session.query('BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SELECT')
      return {
        async equals(table, _, source) {
          let stored: string | undefined
          await attempt(
            session,
            /^(42P01|42703)$/,
            async () =>
              (stored = (await scanTable(session, { ...table, from: nameOf(table.name) })).checksum),
          )
          return stored === (await scanTable(source, table)).checksum
        },
        [Symbol.asyncDispose]: () => session[Symbol.asyncDispose](),
      }
    },
    async missing(names) {
      const found = []
      for (const name of names) if (!(await has(name))) found.push(name)
      return found
    },
    async state() {
      if (context.owner !== undefined) await takeOver(client, `${context.owner} target`)
      // The locks wait for the last commit of a process that was killed, in either of its sessions.
      await client.query(
        `SET lock_timeout = '10s'; SELECT pg_advisory_lock(${lockOf(0)}), pg_advisory_xact_lock(${lockOf(1)}); SET lock_timeout = 0`,
      )
      if (!(await has(`${ownPrefix}replica`))) return undefined
      const left = await client.query<{ name: string }>(
        'SELECT tablename AS name FROM pg_tables WHERE schemaname = $1 AND starts_with(tablename, $2)',
        [schema, stagingPrefix],
      )
      for (const { name } of left.rows) await client.query(`DROP TABLE IF EXISTS ${nameOf(name)}`)
      const { rows } = await client.query<{ state: string }>(`SELECT state FROM ${stateTable}`)
      return rows[0] && (JSON.parse(rows[0].state) as ReplicaState)
    },
    async begin(tables, isSecond) {
      return (isSecond === true ? (second ??= await secondWriter()) : first)(tables)
    },
    [Symbol.asyncDispose]: () => sessions.disposeAsync(),
  }
}
