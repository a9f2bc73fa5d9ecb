// Keeps a transform from losing the deletes of captured changes, which have only a key and so fail most filters.
import { Fault } from 'troupe'
import { asCaptured, changeColumn, hasChanges, nameList, scan } from '../data/columns.ts'
import type { Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'

const decidesOnChanges = /\b_change\b["'\]\s]*(=|<>|!=|in\b|is\b|not\b|like\b)|\bgroup\s+by\b/i
const passesDeletes = /\b_change"?\s*(<>|!=)\s*'upsert'\s+or\b|\bor\s+"?_change"?\s*(<>|!=)\s*'upsert'/gi

async function countOf(workspace: Workspace, table: Table, change: string): Promise<number> {
  return Number(
    await workspace.value(`SELECT count(*) FROM ${scan(table)} WHERE ${changeColumn} = '${change}'`),
  )
}

function hidingDeletes(table: Table): Table {
  return { ...table, columns: Array.from(table.columns, (column) => ({ ...column, hidesDeletes: true })) }
}

/**
 * If the output still has the input's key, a row that the transform dropped becomes a delete: it was one, or it no
 * longer belongs in the target. Otherwise lost deletes throw `rows-lost`.
 * @param code the transform's text; one that tests the change column or aggregates decides for itself
 */
export async function keepDeletes(
  workspace: Workspace,
  input: Table,
  result: Table,
  code: string,
): Promise<Table> {
  const captured = input.columns.find(({ isCaptured }) => isCaptured === true)
  if (captured === undefined)
    return input.columns.some(({ hidesDeletes }) => hidesDeletes) ? hidingDeletes(result) : result
  const output = asCaptured(result, captured.origin)
  if (input.rows === 0) return output
  const isDeliberate = decidesOnChanges.test(code.replaceAll(passesDeletes, ''))
  if (!hasChanges(output))
    return isDeliberate || (await countOf(workspace, input, 'delete')) === 0 ? output : hidingDeletes(output)
  const key = input.columns.filter(({ isKey }) => isKey === true)
  // A column that a query passes through is the same object, unlike an equally named one of another input.
  const isKept = key.length > 0 && key.every((column) => output.columns.includes(column))
  const truncates = await countOf(workspace, input, 'truncate')
  if (!isDeliberate && isKept) {
    // After a truncation, the target has no row that a delete could remove.
    const dropped =
      truncates > 0
        ? `SELECT 'truncate' AS ${changeColumn}`
        : `SELECT ${nameList(key)}, 'delete' AS ${changeColumn} FROM ${scan(input)} AS input ANTI JOIN ${scan(output)} AS output USING (${nameList(key)})`
    const all = `${dropped} UNION ALL BY NAME FROM ${scan(output)} WHERE ${changeColumn} IS DISTINCT FROM 'truncate'`
    return {
      ...(await workspace.table(`SELECT ${nameList(output.columns)} FROM (${all})`)),
      columns: output.columns,
    }
  }
  if (truncates === 0) {
    const dropped = (await countOf(workspace, input, 'upsert')) - (await countOf(workspace, output, 'upsert'))
    if (dropped > 0 && !/\bgroup\s+by\b/i.test(code))
      workspace.warn(`The task drops ${dropped} changed rows, so a target may keep their earlier versions`)
  }
  const deletes = (await countOf(workspace, input, 'delete')) - (await countOf(workspace, output, 'delete'))
  const losesTruncate = truncates > 0 && (await countOf(workspace, output, 'truncate')) === 0
  if (deletes <= 0 && !losesTruncate) return output
  const message = `The task drops ${deletes > 0 ? `${deletes} deletes` : 'the truncation'} of its input, so a target may keep deleted rows`
  if (!isDeliberate) {
    throw new Fault('rows-lost', message, {
      hint: `Let rows through if ${changeColumn} <> 'upsert', with a LEFT JOIN if needed, or drop them explicitly with ${changeColumn} = 'upsert'.`,
    })
  }
  workspace.warn(message)
  return output
}
