// Runs a user's query in a DuckDB instance that can read nothing but the task's inputs.
import { Fault } from 'troupe'
import { quoteName, quoteText, scan, withDeclarations } from '../data/columns.ts'
import type { Column, Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'

export interface Query {
  /** Can be used as a subquery. */
  readonly select: string
  /** The lower-case names of the tables and common table expressions that it mentions. */
  readonly tables: ReadonlySet<string>
  readonly tree: SelectNode
  /** It matches rows with other rows: by a join, a subquery, `EXCEPT` or `INTERSECT`. */
  readonly hasJoin: boolean
  /** An aggregate or window function in it to which every row contributes. */
  readonly total: string | undefined
}

/** The part of DuckDB's syntax tree that shows whether a query passes columns through. */
interface SelectNode {
  readonly from_table?: { type: string; table_name?: string }
  readonly cte_map?: { map: unknown[] }
  readonly select_list?: readonly {
    class: string
    alias: string
    column_names?: string[]
    replace_list?: { key: string }[]
    rename_list?: unknown[]
  }[]
}

const totals =
  /^(sum|count(_star|_?if)?|avg|mean|median|product|string_agg|list|array_agg|(stddev|var|quantile)\w*)$/

/** Throws `sql-invalid` unless the text is exactly one query. */
export async function parseQuery(workspace: Workspace, sql: string): Promise<Query> {
  const tables = new Set<string>()
  let hasJoin = false
  let total: string | undefined
  const json = await workspace.value(`SELECT json_serialize_sql(${quoteText(sql)})`)
  const tree = JSON.parse(json ?? '{}', (key, value: unknown) => {
    if (key === 'table_name') tables.add(String(value).toLowerCase())
    hasJoin ||=
      key === 'join_type' ||
      key === 'subquery_type' ||
      (key === 'setop_type' && !String(value).startsWith('UNION'))
    if (key === 'function_name' && totals.test(String(value))) total ??= String(value).replace('_star', '')
    return value
  }) as { error_type?: string; error_message?: string; statements?: { node: SelectNode }[] }
  const [statement, other] = tree.statements ?? []
  if (statement !== undefined && other === undefined)
    return { select: `FROM query(${quoteText(sql)})`, tables, tree: statement.node, hasJoin, total }
  const problem = tree.error_type === 'parser' ? tree.error_message : 'it must be exactly one SELECT'
  throw new Fault('sql-invalid', `The SQL is invalid: ${problem}`, {
    hint: 'Write one query in the DuckDB dialect. A PIVOT needs an IN list.',
  })
}

/** Confines the workspace, and makes each input a view. */
export async function exposeInputs(workspace: Workspace, inputs: ReadonlyMap<string, Table>): Promise<void> {
  await workspace.confine([...inputs.values()])
  for (const [name, table] of inputs)
    await workspace.query(`CREATE VIEW ${quoteName(name)} AS FROM ${scan(table)}`)
}

export async function runSql(
  workspace: Workspace,
  sql: string,
  inputs: ReadonlyMap<string, Table>,
  limit?: number,
): Promise<Table> {
  await exposeInputs(workspace, inputs)
  const { select, tree } = await parseQuery(workspace, sql)
  const table = await workspace.table(limit === undefined ? select : `${select} LIMIT ${limit}`)
  return withDeclarations(table, unchangedColumns(tree, inputs))
}

const isSame = (a: string | undefined, b: string): boolean => a?.toLowerCase() === b.toLowerCase()

/** The columns that a query of a single input selects as they are. */
function unchangedColumns(tree: SelectNode, inputs: ReadonlyMap<string, Table>): Column[] {
  const { from_table: from, select_list: list = [] } = tree
  if (from?.type !== 'BASE_TABLE' || tree.cte_map?.map.length !== 0) return []
  const [, input] = [...inputs].find(([name]) => isSame(from.table_name, name)) ?? []
  // A field of records is the same field under another name.
  const renamed = list.flatMap(({ alias, column_names: path }) => {
    const column = input?.columns.find(({ name }) => isSame(path?.at(-1), name))
    return alias === '' || column?.inferred === undefined
      ? []
      : { name: alias, type: column.type, inferred: column.inferred }
  })
  const unchanged = (input?.columns ?? []).filter(
    ({ name }) =>
      !list.some(({ alias }) => isSame(alias, name)) &&
      list.some((item) =>
        item.class === 'STAR'
          ? item.rename_list?.length === 0 &&
            item.replace_list?.every(({ key }) => !isSame(key, name)) === true
          : item.alias === '' && isSame(item.column_names?.at(-1), name),
      ),
  )
  return [...unchanged, ...renamed]
}
