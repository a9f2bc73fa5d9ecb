// The private DuckDB instance, temporary folder and rejected rows of one task.
import { mkdtempSync } from 'node:fs'
import { readdir, rm } from 'node:fs/promises'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { Fault } from 'troupe'
import { quoteName, quoteText, scan, toText, uniqueNames } from './columns.ts'
import { rowDecoder } from './json.ts'
import { loadLibrary, messageOf } from './libraries.ts'
import { resultOf } from './pending-result.ts'
import { Spool } from './spool.ts'
import type { DuckDBConnection, DuckDBInstance } from '@duckdb/node-api'
import type { Column, Row, Table, TextRow } from './columns.ts'

/** MiB of memory for the SQL of one pipeline task. Larger joins and sorts spill to disk. */
export const taskMemoryMiBDefault = 512

/** Warnings of one pipeline task that the result of its run lists. */
const taskWarningsMax = 10

/** A run shows that it waits for a response after this time. */
const lateResponseMs = 3_000

export interface WorkspaceOptions {
  readonly signal?: AbortSignal | undefined
  readonly memoryMiB?: number | undefined
  readonly log?: ((message: string) => void) | undefined
  /** Gets the reason when a wait begins, and undefined when it ends. */
  readonly onWait?: ((reason: string | undefined) => void) | undefined
  /** Like `onWait`, for a response that is late. */
  readonly onLate?: ((reason: string | undefined) => void) | undefined
  /** Where to create the temporary folder. Default: the system's. */
  readonly parent?: string | undefined
}

export class Workspace implements AsyncDisposable {
  readonly signal: AbortSignal
  readonly log: (message: string) => void
  /** What the user must know about a result: assumptions, and rows that were left out. */
  readonly warnings: string[] = []
  /** The warnings that suggest a wrong result. */
  readonly alerts: string[] = []
  /** The alerts that say that rows are missing. */
  readonly losses: string[] = []
  /** For each column that odd values have turned into text, a sentence with one of them and its place. */
  readonly oddValues: Map<string, string> = new Map()
  /** The first rejected row. A reader of several files adds its file and line. */
  firstRejected: { readonly row: string; place?: string } | undefined
  /** Set by a sink that has not found its table. */
  isTargetNew = false
  readonly #options: WorkspaceOptions
  #folder: string | undefined
  #files = 0
  #database: Promise<{ instance: DuckDBInstance; connection: DuckDBConnection }> | undefined
  #interruptTimer: NodeJS.Timeout | undefined
  #rejected: Spool | undefined

  constructor(options: WorkspaceOptions = {}) {
    this.#options = options
    this.signal = options.signal ?? new AbortController().signal
    this.log = options.log ?? (() => undefined)
  }

  /** Logs the message, and adds it to the warnings of the run. */
  warn(message: string): void {
    this.log(message)
    if (this.warnings.length < taskWarningsMax && !this.warnings.includes(message))
      this.warnings.push(message.slice(0, 500))
  }

  /** Warns, and alerts the pipeline's recipients. The message must quote no data. */
  alert(message: string): void {
    this.warn(message)
    if (this.alerts.length < taskWarningsMax) this.alerts.push(message.slice(0, 500))
  }

  /** An alert that stands before the other alerts and warnings, so that they cannot displace it. */
  alertOfLoss(message: string): void {
    const text = message.slice(0, 500)
    if (this.losses.includes(text) || this.losses.length === taskWarningsMax) return
    this.log(message)
    for (const list of [this.warnings, this.alerts]) {
      list.splice(this.losses.length, 0, text)
      list.splice(taskWarningsMax)
    }
    this.losses.push(text)
  }

  /** A wait that the run shows, and that does not count towards the task's timeout. */
  async waitFor(subject: string, delayMs: number): Promise<void> {
    const reason = `${subject} until ${new Date(Date.now() + delayMs).toISOString().replace(/\.\d+/, '')}`
    this.log(`Waiting for ${reason}`)
    this.#options.onWait?.(reason)
    try {
      await setTimeout(delayMs, undefined, { signal: this.signal })
    } finally {
      this.#options.onWait?.(undefined)
    }
  }

