// Walks DuckDB's syntax tree of a query, and prints its parts as SQL.
import { quoteText } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'

/** The fields of selects, table references and expressions that the checks read. */
export interface SqlNode {
  readonly type?: string
  readonly alias?: string
  readonly cte_map?: { readonly map: readonly object[] }
  readonly from_table?: SqlNode
  readonly table_name?: string
  readonly left?: SqlNode
  readonly right?: SqlNode
  readonly join_type?: string
  readonly ref_type?: string
  readonly children?: readonly SqlNode[]
  readonly function_name?: string
  readonly distinct?: boolean
  readonly arguments?: readonly { readonly expression: SqlNode }[]
  readonly literal?: { readonly kind: string; readonly text: string }
}

export interface Select {
  readonly node: SqlNode
  /** The common table expressions that it can use. */
  readonly ctes: readonly object[]
}

const exactJson = JSON as typeof JSON & { rawJSON(text: string): unknown }

export async function treeOf(workspace: Workspace, sql: string): Promise<SqlNode> {
  const json = await workspace.value(`SELECT json_serialize_sql(${quoteText(sql)})`)
  // DuckDB marks a missing position with the largest 64-bit number, which must not be rounded.
  const { statements } = JSON.parse(json ?? '{}', (_, value: unknown, context?: { source?: string }) =>
    typeof value === 'number' ? exactJson.rawJSON(context?.source ?? '0') : value,
  ) as { statements?: { node: SqlNode }[] }
  return statements?.[0]?.node ?? {}
}

export function* selectsOf(value: unknown, outer: readonly object[] = []): Generator<Select> {
  if (typeof value !== 'object' || value === null) return
  const { cte_map: own, ...node } = value as SqlNode
  let ctes = outer
  for (const cte of own?.map ?? []) {
    yield* selectsOf(cte, ctes)
    ctes = ctes.concat(cte)
  }
  if (node.type === 'SELECT_NODE') yield { node, ctes }
  for (const child of Object.values(node)) yield* selectsOf(child, ctes)
}

/** The nodes of one select, without those of its subqueries. */
export function* partsOf(parent: object): Generator<SqlNode> {
  for (const child of Object.values(parent) as unknown[]) {
    if (typeof child !== 'object' || child === null || 'cte_map' in child) continue
    yield child
    yield* partsOf(child)
  }
}

/** The tables and subqueries of a FROM clause. */
export function leavesOf(from: SqlNode): SqlNode[] {
  return from.left && from.right ? [...leavesOf(from.left), ...leavesOf(from.right)] : [from]
}

/** The query `template`, with some fields of its tree replaced. */
export async function printQuery(workspace: Workspace, template: string, fields: object): Promise<string> {
  const node = { ...(await treeOf(workspace, template)), ...fields }
  const json = JSON.stringify({ error: false, statements: [{ node, named_param_map: [] }] })
  return (await workspace.value(`SELECT json_deserialize_sql(${quoteText(json)})`)) ?? ''
}

export async function printExpression(workspace: Workspace, node: SqlNode): Promise<string> {
  return (await printQuery(workspace, 'SELECT 1', { select_list: [node] })).slice('SELECT '.length)
}
