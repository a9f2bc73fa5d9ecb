// Finds signs of a wrong result in a query that runs: filter values that match nothing, and joins that repeat or lose rows.
// A warning quotes the query and row counts, never a value of the data, so it may be shown to a model.
import { Fault } from 'troupe'
import { leavesOf, partsOf, printExpression, printQuery, selectsOf, treeOf } from './query-tree.ts'
import type { Workspace } from '../data/workspace.ts'
import type { Select, SqlNode } from './query-tree.ts'

const likeOperators: Readonly<Record<string, string>> = {
  '~~': 'LIKE',
  '!~~': 'LIKE',
  '~~*': 'ILIKE',
  '!~~*': 'ILIKE',
}

/** The query's inputs must be views of the workspace. Those in `readOnce` deliver each row in one run only. */
export async function* queryWarnings(
  workspace: Workspace,
  sql: string,
  readOnce: ReadonlySet<string>,
): AsyncGenerator<string> {
  const selects = [...selectsOf(await treeOf(workspace, sql))]
  for (const select of selects)
    for (const part of partsOf(select.node))
      yield* part.type === 'JOIN'
        ? joinWarnings(part, await checkJoin(workspace, select, part, selects, readOnce))
        : filterWarnings(workspace, select, part)
}

/** Undefined if this part cannot run alone, as when it uses a column of another table or of an outer query. */
async function count(
  workspace: Workspace,
  { ctes }: Select,
  from: SqlNode,
  where = 'true',
): Promise<number | undefined> {
  try {
    const fields = { from_table: from, cte_map: { map: ctes } }
    return Number(
      await workspace.value(await printQuery(workspace, `SELECT count(*) WHERE ${where}`, fields)),
    )
  } catch (error) {
    if (Fault.is(error) && error.code === 'sql-failed') return undefined
    throw error
  }
}

/** The compared expression, followed by the values that it is compared with. */
function operandsOf({ type = '', left, right, children = [], ...call }: SqlNode): readonly SqlNode[] {
  if (/^COMPARE_(NOT_)?IN$/.test(type)) return children
  if (/^COMPARE_(NOT_?)?(EQUAL|DISTINCT_FROM)$/.test(type) && left && right)
    return left.literal ? [right, left] : [left, right]
  if (!Object.hasOwn(likeOperators, call.function_name ?? '')) return []
  return call.arguments?.map(({ expression }) => expression) ?? []
}

async function* filterWarnings(workspace: Workspace, select: Select, part: SqlNode): AsyncGenerator<string> {
  const [subject, ...values] = operandsOf(part)
  const from = select.node.from_table
  if (subject === undefined || subject.literal !== undefined || from === undefined) return
  const operator = likeOperators[part.function_name ?? ''] ?? '='
  // A comparison with '' or 0 is usually a guard, which is meant to match nothing.
  for (const value of values.filter(({ literal }) => literal?.text && literal.text !== '0')) {
    const condition = `${await printExpression(workspace, subject)} ${operator} ${await printExpression(workspace, value)}`
    // The column's own table comes first, because a join may already have removed the value.
    for (const table of new Set([...leavesOf(from), from])) {
      const matches = await count(workspace, select, table, condition)
      if (matches === undefined) continue
      if (matches === 0 && (await count(workspace, select, table)) !== 0)
        yield `No row has ${condition}. Check how the data spells this value`
      break
    }
  }
}

const nameOf = (from: SqlNode): string =>
  leavesOf(from)
    .map(({ table_name: table, alias = '' }) => `"${table ?? (alias || 'subquery')}"`)
    .join(' + ')

export interface JoinCheck {
  readonly subject: string
  /** The warning, if the join repeats rows in a way that is probably not meant. */
  readonly multiplies: string | undefined
  /** Left, then right. */
  readonly sides: readonly {
    readonly name: string
    readonly rows: number
    readonly unmatched: number
    /** A row without a match is lost, or has blank columns. */
    readonly needsMatch: boolean
  }[]
}

