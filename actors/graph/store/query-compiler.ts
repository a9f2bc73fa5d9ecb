// Compiles a pattern query to SQL. Values are always bound, and every loop calls `step`, which enforces the budget.
import { Fault } from 'troupe'
import { fold } from '../markup.ts'
import { Validator } from '../validation.ts'

/** The most patterns, filters, columns or sort keys of a graph query. */
const graphQueryTermsMax = 16
/** The longest path in a graph query, in edges. */
const graphQueryHopsMax = 16
/** The most rows in one page of a graph query. */
const graphQueryRowsMax = 10_000

export interface Query {
  readonly match: readonly (
    | { node: string; id?: string | undefined; type?: string | undefined; tag?: string | undefined }
    | { from: string; to: string; type?: string; as?: string; hops?: readonly [min: number, max: number] }
  )[]
  readonly where?: readonly (readonly [field: string, operator: string, value: unknown])[]
  /** Fields such as `a.title` or `a.year`; `a` is the node's ID. Default: all node variables. */
  readonly select?: readonly string[]
  /** A leading `-` sorts in descending order. */
  readonly order?: readonly string[]
  readonly distinct?: boolean
  /** Default 100. */
  readonly limit?: number | undefined
  readonly offset?: number | undefined
}

export interface CompiledQuery {
  /** Returns up to `limit + 1` rows, with the columns `c0`, `c1` and so on. */
  readonly sql: string
  readonly values: (string | number | null)[]
  readonly columns: readonly { name: string; alias: string; isJson: boolean }[]
  readonly limit: number
  readonly offset: number
}

interface Variable {
  readonly table: string
  readonly isEdge: boolean
  /** Joins start at the variable with the highest value. */
  selectivity: number
  /** Conditions on the table of tags and properties. */
  readonly terms: string[]
}

interface EdgePattern {
  readonly table: string
  readonly from: Variable
  readonly to: Variable
  readonly type: string | null
  readonly hops: number[] | undefined
}

const selectivity = { type: 1, term: 2, id: 3 }
const operators = ['=', '!=', '<', '<=', '>', '>=', 'in', 'contains', 'startsWith', 'exists']
const nodeColumns = new Set(['id', 'type', 'title', 'text', 'version', 'tags', 'properties', 'attachments'])
const edgeColumns = new Set(['type', 'properties'])
const jsonColumns = new Set(['tags', 'properties', 'attachments'])

const check = new Validator(
  (problem) =>
    new Fault('query-invalid', `Cannot run the query: ${problem}`, {
      hint: 'Example: {"match":[{"node":"a","tag":"work"},{"from":"a","to":"b"}],"select":["a","b.title"]}',
    }),
)

export class QueryCompiler {
  readonly #variables = new Map<string, Variable>()
  readonly #edges: EdgePattern[] = []
  readonly #tables: string[] = []
  readonly #steps: string[] = []
  readonly #conditions: string[] = []
  readonly #values: CompiledQuery['values'] = []
  readonly #joined = new Set<Variable>()
  readonly #types: string | null

  /** With `types`, nodes of other types are invisible, also in the middle of a path. */
  constructor(types: readonly string[] | undefined) {
    this.#types = types === undefined ? null : JSON.stringify(types)
  }

