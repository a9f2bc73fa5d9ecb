// Runs pattern queries within a budget of steps, time and result size.
import { Fault } from 'troupe'
import { QueryCompiler } from './query-compiler.ts'
import type { Database } from './database.ts'

/** The most nodes and edges that one graph query visits. */
const graphQueryStepsMax = 2_000_000
/** The longest that one graph query runs. */
const graphQueryMsMax = 2_000
/** The most text and properties that one graph query returns or sorts, in characters. */
const graphQueryLengthMax = 32_000_000

export interface QueryResult {
  readonly rows: Record<string, unknown>[]
  /** The offset of the next page, or null on the last. */
  readonly next: number | null
}

interface Path {
  readonly isForward: boolean
  readonly type: string | null
  readonly hops: [number, number]
  readonly types: string | null
}

export class QueryEngine {
  readonly #database: Database
  #steps = 0
  #length = 0
  #deadlineMs = 0

  constructor(database: Database) {
    this.#database = database
    const { connection } = database
    connection.function('step', (_key) => this.#step())
    connection.function('reachable', (key, path) =>
      JSON.stringify(this.#reachable(Number(key), JSON.parse(String(path)) as Path)),
    )
    connection.function('measured', (value) => {
      if (typeof value === 'string') this.#length += value.length
      if (this.#length > graphQueryLengthMax) throw tooExpensive(`${graphQueryLengthMax} characters`)
      return value
    })
  }

  run(query: unknown, types?: readonly string[]): QueryResult {
    const { sql, values, columns, limit, offset } = new QueryCompiler(types).compile(query)
    const found = this.withinBudget(() => this.#database.all<Record<string, unknown>>(sql, ...values))
    const rows = found.slice(0, limit).map((raw) => {
      const row: Record<string, unknown> = {}
      for (const { name, alias, isJson } of columns)
        row[name] = isJson ? JSON.parse(String(raw[alias])) : raw[alias]
      return row
    })
    return { rows, next: found.length > limit ? offset + limit : null }
  }

  /** Gives a new budget to the SQL in `read`, which must call `step` for each row that it visits. */
  withinBudget<T>(read: () => T): T {
    this.#steps = 0
    this.#length = 0
    this.#deadlineMs = performance.now() + graphQueryMsMax
    return read()
  }

  #step(): number {
    if (++this.#steps > graphQueryStepsMax) throw tooExpensive(`${graphQueryStepsMax} steps`)
    if (this.#steps % 64 === 0 && performance.now() > this.#deadlineMs)
      throw tooExpensive(`${graphQueryMsMax} ms`)
    return 1
  }

  /** The nodes at the end of any walk whose length is within `hops`. */
  #reachable(start: number, { isForward, type, hops: [min, max], types }: Path): number[] {
    const [near, far] = isForward ? ['source', 'target'] : ['target', 'source']
    const sql = `SELECT DISTINCT n.key FROM json_each(?1) j CROSS JOIN edges e CROSS JOIN nodes n
      WHERE step(e.${far}) AND e.${near} = j.value AND n.key = e.${far} AND (?2 IS NULL OR e.type = ?2)
      AND n.type IS NOT NULL AND (?3 IS NULL OR n.type IN (SELECT value FROM json_each(?3)))`
    let frontier = [start]
    const reached = new Set(min === 0 ? frontier : [])
    for (let depth = 1; depth <= max && frontier.length > 0; depth++) {
      frontier = this.#database
        .column<number>(sql, JSON.stringify(frontier), type, types)
        .filter((key) => !reached.has(key))
      if (depth >= min) for (const key of frontier) reached.add(key)
    }
    return [...reached]
  }
}

export function tooExpensive(limit: string): Fault {
  return new Fault('query-too-expensive', `The query stopped at its limit of ${limit}`, {
    hint: 'Start from an ID, tag or property, follow fewer edges, or request fewer rows.',
  })
}
