// Runs queries on one connection to the index.
import { Fault } from 'troupe'
import { listEdges } from '../store/edge-list.ts'
import { NodeCounts } from '../store/node-counts.ts'
import { Budget, shortLimits } from './budget.ts'
import { Pattern, check } from './pattern.ts'
import { Planner } from './planner.ts'
import { isJson } from './sql-writer.ts'
import { StatementCache } from './statement-cache.ts'
import { Walker } from './walker.ts'
import { escapedColumns, unescaped } from '../../shared/sqlite-text.ts'
import type { Edge, GraphNode } from '../model.ts'
import type { EdgeFilter, Paging } from '../store/graph-index.ts'
import type { Database } from '../store/database.ts'
import type { QueryLimits } from './budget.ts'
import type { Output } from './pattern.ts'
import type { QueryResult } from './query.ts'

export type NodeFilter = Paging & { type?: string | undefined; tag?: string | undefined }
export type ListedNode = Omit<GraphNode, 'text' | 'properties' | 'attachments'>
export type Read =
  | { readonly kind: 'query'; readonly query: unknown; readonly types: readonly string[] | undefined }
  | { readonly kind: 'list'; readonly filter: NodeFilter }
  | { readonly kind: 'edges'; readonly filter: EdgeFilter }
type Row = Record<string, unknown>

/** Reading in the order of an index is given up after this many steps, because the filters reject most of its rows. */
const rankedStepsMax = 200_000

export class QueryEngine {
  readonly #database: Database
  readonly #counts: NodeCounts
  readonly #statements = new StatementCache()
  #budget = new Budget(shortLimits)
  /** One for each link of the running query. */
  #walkers: readonly Walker[] = []

  constructor(database: Database) {
    this.#database = database
    this.#counts = new NodeCounts(database)
    const { connection } = database
    connection.function('step', (_key) => this.#budget.step())
    connection.function('measured', (value) => this.#budget.measure(value))
    connection.function('walk', (link, isForward, origin, end) =>
      JSON.stringify(
        this.#walkers[Number(link)]?.ends(isForward === 1, Number(origin), end as number | null),
      ),
    )
    connection.function('aggregated', (json, name) => {
      const value: unknown = JSON.parse(String(json))
      if (value === null || typeof value === 'number') return value
      if (typeof value === 'string' && /^(min|max)/.test(String(name))) return this.#budget.measure(value)
      throw check.fault(`${String(name)} cannot use the value ${String(json).slice(0, 40)}`)
    })
  }

  read(read: Read, limits?: QueryLimits): unknown {
    if (read.kind === 'query') return this.run(read.query, read.types, limits)
    return read.kind === 'list' ? this.list(read.filter, limits) : this.edges(read.filter, limits)
  }

  run(query: unknown, types?: readonly string[], limits: QueryLimits = shortLimits): QueryResult {
    const pattern = new Pattern(query, types)
    const { links, select, limit, offset } = pattern
    this.#walkers = links.map((link) => new Walker(this.#database, link, pattern.types))
    try {
      const found = this.#find(pattern, limits)
      const rows: Row[] = found.slice(0, limit).map(() => ({}))
      for (const [column, output] of select.entries()) {
        const decode = this.#decoder(pattern, output)
        for (const [index, row] of rows.entries()) row[output.name] = decode(found[index]?.[column])
      }
      return { rows, next: found.length > limit ? offset + limit : null, ...this.#warning(pattern) }
    } finally {
      this.#walkers = []
    }
  }

  /** The most recently changed nodes first. */
  list({ type, tag, limit, offset }: NodeFilter, limits?: QueryLimits): ListedNode[] {
    const query = { match: [{ node: 'n', type, tag }], order: ['-n.version'], limit, offset }
    return this.run(query, undefined, limits).rows.map(({ n }) => {
      const sql = `SELECT id, type, ${escapedColumns('title')}, tags, version FROM nodes WHERE id = ?`
      const row = this.#database.get(sql, String(n)) as Omit<ListedNode, 'tags'> & { tags: string }
      return {
        id: row.id,
        type: row.type,
        title: unescaped(row.title),
        tags: JSON.parse(row.tags) as string[],
        version: row.version,
      }
    })
  }

  edges(filter: EdgeFilter, limits: QueryLimits = shortLimits): Edge[] {
    this.#budget = new Budget(limits)
    return listEdges(this.#database, filter)
  }

  /** Tables often have a column `version`, which the field of that name would hide unnoticed. */
  #warning({ versionField, types }: Pattern): { warning: string } | undefined {
    if (versionField === undefined) return undefined
    const visible = types === null ? [undefined] : (JSON.parse(types) as string[])
    const counts = visible.map((type) => this.#counts.ofProperty('version', type))
    if (counts.every(({ scalars, others }) => scalars + others === 0)) return undefined
    const property = versionField.replace('.', '.properties.')
    return {
      warning: `${versionField} is the graph's version that last changed the node. For the property "version", write ${property}.`,
    }
  }

  #find(pattern: Pattern, limits: QueryLimits): unknown[][] {
    const startedMs = performance.now()
    const planner = new Planner(this.#database, this.#counts, pattern)
    const ranking = planner.ranking()
    const read = (readsInOrder: boolean, allowed: QueryLimits): unknown[][] => {
      const { sql, valuesFor } = this.#statements.compile(pattern, planner, ranking, readsInOrder)
      this.#budget = new Budget(allowed, startedMs)
      return this.#database.arrays(sql, ...valuesFor(pattern))
    }
    if (ranking === undefined) return read(false, limits)
    try {
      const rows = read(true, { ...limits, steps: Math.min(limits.steps, rankedStepsMax + pattern.offset) })
      if (rows.length > pattern.limit || ranking.isComplete()) return rows
    } catch (error) {
      if (!Fault.is(error) || error.code !== 'query-too-expensive') throw error
    }
    return read(false, limits)
  }

  #decoder({ links }: Pattern, output: Output): (value: unknown) => unknown {
    if (!isJson(output)) return unescaped
    const link = output.field?.variable
    if (link?.kind !== 'path') return (value): unknown => JSON.parse(String(value))
    return (ends) => {
      const keys = this.#walkers[links.indexOf(link)]?.path(...(JSON.parse(String(ends)) as [number, number]))
      const sql =
        'SELECT measured(n.id) FROM json_each(?) j CROSS JOIN nodes n WHERE n.key = j.value AND step(n.key)'
      return this.#database.column(sql, JSON.stringify(keys))
    }
  }
}
