// Connects to ClickHouse over HTTP, and quotes its names and values.
import { setTimeout } from 'node:timers/promises'
import { loadLibrary } from '../../data/libraries.ts'
import { resolveTable } from '../table-name.ts'
import type { ClickHouseClient } from '@clickhouse/client'
import type { Column, TextRow } from '../../data/columns.ts'
import type { SinkOptions } from '../load-plan.ts'
import type { TableName } from '../table-name.ts'

export interface ClickHouseOptions extends SinkOptions {
  readonly url: string
  readonly database?: string
  readonly username?: string
  readonly password?: string
  readonly query?: string
}

const escapes: Readonly<Record<string, string>> = { '\\': '\\\\', '\t': '\\t', '\n': '\\n', '\r': '\\r' }
const unescapes: Readonly<Record<string, string>> = { t: '\t', n: '\n', r: '\r', b: '\b', f: '\f', 0: '\0' }
export const identifier = (name: string): string => `\`${name.replaceAll(/[\\`]/g, '\\$&')}\``
export const literal = (text: string): string => `'${text.replaceAll(/['\\]/g, '\\$&')}'`
export const encode = (text: string | null): string =>
  text?.replaceAll(/[\\\t\n\r]/g, (each) => escapes[each] ?? each) ?? '\\N'
const decode = (text: string): string | null =>
  text === '\\N' ? null : text.replaceAll(/\\(.)/g, (_, each: string) => unescapes[each] ?? each)

const quoted = ({ schema, table }: TableName): string =>
  (schema === undefined ? [table] : [schema, table]).map(identifier).join('.')

export class Session implements AsyncDisposable {
  readonly client: ClickHouseClient
  readonly #signal: AbortSignal

  constructor(client: ClickHouseClient, signal: AbortSignal) {
    this.client = client
    this.#signal = signal
  }

  static async open(
    options: Omit<ClickHouseOptions, keyof SinkOptions>,
    signal: AbortSignal,
  ): Promise<Session> {
    const library = await loadLibrary('@clickhouse/client', () => import('@clickhouse/client'))
    const { url, database = 'default', username = 'default', password = '' } = options
    const log = { level: library.ClickHouseLogLevel.OFF }
    return new Session(
      library.createClient({ url, database, username, password, log, request_timeout: 3_600_000 }),
      signal,
    )
  }

  async *select(query: string): AsyncGenerator<TextRow> {
    const result = await this.client.query({ query, format: 'TabSeparated', abort_signal: this.#signal })
    for await (const rows of result.stream()) {
      for (const { text } of rows) {
        // Older servers append an error to a response that has already begun.
        if (/^Code: \d+[.,] .*DB::Exception/.test(text)) throw new Error(text)
        yield text.split('\t').map(decode)
      }
    }
  }

  async value(query: string): Promise<string> {
    return (await Array.fromAsync(this.select(query)))[0]?.[0] ?? ''
  }

  /** With ClickHouse types. */
  async describe(source: string): Promise<Column[]> {
    const rows = await Array.fromAsync(this.select(`DESCRIBE TABLE ${source}`))
    return rows.map(([name, type]) => ({ name: name ?? '', type: type ?? '' }))
  }

  async isModern(): Promise<boolean> {
    return parseInt(await this.value('SELECT version()'), 10) >= 23
  }

  async exists(name: string): Promise<boolean> {
    return (await this.value(`EXISTS TABLE ${name}`)) === '1'
  }

  /** The quoted form of a table's name, which may include its database. */
  async resolve(text: string): Promise<string> {
    return quoted(await resolveTable(text, (name) => this.exists(quoted(name))))
  }

  async run(query: string): Promise<void> {
    await this.client.command({ query, abort_signal: this.#signal })
  }

  /** Waits until the mutation has removed the rows. */
  async delete(table: string, condition: string): Promise<void> {
    const hasRows = async (): Promise<boolean> =>
      (await this.value(`SELECT 1 FROM ${table} WHERE ${condition} LIMIT 1`)) === '1'
    if (await hasRows()) await this.run(`ALTER TABLE ${table} DELETE WHERE ${condition}`)
    while (await hasRows()) await setTimeout(100, undefined, { signal: this.#signal })
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.client.close()
  }
}
