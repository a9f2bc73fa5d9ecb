// The copy of the entities in DuckDB, in memory only. It runs in a child process, or in a thread for a simulation.
import { DuckDBInstance } from '@duckdb/node-api'
import { Mutex } from '../../../../runtime/base/mutex.ts'
import { EngineError } from './protocol.ts'
import { checkStatement } from './statement-check.ts'
import { appendCell, boundValue, resultValue, sqlTypes } from './values.ts'
import type { DuckDBConnection } from '@duckdb/node-api'
import type {
  EngineCalls,
  EngineRequest,
  EngineResponse,
  Parsed,
  RunRequest,
  SqlResult,
  TableColumns,
} from './protocol.ts'

/** Bytes of the result of one SQL statement. */
export const sqlResultBytesMax = 4_194_304
/** Statements of reads that run at once. An operator's statement has a connection of its own. */
const readsAtOnce = 2
/** One long call of a function ignores an interrupt. After this time, only ending the process stops it. */
const interruptGraceMs = 1_000
/** DuckDB keeps deleted rows, so a table is written again once that many, and half of its rows, are dead. */
const deadRowsLeast = 10_000

/** Letters that have no accent to strip, as they are usually typed. */
const foldedLetters = { ß: 'ss', æ: 'ae', œ: 'oe', ø: 'o', ł: 'l', đ: 'd', ð: 'd', þ: 'th', ı: 'i', ς: 'σ' }
/** A text of these characters needs none of those replacements, which take a third of a search's time. */
const plainLetters = ' -~À-ÅÇ-ÏÑ-ÖÙ-Ýà-åç-ïñ-öù-ý'

interface Table extends TableColumns {
  rows: number
  deadRows: number
}

export class DuckDbEngine {
  readonly #instance: DuckDBInstance
  readonly #writer: DuckDBConnection
  readonly #onStuck: () => void
  readonly #tables = new Map<string, Table>()
  readonly #reads = new Set<Promise<unknown>>()
  /** A statement's turn ends once it has its snapshot. */
  readonly #turns = new Mutex()

  private constructor(instance: DuckDBInstance, writer: DuckDBConnection, onStuck: () => void) {
    this.#instance = instance
    this.#writer = writer
    this.#onStuck = onStuck
  }

  /** @param onStuck called if a statement runs on after its time */
  static async open(memoryMiB: number, onStuck: () => void): Promise<DuckDbEngine> {
    const instance = await DuckDBInstance.create(':memory:', {
      threads: '1',
      memory_limit: `${memoryMiB}MiB`,
      temp_directory: '',
      autoinstall_known_extensions: 'false',
      autoload_known_extensions: 'false',
    })
    const writer = await instance.connect()
    const folded = Object.entries(foldedLetters).reduce(
      (text, [letter, plain]) => `replace(${text}, '${letter}', '${plain}')`,
      'strip_accents(lower(text))',
    )
    await writer.run(`SET GLOBAL TimeZone = 'UTC'; SET GLOBAL Calendar = 'gregorian';
      SET enable_external_access = false; SET lock_configuration = true;
      CREATE TABLE "$snapshot" (one INTEGER);
      CREATE MACRO fold(text) AS CASE WHEN strlen(text) = length(text) THEN lower(text)
        WHEN regexp_matches(text, '[^${plainLetters}]') THEN ${folded} ELSE lower(strip_accents(text)) END`)
    return new DuckDbEngine(instance, writer, onStuck)
  }

  async respond({ id, method, input }: EngineRequest): Promise<EngineResponse> {
    const started = this.#turns.run(() => this.#start(method, input as never))
    try {
      return { id, answer: await (await started).answer }
    } catch (error) {
      const { message } = error as Error
      if (error instanceof EngineError) return { id, problem: error.problem, message }
      const problem = message.includes('Out of Memory') ? 'memory' : 'invalid'
      return { id, problem, message: message.replace(/^Failed to \w+( \w+)?: /, '') }
    }
  }

  close(): void {
    this.#writer.closeSync()
    this.#instance.closeSync()
  }

  async #start(method: keyof EngineCalls, input: never): Promise<{ readonly answer: unknown }> {
    if (method === 'run') return await this.#begin(input)
    if (method === 'parse') return { answer: await this.#parse(input) }
    await (method === 'define' ? this.#define(input) : this.#apply(input))
    return { answer: null }
  }

  async #parse(text: string): Promise<Parsed> {
    const tree = await this.#writer.runAndReadAll('SELECT json_serialize_sql($1::VARCHAR)', [text])
    return checkStatement(JSON.parse(tree.getRows()[0]?.[0] as string) as Record<string, unknown>)
  }

