// Adds the column with the name of each row's file.
import { Fault } from 'troupe'
import { quoteName, quoteText, scan, withDeclarations } from '../../data/columns.ts'
import { hasUnknownColumns } from '../../data/records.ts'
import { has, mentions } from './file-columns.ts'
import { rowIndexOf, spansOf, valueAt } from './file-spans.ts'
import type { Table } from '../../data/columns.ts'
import type { Workspace } from '../../data/workspace.ts'
import type { FileTable } from '../combine-files.ts'
import type { ReadContext } from '../connector.ts'

const passesAllColumns = /^\s*(select\s+(\w+\.)?\*\s*(,|from\b)|from\b(?!.*\bselect\b))/is
/** `COLUMNS(…)`, or a whole row as a function's argument, can use the column without naming it. */
const usesAnyColumn = /\bcolumns\s*\(|\(\s*(\w+)\s*\).*\b(from|join)\s+(\w+\s+(as\s+)?)?\1\b/is
const exclusion = /\bexclude\s*(\([^)]*\)|\S+)/gi

/** Whether a query or script names the column, or the column reaches a sink. A preview shows it. */
export function usesFileNames(name: string | undefined, { transforms }: ReadContext): boolean {
  if (name === undefined) return false
  if (transforms === undefined || transforms.length === 0) return true
  return transforms.some((steps) => {
    const codes = steps.filter((step) => typeof step === 'string')
    return (
      codes.some((code) => mentions(code.replaceAll(exclusion, ''), { name }) || usesAnyColumn.test(code)) ||
      codes.every((code) => passesAllColumns.test(code))
    )
  })
}

/** `all` has the rows of `parts` in their order. Throws `option-invalid`. */
export async function withFileNames(
  workspace: Workspace,
  all: Table,
  parts: readonly FileTable[],
  {
    column,
    formerNames,
  }: { column: string | undefined; formerNames: ReadonlyMap<string, string> | undefined },
): Promise<Table> {
  if (column === undefined || hasUnknownColumns(all)) return all
  if (has(all.columns, { name: column }))
    throw new Fault('option-invalid', `The files already have a column ${quoteName(column)}`, {
      hint: 'Give fileColumn another name.',
    })
  const name = valueAt(rowIndexOf(all), spansOf(parts), ({ file }) =>
    quoteText(formerNames?.get(file.name) ?? file.name),
  )
  const table = await workspace.table(`SELECT *, ${name} AS ${quoteName(column)} FROM ${scan(all)}`)
  return withDeclarations(table, all.columns)
}