/** One item for each join, or null if it cannot be checked. The query's inputs must be views of the workspace. */
export async function* checkJoins(workspace: Workspace, sql: string): AsyncGenerator<JoinCheck | null> {
  const selects = [...selectsOf(await treeOf(workspace, sql))]
  for (const select of selects)
    for (const part of partsOf(select.node))
      if (part.type === 'JOIN') yield await checkJoin(workspace, select, part, selects, new Set())
}

function* joinWarnings({ join_type: kind }: SqlNode, check: JoinCheck | null): Generator<string> {
  if (check === null) return
  if (check.multiplies !== undefined) yield check.multiplies
  for (const { name, rows, unmatched, needsMatch } of check.sides)
    if (kind === 'INNER' && needsMatch && unmatched > 0)
      yield `${check.subject} loses ${unmatched} of the ${rows} rows of ${name}, which have no match`
}

async function checkJoin(
  workspace: Workspace,
  select: Select,
  join: SqlNode,
  all: readonly Select[],
  readOnce: ReadonlySet<string>,
): Promise<JoinCheck | null> {
  const { left, right, join_type: kind = '', ref_type: form = '' } = join
  if (!left || !right || !['REGULAR', 'NATURAL'].includes(form) || ['SEMI', 'ANTI'].includes(kind))
    return null
  const pairs = await count(workspace, select, { ...join, join_type: 'INNER' })
  if (pairs === undefined) return null
  const sideOf = async (table: SqlNode, other: SqlNode) => {
    const matched = await count(workspace, select, { ...join, left: table, right: other, join_type: 'SEMI' })
    if (matched === undefined) return undefined
    const rows = (await count(workspace, select, table)) ?? matched
    return { table, rows, matched, isRepeated: pairs > matched }
  }
  const [first, second] = [await sideOf(left, right), await sideOf(right, left)]
  if (first === undefined || second === undefined) return null
  const subject = `The join of ${nameOf(left)} with ${nameOf(right)}`
  const repeated = first.isRepeated ? first : second
  let multiplies
  if (first.isRepeated && second.isRepeated)
    multiplies = `${subject} multiplies rows: ${first.matched} become ${pairs}, because its key is unique on neither side`
  else if (repeated.isRepeated) {
    const total = await totalOver(workspace, select, repeated.table, all)
    if (total !== undefined)
      multiplies = `${subject} multiplies rows: ${repeated.matched} become ${pairs}, so ${total} counts some of them more than once`
  }
  // A customer without orders is normal, but an order without a customer is a lost row.
  // A row behind a cursor is lost too, because it is not joined again when its match arrives.
  const behindCursor = [first, second].find(({ table }) =>
    leavesOf(table).some(({ table_name: name = '' }) => readOnce.has(name)),
  )
  const details = behindCursor ?? (first.isRepeated && !second.isRepeated ? second : first)
  const needy = { INNER: [details], LEFT: [first], RIGHT: [second] }[kind] ?? [first, second]
  const sides = [first, second].map((side) => ({
    name: nameOf(side.table),
    rows: side.rows,
    unmatched: side.rows - side.matched,
    needsMatch: needy.includes(side),
  }))
  return { subject, multiplies, sides }
}

/** A sum or average that uses only columns of `table`. If the select passes its rows on, it may be in another select. */
async function totalOver(
  workspace: Workspace,
  select: Select,
  table: SqlNode,
  all: readonly Select[],
): Promise<string | undefined> {
  const passesRowsOn = !partsOf(select.node).some(
    ({ type, function_name: name = '' }) =>
      type === 'DISTINCT_MODIFIER' || /^(sum|avg|min|max|count.*)$/i.test(name),
  )
  const readers = passesRowsOn ? all.filter(({ ctes }) => ctes.length >= select.ctes.length) : [select]
  for (const { function_name: name = '', distinct, arguments: list = [] } of readers.flatMap(({ node }) =>
    partsOf(node).toArray(),
  )) {
    const hasColumn = partsOf(list).some(({ type }) => type === 'COLUMN_REF')
    if (!/^(sum|avg|mean)$/i.test(name) || distinct === true || list[0] === undefined || !hasColumn) continue
    const argument = await printExpression(workspace, list[0].expression)
    if ((await count(workspace, select, table, `(${argument}) IS NULL`)) !== undefined)
      return `${name}(${argument})`
  }
  return undefined
}
