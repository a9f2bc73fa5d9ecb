// Compiles a pattern to nested loops in SQL, from the planner's start along the edges. Every loop calls `step`, which
// enforces the budget.
import { columnIndexes, keysOf, termRange } from './planner.ts'
import { isFreeText, SqlWriter } from './sql-writer.ts'
import { escapedResult } from '../../shared/sqlite-text.ts'
import type { Filter, Link, NodeVariable, OuterLink, Pattern } from './pattern.ts'
import type { Join, Planner, Ranking, Start } from './planner.ts'

export interface Statement {
  /** Returns up to `limit + 1` rows, with the selected columns. */
  readonly sql: string
  /** The parameters for a pattern that differs at most in the values of its filters, its limit and its offset. */
  readonly valuesFor: (pattern: Pattern) => (string | number | null)[]
}

export class Compiler {
  readonly #pattern: Pattern
  readonly #planner: Planner
  readonly #sql = new SqlWriter()
  readonly #tables: string[] = []
  readonly #leftJoins: string[] = []
  readonly #steps: string[] = []
  readonly #conditions: string[] = []
  /** From the outermost loop to the innermost. */
  readonly #joined: NodeVariable[] = []
  readonly #links: Set<Link>
  readonly #filters: Set<Filter>

  constructor(pattern: Pattern, planner: Planner) {
    this.#pattern = pattern
    this.#planner = planner
    this.#links = new Set(pattern.links)
    this.#filters = new Set(pattern.filters)
  }

