// Validates a query and resolves its variables.
import { Fault } from 'troupe'
import * as v from 'valibot'
import { flag, list, matching, object, whole } from '../../shared/schemas.ts'
import { isRecord } from '../../shared/values.ts'
import { fold } from '../markup.ts'
import { name as graphName, Validator } from '../validation.ts'
import type { Schema } from '../../shared/schemas.ts'

/** The most patterns, filters, columns or sort keys of a graph query. */
const graphQueryTermsMax = 16
/** The largest value of `hops` in a graph query. */
const graphQueryHopsMax = 16
/** The most rows in one page of a graph query. */
const graphQueryRowsMax = 10_000

export interface NodeVariable {
  readonly kind: 'node'
  /** Its alias in SQL. */
  readonly table: string
}

export interface Link {
  /** One edge, the ends of any walk whose length is within `hops`, or the shortest path. */
  readonly kind: 'edge' | 'walk' | 'path'
  readonly table: string
  readonly from: NodeVariable
  readonly to: NodeVariable
  readonly type: string | null
  readonly hops: readonly [min: number, max: number]
  readonly isUndirected: boolean
}

/** An edge that is looked for once all other patterns have matched. */
export interface OuterLink {
  readonly kind: 'absent' | 'optional'
  readonly link: Link
  /** The end that no other pattern has given. */
  readonly newEnd: NodeVariable | undefined
  readonly filters: readonly Filter[]
}

export interface Field {
  readonly variable: NodeVariable | Link
  /** Undefined for a property. */
  readonly column: string | undefined
  /** Empty for a column. That is also the name under which tags are indexed. */
  readonly property: string
}

export interface Filter extends Field {
  readonly operator: string
  /** For `in`, the JSON of the list. For `exists`, 1 or 0. */
  readonly value: string | number | Field
}

export interface Output {
  readonly name: string
  /** Undefined in `count(*)`. */
  readonly field: Field | undefined
  readonly aggregate?: { readonly name: string; readonly isDistinct: boolean }
}

const operators = ['=', '!=', '<', '<=', '>', '>=', 'in', 'contains', 'startsWith', 'exists']
const nodeColumns = new Set(['id', 'type', 'title', 'text', 'version', 'tags', 'properties', 'attachments'])
const edgeColumns = new Set(['type', 'properties'])
const anyLength = [0, Number.MAX_SAFE_INTEGER] as const

const terms = <T>(item: Schema<T>) => v.nullish(list(item, graphQueryTermsMax), [])
const variableName = matching(/^\p{L}[\p{L}\d_]{0,63}$/u, 'must be the name of a variable, such as "a"')
const filterSchema = list(v.unknown(), 3)
const operand = v.optional(v.unknown())
const hopCount = whole(0, graphQueryHopsMax)
const nodePattern = object({ node: variableName, id: operand, type: operand, tag: operand })
const edgeFields = {
  from: variableName,
  to: variableName,
  type: v.optional(graphName),
  as: v.optional(variableName),
  undirected: v.optional(flag, false),
  absent: v.optional(flag, false),
  optional: v.optional(flag, false),
}
const outerPattern = object({ ...edgeFields, where: terms(filterSchema) })
const edgePattern = object({
  ...edgeFields,
  hops: v.optional(
    v.pipe(
      v.strictTuple([hopCount, hopCount], 'must be a minimum and a maximum'),
      v.check(([min, max]) => min <= max, 'must begin with the minimum'),
    ),
  ),
  shortest: v.optional(variableName),
})
const patternSchema = v.lazy((given) => {
  if (isRecord(given) && (given['absent'] === true || given['optional'] === true)) return outerPattern
  return isRecord(given) && 'node' in given ? nodePattern : edgePattern
})
const querySchema = object({
  match: terms(patternSchema),
  where: terms(filterSchema),
  select: terms(graphName),
  order: terms(graphName),
  distinct: operand,
  limit: v.nullish(whole(0, graphQueryRowsMax), 100),
  offset: v.nullish(whole(0), 0),
})

export const check: Validator = new Validator(
  (problem) =>
    new Fault('query-invalid', `Cannot run the query: ${problem}`, {
      hint: 'Example: {"match":[{"node":"a","tag":"work"},{"from":"a","to":"b"}],"select":["a","b.title"]}',
    }),
)