  /** Shows in the run that a response is late. Unlike `waitFor`, the time counts towards the task's timeout. */
  async responseOf<T>(host: string, response: Promise<T>): Promise<T> {
    const timer = globalThis.setTimeout(
      () => this.#options.onLate?.(`a response from ${host}`),
      lateResponseMs,
    )
    try {
      return await response
    } finally {
      clearTimeout(timer)
      this.#options.onLate?.(undefined)
    }
  }

  /** The zone in which SQL takes the date of an instant, and prints it. Call it before `confine`. */
  async useTimeZone(timeZone: string | undefined): Promise<void> {
    if (timeZone !== undefined) await this.query(`SET TimeZone = ${quoteText(timeZone)}`)
  }

  get folder(): string {
    return (this.#folder ??= mkdtempSync(join(this.#options.parent ?? tmpdir(), 'troupe-task-')))
  }

  /** A new path in the temporary folder. */
  file(extension: string): string {
    return join(this.folder, `${this.#files++}.${extension}`)
  }

  /** Deletes every table and file that it has made so far. */
  async removeFiles(): Promise<void> {
    for (const name of await readdir(this.folder)) if (/^\d+\./.test(name)) await rm(join(this.folder, name))
  }

  spool(): Spool {
    return new Spool(this.file('jsonl'))
  }

  /** Runs SQL with a small result. Throws `sql-failed`. */
  async query(sql: string): Promise<TextRow[]> {
    const connection = await this.#connect()
    try {
      const result = await resultOf(await connection.start(sql))
      return (await result.getRows()).map((row) =>
        row.map((value) => (value === null ? null : String(value))),
      )
    } catch (error) {
      throw this.#fault(error)
    }
  }

  /** The first value of a result. */
  async value(sql: string): Promise<string | null> {
    return (await this.query(sql))[0]?.[0] ?? null
  }

  /** Streams a query of text columns in chunks. The workspace can run no other SQL until the loop ends. */
  async *stream(sql: string): AsyncGenerator<TextRow[]> {
    const connection = await this.#connect()
    let result
    try {
      result = await resultOf(await connection.startStream(sql))
      for await (const rows of result.yieldRows()) {
        this.signal.throwIfAborted()
        yield rows as TextRow[]
      }
      this.signal.throwIfAborted()
    } catch (error) {
      throw this.#fault(error)
    } finally {
      result?.closeSync()
    }
  }

  textRows(table: Table, limit: number = table.rows): AsyncGenerator<TextRow[]> {
    const clause = limit < table.rows ? `LIMIT ${limit}` : ''
    // The library drops a byte order mark at the start of each value, so it gets a second one.
    const list = table.columns.map((column) => {
      const text = toText(column)
      return column.type === 'VARCHAR'
        ? `if(starts_with(${text}, chr(65279)), chr(65279) || ${text}, ${text})`
        : text
    })
    return this.stream(`SELECT ${list.join(', ')} FROM ${scan(table)} ${clause}`)
  }

  /** The first rows as objects. A number that JavaScript would round is a string. */
  async rows(table: Table, limit?: number): Promise<Row[]> {
    const chunks = await Array.fromAsync(this.textRows(table, limit))
    return chunks.flat().map(rowDecoder(table.columns))
  }

  async describe(select: string): Promise<Column[]> {
    const rows = await this.query(`DESCRIBE ${select}`)
    const names = uniqueNames(rows.map(([name]) => name ?? null))
    return names.map((name, index) => ({ name, type: rows[index]?.[1] ?? 'VARCHAR' }))
  }

  /** Stores the result of a query. */
  async table(select: string): Promise<Table> {
    const columns = (await this.describe(select)).map(({ name, type }) => ({ name, type: parquetType(type) }))
    const list = columns.map(
      ({ name, type }, index) => `CAST(#${index + 1} AS ${type}) AS ${quoteName(name)}`,
    )
    const file = this.file('parquet')
    // By default DuckDB collects 24,576 values in each row group before it gives up on a column's dictionary.
    const rows = await this.value(
      `COPY (SELECT ${list.join(', ')} FROM (${select})) TO ${quoteText(file)} (DICTIONARY_SIZE_LIMIT 4096)`,
    )
    return { file, columns, rows: Number(rows) }
  }

  /** Permanently limits SQL to these tables and the temporary folder. Call it before running a user's SQL. */
  async confine(tables: readonly Table[]): Promise<void> {
    await this.query(`
      SET allowed_paths = [${tables.map(({ file }) => quoteText(file)).join(', ')}];
      SET allowed_directories = [${quoteText(this.folder)}];
      SET enable_external_access = false;
      SET lock_configuration = true`)
  }

  /** Keeps a row that the task could not process, as JSON or as it was read. */
  reject(reason: string, row: string): void {
    this.firstRejected ??= { row }
    this.#rejected ??= this.spool()
    this.#rejected.add([reason.toWellFormed(), row.toWellFormed()])
  }

  /** Rejects each result of a query that selects a reason and a row. */
  async rejectAll(select: string): Promise<void> {
    for await (const chunk of this.stream(select)) {
      for (const [reason, row] of chunk) this.reject(reason ?? '', row ?? '')
    }
  }

  async rejectedRows(): Promise<Table | undefined> {
    if (this.#rejected === undefined) return undefined
    return this.table(`SELECT c0 AS reason, c1 AS "row" FROM ${this.#rejected.relation(2)}`)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const database = await this.#database?.catch(() => undefined)
    clearInterval(this.#interruptTimer)
    database?.connection.closeSync()
    database?.instance.closeSync()
    if (this.#folder !== undefined) await rm(this.#folder, { recursive: true, force: true })
  }

  async #connect(): Promise<DuckDBConnection> {
    this.signal.throwIfAborted()
    this.#database ??= this.#open()
    return (await this.#database).connection
  }

  async #open(): Promise<{ instance: DuckDBInstance; connection: DuckDBConnection }> {
    const duckdb = await loadLibrary('@duckdb/node-api', () => import('@duckdb/node-api'))
    const memoryMiB = this.#options.memoryMiB ?? taskMemoryMiBDefault
    const instance = await duckdb.DuckDBInstance.create(':memory:', {
      autoinstall_known_extensions: 'false',
      autoload_known_extensions: 'false',
      memory_limit: `${memoryMiB}MiB`,
      threads: String(Math.min(availableParallelism(), Math.ceil(memoryMiB / 128))),
      external_threads: '0',
      temp_directory: join(this.folder, 'spill'),
    })
    const connection = await instance.connect()
    await connection.run(`SET TimeZone = 'UTC'; SET enable_external_file_cache = false`)
    // A single interrupt would miss a statement that is still waiting for a thread.
    this.#interruptTimer = setInterval(() => {
      if (this.signal.aborted) connection.interrupt()
    }, 100).unref()
    return { instance, connection }
  }

  #fault(error: unknown): Fault {
    this.signal.throwIfAborted()
    const [message = ''] = messageOf(error).split(/\n\s*(?:LINE \d+|Possible (?:fixes|solutions))/i)
    const hint = message.includes('Out of Memory')
      ? 'Raise memoryMiB of the task.'
      : 'Check the SQL and the types of its columns. A task can read only its inputs.'
    return new Fault(
      'sql-failed',
      message
        .trim()
        .replaceAll(/\s*\n\s*/g, ' ')
        .slice(0, 1000),
      { hint },
    )
  }
}

/** Parquet has no 128-bit integers, and DuckDB would store them, and so every `sum`, as doubles. */
function parquetType(type: string): string {
  if (type === '"NULL"' || /^ENUM.*\)$/.test(type)) return 'VARCHAR'
  // Quoted parts are the names of fields and the labels of enums.
  return type.replaceAll(
    /("[^"]*"|'[^']*')|\bU?HUGEINT\b/g,
    (_, quoted?: string) => quoted ?? 'DECIMAL(38,0)',
  )
}
