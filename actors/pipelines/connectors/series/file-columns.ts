// Gives the columns of several files the same names, and finds a file that lacks one.
import { Fault } from 'troupe'
import { nameList, quoteName, scan } from '../../data/columns.ts'
import { fileList } from '../../definition/file-names.ts'
import { getOrInsert } from '../../../shared/get-or-insert.ts'
import type { Column, Table } from '../../data/columns.ts'
import type { Workspace } from '../../data/workspace.ts'
import type { FileTable } from '../combine-files.ts'
import type { ReadContext } from '../connector.ts'

type Names = Readonly<Record<string, string>> | undefined

const selectsAll = /(\bselect|\bdistinct|[,.])\s*\*|\bcolumns\s*\(/i

export function newName(name: string, rename: Names = {}): string {
  return Object.hasOwn(rename, name) ? String(rename[name]) : name
}

/** Throws `option-invalid` if two columns would get one name. */
export async function withNames(workspace: Workspace, table: Table, rename: Names): Promise<Table> {
  if (table.columns.every(({ name }) => newName(name, rename) === name)) return table
  const columns = Array.from(table.columns, (column) => ({ ...column, name: newName(column.name, rename) }))
  const twice = columns.find((column, index) => has(columns.slice(0, index), column))
  if (twice !== undefined)
    throw new Fault('option-invalid', `Two columns would have the name ${quoteName(twice.name)}`, {
      hint: 'Correct rename, or remove one of them from the file.',
    })
  const list = columns.map(({ name }, index) => `#${index + 1} AS ${quoteName(name)}`)
  return { ...(await workspace.table(`SELECT ${list.join(', ')} FROM ${scan(table)}`)), columns }
}

/** The rows of such a file would have no values there, and so be missing from totals. Throws `column-unknown`. */
export function checkUsedColumns(
  files: readonly FileTable[],
  isSeries: boolean,
  { transforms, drift, workspace }: ReadContext,
): void {
  if (transforms === undefined || files.length === 1) return
  const codes = transforms.map((steps) => steps.filter((step) => typeof step === 'string').join('\n'))
  const usesAll = codes.some((code) => selectsAll.test(code) || !/\bselect\b/i.test(code))
  const firstColumns = files[0]?.table.columns ?? []
  const all = new Map(
    files.flatMap(({ table }) => table.columns.map((column) => [column.name.toLowerCase(), column])),
  )
  const used = [...all.values()].filter(
    (column) => (usesAll && has(firstColumns, column)) || codes.some((code) => mentions(code, column)),
  )
  const gaps = new Map<string, string[]>()
  for (const { name, table } of files) {
    const lacking = used.filter((column) => !has(table.columns, column))
    if (lacking.length === 0 || table.rows === 0) continue
    const problem = `${name} has no column ${nameList(lacking)}`
    if (isSeries && drift !== 'warn')
      throw new Fault('column-unknown', `${problem}, but ${nameList(table.columns)}`, {
        hint: 'Upload a corrected file, or set rename on the source, as {NAME IN THE FILE: USUAL NAME}. "drift: warn" reads a missing column as empty.',
        details: { file: name },
      })
    getOrInsert(gaps, nameList(lacking), []).push(name)
  }
  for (const [columns, [first, ...others]] of gaps) {
    const more = others.length === 0 ? '' : `. The same applies to ${fileList(others)}`
    workspace.warn(`${first} has no column ${columns}, so its rows have no values there${more}`)
  }
}

/** A file without a hidden column may have it under another name. Only the columns seen beside it are surely others. */
export function hideRenamed(all: Table, files: readonly FileTable[], hidden: readonly string[]): Table {
  const complete = files.filter(({ table }) => hidden.every((name) => has(table.columns, { name })))
  if (complete.length === files.length) return all
  const isKnown = (column: Column): boolean => complete.some(({ table }) => has(table.columns, column))
  return {
    ...all,
    columns: Array.from(all.columns, (column) => (isKnown(column) ? column : { ...column, isHidden: true })),
  }
}

export function has(columns: readonly Column[], wanted: Pick<Column, 'name'>): boolean {
  return columns.some(({ name }) => name.toLowerCase() === wanted.name.toLowerCase())
}

export function mentions(code: string, { name }: Pick<Column, 'name'>): boolean {
  const escaped = RegExp.escape(name.replaceAll('"', '""'))
  return new RegExp(`(?<![\\p{L}\\d_]|\\bAS "?)${escaped}(?![\\p{L}\\d_(])`, 'iu').test(code)
}
