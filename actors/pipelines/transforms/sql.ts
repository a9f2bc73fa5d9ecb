// Runs a user's query in a DuckDB instance that can read nothing but the task's inputs.
import { Fault } from 'troupe'
import { quoteName, quoteText, scan } from '../data/columns.ts'
import type { Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'

export interface Query {
  /** Can be used as a subquery. */
  readonly select: string
  /** The lower-case names of the tables and common table expressions that it mentions. */
  readonly tables: ReadonlySet<string>
}

/** Throws `sql-invalid` unless the text is exactly one query. */
export async function parseQuery(workspace: Workspace, sql: string): Promise<Query> {
  const tables = new Set<string>()
  const json = await workspace.value(`SELECT json_serialize_sql(${quoteText(sql)})`)
  const tree = JSON.parse(json ?? '{}', (key, value: unknown) => {
    if (key === 'table_name') tables.add(String(value).toLowerCase())
    return value
  }) as { error_type?: string; error_message?: string; statements?: unknown[] }
  if (tree.statements?.length === 1) return { select: `FROM query(${quoteText(sql)})`, tables }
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
  const { select } = await parseQuery(workspace, sql)
  return workspace.table(limit === undefined ? select : `${select} LIMIT ${limit}`)
}
