// A replica in PostgreSQL. Values pass in PostgreSQL's own forms, and each batch is one transaction.
import { pipeline } from 'node:stream/promises'
import { ensureEnum, enumType } from '../connectors/postgres/enums.ts'
import { connect } from '../connectors/postgres/session.ts'
import { nameList, quoteName, quoteText } from '../data/columns.ts'
import { loadLibrary } from '../data/libraries.ts'
import { hasKeyIn, ownPrefix } from './source-tables.ts'
import type { TextRow } from '../data/columns.ts'
import type { SourceColumn, SourceTable } from './source-tables.ts'
import type { ReplicaState, Target, TargetContext, TargetTransaction } from './target.ts'

const escapes: Readonly<Record<string, string>> = { '\\': '\\\\', '\t': '\\t', '\n': '\\n', '\r': '\\r' }
const copyLine = (row: TextRow): string =>
  `${row.map((text) => text?.replaceAll(/[\\\t\n\r]/g, (each) => escapes[each] ?? each) ?? '\\N').join('\t')}\n`

/** These are faster to copy in binary form, which is the same in every version and database. */
const binaryTypes =
  /^(boolean|bytea|smallint|integer|bigint|real|double precision|numeric|text|character|date|time|timestamp|uuid|jsonb?)(\(| |$)/

const bare = (type = ''): string => type.replaceAll('"', '')

export async function postgresTarget(url: string, context: TargetContext): Promise<Target> {
  const { default: streams } = await loadLibrary('pg-copy-streams', () => import('pg-copy-streams'))
  const { schema = context.sourceSchema, signal, warn } = context
  const client = await connect({ url }, signal)
  const nameOf = (table: string): string => `${quoteName(schema)}.${quoteName(table)}`
  const stateTable = nameOf(`${ownPrefix}replica`)
  const ensured = new Map<string, string>()
  const has = async (name: string): Promise<boolean> =>
    (await client.query('SELECT WHERE to_regclass($1) IS NOT NULL', [nameOf(name)])).rowCount === 1

  async function typeOf(table: SourceTable, column: SourceColumn): Promise<string> {
    if (column.enum !== null) return enumType(schema, column.enum)
    if ((await client.query('SELECT WHERE to_regtype($1) IS NOT NULL', [column.type])).rowCount === 1)
      return column.type
    warn(`${table.name}.${column.name} is text, because the target has no type ${column.type}`)
    return 'text'
  }

  /** Keeps the table, with its indexes, grants and views, unless its key or the order or types of its columns change. */
  async function emptyTable(table: SourceTable, types: readonly string[]): Promise<{ hasKey: boolean }> {
    const target = nameOf(table.name)
    const names = table.columns.map(({ name }) => name)
    const declared = names.map((name, index) => `${quoteName(name)} ${types[index]}`)
    const { rows } = await client.query<{ name: string; type: string; place: number | null }>(
      `SELECT attname AS name, format_type(atttypid, atttypmod) AS type,
         (SELECT array_position(conkey, attnum) FROM pg_constraint WHERE conrelid = attrelid AND contype = 'p') AS place
       FROM pg_attribute WHERE attrelid = to_regclass($1) AND attnum > 0 AND NOT attisdropped ORDER BY attnum`,
      [target],
    )
    const kept = rows.filter(({ name }) => names.includes(name))
    const canKeep =
      kept.length > 0 &&
      kept.every(({ name, type }, index) => name === names[index] && bare(type) === bare(types[index])) &&
      table.key.every((name) => kept.some((column) => column.name === name)) &&
      rows.every(({ name, place }) => (place ?? 0) === table.key.indexOf(name) + 1)
    if (!canKeep) {
      await client.query(`DROP TABLE IF EXISTS ${target}; CREATE TABLE ${target} (${declared.join(', ')})`)
      return { hasKey: false }
    }
    await client.query(`TRUNCATE ${target}`)
    for (const { name } of rows.filter((row) => !kept.includes(row)))
      await client.query(`ALTER TABLE ${target} DROP COLUMN ${quoteName(name)}`)
    for (const column of declared.slice(kept.length))
      await client.query(`ALTER TABLE ${target} ADD COLUMN ${column}`)
    return { hasKey: true }
  }

  const copyInto = ({ name, columns }: SourceTable, format = 'text') =>
    client.query(
      streams.from(
        `COPY ${nameOf(name)} ${columns.length === 0 ? '' : `(${nameList(columns)})`} FROM STDIN (FORMAT ${format})`,
      ),
    )

  let isOpen = false
  const transaction: TargetTransaction = {
    async copy(table, source) {
      const types = []
      for (const column of table.columns) types.push(await typeOf(table, column))
      const { hasKey } = await emptyTable(table, types)
      const format = types.every(
        (type, index) => type === table.columns[index]?.type && binaryTypes.test(type),
      )
        ? 'binary'
        : 'text'
      const input = copyInto(table, format)
      const select = `SELECT ${nameList(table.columns)} FROM ${table.from}`
      await pipeline(source.query(streams.to(`COPY (${select}) TO STDOUT (FORMAT ${format})`)), input)
      if (!hasKey && table.key.length > 0)
        await client.query(`ALTER TABLE ${nameOf(table.name)} ADD PRIMARY KEY (${nameList(table.key)})`)
      return { rows: input.rowCount, types }
    },
    async apply(table, types, { isTruncated, deletes, upserts }) {
      const target = nameOf(table.name)
      const places = table.key.map((name) => table.columns.findIndex((column) => column.name === name))
      const keys = [...deletes, ...upserts].map((row) => places.map((place) => row[place]))
      const isChanged = hasKeyIn(table, (column) => types[table.columns.indexOf(column)] ?? 'text')
      if (isTruncated) await client.query(`TRUNCATE ${target}`)
      else await client.query(`DELETE FROM ${target} WHERE ${isChanged}`, [JSON.stringify(keys)])
      if (upserts.length > 0) await pipeline([upserts.map(copyLine).join('')], copyInto(table))
      return true
    },
    drop: async (name) => void (await client.query(`DROP TABLE IF EXISTS ${nameOf(name)}`)),
    async commit(state) {
      if (state === undefined) await client.query(`DROP TABLE IF EXISTS ${stateTable}`)
      else {
        await client.query(`CREATE TABLE IF NOT EXISTS ${stateTable} (id int PRIMARY KEY, state text NOT NULL);
          INSERT INTO ${stateTable} VALUES (1, ${quoteText(JSON.stringify(state))}) ON CONFLICT (id) DO UPDATE SET state = excluded.state`)
      }
      await client.query('COMMIT')
      isOpen = false
    },
    // After a failed COPY, the connection may accept nothing more. Its end rolls back.
    [Symbol.asyncDispose]: async () => void (isOpen && client.connection.stream.destroy()),
  }

  const { host, pathname } = new URL(url)
  return {
    location: JSON.stringify([host, pathname, schema]),
    ignoresCase: false,
    needsColumns: false,
    async missing(names) {
      const found = []
      for (const name of names) if (!(await has(name))) found.push(name)
      return found
    },
    async state() {
      // The lock waits for the last commit of a process that was killed.
      await client.query(`SET search_path = pg_catalog; SET statement_timeout = 0; SET idle_in_transaction_session_timeout = 0;
        SET lock_timeout = '10s'; SELECT pg_advisory_lock(hashtextextended(${quoteText(stateTable)}, 0)); SET lock_timeout = 0`)
      if (!(await has(`${ownPrefix}replica`))) return undefined
      const { rows } = await client.query<{ state: string }>(`SELECT state FROM ${stateTable}`)
      return rows[0] && (JSON.parse(rows[0].state) as ReplicaState)
    },
    async begin(tables) {
      if ((await client.query('SELECT FROM pg_namespace WHERE nspname = $1', [schema])).rowCount === 0)
        await client.query(`CREATE SCHEMA ${quoteName(schema)}`)
      for (const declared of tables.flatMap(({ columns }) =>
        columns.flatMap((column) => column.enum ?? []),
      )) {
        if (ensured.get(declared.name) !== JSON.stringify(declared.labels))
          await ensureEnum(client, schema, declared, true)
        ensured.set(declared.name, JSON.stringify(declared.labels))
      }
      await client.query('BEGIN')
      isOpen = true
      return transaction
    },
    [Symbol.asyncDispose]: () => client[Symbol.asyncDispose](),
  }
}
