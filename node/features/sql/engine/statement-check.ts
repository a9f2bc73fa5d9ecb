// Checks the syntax tree of a statement, and finds its tables. It lists what is allowed, and refuses everything else.
import { EngineError } from './protocol.ts'
import type { Parsed } from './protocol.ts'

type Node = Readonly<Record<string, unknown>>

const queryNodes = new Set(['SELECT_NODE', 'SET_OPERATION_NODE', 'RECURSIVE_CTE_NODE'])
const tableNodes = new Set([
  'BASE_TABLE',
  'SUBQUERY',
  'JOIN',
  'TABLE_FUNCTION',
  'EMPTY',
  'EXPRESSION_LIST',
  'PIVOT',
])
const tableFunctions = new Set(['unnest', 'range', 'generate_series', 'json_each', 'json_tree'])
/** These would show the engine's settings, or run a text that this check has not seen. */
const forbiddenFunctions =
  /^(current_setting|getenv|getvariable|json_serialize_plan|json_execute|write_log|(pg_)?sleep)/
/** The tree shows these as columns. */
const clockWords: readonly string[] = [
  'current_date',
  'current_time',
  'current_timestamp',
  'localtime',
  'localtimestamp',
]

/**
 * The functions and macros whose result depends on the clock, on random values or on the connection. DuckDB's own
 * catalogue cannot serve as this list, because it also marks whatever depends on the time zone, which is fixed here.
 */
export const unrepeatableFunctions: ReadonlySet<string> = new Set([
  ...clockWords,
  ...`ago current_localtime current_localtimestamp get_current_time get_current_timestamp now today
    pg_conf_load_time pg_postmaster_start_time transaction_timestamp
    gen_random_uuid random setseed uuid uuidv4 uuidv7 currval nextval setval
    current_catalog current_connection_id current_database current_query current_query_id current_schema
    current_schemas current_transaction_id in_search_path stats txid_current vector_type`.split(/\s+/),
])

/** @throws {EngineError} */
export function checkStatement(tree: Node): Parsed {
  const { error, error_message: message, statements } = tree
  if (error === true && /only select/i.test(String(message))) refuse('it is not a SELECT')
  if (error === true)
    throw new EngineError(
      'invalid',
      String(message),
      'Put double quotes around a table or column whose name is a keyword or has a hyphen, as in "order".',
    )
  if (!Array.isArray(statements) || statements.length !== 1) refuse('it is not exactly one statement')
  const tables = new Set<string>()
  const found: string[] = []
  const visit = (node: unknown, outer: ReadonlySet<string>, key: string): void => {
    if (typeof node !== 'object' || node === null) return
    if (Array.isArray(node)) return node.forEach((one) => visit(one, outer, key))
    const { cte_map: ctes, ...members } = node as Node
    const [type, name] = [textOf(members['type']), textOf(members['function_name']).toLowerCase()]
    const isTable =
      /^(from_table|left|right|source)$/.test(key) && !('class' in members) && !type.endsWith('_NODE')
    if (isTable ? !tableNodes.has(type) : type.endsWith('_NODE') && !queryNodes.has(type))
      refuse('it is not a plain SELECT')
    // Each common table expression sees only those before it. Any other name is a real table.
    const scope = new Set(outer)
    for (const cte of ((ctes as Node | undefined)?.['map'] ?? []) as Node[]) {
      visit(cte['value'], new Set(scope), '')
      scope.add(textOf(cte['key']).toLowerCase())
    }
    if (type === 'BASE_TABLE') {
      const path = (members['qualified_name'] as Node | undefined)?.['path']
      const table = textOf(members['table_name']).toLowerCase()
      if (
        textOf(members['schema_name']) + textOf(members['catalog_name']) !== '' ||
        (Array.isArray(path) && path.length > 1)
      )
        refuse('a table has no schema')
      if (!scope.has(table)) tables.add(table)
    }
    const called = textOf((members['function'] as Node | undefined)?.['function_name']).toLowerCase()
    if (type === 'TABLE_FUNCTION' && !tableFunctions.has(called)) refuse(`it may not use ${called}()`)
    if (forbiddenFunctions.test(name)) refuse(`it may not use ${name}()`)
    const [column = '', ...further] = (members['column_names'] ?? []) as string[]
    const argumentCount = ((members['children'] ?? members['arguments'] ?? []) as unknown[]).length
    if (unrepeatableFunctions.has(name) || (name === 'age' && argumentCount === 1)) found.push(`${name}()`)
    if (further.length === 0 && clockWords.includes(column.toLowerCase())) found.push(column)
    if ((members['sample'] ?? null) !== null) found.push('a sample')
    const recursive = new Set([...scope, textOf(members['cte_name']).toLowerCase()])
    for (const [member, child] of Object.entries(members))
      visit(child, type === 'RECURSIVE_CTE_NODE' && member === 'right' ? recursive : scope, member)
  }
  visit(statements, new Set(), '')
  return { tables: [...tables], unrepeatable: found[0] }
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : ''
}

function refuse(problem: string): never {
  throw new EngineError('invalid', problem)
}
