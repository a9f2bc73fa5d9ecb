// What a node asks of its SQL engine. The engine takes requests in order, and a statement sees those before it.
import type { Column } from '../../../../runtime/definitions/sql-tables.ts'
import type { Scope } from '../../../../runtime/cell/tenants/scope.ts'

/** A date is its milliseconds, and JSON its text. A list has its items, and an object its fields in their order. */
export type Cell = string | number | boolean | bigint | null | readonly Cell[]

/** What to tell the author of a statement that this column cannot serve. */
export interface ColumnAdvice {
  readonly column: string
  readonly kind: 'json' | 'number'
  readonly isDeclared: boolean
  readonly line: string
}

/** Stands in a line of advice where a field's default does not show its kind. */
export const unknownKind = 'KIND'

export interface TableColumns {
  readonly name: string
  readonly columns: readonly Column[]
  readonly advice: readonly ColumnAdvice[]
  /** The engine adds the column `_tenant`, and shows a statement only the rows of its tenant. */
  readonly belongsToTenants: boolean
}

export interface RunRequest {
  /** Identifies it for `cancel`. */
  readonly number: number
  readonly text: string
  readonly values: readonly unknown[]
  /** Those of `Parsed`. */
  readonly tables: readonly string[]
  /** How long it may wait for its turn, and then run. Undefined in a simulation, which must not depend on real time. */
  readonly limits: { readonly waitMs: number; readonly runMs: number } | undefined
  readonly rowsMax: number
  readonly asker: Asker
  /** Whose rows it sees in the tables that belong to tenants. */
  readonly scope: Scope
}

/** Callers take turns. Operators have a lane of their own. */
export type Asker = { readonly kind: 'operator' } | { readonly kind: 'read'; readonly caller: string }

export interface Parsed {
  /** In lower case. */
  readonly tables: readonly string[]
  /** The first thing in it whose result differs from run to run. */
  readonly unrepeatable: string | undefined
}

export interface SqlResult {
  readonly columns: readonly string[]
  readonly rows: Record<string, unknown>[]
  /** An estimate of the heap that the rows take. */
  readonly heapBytes: number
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
  /** Writes these tables again, which frees the memory of their deleted rows. */
  rewrite: { readonly input: readonly string[]; readonly answer: null }
  /** Ends the statement with this number, if it still waits or runs. */
  cancel: { readonly input: number; readonly answer: null }
  run: { readonly input: RunRequest; readonly answer: SqlResult }
}

export interface EngineRequest {
  readonly id: number
  readonly method: keyof EngineCalls
  readonly input: unknown
}

export type EngineProblem = 'invalid' | 'too-large' | 'timeout' | 'busy' | 'memory' | 'missing' | 'ended'

export type EngineResponse = { readonly id: number } & (
  | { readonly answer: unknown }
  | { readonly problem: EngineProblem; readonly message: string; readonly hint?: string | undefined }
)

export interface EngineOptions {
  readonly memoryMiB: number
  /** An engine that has work and uses no CPU time for this long is ended. */
  readonly stallMs: number
  /** Called when the engine has ended, for whatever reason. */
  ended(this: void): void
}

/** A running engine. `ended` is the response to every request once it has stopped. */
export interface EngineLink {
  /** False if real time must not matter. */
  readonly hasRealTime: boolean
  send(method: keyof EngineCalls, input: unknown): Promise<EngineResponse>
  close(): void
}

export class EngineError extends Error {
  readonly problem: EngineProblem
  readonly hint: string | undefined

  constructor(problem: EngineProblem, message: string, hint?: string) {
    super(message)
    this.problem = problem
    this.hint = hint
  }
}

/** Roughly what these cells take, in the node's heap as well as in the engine. */
export function cellBytes(cell: Cell): number {
  if (typeof cell === 'string') return 16 + cell.length
  return typeof cell === 'object' && cell !== null
    ? cell.reduce<number>((sum, one) => sum + cellBytes(one), 16)
    : 8
}
