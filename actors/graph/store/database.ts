// A SQLite connection with cached statements and nested transactions.
import { DatabaseSync } from 'node:sqlite'
import { Fault } from 'troupe'
import type { SQLInputValue, StatementSync } from 'node:sqlite'

const cachedStatements = 256

/** Early releases of Node.js 24 lack these methods. */
export type Serializable = DatabaseSync & {
  serialize(): Uint8Array
  deserialize(image: Uint8Array): void
}

/** `image` is the initial content of an in-memory database. */
export function connect(path: string, image?: Uint8Array): DatabaseSync {
  using stack = new DisposableStack()
  const connection = stack.use(new DatabaseSync(path, { allowExtension: true }))
  if (image !== undefined) (connection as Serializable).deserialize(image)
  stack.move()
  return connection
}

export class Database {
  readonly connection: DatabaseSync
  /** Grows with each `run`, and so with each transaction, which may see the writes of another connection. */
  runs: number = 0
  readonly #statements = new Map<string, StatementSync>()
  readonly #arrayStatements = new Map<string, StatementSync>()

  /** Takes over the connection. `migrations[n]` changes the format from n to n + 1. Temporary files are not encrypted. */
  constructor(
    connection: DatabaseSync,
    migrations: readonly string[],
    tempStore: 'MEMORY' | 'FILE' = 'MEMORY',
  ) {
    this.connection = connection
    try {
      this.connection.exec(`PRAGMA temp_store = ${tempStore}`)
      const format = this.value<number>('PRAGMA user_version') ?? 0
      if (format > migrations.length) {
        throw new Fault(
          'graph-format-unsupported',
          `Cannot open the graph: a database has format ${format}`,
          {
            hint: 'Upgrade Troupe.',
          },
        )
      }
      // The search index frees many pages when it merges its segments.
      if (format === 0) this.connection.exec('PRAGMA auto_vacuum = INCREMENTAL')
      this.connection.exec('PRAGMA journal_mode = WAL')
      const pending = migrations.slice(format).join(';')
      if (pending !== '')
        this.connection.exec(`BEGIN; ${pending}; PRAGMA user_version = ${migrations.length}; COMMIT`)
    } catch (error) {
      this.connection.close()
      throw error
    }
  }

  all<T>(sql: string, ...values: SQLInputValue[]): T[] {
    return this.#prepare(sql).all(...values) as T[]
  }

  // oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- the caller names the stored type
  get<T>(sql: string, ...values: SQLInputValue[]): T | undefined {
    return this.#prepare(sql).get(...values) as T | undefined
  }

  /** Like `all`, with an array for each row, which is faster to create than an object. */
  arrays(sql: string, ...values: SQLInputValue[]): unknown[][] {
    return this.#prepare(sql, true).all(...values) as unknown as unknown[][]
  }

  column<T>(sql: string, ...values: SQLInputValue[]): T[] {
    return this.arrays(sql, ...values).map((row) => row[0] as T)
  }

  // oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- the caller names the stored type
  value<T>(sql: string, ...values: SQLInputValue[]): T | undefined {
    return this.column<T | null>(sql, ...values)[0] ?? undefined
  }

  /** Avoids the statement's `run`, which throws when FTS5 has left a last row ID above 2^53. */
  run(sql: string, ...values: SQLInputValue[]): void {
    this.runs++
    this.#prepare(sql).get(...values)
  }

  /** Inserts one row and returns its ID. */
  insert(sql: string, ...values: SQLInputValue[]): number {
    return Number(this.#prepare(sql).run(...values).lastInsertRowid)
  }

  atomically<T>(work: () => T): T {
    this.run('SAVEPOINT work')
    try {
      return work()
    } catch (error) {
      if (this.connection.isTransaction) this.run('ROLLBACK TO work')
      throw error
    } finally {
      if (this.connection.isTransaction) this.run('RELEASE work')
    }
  }

  close(): void {
    if (this.connection.isOpen) this.connection.close()
  }

  #prepare(sql: string, returnsArrays: boolean = false): StatementSync {
    const statements = returnsArrays ? this.#arrayStatements : this.#statements
    const cached = statements.get(sql)
    if (cached !== undefined) return cached
    if (statements.size >= cachedStatements) statements.clear()
    const statement = this.connection.prepare(sql)
    if (returnsArrays) statement.setReturnArrays(true)
    statements.set(sql, statement)
    return statement
  }
}

/** A storage failure must be retried, unlike input that can never be applied. */
export function isStorageError(error: unknown): boolean {
  return /^(ERR_)?SQLITE_/.test((error as { code?: string } | undefined)?.code ?? '')
}
