// Validates a query and resolves its variables.
import { Fault } from 'troupe'
import { fold } from '../markup.ts'
import { Validator } from '../validation.ts'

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

const queryKeys = ['match', 'where', 'select', 'order', 'distinct', 'limit', 'offset']
const linkKeys = ['from', 'to', 'type', 'as', 'hops', 'undirected', 'shortest', 'absent', 'optional']
const outerLinkKeys = ['from', 'to', 'type', 'as', 'undirected', 'absent', 'optional', 'where']
const operators = ['=', '!=', '<', '<=', '>', '>=', 'in', 'contains', 'startsWith', 'exists']
const nodeColumns = new Set(['id', 'type', 'title', 'text', 'version', 'tags', 'properties', 'attachments'])
const edgeColumns = new Set(['type', 'properties'])
const anyLength = [0, Number.MAX_SAFE_INTEGER] as const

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
    const query = check.object(input, 'the query', queryKeys)
    const list = (key: string): unknown[] => check.list(query[key] ?? [], key, graphQueryTermsMax)
    const patterns = list('match').map((pattern) => check.object(pattern, 'a pattern'))
    const outer = patterns.filter(isOuter)
    for (const pattern of patterns) if (!outer.includes(pattern)) this.#match(pattern)
    if (this.nodes.length === 0)
      throw check.fault(
        `match needs at least one pattern${outer.length > 0 ? ' that is neither absent nor optional' : ''}`,
      )
    for (const pattern of outer)
      this.#matchOuter(check.object(pattern, 'an absent or optional edge', outerLinkKeys))
    for (const given of list('where')) {
      const filter = this.#filter(check.list(given, 'a filter', 3))
      if (this.#usesOuterVariable(filter)) this.outerFilters.push(filter)
      else this.filters.push(filter)
    }
    const selected =
      list('select').length > 0
        ? check.names(list('select'), 'select')
        : [...this.#variables.keys()].filter((name) => this.#variables.get(name)?.kind !== 'edge')
    this.select = selected.map((name) => this.#output(name))
    this.order = check
      .names(list('order'), 'order')
      .map((name) => ({ output: this.#output(name.replace(/^-/, '')), isDescending: name.startsWith('-') }))
    this.isGrouped =
      this.select.some(({ aggregate }) => aggregate) || this.order.some(({ output }) => output.aggregate)
    for (const { output } of this.order) {
      if (output.field !== undefined) comparable(output.field)
      if (this.isGrouped && output.aggregate === undefined && !selected.includes(output.name))
        throw check.fault(`groups can be ordered by "${output.name}" only if it is selected`)
    }
    this.isDistinct = query['distinct'] === true
    this.limit = check.count(query['limit'] ?? 100, 'limit', graphQueryRowsMax)
    this.offset = check.count(query['offset'] ?? 0, 'offset')
    this.types = types === undefined ? null : JSON.stringify(types)
  }

  #match(pattern: Record<string, unknown>): void {
    if (!('node' in pattern))
      return void this.links.push(this.#link(check.object(pattern, 'an edge pattern', linkKeys), this.nodes))
    const { node, id, type, tag } = check.object(pattern, 'a node pattern', ['node', 'id', 'type', 'tag'])
    this.#node(node, this.nodes)
    if (id !== undefined) this.filters.push(this.#filter([node, '=', id]))
    if (type !== undefined) this.filters.push(this.#filter([`${String(node)}.type`, '=', type]))
    if (tag !== undefined) this.filters.push(this.#filter([`${String(node)}.tags`, '=', tag]))
  }

  #matchOuter(pattern: Record<string, unknown>): void {
    const kind = pattern['absent'] === true ? 'absent' : 'optional'
    const newEnds: NodeVariable[] = []
    const link = this.#link(pattern, newEnds)
    if (newEnds.includes(link.from) && newEnds.includes(link.to))
      throw check.fault(`one end of an ${kind} edge must be a node of another pattern`)
    const [newEnd] = newEnds
    const filters = check
      .list(pattern['where'] ?? [], 'where', graphQueryTermsMax)
      .map((filter) => this.#filter(check.list(filter, 'a filter', 3)))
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
    { from, to, type, as, hops, undirected = false, shortest }: Record<string, unknown>,
    nodes: NodeVariable[],
  ): Link {
    if (typeof undirected !== 'boolean') throw check.fault('undirected must be true or false')
    if (shortest !== undefined && typeof shortest !== 'string')
      throw check.fault('shortest must name a variable for the path, such as "p"')
    const plainKind = hops === undefined ? 'edge' : 'walk'
    const link: Link = {
      kind: shortest === undefined ? plainKind : 'path',
      table: `e${this.links.length + this.outerLinks.length}`,
      from: this.#node(from, nodes),
      to: this.#node(to, nodes),
      type: type === undefined ? null : check.name(type, 'type'),
      hops: hops === undefined ? anyLength : parseHops(hops),
      isUndirected: undirected,
    }
    if (as === undefined && shortest === undefined) return link
    if (as !== undefined && link.kind !== 'edge') throw check.fault('"as" needs a single edge')
    const name = variableName(as ?? shortest)
    if (this.#variables.has(name)) throw check.fault(`the variable "${name}" is already in use`)
    this.#variables.set(name, link)
    return link
  }

  #node(given: unknown, nodes: NodeVariable[]): NodeVariable {
    const name = variableName(given)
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
    if (operator === 'in') return JSON.stringify(check.list(value, 'the value of "in"', 1_000).map(scalar))
    if (typeof value !== 'object' || value === null) return scalar(value)
    const { field } = check.object(value, 'a reference', ['field'])
    if (/\w/.test(operator)) throw check.fault(`${operator} needs a constant`)
    return comparable(this.#field(check.name(field, 'field')))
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

function isOuter({ absent = false, optional = false }: Record<string, unknown>): boolean {
  if (typeof absent !== 'boolean' || typeof optional !== 'boolean')
    throw check.fault('absent and optional must be true or false')
  if (absent && optional) throw check.fault('an edge is either absent or optional')
  return absent || optional
}

function comparable(field: Field): Field {
  if (field.column !== 'nodes') return field
  throw check.fault('a path can only be selected; to compare, order or aggregate, use its field "length"')
}

function variableName(name: unknown): string {
  if (typeof name === 'string' && /^\p{L}[\p{L}\d_]{0,63}$/u.test(name)) return name
  throw check.fault('a pattern needs "node", or "from" and "to", with variable names such as "a"')
}

function parseHops(hops: unknown): [number, number] {
  const [min, max] = check.list(hops, 'hops', 2)
  const upper = check.count(max, 'the maximum of hops', graphQueryHopsMax)
  return [check.count(min, 'the minimum of hops', upper), upper]
}

function foldTags(value: unknown): unknown {
  return Array.isArray(value) ? value.map(foldTags) : fold(check.name(value, 'a tag')).replace(/^#/, '')
}

function scalar(value: unknown): string | number {
  if (typeof value === 'string') return value
  if (typeof value === 'number' || typeof value === 'boolean') return Number(value)
  throw check.fault('a filter compares with text, a number or a boolean')
}
