// What a node asks of its SQL engine. The engine takes requests in order, and a statement sees those before it.
import type { Column } from '../../../../runtime/definitions/sql-tables.ts'

/** A date is its milliseconds, and JSON its text. */
export type Cell = string | number | boolean | bigint | null

export interface TableColumns {
  readonly name: string
  readonly columns: readonly Column[]
}

export interface RunRequest {
  readonly text: string
  readonly values: readonly unknown[]
  /** Undefined in a simulation, which must not depend on real time. */
  readonly timeoutMs: number | undefined
  readonly rowsMax: number
  readonly isOperator: boolean
}

export interface Parsed {
  /** In lower case. */
  readonly tables: readonly string[]
  /** The first thing in it whose result differs from run to run. */
  readonly unrepeatable: string | undefined
}

export interface SqlResult {
  readonly columns: readonly string[]
  readonly rows: Record<string, unknown>[]
  /** An estimate. */
  readonly bytes: number
}

export interface EngineCalls {
  parse: { readonly input: string; readonly answer: Parsed }
  /** Makes these tables anew, without rows. */
  define: { readonly input: readonly TableColumns[]; readonly answer: null }
  /** In one transaction: deletes the rows of `replaced`, and adds `cells`. */
  apply: {
    readonly input: readonly {
      readonly table: string
      readonly replaced: readonly string[]
      readonly cells: readonly Cell[]
    }[]
    readonly answer: null
  }
  run: { readonly input: RunRequest; readonly answer: SqlResult }
}

export interface EngineRequest {
  readonly id: number
  readonly method: keyof EngineCalls
  readonly input: unknown
}

export type EngineProblem = 'invalid' | 'too-large' | 'timeout' | 'memory' | 'missing' | 'ended'

export type EngineResponse = { readonly id: number } & (
  | { readonly answer: unknown }
  | { readonly problem: EngineProblem; readonly message: string }
)

/** A running engine. `ended` is the response to every request once it has stopped. */
export interface EngineLink {
  /** False if real time must not matter. */
  readonly hasRealTime: boolean
  send(method: keyof EngineCalls, input: unknown): Promise<EngineResponse>
  close(): void
}

export class EngineError extends Error {
  readonly problem: EngineProblem

  constructor(problem: EngineProblem, message: string) {
    super(message)
    this.problem = problem
  }
}
