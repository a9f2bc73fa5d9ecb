// Gets the bound plan of a statement from DuckDB, for `checkPlan`.
import { checkPlan, jsonHint, nodesIn } from './plan-check.ts'
import { EngineError } from './protocol.ts'
import { boundValue } from './values.ts'
import type { DuckDBConnection } from '@duckdb/node-api'
import type { PlanNode } from './plan-check.ts'
import type { ColumnAdvice, RunRequest } from './protocol.ts'

const passedMost = 1_000

export class TypeCheck {
  /** The statements that have passed, each with the types of its values. A type's columns never change in one engine. */
  readonly #passed = new Set<string>()

  /** Checks a statement, and then calls `run`. @throws {EngineError} */
  async before<T>(
    connection: DuckDBConnection,
    { text, values }: RunRequest,
    advice: readonly ColumnAdvice[],
    run: () => Promise<T>,
  ): Promise<T> {
    const key = `${values.map((value) => boundValue(value)[1].toString()).join()}\n${text}`
    if (this.#passed.has(key)) return await run()
    const literal = withLiterals(
      text,
      values.length === 0 ? {} : await treeOf(connection, 'sql', text),
      values,
    )
    const plan = await treeOf(connection, 'plan', literal)
    if (plan['error'] === true) {
      const message = String(plan['error_message'])
      if (/\bJSON\b|^UNNEST\b/.test(message.split('\n')[0] ?? ''))
        throw new EngineError('invalid', message, jsonHint(advice))
      // Running it gives DuckDB's own explanation, with the statement as it was written.
      await run()
      throw new EngineError('invalid', `its types cannot be checked: ${message}`)
    }
    const tree = /::|cast/i.test(text) ? await treeOf(connection, 'sql', literal) : {}
    const [statement] = (tree['statements'] ?? []) as { node: PlanNode }[]
    const selected = (statement?.node['select_list'] ?? []) as PlanNode[]
    const nodes = nodesIn(tree)
    const tried = castLocations(nodes.filter((node) => node['try_cast'] === true))
    checkPlan(plan, { all: castLocations(nodes), selected: castLocations(selected), tried }, advice)
    if (this.#passed.size >= passedMost) this.#passed.clear()
    this.#passed.add(key)
    return await run()
  }
}

async function treeOf(connection: DuckDBConnection, kind: 'sql' | 'plan', text: string): Promise<PlanNode> {
  const result = await connection.runAndReadAll(
    `SELECT json_serialize_${kind}($1::VARCHAR, skip_null := true, skip_empty := true)`,
    [text],
  )
  // DuckDB writes a double that is not finite as a bare word, which is not JSON.
  const json = String(result.getRows()[0]?.[0]).replaceAll(/(?<=[^\\]":)-?(?:NaN|Infinity)(?=[,}])/g, 'null')
  return JSON.parse(json) as PlanNode
}

function castLocations(nodes: readonly PlanNode[]): Set<unknown> {
  return new Set(nodes.flatMap((node) => (node['class'] === 'CAST' ? node['query_location'] : [])))
}

/** DuckDB cannot plan every statement without its values. This text is only planned, and never run. */
function withLiterals(text: string, tree: PlanNode, values: readonly unknown[]): string {
  const places = new Map(
    nodesIn(tree).flatMap((node) =>
      node['class'] === 'PARAMETER'
        ? [[Number(node['query_location']), String(node['identifier'])] as const]
        : [],
    ),
  )
  // The locations count bytes.
  const bytes = Buffer.from(text)
  let [literal, from] = ['', 0]
  for (const [location, number] of [...places].toSorted(([a], [b]) => a - b)) {
    literal += bytes.toString('utf8', from, location) + literalOf(values[Number(number) - 1] ?? null)
    from = location + `$${number}`.length
  }
  return literal + bytes.toString('utf8', from)
}

function literalOf(value: unknown): string {
  const [bound, type] = boundValue(value)
  if (bound === null) return 'NULL'
  if (Array.isArray(value))
    return value.every((item) => item === null) ? 'list_value()' : `CAST([] AS ${type.toString()})`
  const text = value instanceof Date ? 'epoch' : String(bound)
  return `CAST('${text.replaceAll('\0', '').replaceAll("'", "''")}' AS ${type.toString()})`
}
