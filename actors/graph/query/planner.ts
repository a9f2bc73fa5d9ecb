// Chooses where a query starts, by counting what each indexed filter matches. Counts stop at a cap, which grows until
// one of them stays below it, so planning costs about as much as reading the best start.
// A plan does not depend on the limit or the offset, so that all pages of a query have the same order.
import { isTerm } from './pattern.ts'
import { SqlWriter, isTextPrefix } from './sql-writer.ts'
import type { Database } from '../store/database.ts'
import type { NodeCounts } from '../store/node-counts.ts'
import type { Field, Filter, Link, NodeVariable, Pattern } from './pattern.ts'

const firstCap = 32
const capGrowth = 8
const lastCap = 131_072
/** Fewer matches than this are sorted, instead of being read in the order of an index. */
const sortedMatchesMax = 2_048
/** A node with up to this many matches is looked up, instead of being searched for along a walk. */
const fewMatches = 4

/** The filters on an edge have no index, so their selectivity is estimated from this many edges. */
const sampledEdges = 2_048
/** The cost of rejecting an edge, as a share of following it. */
const rejectionCost = 0.05

export const columnIndexes: Readonly<Record<string, string>> = {
  id: 'sqlite_autoindex_nodes_1',
  title: 'nodes_by_title',
  type: 'nodes_by_type',
  version: 'nodes_by_version',
}

/** Finds nodes by one range of an index. `hasRepeats` if a node with a list may be in the range several times. */
export type Lookup = { readonly node: NodeVariable; readonly filters: readonly Filter[] } & (
  | { readonly kind: 'column'; readonly column: string }
  | { readonly kind: 'term'; readonly property: string; readonly hasRepeats: boolean }
)

export type Start =
  | Lookup
  | { readonly kind: 'scan'; readonly node: NodeVariable }
  | { readonly kind: 'edges'; readonly node: NodeVariable; readonly link: Link }

/** Finds the nodes whose indexed field may equal a field of a node that is already joined. */
export interface Join {
  readonly kind: 'join'
  readonly node: NodeVariable
  readonly own: Field
  readonly other: Field
}

export interface Ranking {
  readonly start: Lookup
  readonly isDescending: boolean
  /** False if nodes without the property may follow, which the index lacks. */
  readonly isComplete: () => boolean
}

export class Planner {
  readonly #database: Database
  readonly #counts: NodeCounts
  readonly #pattern: Pattern
  readonly #lookups: Lookup[] = []

  constructor(database: Database, counts: NodeCounts, pattern: Pattern) {
    this.#database = database
    this.#counts = counts
    this.#pattern = pattern
    for (const filter of pattern.filters) this.#addLookup(filter)
  }

  /** The cheapest start among nodes that are not joined yet. */
  start(nodes: readonly NodeVariable[]): Start {
    const start = this.#cheapestByIndex(nodes)
    return start.kind === 'edges' ? this.#mostFilteredEdges(start, nodes) : start
  }

  /** How to reach one of these nodes from the joined ones by an equality, unless a lookup finds only a few. */
  join(nodes: readonly NodeVariable[]): Join | undefined {
    for (const filter of this.#pattern.filters) {
      const { operator, value } = filter
      if (operator !== '=' || typeof value !== 'object') continue
      for (const [own, other] of [
        [filter, value],
        [value, filter],
      ] as const) {
        const node = nodes.find((each) => each === own.variable)
        const isJoined = other.variable.kind === 'node' && !nodes.includes(other.variable)
        if (
          node !== undefined &&
          isJoined &&
          isIndexed(own) &&
          isIndexed(other) &&
          this.pin(node) === undefined
        )
          return { kind: 'join', node, own, other }
      }
    }
    return undefined
  }