  /** With a ranking, the order of the rows is the same whether or not the statement `readsInOrder`. */
  compile(ranking?: Ranking, readsInOrder: boolean = false): Statement {
    const [sql, { nodes, links, select, order, isDistinct, isGrouped, filters }] = [this.#sql, this.#pattern]
    if (ranking && readsInOrder) this.#joinFrom(ranking.start)
    while (this.#joined.length < nodes.length) {
      const others = nodes.filter((node) => !this.#joined.includes(node))
      this.#joinFrom(this.#planner.join(others) ?? this.#planner.start(others))
    }
    for (const outer of this.#pattern.outerLinks) this.#joinOuter(outer)
    for (const filter of [...this.#filters, ...this.#pattern.outerFilters])
      this.#conditions.push(sql.test(filter))
    const ranked = ranking && readsInOrder ? `${ranking.start.node.table}t` : undefined
    const sortKeys = order.map(({ output, isDescending }, index) => {
      const key = index === 0 && ranked ? `${ranked}.value` : sql.output(output, '->>')
      return isDescending ? `${key} DESC` : key
    })
    if (ranking)
      sortKeys.push(
        `${ranked ? `${ranked}.node` : `${ranking.start.node.table}.key`}${ranking.isDescending ? ' DESC' : ''}`,
        ...nodes.filter((node) => node !== ranking.start.node).map(({ table }) => `${table}.key`),
        ...links.filter(({ kind }) => kind === 'edge').map(({ table }) => `${table}.type, ${table}.source`),
      )
    const groups = isGrouped ? select.flatMap(({ aggregate }, index) => (aggregate ? [] : index + 1)) : []
    const columns = select.map((output) => sql.output(output, '->'))
    const count = sql.values.length
    // A bare parameter in LIMIT would make SQLite prepare the statement again for each run.
    const text = `SELECT ${isDistinct ? 'DISTINCT' : ''} ${columns.join()}
      FROM ${this.#tables.join(' CROSS JOIN ')} ${this.#leftJoins.join(' ')}
      WHERE ${[...this.#steps, ...this.#conditions].join(' AND ')}
      ${groups.length > 0 ? `GROUP BY ${groups.join()}` : ''} ${sortKeys.length > 0 ? `ORDER BY ${sortKeys.join()}` : ''}
      LIMIT ?${count + 1} + 1 OFFSET ?${count + 2} + 0`
    const operands = sql.operands
      .map(([position, filter]) => [position, filters.indexOf(filter)] as const)
      .filter(([, index]) => index >= 0)
    return {
      sql: select.some(isFreeText) ? escapedResult(text, select.length) : text,
      valuesFor(pattern) {
        const values = [...sql.values, pattern.limit, pattern.offset]
        for (const [position, index] of operands)
          values[position] = pattern.filters[index]?.value as string | number
        return values
      },
    }
  }

  #joinFrom(start: Start | Join): void {
    if (start.kind === 'join') this.#joinEqual(start)
    else this.#joinStart(start)
    for (let link = this.#nextLink(); link !== undefined; link = this.#nextLink()) {
      this.#links.delete(link)
      const [near, far] = this.#endsOf(link)
      const pin = this.#joined.includes(far) ? undefined : this.#planner.pin(far)
      if (pin !== undefined) this.#joinStart(pin)
      if (link.kind === 'edge') this.#joinEdge(link, near, far)
      // A walk is remembered by its origin, so it begins at the end that changes less often.
      else if (this.#joined.includes(far) && near !== start.node) this.#joinWalk(link, far, near)
      else this.#joinWalk(link, near, far)
    }
  }

  /** Links that only discard rows come first, then those that lead to a node with a filter. */
  #nextLink(): Link | undefined {
    const rankOf = (link: Link): number => {
      const [, far] = this.#endsOf(link)
      if (this.#joined.includes(far)) return 0
      if (this.#planner.pin(far) !== undefined) return 1
      return this.#pattern.filters.some(({ variable }) => variable === far) ? 2 : 3
    }
    return [...this.#links]
      .filter(({ from, to }) => this.#joined.includes(from) || this.#joined.includes(to))
      .toSorted((a, b) => rankOf(a) - rankOf(b) || Number(b.kind === 'edge') - Number(a.kind === 'edge'))[0]
  }

  /** The end that was joined last comes first. */
  #endsOf({ from, to }: Link): [near: NodeVariable, far: NodeVariable] {
    return this.#joined.indexOf(from) >= this.#joined.indexOf(to) ? [from, to] : [to, from]
  }

  #joinStart(start: Start): void {
    const [sql, { node }] = [this.#sql, start]
    if (start.kind === 'edges') return this.#joinEdgesOfType(start.link)
    if (start.kind !== 'term') {
      this.#steps.push(`step(${node.table}.key)`)
      return this.#joinNode(node, start.kind === 'scan' ? '' : `INDEXED BY ${columnIndexes[start.column]}`)
    }
    for (const filter of start.filters) this.#filters.delete(filter)
    if (start.hasRepeats) {
      this.#steps.push(`step(${node.table}.key)`)
      this.#conditions.push(`${node.table}.key IN (${keysOf(start, sql)} AND step(t.node))`)
      return this.#joinNode(node, 'NOT INDEXED')
    }
    this.#tables.push(`terms ${node.table}t`)
    this.#conditions.push(termRange(start, `${node.table}t`, sql))
    this.#arriveAt(node, `${node.table}t.node`)
  }

  /** The filter itself is still tested, so this only has to find all candidates. */
  #joinEqual({ node, own, other }: Join): void {
    const values = this.#sql.valuesOf(other)
    const keys =
      own.column === undefined
        ? `SELECT j.node FROM terms j WHERE j.name = ${this.#sql.bind(own.property)} AND j.value IN (${values}) AND step(j.node)`
        : `SELECT j.key FROM nodes j WHERE j.${own.column} IN (${values}) AND step(j.key)`
    this.#steps.push(`step(${node.table}.key)`)
    this.#conditions.push(`${node.table}.key IN (${keys})`)
    this.#joinNode(node, 'NOT INDEXED')
  }

  #joinEdgesOfType(link: Link): void {
    const { table, from, to, type, isUndirected } = link
    const [source, target, isReversed] = [`${table}.source`, `${table}.target`, `${table}r.value`]
    this.#links.delete(link)
    this.#tables.push(`edges ${table} INDEXED BY edges_by_type`)
    this.#conditions.push(`${source} > 0 AND ${table}.type = ${this.#sql.bind(type)}`)
    if (isUndirected) this.#tables.push(`json_each(iif(${source} = ${target}, '[0]', '[0,1]')) ${table}r`)
    this.#arriveAt(from, isUndirected ? `iif(${isReversed}, ${target}, ${source})` : source)
    this.#arriveAt(to, isUndirected ? `iif(${isReversed}, ${source}, ${target})` : target)
  }

  #joinEdge(link: Link, near: NodeVariable, far: NodeVariable): void {
    const { table } = link
    const farKey = this.#joined.includes(far) ? `${far.table}.key` : undefined
    this.#tables.push(`edges ${table}`)
    this.#conditions.push(this.#sql.edgesAt(link, near, `${near.table}.key`, farKey))
    if (farKey !== undefined) this.#steps.push(`step(${table}.source)`)
    else this.#arriveAt(far, farKeyOf(link, near))
  }

  /** An edge to a node that is missing or invisible counts as no edge. */
  #joinOuter({ kind, link, newEnd, filters }: OuterLink): void {
    const [sql, near] = [this.#sql, newEnd === link.from ? link.to : link.from]
    const atEnds = sql.edgesAt(link, near, `${near.table}.key`, newEnd ? undefined : `${link.to.table}.key`)
    const isEnd = newEnd && `${newEnd.table}.key = ${farKeyOf(link, near)}`
    let tests = filters.map((filter) => sql.test(filter))
    if (newEnd)
      tests = [
        `(SELECT 1 FROM nodes ${newEnd.table} NOT INDEXED WHERE ${[isEnd, this.#isVisible(newEnd), ...tests].join(' AND ')})`,
      ]
    const matches = [`step(${link.table}.source)`, atEnds, ...tests].join(' AND ')
    if (kind === 'absent')
      return void this.#conditions.push(`NOT EXISTS (SELECT 1 FROM edges ${link.table} WHERE ${matches})`)
    this.#leftJoins.push(`LEFT JOIN edges ${link.table} ON ${matches}`)
    if (newEnd) this.#leftJoins.push(`LEFT JOIN nodes ${newEnd.table} NOT INDEXED ON ${isEnd}`)
  }

  #joinWalk(link: Link, origin: NodeVariable, end: NodeVariable): void {
    const endKey = this.#joined.includes(end) ? `${end.table}.key` : 'NULL'
    const walk = [
      this.#pattern.links.indexOf(link),
      Number(origin === link.from),
      `${origin.table}.key`,
      endKey,
    ]
    this.#tables.push(`json_each(walk(${walk.join()})) ${link.table}`)
    this.#arriveAt(end, link.kind === 'path' ? `(${link.table}.value ->> 0)` : `${link.table}.value`)
  }

  #arriveAt(node: NodeVariable, key: string): void {
    this.#steps.push(`step(${key})`)
    this.#conditions.push(`${node.table}.key = ${key}`)
    if (!this.#joined.includes(node)) this.#joinNode(node, 'NOT INDEXED')
  }

  #joinNode(node: NodeVariable, hint: string): void {
    this.#joined.push(node)
    this.#tables.push(`nodes ${node.table} ${hint}`)
    this.#conditions.push(this.#isVisible(node))
  }

  #isVisible(node: NodeVariable): string {
    const { types } = this.#pattern
    const visible =
      types === null ? 'IS NOT NULL' : `IN (SELECT value FROM json_each(${this.#sql.bind(types)}))`
    return `+${node.table}.type ${visible}`
  }
}

function farKeyOf({ table, from, isUndirected }: Link, near: NodeVariable): string {
  if (isUndirected) return `(${table}.source + ${table}.target - ${near.table}.key)`
  return `${table}.${near === from ? 'target' : 'source'}`
}