  compile(input: unknown): CompiledQuery {
    const query = check.object(input, 'the query', [
      'match',
      'where',
      'select',
      'order',
      'distinct',
      'limit',
      'offset',
    ])
    const list = (key: string): unknown[] => check.list(query[key] ?? [], key, graphQueryTermsMax)
    for (const pattern of list('match')) this.#match(check.object(pattern, 'a pattern'))
    if (this.#variables.size === 0) throw check.fault('match needs at least one pattern')
    for (const filter of list('where')) this.#filter(check.list(filter, 'a filter', 3))
    const nodes = [...this.#variables].filter(([, { isEdge }]) => !isEdge)
    this.#plan(nodes.map(([, variable]) => variable))
    const selected =
      list('select').length > 0 ? check.names(list('select'), 'select') : nodes.map(([name]) => name)
    const columns = selected.map((name, index) => this.#column(name, `c${index}`))
    const order = check
      .names(list('order'), 'order')
      .map((name) => (name.startsWith('-') ? `${this.#sortKey(name.slice(1))} DESC` : this.#sortKey(name)))
    const limit = check.count(query['limit'] ?? 100, 'limit', graphQueryRowsMax)
    const offset = check.count(query['offset'] ?? 0, 'offset')
    // A bare parameter in LIMIT would make SQLite prepare the statement again for each run.
    const sql = `SELECT ${query['distinct'] === true ? 'DISTINCT' : ''} ${columns.map((column) => column.sql).join()}
      FROM ${this.#tables.join(' CROSS JOIN ')} WHERE ${[...this.#steps, ...this.#conditions].join(' AND ')}
      ${order.length > 0 ? `ORDER BY ${order.join()}` : ''} LIMIT ${this.#bind(limit)} + 1 OFFSET ${this.#bind(offset)} + 0`
    return { sql, values: this.#values, columns, limit, offset }
  }

  #match(pattern: Record<string, unknown>): void {
    if ('node' in pattern) {
      const { node, id, type, tag } = check.object(pattern, 'a node pattern', ['node', 'id', 'type', 'tag'])
      this.#node(node)
      if (id !== undefined) this.#filter([node, '=', id])
      if (type !== undefined) this.#filter([`${String(node)}.type`, '=', type])
      if (tag !== undefined) this.#filter([`${String(node)}.tags`, '=', tag])
      return
    }
    const { from, to, type, as, hops } = check.object(pattern, 'an edge pattern', [
      'from',
      'to',
      'type',
      'as',
      'hops',
    ])
    const table = `e${this.#edges.length}`
    this.#edges.push({
      table,
      from: this.#node(from),
      to: this.#node(to),
      type: type === undefined ? null : check.name(type, 'type'),
      hops: hops === undefined ? undefined : parseHops(hops),
    })
    if (as === undefined) return
    const name = variableName(as)
    if (hops !== undefined || this.#variables.has(name))
      throw check.fault('"as" needs a new variable and a single edge')
    this.#variables.set(name, { table, isEdge: true, selectivity: 0, terms: [] })
  }

  #node(given: unknown): Variable {
    const name = variableName(given)
    const variable = this.#variables.get(name) ?? {
      table: `n${this.#variables.size}`,
      isEdge: false,
      selectivity: 0,
      terms: [],
    }
    if (variable.isEdge) throw check.fault(`"${name}" is an edge, not a node`)
    this.#variables.set(name, variable)
    return variable
  }

  #filter([given, operator, value]: unknown[]): void {
    const name = check.name(given, 'the field of a filter')
    if (typeof operator !== 'string' || !operators.includes(operator))
      throw check.fault(`the operator must be one of ${operators.join(' ')}`)
    const { variable, column, property = '' } = this.#field(name)
    if (operator === 'exists') {
      this.#conditions.push(`${this.#expression(name)} IS ${value === false ? '' : 'NOT'} NULL`)
    } else if (!variable.isEdge && (column === undefined || column === 'tags')) {
      const comparison = this.#compare('value', operator, column === 'tags' ? foldTags(value) : value)
      variable.terms.push(`name = ${this.#bind(property)} AND step(node) AND ${comparison}`)
      variable.selectivity = Math.max(variable.selectivity, selectivity.term)
    } else {
      this.#conditions.push(this.#compare(this.#expression(name), operator, value))
      if ((column === 'id' || column === 'type') && (operator === '=' || operator === 'in'))
        variable.selectivity = Math.max(variable.selectivity, selectivity[column])
    }
  }

  #compare(left: string, operator: string, value: unknown): string {
    if (operator === 'in') {
      const items = check.list(value, 'the value of "in"', 1_000).map(scalar)
      return `${left} IN (SELECT j.value FROM json_each(${this.#bind(JSON.stringify(items))}) j)`
    }
    if (typeof value === 'object' && value !== null) {
      const { field } = check.object(value, 'a reference', ['field'])
      if (/\w/.test(operator)) throw check.fault(`${operator} needs a constant`)
      return `${left} ${operator} ${this.#expression(check.name(field, 'field'))}`
    }
    const right = this.#bind(scalar(value))
    if (operator === 'contains') return `instr(${left}, ${right}) > 0`
    if (operator === 'startsWith') return `instr(${left}, ${right}) = 1`
    if (operator === '=' || operator === '!=') return `${left} ${operator} ${right}`
    // SQLite would rank any text above any number.
    return `${left} ${operator} ${right} AND typeof(${left}) ${typeof value === 'string' ? '=' : '!='} 'text'`
  }

