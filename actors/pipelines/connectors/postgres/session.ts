// Connects to PostgreSQL, maps its types, and reads query results with COPY.
import { createWriteStream } from 'node:fs'
import { pipeline } from 'node:stream/promises'
import { setTimeout } from 'node:timers/promises'
import { Client } from 'pg'
import { Fault } from 'troupe'
import { quoteName, quoteText } from '../../data/columns.ts'
import { loadLibrary, messageOf } from '../../data/libraries.ts'
import { rowBytesMax } from '../../data/spool.ts'
import { resolveTable } from '../table-name.ts'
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
  options: Omit<PostgresOptions, 'table'>,
  signal: AbortSignal,
  isReplication = false,
): Promise<Session> {
  const url = new URL(options.url)
  if (options.username !== undefined) url.searchParams.set('user', options.username)
  if (options.password !== undefined) url.searchParams.set('password', options.password)
  if (isReplication) url.searchParams.set('replication', 'database')
  const [first, fallback] = tlsAttempts(url)
  try {
    return await open(first, signal)
  } catch (error) {
    const isRefused =
      /does not support SSL/.test(messageOf(error)) || (error as { code?: string }).code === '28000'
    if (fallback === undefined || !isRefused) throw error
    return open(fallback, signal).catch((second: unknown) => {
      throw /does not support SSL/.test(messageOf(second)) ? error : second
    })
  }
}

/** The URLs to try, so that `sslmode` means what it does in psql. */
function tlsAttempts(url: URL): [URL, URL?] {
  const { searchParams: query } = url
  function using(mode: string): URL {
    const result = new URL(url)
    result.searchParams.set('uselibpqcompat', 'true')
    result.searchParams.set('sslmode', mode)
    if (query.get('sslrootcert') === 'system') result.searchParams.delete('sslrootcert')
    return result
  }
  if (query.get('sslrootcert') === 'system') return [using('verify-full')]
  const hasOwnSettings = ['ssl', 'sslrootcert', 'sslcert'].some((name) => query.has(name))
  const mode = query.get('sslmode') ?? (hasOwnSettings ? undefined : (process.env['PGSSLMODE'] ?? 'prefer'))
  if (mode === undefined || mode === 'no-verify') return [url]
  if (mode === 'prefer') return [using('require'), using('disable')]
  if (mode === 'allow') return [using('disable'), using('require')]
  if (['disable', 'require', 'verify-ca', 'verify-full'].includes(mode)) return [using(mode)]
  throw new Fault('option-invalid', `There is no sslmode "${mode}"`, {
    hint: 'Use disable, allow, prefer, require, verify-ca or verify-full.',
  })
}

async function open(url: URL, signal: AbortSignal): Promise<Session> {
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
    await client.query(`SET TimeZone = 'UTC'; SET DateStyle = 'ISO'; SET IntervalStyle = 'postgres'; SET bytea_output = 'hex';
      SET extra_float_digits = 3; SET standard_conforming_strings = on; SET application_name = 'troupe'`)
    if (url.searchParams.has('replication')) await liftTransactionTimeout(client)
  } catch (error) {
    await close()
    throw error
  }
  return Object.assign(client, { [Symbol.asyncDispose]: close })
}

/** A snapshot takes as long as its tables need. PostgreSQL has this setting from version 17 on. */
export async function liftTransactionTimeout(client: Client): Promise<void> {
  await client.query(
    `SELECT set_config('transaction_timeout', '0', false) WHERE current_setting('transaction_timeout', true) <> '0'`,
  )
}

/** A commit is replicated slightly before it becomes visible. */
export async function waitUntilVisible(client: Client, transactions: readonly number[]): Promise<void> {
  if (transactions.length === 0) return
  const running = `SELECT FROM pg_locks WHERE locktype = 'transactionid' AND transactionid::text = ANY ($1)`
  while ((await client.query(running, [transactions])).rowCount !== 0) await setTimeout(20)
}

/** Moves the schema of a name such as `sales.orders` to `schema`. */
export async function withSchema<O extends PostgresOptions>(client: Client, options: O): Promise<O> {
  if (options.schema !== undefined) return options
  const name = await resolveTable(options.table, async (each) => {
    const found = await client.query(
      'SELECT FROM pg_class JOIN pg_namespace n ON n.oid = relnamespace WHERE nspname = $1 AND relname = $2',
      [each.schema ?? 'public', each.table],
    )
    return found.rowCount !== 0
  })
  return { ...options, ...name }
}

export function tableName({ schema = 'public', table }: PostgresOptions): string {
  return `${quoteName(schema)}.${quoteName(table)}`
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

/** Ends the earlier sessions of this name, whose process may be frozen while they hold locks. */
export async function takeOver(client: Client, name: string): Promise<void> {
  await client.query(
    `SELECT pg_terminate_backend(pid) FROM pg_stat_activity
     WHERE application_name = $1 AND usename = session_user AND datname = current_database() AND pid <> pg_backend_pid()`,
    [name],
  )
  await client.query(`SET application_name = ${quoteText(name)}`)
}
