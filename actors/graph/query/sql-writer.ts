// Writes the expressions of one SQL statement. Values are always bound.
import { isTerm } from './pattern.ts'
import type { Field, Filter, Link, NodeVariable, Output } from './pattern.ts'

const jsonColumns = new Set(['tags', 'properties', 'attachments', 'nodes'])

/** Smaller properties are not measured, as titles are not, because the call costs more than reading them. */
const unmeasuredBytes = 128

export function isJson({ field, aggregate }: Output): boolean {
  return aggregate === undefined && (field?.column === undefined || jsonColumns.has(field.column))
}

/** Whether the value can be text with any characters. Names have no control characters. */
export function isFreeText({ field, aggregate }: Output): boolean {
  return aggregate === undefined
    ? field?.column === 'title' || field?.column === 'text'
    : /^(min|max)$/.test(aggregate.name)
}

/** Text that has passed through a function may be cut at U+0000. */
const measuredText = (value: string): string => `iif(measured(${value}) IS NULL, NULL, ${value})`

type Value = string | number | null

export class SqlWriter {
  readonly values: Value[] = []
  /** The positions in `values` that hold the value of a filter. */
  readonly operands: [position: number, filter: Filter][] = []

  bind(value: Value): string {
    return `?${this.values.push(value)}`
  }

  /** Tests a row that is already joined. */
  test(filter: Filter): string {
    const { variable, property, operator, value } = filter
    if (operator === 'exists') return `${this.#field(filter)} IS ${value === 0 ? '' : 'NOT'} NULL`
    if (!isTerm(filter)) return this.#anyValue(filter, 't', (left) => this.compare(left, filter))
    return `(SELECT 1 FROM terms t INDEXED BY terms_by_node WHERE t.node = ${variable.table}.key
      AND t.name = ${this.bind(property)} AND step(t.node) AND ${this.compare('t.value', filter)})`
  }

  compare(left: string, filter: Filter): string {
    const { operator, value } = filter
    if (typeof value === 'object')
      return this.#anyValue(value, 'r', (right) => `${left} ${operator} ${right}`)
    if (operator === 'exists') return 'TRUE'
    this.operands.push([this.values.length, filter])
    const right = this.bind(value)
    if (operator === 'in') return `${left} IN (SELECT j.value FROM json_each(${right}) j)`
    if (operator === 'contains') return `instr(${left}, ${right}) > 0`
    if (operator === 'startsWith') {
      // No character of UTF-8 begins with the byte FF.
      const range = `${left} >= ${right} AND ${left} < (${right} || x'FF')`
      return isTextPrefix(filter) ? range : `instr(${left}, ${right}) = 1`
    }
    if (operator === '=' || operator === '!=') return `${left} ${operator} ${right}`
    // SQLite would rank any text above any number.
    return `${left} ${operator} ${right} AND typeof(${left}) ${typeof value === 'string' ? '=' : '!='} 'text'`
  }

  /** Selects a joined node's column, or the values of its property. */
  valuesOf(field: Field): string {
    if (field.column !== undefined) return `SELECT ${this.#field(field)}`
    return `SELECT v.atom FROM json_each(${field.variable.table}.properties, ${this.#path(field)}) v`
  }

  /** Matches the edges of a link at its end `near`. With `farKey`, only those that lead to that node. */
  edgesAt(link: Link, near: NodeVariable, nearKey: string, farKey?: string): string {
    const { table, type } = link
    const ofType = type === null ? '' : ` AND ${table}.type = ${this.bind(type)}`
    const oriented = (nearEnd: string, farEnd: string): string => {
      // Without a type, an index can match only one end, which must be the near one.
      const toFar =
        farKey === undefined ? '' : ` AND ${type === null ? '+' : ''}${table}.${farEnd} = ${farKey}`
      return `${table}.${nearEnd} = ${nearKey}${ofType}${toFar}`
    }
    if (link.isUndirected) return `(${oriented('source', 'target')} OR ${oriented('target', 'source')})`
    return near === link.from ? oriented('source', 'target') : oriented('target', 'source')
  }

  /** `->` gives a property as JSON, and `->>` as a value. Large values count against the budget. */
  output({ name, field, aggregate }: Output, arrow: '->' | '->>'): string {
    if (field === undefined) return 'count(*)'
    const { column = '', variable } = field
    let value = this.#field(field, aggregate === undefined ? arrow : '->>')
    if (aggregate?.name === 'count' && variable.kind === 'edge' && !name.includes('.'))
      value = `iif(${value} IS NULL, NULL, json_array(${variable.table}.source, ${value}, ${variable.table}.target))`
    if (aggregate !== undefined && aggregate.name !== 'count') {
      const json = isJson({ name, field }) ? this.#field(field, '->') : `json_quote(${value})`
      value = `aggregated(${json}, ${this.bind(name)})`
    } else if (field.column === undefined) {
      const measured = arrow === '->' && aggregate === undefined ? `measured(${value})` : measuredText(value)
      value = `iif(octet_length(${variable.table}.properties) < ${unmeasuredBytes}, ${value}, ${measured})`
    } else if (column === 'text') value = measuredText(value)
    else if (jsonColumns.has(column)) value = `measured(${value})`
    return aggregate === undefined
      ? value
      : `${aggregate.name}(${aggregate.isDistinct ? 'DISTINCT ' : ''}${value})`
  }

  /** Tests a column, or the values of a property as the index of terms has them: a scalar, or the scalars of a list. */
  #anyValue(field: Field, alias: string, test: (value: string) => string): string {
    if (field.column !== undefined) return test(this.#field(field))
    const values = `json_each(${field.variable.table}.properties, ${this.#path(field)}) ${alias}`
    return `(SELECT 1 FROM ${values} WHERE typeof(${alias}.key) != 'text' AND ${test(`${alias}.atom`)})`
  }

  #path({ property }: Field): string {
    return this.bind(`$.${JSON.stringify(property)}`)
  }

  #field(field: Field, arrow: string = '->>'): string {
    const { variable, column } = field
    // The nodes between a path's ends are found later, and only for the rows of the page.
    if (variable.kind === 'path')
      return column === 'nodes'
        ? `json_array(${variable.from.table}.key, ${variable.to.table}.key)`
        : `(${variable.table}.value ->> 1)`
    if (column !== undefined) return `${variable.table}.${column}`
    return `(${variable.table}.properties ${arrow} ${this.#path(field)})`
  }
}

/** Whether `startsWith` can match only text, which is then one range of an index. */
export function isTextPrefix({ column, value }: Filter): boolean {
  const mayBeNumber = column === undefined || column === 'version' || column === 'length'
  return typeof value === 'string' && (!mayBeNumber || /^[^\d-]/.test(value))
}