  /** Starts at the most selective node and follows the edges from there. */
  #plan(nodes: Variable[]): void {
    const remaining = new Set(this.#edges)
    const next = (): EdgePattern | undefined =>
      [...remaining].find(({ from, to }) => this.#joined.has(from) || this.#joined.has(to))
    for (const start of nodes.toSorted((a, b) => b.selectivity - a.selectivity)) {
      if (this.#joined.has(start)) continue
      if (start.selectivity === selectivity.term)
        this.#conditions.push(`${start.table}.key IN (SELECT node FROM terms WHERE ${start.terms.shift()})`)
      this.#steps.push(`step(${start.table}.key)`)
      this.#joinNode(start, '')
      for (let edge = next(); edge !== undefined; edge = next()) {
        remaining.delete(edge)
        this.#joinEdge(edge)
      }
    }
  }

  #joinEdge({ table, from, to, type, hops }: EdgePattern): void {
    const isForward = this.#joined.has(from)
    const [near, far] = isForward ? [from, to] : [to, from]
    let farKey = `${table}.${isForward ? 'target' : 'source'}`
    if (hops === undefined) {
      this.#tables.push(`edges ${table}`)
      this.#conditions.push(`${table}.${isForward ? 'source' : 'target'} = ${near.table}.key`)
      if (type !== null) this.#conditions.push(`${table}.type = ${this.#bind(type)}`)
    } else {
      const path = JSON.stringify({ isForward, type, hops, types: this.#types })
      this.#tables.push(`json_each(reachable(${near.table}.key, ${this.#bind(path)})) ${table}`)
      farKey = `${table}.value`
    }
    this.#steps.push(`step(${farKey})`)
    this.#conditions.push(`${far.table}.key = ${farKey}`)
    if (!this.#joined.has(far)) this.#joinNode(far, 'NOT INDEXED')
  }

  #joinNode(variable: Variable, hint: string): void {
    const { table, terms } = variable
    this.#joined.add(variable)
    this.#tables.push(`nodes ${table} ${hint}`)
    const visible =
      this.#types === null ? 'IS NOT NULL' : `IN (SELECT value FROM json_each(${this.#bind(this.#types)}))`
    this.#conditions.push(`+${table}.type ${visible}`)
    for (const term of terms)
      this.#conditions.push(`(SELECT 1 FROM terms WHERE node = ${table}.key AND ${term})`)
  }

  #field(name: string): { variable: Variable; column?: string; property?: string } {
    const dot = name.indexOf('.')
    const variable = this.#variables.get(dot < 0 ? name : name.slice(0, dot))
    if (variable === undefined) throw check.fault(`"${name}" does not begin with a variable of match`)
    if (dot < 0) return { variable, column: variable.isEdge ? 'type' : 'id' }
    const field = name.slice(dot + 1)
    if ((variable.isEdge ? edgeColumns : nodeColumns).has(field)) return { variable, column: field }
    return { variable, property: check.name(field.replace(/^properties\./, ''), 'a property name') }
  }

  #expression(name: string, arrow: string = '->>'): string {
    const { variable, column, property } = this.#field(name)
    if (column !== undefined) return `${variable.table}.${column}`
    return `(${variable.table}.properties ${arrow} ${this.#bind(`$.${JSON.stringify(property)}`)})`
  }

  #column(name: string, alias: string): { name: string; alias: string; isJson: boolean; sql: string } {
    const { column } = this.#field(name)
    const isJson = column === undefined || jsonColumns.has(column)
    const value = this.#expression(name, '->')
    return {
      name,
      alias,
      isJson,
      sql: `${isJson || column === 'text' ? `measured(${value})` : value} AS ${alias}`,
    }
  }

  /** Sorting holds its keys in memory, so large ones count against the budget. */
  #sortKey(name: string): string {
    const { column = 'text' } = this.#field(name)
    return column === 'text' || jsonColumns.has(column)
      ? `measured(${this.#expression(name)})`
      : this.#expression(name)
  }

  #bind(value: string | number | null): string {
    return `?${this.#values.push(value)}`
  }
}

function variableName(name: unknown): string {
  if (typeof name === 'string' && /^\p{L}[\p{L}\d_]{0,63}$/u.test(name)) return name
  throw check.fault('a pattern needs "node", or "from" and "to", with variable names such as "a"')
}

function parseHops(hops: unknown): number[] {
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
