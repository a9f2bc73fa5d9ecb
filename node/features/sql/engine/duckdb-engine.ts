// The copy of the entities in DuckDB, in memory only. It runs in a child process, or in a thread for a simulation.
//
// Requests are taken in order. A statement takes its snapshot in that order, and only then waits for a slot, so a
// slow statement delays no load, and a waiting one still sees the tables as they were when it was sent.
import { DuckDBInstance } from '@duckdb/node-api'
import { Mutex } from '../../../../runtime/base/mutex.ts'
import { EngineTables } from './engine-tables.ts'
import { macros } from './macros.ts'
import { EngineError } from './protocol.ts'
import { runStatement } from './run-statement.ts'
import { checkStatement } from './statement-check.ts'
import { StatementTurns } from './statement-turns.ts'
import { TypeCheck } from './type-check.ts'
import { enterScope } from './tenant-views.ts'
import type { DuckDBConnection } from '@duckdb/node-api'
import type { EngineCalls, EngineRequest, EngineResponse, Parsed, RunRequest, SqlResult } from './protocol.ts'

/** Statements of reads that run at once. One slot is always left to the other callers. */
const readSlots = { all: 3, perCaller: 2 }
/** One long call of a function ignores an interrupt. After this time, only ending the process stops it. */
const interruptGraceMs = 1_000
/** An interrupt between two steps of a statement is lost, so it is repeated. */
const interruptEveryMs = 50

export class DuckDbEngine {
  readonly #instance: DuckDBInstance
  readonly #writer: DuckDBConnection
  readonly #tables: EngineTables
  readonly #onStuck: () => void
  readonly #order = new Mutex()
  readonly #turns = {
    read: new StatementTurns(readSlots),
    operator: new StatementTurns({ all: 1, perCaller: 1 }),
  }
  readonly #types = new TypeCheck()
  /** Each ends a statement that waits or runs, by its number. */
  readonly #stops = new Map<number, AbortController>()

  private constructor(
    instance: DuckDBInstance,
    writer: DuckDBConnection,
    memoryMiB: number,
    onStuck: () => void,
  ) {
    this.#instance = instance
    this.#writer = writer
    this.#tables = new EngineTables(writer, memoryMiB)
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
    await writer.run(`SET GLOBAL TimeZone = 'UTC'; SET GLOBAL Calendar = 'gregorian';
      SET GLOBAL immediate_transaction_mode = true; SET enable_external_access = false; SET lock_configuration = true;
      ${macros.map((macro) => `CREATE MACRO ${macro}`).join(';')}`)
    return new DuckDbEngine(instance, writer, memoryMiB, onStuck)
  }

  async respond({ id, method, input }: EngineRequest): Promise<EngineResponse> {
    const started = this.#order.run(() => this.#start(method, input as never))
    try {
      return { id, answer: await (await started).answer }
    } catch (error) {
      const { message } = error as Error
      if (error instanceof EngineError) return { id, problem: error.problem, message, hint: error.hint }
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
    if (method === 'cancel') this.#stops.get(input)?.abort(new EngineError('timeout', 'it was cancelled'))
    else await this.#tables[method](input)
    return { answer: null }
  }

  async #parse(text: string): Promise<Parsed> {
    const tree = await this.#writer.runAndReadAll('SELECT json_serialize_sql($1::VARCHAR)', [text])
    return checkStatement(JSON.parse(tree.getRows()[0]?.[0] as string) as Record<string, unknown>)
  }

  async #begin(request: RunRequest): Promise<{ readonly answer: Promise<SqlResult> }> {
    const { number, asker, limits } = request
    const connection = await this.#instance.connect()
    await enterScope(connection, request.scope)
    // In the immediate mode, this takes the snapshot.
    await connection.run('BEGIN TRANSACTION READ ONLY')
    const stop = new AbortController()
    this.#stops.set(number, stop)
    const waiting =
      limits &&
      setTimeout(
        () => stop.abort(new EngineError('busy', 'other statements have kept its engine busy')),
        limits.waitMs,
      )
    const answer = this.#turns[asker.kind]
      .take(asker.kind === 'read' ? asker.caller : '', stop.signal, () => {
        clearTimeout(waiting)
        return this.#runInTime(connection, request, stop)
      })
      .finally(() => {
        clearTimeout(waiting)
        this.#stops.delete(number)
        connection.closeSync()
      })
    return { answer }
  }

  async #runInTime(
    connection: DuckDBConnection,
    request: RunRequest,
    stop: AbortController,
  ): Promise<SqlResult> {
    const { limits, tables } = request
    const run = (): Promise<SqlResult> =>
      this.#types.before(connection, request, this.#tables.adviceFor(tables), () =>
        runStatement(connection, request),
      )
    if (limits === undefined) return await run()
    stop.signal.throwIfAborted()
    const { runMs } = limits
    const timers = [
      setTimeout(() => stop.abort(new EngineError('timeout', `it took more than ${runMs} ms`)), runMs),
      setTimeout(this.#onStuck, runMs + interruptGraceMs),
    ]
    stop.signal.addEventListener('abort', () => {
      connection.interrupt()
      timers.push(setInterval(() => connection.interrupt(), interruptEveryMs))
    })
    const [outcome] = await Promise.allSettled([run()])
    for (const timer of timers) clearTimeout(timer)
    stop.signal.throwIfAborted()
    if (outcome.status === 'rejected') throw outcome.reason
    return outcome.value
  }
}
