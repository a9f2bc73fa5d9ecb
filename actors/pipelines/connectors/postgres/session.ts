// Connects to PostgreSQL, maps its types, and reads query results with COPY.
import { createWriteStream } from 'node:fs'
import { pipeline } from 'node:stream/promises'
import { Client } from 'pg'
import { instantType, quoteName, quoteText, uniqueNames } from '../../data/columns.ts'
import { loadLibrary } from '../../data/libraries.ts'
import { rowBytesMax } from '../../data/spool.ts'
import type { ColumnPlan } from '../../data/column-profile.ts'
import type { Workspace } from '../../data/workspace.ts'

export interface PostgresOptions {
  readonly url: string
  readonly username?: string
  readonly password?: string
  readonly schema?: string
  readonly table: string
}

export type Session = Client & AsyncDisposable

/** Ending a session rolls back its transaction. */
export async function connect(
  options: PostgresOptions,
  signal: AbortSignal,
  isReplication = false,
): Promise<Session> {
  const url = new URL(options.url)
  if (options.username !== undefined) url.searchParams.set('user', options.username)
  if (options.password !== undefined) url.searchParams.set('password', options.password)
  if (isReplication) url.searchParams.set('replication', 'database')
  const client = new Client({ connectionString: url.href, connectionTimeoutMillis: 15_000, keepAlive: true })
  // A connection error also rejects the current or next query.
  client.on('error', () => undefined)
  const abort = (): void => void client.connection.stream.destroy()
  async function close(): Promise<void> {
    signal.removeEventListener('abort', abort)
    await client.end()
  }
  signal.throwIfAborted()
  signal.addEventListener('abort', abort)
  try {
    await client.connect()
    await client.query(`SET TimeZone = 'UTC'; SET DateStyle = 'ISO'; SET bytea_output = 'hex';
      SET extra_float_digits = 3; SET standard_conforming_strings = on; SET application_name = 'troupe'`)
  } catch (error) {
    await close()
    throw error
  }
  return Object.assign(client, { [Symbol.asyncDispose]: close })
}

export function tableName({ schema = 'public', table }: PostgresOptions): string {
  return `${quoteName(schema)}.${quoteName(table)}`
}

const numericOid = 1700
const typesByOid: Readonly<Record<number, string>> = {
  16: 'BOOLEAN',
  17: 'BLOB',
  20: 'BIGINT',
  21: 'SMALLINT',
  23: 'INTEGER',
  114: 'JSON',
  700: 'FLOAT',
  701: 'DOUBLE',
  1082: 'DATE',
  1083: 'TIME',
  1114: 'TIMESTAMP',
  1184: instantType,
  2950: 'UUID',
  3802: 'JSON',
}

/** Other types, such as arrays, keep their PostgreSQL text form. */
export function planOf(name: string, oid: number, modifier: number): ColumnPlan {
  if (oid !== numericOid) return { name, type: typesByOid[oid] ?? 'VARCHAR' }
  const precision = (modifier - 4) >> 16
  const scale = (modifier - 4) & 0xffff
  if (modifier >= 0 && precision <= 38 && scale <= precision)
    return { name, type: `DECIMAL(${precision},${scale})` }
  return { name, families: ['number'], fallback: 'DECIMAL(38,0)' }
}

export async function plansOf(client: Client, select: string): Promise<ColumnPlan[]> {
  // A parameter selects the extended protocol, which accepts only one statement.
  const { fields } = await client.query(`SELECT * FROM (${select}) AS source LIMIT $1`, [0])
  const names = uniqueNames(fields.map(({ name }) => name))
  return fields.map((field, index) =>
    planOf(names[index] ?? field.name, field.dataTypeID, field.dataTypeModifier),
  )
}

/** A relation with the text columns `c0`, `c1`, and so on. */
export async function copyOut(
  workspace: Workspace,
  client: Client,
  select: string,
  width: number,
): Promise<string> {
  const { default: copy } = await loadLibrary('pg-copy-streams', () => import('pg-copy-streams'))
  const file = workspace.file('csv')
  const stream = client.query(copy.to(`COPY (${select}) TO STDOUT (FORMAT csv, NULL '\\N', FORCE_QUOTE *)`))
  await pipeline(stream, createWriteStream(file), { signal: workspace.signal })
  const columns = Array.from({ length: width }, (_, index) => `c${index}: 'VARCHAR'`)
  return `read_csv(${quoteText(file)}, auto_detect = false, header = false, delim = ',', quote = '"', escape = '"',
    new_line = '\\n', nullstr = '\\N', allow_quoted_nulls = false, parallel = false, max_line_size = ${rowBytesMax},
    buffer_size = ${2 * rowBytesMax}, columns = {${columns.join(', ')}})`
}