  async #define(tables: readonly TableColumns[]): Promise<void> {
    for (const table of tables) {
      const columns = table.columns.map(([name, kind]) => `${quoted(name)} ${sqlTypes[kind]}`)
      await this.#writer.run(`CREATE OR REPLACE TABLE ${quoted(table.name)} (${columns.join()})`)
      this.#tables.set(table.name, { ...table, rows: 0, deadRows: 0 })
    }
  }

  /** After a failure, the node ends this engine. */
  async #apply(parts: EngineCalls['apply']['input']): Promise<void> {
    const writer = this.#writer
    await writer.run('BEGIN')
    for (const { table: name, replaced, cells } of parts) {
      const table = this.#tables.get(name) as Table
      const { columns } = table
      if (replaced.length > 0) {
        const [keys, value] =
          replaced.length === 1
            ? ['= $1', replaced[0] as string]
            : ['IN (SELECT unnest($1::JSON::VARCHAR[]))', JSON.stringify(replaced)]
        const { rowsChanged } = await writer.run(`DELETE FROM ${quoted(name)} WHERE _key ${keys}`, [value])
        table.deadRows += rowsChanged
      }
      if (cells.length === 0) continue
      const appender = await writer.createAppender(name)
      for (let at = 0; at < cells.length; appender.endRow())
        for (const column of columns) appendCell(appender, column[1], cells[at++] ?? null)
      appender.closeSync()
      table.rows += cells.length / columns.length
    }
    await writer.run('COMMIT')
    for (const table of this.#tables.values()) {
      if (table.deadRows < Math.max(deadRowsLeast, table.rows / 2)) continue
      await writer.run(`CREATE OR REPLACE TABLE ${quoted(table.name)} AS FROM ${quoted(table.name)}`)
      Object.assign(table, { rows: table.rows - table.deadRows, deadRows: 0 })
    }
  }

  async #begin(request: RunRequest): Promise<{ readonly answer: Promise<SqlResult> }> {
    while (!request.isOperator && this.#reads.size >= readsAtOnce) await Promise.race(this.#reads)
    const connection = await this.#instance.connect()
    // A transaction takes its snapshot when it first reads a table.
    await connection.run('BEGIN TRANSACTION READ ONLY; FROM "$snapshot"')
    const answer = this.#runInTime(connection, request).finally(() => connection.closeSync())
    const ended: Promise<unknown> = answer.catch(() => undefined).then(() => this.#reads.delete(ended))
    if (!request.isOperator) this.#reads.add(ended)
    return { answer }
  }

  async #runInTime(connection: DuckDBConnection, request: RunRequest): Promise<SqlResult> {
    const { timeoutMs } = request
    if (timeoutMs === undefined) return await run(connection, request)
    let isLate = false
    const timers = [
      setTimeout(() => ((isLate = true), connection.interrupt()), timeoutMs),
      setTimeout(this.#onStuck, timeoutMs + interruptGraceMs),
    ]
    const [outcome] = await Promise.allSettled([run(connection, request)])
    for (const timer of timers) clearTimeout(timer)
    // An interrupted stream may look like one that has ended.
    if (isLate) throw new EngineError('timeout', `it took more than ${timeoutMs} ms`)
    if (outcome.status === 'rejected') throw outcome.reason
    return outcome.value
  }
}

async function run(connection: DuckDBConnection, { text, values, rowsMax }: RunRequest): Promise<SqlResult> {
  const bound = values.map(boundValue)
  // A streamed result could end early without its error, so the result is computed whole, within the memory limit.
  const result = await connection.run(
    text,
    bound.map(([value]) => value),
    bound.map(([, type]) => type),
  )
  const [columns, types] = [result.columnNames(), result.columnTypes()]
  const repeated = columns.find((name, at) => columns.indexOf(name) !== at)
  if (repeated !== undefined)
    throw new EngineError(
      'invalid',
      `two columns of its result are named "${repeated}"; rename one with "as"`,
    )
  const rows: SqlResult['rows'] = []
  let bytes = 0
  for (
    let chunk = await result.fetchChunk();
    chunk !== null && chunk.rowCount > 0;
    chunk = await result.fetchChunk()
  ) {
    if (rows.length + chunk.rowCount > rowsMax)
      throw new EngineError('too-large', `it returns more than ${rowsMax} rows`)
    for (const row of chunk.getRows()) {
      for (const value of row)
        bytes +=
          typeof value === 'string' || typeof value === 'object' ? Buffer.byteLength(String(value)) + 2 : 8
      if (bytes > sqlResultBytesMax)
        throw new EngineError('too-large', `it returns more than ${sqlResultBytesMax / 2 ** 20} MiB`)
      rows.push(
        Object.fromEntries(
          types.map((type, at) => [columns[at] as string, resultValue(row[at] ?? null, type)]),
        ),
      )
    }
  }
  return { columns, rows, bytes }
}

function quoted(name: string): string {
  return `"${name.replaceAll('"', '""')}"`
}