  #cheapestByIndex(nodes: readonly NodeVariable[]): Start {
    const lookups = this.#lookups.filter(({ node }) => nodes.includes(node))
    const [first] = lookups
    if (first !== undefined && lookups.length === 1 && isOneId(first)) return first
    const starts: Start[] = [...lookups]
    for (const link of this.#pattern.links)
      if (link.kind === 'edge' && link.type !== null && nodes.includes(link.from))
        starts.push({ kind: 'edges', node: link.from, link })
    for (let cap = firstCap; starts.length > 1 && cap <= lastCap; cap *= capGrowth) {
      let best: Start | undefined
      let lowest = cap
      for (const start of starts) {
        const cost = this.#cost(start, lowest)
        if (cost < lowest) [best, lowest] = [start, cost]
      }
      if (best !== undefined) return best
    }
    return starts[0] ?? { kind: 'scan', node: nodes[0] as NodeVariable }
  }

  #mostFilteredEdges(cheapest: Start & { kind: 'edges' }, nodes: readonly NodeVariable[]): Start {
    const { links, filters } = this.#pattern
    const filtersOf = (link: Link): Filter[] =>
      filters.filter(({ variable, value }) => variable === link && typeof value !== 'object')
    const others = links.filter(
      (link) =>
        link !== cheapest.link &&
        link.type !== null &&
        nodes.includes(link.from) &&
        filtersOf(link).length > 0,
    )
    if (others.length === 0) return cheapest
    const costs = [cheapest.link, ...others].map((link) => {
      const start = { kind: 'edges', node: link.from, link } as const
      return {
        start,
        cost: this.#count(start, lastCap) * (rejectionCost + this.#passingShare(link, filtersOf(link))),
      }
    })
    return costs.reduce((best, each) => (each.cost < best.cost ? each : best)).start
  }

  #passingShare({ table, type }: Link, filters: readonly Filter[]): number {
    const sql = new SqlWriter()
    const tests = ['TRUE', ...filters.map((filter) => sql.test(filter))].join(' AND ')
    const sample = `SELECT * FROM edges INDEXED BY edges_by_type WHERE source > 0 AND type = ${sql.bind(type)} LIMIT ${sampledEdges}`
    return (
      this.#database.value<number | null>(
        `SELECT avg(iif(${tests}, 1, 0)) FROM (${sample}) ${table}`,
        ...sql.values,
      ) ?? 0
    )
  }

  /** A lookup that finds at most a few candidates for the node. */
  pin(node: NodeVariable): Lookup | undefined {
    return this.#lookups.find(
      (lookup) => lookup.node === node && this.#count(lookup, fewMatches + 1) <= fewMatches,
    )
  }

  /** How to read the matches in the order of a property's index, if that is exact and no filter is selective. */
  ranking(): Ranking | undefined {
    const { order, isGrouped, isDistinct, filters, outerLinks } = this.#pattern
    if (outerLinks.some(({ kind }) => kind === 'optional')) return undefined
    const { output, isDescending = false } = order[0] ?? {}
    const { variable: node, property = '' } = output?.field ?? {}
    if (isGrouped || isDistinct || node?.kind !== 'node' || property === '') return undefined
    const { scalars, others } = this.#counts.ofProperty(property)
    if (others > 0 || scalars < sortedMatchesMax) return undefined
    const own = this.#lookups.find(
      (lookup) => lookup.node === node && lookup.kind === 'term' && lookup.property === property,
    )
    if (this.#lookups.some((each) => each !== own && this.#count(each, sortedMatchesMax) < sortedMatchesMax))
      return undefined
    const type = typeIn(filters.filter(({ variable }) => variable === node))
    const isComplete = (): boolean =>
      own !== undefined || this.#counts.ofProperty(property, type).scalars === this.#counts.ofNodes(type)
    // Nodes without the property come first in ascending order.
    if (!isDescending && !isComplete()) return undefined
    const start = own ?? { kind: 'term', node, property, filters: [], hasRepeats: false }
    return { start, isDescending, isComplete }
  }

  #addLookup(filter: Filter): void {
    const { variable: node, column, property, operator, value } = filter
    if (node.kind !== 'node' || typeof value === 'object') return
    const isRange = /^[<>=]|^in$/.test(operator) || (operator === 'startsWith' && isTextPrefix(filter))
    if (!isTerm(filter)) {
      if (isRange && column !== undefined && column in columnIndexes)
        this.#merge({ kind: 'column', node, column, filters: [filter] })
      return
    }
    if (operator === '=') {
      this.#lookups.push({ kind: 'term', node, property, filters: [filter], hasRepeats: false })
      return
    }
    const hasRepeats = column === 'tags' || this.#counts.ofProperty(property).others > 0
    // An object or an empty list exists, but is not in the index.
    if (operator === 'exists' && (hasRepeats || value === 0)) return
    // Other filters have to read all values of the property, so the planner counts those.
    const lookup = { kind: 'term', node, property, filters: isRange ? [filter] : [], hasRepeats } as const
    // Different items of a list may satisfy the two bounds of a range.
    if (hasRepeats) this.#lookups.push(lookup)
    else this.#merge(lookup)
  }

  #merge(lookup: Lookup): void {
    const index = this.#lookups.findIndex(
      (other) => other.node === lookup.node && indexOf(other) === indexOf(lookup),
    )
    const other = this.#lookups[index]
    if (other === undefined) this.#lookups.push(lookup)
    else this.#lookups[index] = { ...other, filters: [...other.filters, ...lookup.filters] }
  }

  /** The rows after the first step: a hub is a worse start than several nodes with few edges. */
  #cost(start: Start, cap: number): number {
    const matches = this.#count(start, cap)
    const links = this.#pattern.links.filter(({ from, to }) => from === start.node || to === start.node)
    if (matches >= cap || start.kind === 'edges' || links.length === 0) return matches
    return Math.min(...links.map((link) => this.#count(start, cap, link)))
  }

  #count(start: Start, cap: number, link?: Link): number {
    const type = start.kind === 'column' && link === undefined ? typeIn(start.filters) : undefined
    if (type !== undefined) return this.#counts.ofNodes(type)
    const sql = new SqlWriter()
    const edges = link ? `LEFT JOIN edges ${link.table} ON ${sql.edgesAt(link, start.node, 's.key')}` : ''
    const rows = `SELECT 1 FROM (${keysOf(start, sql)}) s ${edges} LIMIT ${sql.bind(cap)} + 0`
    return this.#database.value(`SELECT count(*) FROM (${rows})`, ...sql.values) ?? 0
  }
}

