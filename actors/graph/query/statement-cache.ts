// Reuses the SQL of lookups, which are queries of one node without edges. Compiling a lookup costs as much as running it.
// The planner still chooses the start of each query, so a cached statement is never a stale plan.
import { Compiler } from './compiler.ts'
import { isTextPrefix } from './sql-writer.ts'
import type { Statement } from './compiler.ts'
import type { Pattern } from './pattern.ts'
import type { Planner, Ranking, Start } from './planner.ts'

const statementsMax = 256

export class StatementCache {
  readonly #statements = new Map<string, Statement>()

  compile(
    pattern: Pattern,
    planner: Planner,
    ranking: Ranking | undefined,
    readsInOrder: boolean,
  ): Statement {
    const compile = (): Statement => new Compiler(pattern, planner).compile(ranking, readsInOrder)
    if (pattern.nodes.length > 1 || pattern.links.length + pattern.outerLinks.length > 0) return compile()
    const start = ranking && readsInOrder ? ranking.start : planner.start(pattern.nodes)
    const key = `${ranking !== undefined} ${readsInOrder} ${shapeOf(pattern, start)}`
    let statement = this.#statements.get(key)
    if (statement === undefined) {
      if (this.#statements.size >= statementsMax) this.#statements.clear()
      this.#statements.set(key, (statement = compile()))
    }
    return statement
  }
}

/** Everything that the SQL depends on. Names have no control characters, so those can separate them. */
function shapeOf({ filters, select, order, isDistinct, types }: Pattern, start: Start): string {
  let shape = `${start.kind} ${isDistinct} ${types}`
  if (start.kind === 'term') shape += `\n${start.hasRepeats} ${start.property}`
  if (start.kind === 'column') shape += `\n${start.column}`
  for (const filter of filters) {
    const { column, property, operator, value } = filter
    const isOfStart = 'filters' in start && start.filters.includes(filter)
    shape += `\n${isOfStart} ${column} ${operator} ${typeof value} ${property}\t`
    if (typeof value === 'object') shape += `${value.column} ${value.property}`
    else if (operator === 'exists') shape += value
    else if (operator === 'startsWith') shape += isTextPrefix(filter)
  }
  for (const { name } of select) shape += `\r${name}`
  for (const { output, isDescending } of order) shape += `\f${isDescending} ${output.name}`
  return shape
}