export class Pattern {
  readonly nodes: NodeVariable[] = []
  readonly links: Link[] = []
  readonly filters: Filter[] = []
  /** Their variables are in neither `nodes` nor `links`, so no plan starts at them. */
  readonly outerLinks: OuterLink[] = []
  /** The filters of the query that use such a variable. */
  readonly outerFilters: Filter[] = []
  readonly select: readonly Output[]
  readonly order: readonly { output: Output; isDescending: boolean }[]
  readonly isDistinct: boolean
  readonly isGrouped: boolean
  readonly limit: number
  readonly offset: number
  /** A JSON list. Nodes of other types are invisible, also in the middle of a path. */
  readonly types: string | null
  /** A field such as `a.version`, if the query has one. A property may have the same name. */
  versionField: string | undefined
  readonly #variables = new Map<string, NodeVariable | Link>()

  constructor(input: unknown, types: readonly string[] | undefined) {
    const query = check.parse(querySchema, input, 'query')
    const outer = query.match.filter((pattern) => 'where' in pattern)
    for (const pattern of query.match) if (!('where' in pattern)) this.#match(pattern)
    if (this.nodes.length === 0)
      throw check.fault(
        `match needs at least one pattern${outer.length > 0 ? ' that is neither absent nor optional' : ''}`,
      )
    for (const pattern of outer) this.#matchOuter(pattern)
    for (const given of query.where) {
      const filter = this.#filter(given)
      if (this.#usesOuterVariable(filter)) this.outerFilters.push(filter)
      else this.filters.push(filter)
    }
    const selected =
      query.select.length > 0
        ? query.select
        : [...this.#variables.keys()].filter((name) => this.#variables.get(name)?.kind !== 'edge')
    this.select = selected.map((name) => this.#output(name))
    this.order = query.order.map((name) => ({
      output: this.#output(name.replace(/^-/, '')),
      isDescending: name.startsWith('-'),
    }))
    this.isGrouped =
      this.select.some(({ aggregate }) => aggregate) || this.order.some(({ output }) => output.aggregate)
    for (const { output } of this.order) {
      if (output.field !== undefined) comparable(output.field)
      if (this.isGrouped && output.aggregate === undefined && !selected.includes(output.name))
        throw check.fault(`groups can be ordered by "${output.name}" only if it is selected`)
    }
    this.isDistinct = query.distinct === true
    this.limit = query.limit
    this.offset = query.offset
    this.types = types === undefined ? null : JSON.stringify(types)
  }

  #match(pattern: v.InferOutput<typeof nodePattern | typeof edgePattern>): void {
    if (!('node' in pattern)) return void this.links.push(this.#link(pattern, this.nodes))
    const { node, id, type, tag } = pattern
    this.#node(node, this.nodes)
    if (id !== undefined) this.filters.push(this.#filter([node, '=', id]))
    if (type !== undefined) this.filters.push(this.#filter([`${node}.type`, '=', type]))
    if (tag !== undefined) this.filters.push(this.#filter([`${node}.tags`, '=', tag]))
  }

  #matchOuter(pattern: v.InferOutput<typeof outerPattern>): void {
    if (pattern.absent && pattern.optional) throw check.fault('an edge is either absent or optional')
    const kind = pattern.absent ? 'absent' : 'optional'
    const newEnds: NodeVariable[] = []
    const link = this.#link(pattern, newEnds)
    if (newEnds.includes(link.from) && newEnds.includes(link.to))
      throw check.fault(`one end of an ${kind} edge must be a node of another pattern`)
    const [newEnd] = newEnds
    const filters = pattern.where.map((filter) => this.#filter(filter))
    this.outerLinks.push({ kind, link, newEnd, filters })
    if (kind === 'optional') return
    // What is absent has no fields outside of its own pattern.
    for (const [name, variable] of this.#variables)
      if (variable === link || variable === newEnd) this.#variables.delete(name)
  }

  #usesOuterVariable({ variable, value }: Filter): boolean {
    const other = typeof value === 'object' ? value.variable : variable
    return this.outerLinks.some(({ link, newEnd }) =>
      [variable, other].some((one) => one === link || one === newEnd),
    )
  }

  /** Adds the ends that are new to `nodes`. */
  #link(
    { from, to, type, as, hops, undirected, shortest }: v.InferOutput<typeof edgePattern>,
    nodes: NodeVariable[],
  ): Link {
    const plainKind = hops === undefined ? 'edge' : 'walk'
    const link: Link = {
      kind: shortest === undefined ? plainKind : 'path',
      table: `e${this.links.length + this.outerLinks.length}`,
      from: this.#node(from, nodes),
      to: this.#node(to, nodes),
      type: type ?? null,
      hops: hops ?? anyLength,
      isUndirected: undirected,
    }
    const name = as ?? shortest
    if (name === undefined) return link
    if (as !== undefined && link.kind !== 'edge') throw check.fault('"as" needs a single edge')
    if (this.#variables.has(name)) throw check.fault(`the variable "${name}" is already in use`)
    this.#variables.set(name, link)
    return link
  }

  #node(name: string, nodes: NodeVariable[]): NodeVariable {
    const known = this.#variables.get(name)
    if (known?.kind === 'node') return known
    if (known !== undefined) throw check.fault(`"${name}" is an edge or a path, not a node`)
    const node = { kind: 'node', table: `n${this.nodes.length + this.outerLinks.length}` } as const
    this.#variables.set(name, node)
    nodes.push(node)
    return node
  }

  #filter([name, operator, given]: unknown[]): Filter {
    const { variable, column, property } = comparable(this.#field(check.name(name, 'the field of a filter')))
    if (typeof operator !== 'string' || !operators.includes(operator))
      throw check.fault(`the operator must be one of ${operators.join(' ')}`)
    const value =
      operator === 'exists'
        ? Number(given !== false)
        : this.#operand(operator, column === 'tags' ? foldTags(given) : given)
    return { variable, column, property, operator, value }
  }

  #operand(operator: string, value: unknown): Filter['value'] {
    if (operator === 'in')
      return JSON.stringify(check.parse(list(v.unknown(), 1_000), value, 'the value of "in"').map(scalar))
    if (typeof value !== 'object' || value === null) return scalar(value)
    const { field } = check.parse(object({ field: graphName }), value, 'reference')
    if (/\w/.test(operator)) throw check.fault(`${operator} needs a constant`)
    return comparable(this.#field(field))
  }

  #output(name: string): Output {
    if (name === 'count(*)')
      return { name, field: undefined, aggregate: { name: 'count', isDistinct: false } }
    const [, aggregate, distinct, inner = ''] =
      /^(count|sum|avg|min|max)\((distinct )?(.+)\)$/.exec(name) ?? []
    if (aggregate === undefined) return { name, field: this.#field(name) }
    const field = comparable(this.#field(inner))
    return { name, field, aggregate: { name: aggregate, isDistinct: distinct !== undefined } }
  }

  #field(name: string): Field {
    const dot = name.indexOf('.')
    const variable = this.#variables.get(dot < 0 ? name : name.slice(0, dot))
    if (variable === undefined && /^\w+\(/.test(name))
      throw check.fault(
        `"${name}" is not a field; select and order also take count, sum, avg, min and max, in lower case`,
      )
    if (variable === undefined) throw check.fault(`"${name}" does not begin with a variable of match`)
    const field = dot < 0 ? undefined : name.slice(dot + 1)
    if (variable.kind === 'path') {
      if (field !== undefined && field !== 'length') throw check.fault('a path has only the field "length"')
      return { variable, column: field ?? 'nodes', property: '' }
    }
    const isNode = variable.kind === 'node'
    if (field === undefined) return { variable, column: isNode ? 'id' : 'type', property: '' }
    if (isNode && field === 'version') this.versionField = name
    if ((isNode ? nodeColumns : edgeColumns).has(field)) return { variable, column: field, property: '' }
    const property = check.name(field.replace(/^properties\./, ''), 'a property name')
    return { variable, column: undefined, property }
  }
}

/** Whether the field's values are in the index of tags and properties. */
export function isTerm({ variable, column }: Field): boolean {
  return variable.kind === 'node' && (column === undefined || column === 'tags')
}

function comparable(field: Field): Field {
  if (field.column !== 'nodes') return field
  throw check.fault('a path can only be selected; to compare, order or aggregate, use its field "length"')
}

function foldTags(value: unknown): unknown {
  return Array.isArray(value) ? value.map(foldTags) : fold(check.name(value, 'a tag')).replace(/^#/, '')
}

function scalar(value: unknown): string | number {
  if (typeof value === 'string') return value
  if (typeof value === 'number' || typeof value === 'boolean') return Number(value)
  throw check.fault('a filter compares with text, a number or a boolean')
}