/** Selects the keys of the nodes of a start, possibly with repeats. */
export function keysOf(start: Start, sql: SqlWriter): string {
  switch (start.kind) {
    case 'scan':
      return 'SELECT key FROM nodes'
    case 'edges':
      return `SELECT source AS key FROM edges INDEXED BY edges_by_type WHERE source > 0 AND type = ${sql.bind(start.link.type)}`
    case 'column':
      return `SELECT key FROM nodes WHERE ${start.filters.map((filter) => sql.compare(start.column, filter)).join(' AND ')}`
    case 'term':
      return `SELECT node AS key FROM terms t WHERE ${termRange(start, 't', sql)}`
  }
}

export function termRange(
  { property, filters }: Lookup & { kind: 'term' },
  table: string,
  sql: SqlWriter,
): string {
  const bounds = filters.map((filter) => ` AND ${sql.compare(`${table}.value`, filter)}`)
  return `${table}.name = ${sql.bind(property)}${bounds.join('')}`
}

const indexOf = (lookup: Lookup): string =>
  lookup.kind === 'term' ? `terms ${lookup.property}` : lookup.column

function isIndexed({ column }: Field): boolean {
  return column === undefined || column in columnIndexes
}

function isOneId({ filters }: Lookup): boolean {
  return filters.some(({ column, operator }) => column === 'id' && operator === '=')
}

function typeIn(filters: readonly Filter[]): string | undefined {
  const value = filters.find(({ column, operator }) => column === 'type' && operator === '=')?.value
  return typeof value === 'string' ? value : undefined
}
