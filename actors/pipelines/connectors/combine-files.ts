// Combines the tables of several files by column name. Each file is typed on its own, and DuckDB's union would
// round numbers or rewrite values where the types differ, so the common type is chosen and checked here.
import { familyOf, isInteger, quoteName, scaleOf, scan, toText } from '../data/columns.ts'
import { DecimalSpelling } from '../data/decimal-spelling.ts'
import { isBlank } from '../data/notations.ts'
import { Workspace } from '../data/workspace.ts'
import type { Column, Table } from '../data/columns.ts'

export interface LocalFile {
  readonly name: string
  readonly path: string
}

export type ReadFile = (file: LocalFile, workspace: Workspace) => Promise<FileTable>

export interface FileTable {
  readonly name: string
  /** Several if they were read as one. Each then has its number of rows, if those were counted. */
  readonly files: readonly (LocalFile & { readonly rows?: number })[]
  readonly table: Table
  /** Reads the file again, with these columns as the text that it has. */
  readAsText(workspace: Workspace, names: readonly string[]): Promise<Table>
}

interface FileColumn extends Column {
  readonly table: Table
}

/** DuckDB matches names without case. */
const keyOf = ({ name }: Column): string => name.toLowerCase()

/** With `hasNullWords`, a file that has only words such as `N/A` in a column takes the type of the other files. */
export async function combineFiles(
  workspace: Workspace,
  files: readonly FileTable[],
  { hasNullWords }: { hasNullWords: boolean },
): Promise<Table> {
  const all = files.flatMap(({ table }) => table.columns.map((column) => ({ ...column, table })))
  const targets = new Map<string, string>()
  const styles = new Map<string, DecimalSpelling['style']>()
  for (const [key, columns] of Map.groupBy(all, keyOf)) {
    // Nested types are merged field by field.
    if (columns.every(({ type }) => familyOf(type) === 'json')) continue
    if (typesOf(columns).length > 1) targets.set(key, await commonType(workspace, columns, hasNullWords))
    if (scaleOf(targets.get(key) ?? columns[0]?.type ?? '') === 0) continue
    if (!targets.has(key) && columns.every(({ trimsZeros }) => trimsZeros !== true)) continue
    const { ambiguous, style } = await spellingOf(
      workspace,
      columns.filter(({ type }) => type !== 'VARCHAR'),
    )
    if (ambiguous === undefined) styles.set(key, style)
    else {
      targets.set(key, 'VARCHAR')
      workspace.warn(
        `${quoteName(columns[0]?.name ?? '')} is read as text, because "${ambiguous}" may be a version or a code; declare its type if it has amounts`,
      )
    }
  }
  const selects = []
  for (const file of files) {
    const table = await withOriginalText(workspace, file, targets)
    const list = table.columns.map((column) => {
      const name = quoteName(column.name)
      const target = targets.get(keyOf(column)) ?? column.type
      if (target === column.type) return name
      // Text gets another type only if it has no values.
      if (column.type === 'VARCHAR') return `NULL::${target} AS ${name}`
      return `${target === 'VARCHAR' ? toText(column) : `${name}::${target}`} AS ${name}`
    })
    selects.push(`SELECT ${list.join(', ')} FROM ${scan(table)}`)
  }
  const table = await workspace.table(selects.join(' UNION ALL BY NAME '))
  return {
    ...table,
    columns: Array.from(table.columns, (column) => ({ ...column, ...styles.get(keyOf(column)) })),
  }
}

async function spellingOf(workspace: Workspace, columns: readonly FileColumn[]): Promise<DecimalSpelling> {
  const spelling = new DecimalSpelling()
  for (const column of columns) {
    const select = `SELECT DISTINCT ${toText(column)} FROM ${scan(column.table)} WHERE ${quoteName(column.name)} IS NOT NULL`
    for await (const chunk of workspace.stream(select))
      for (const [text] of chunk) spelling.add(text ?? '', '.')
  }
  return spelling
}

function typesOf(columns: readonly Column[]): string[] {
  return [...new Set(columns.map(({ type }) => type))]
}

/** The type that keeps every value, which is text if no other does. */
async function commonType(
  workspace: Workspace,
  columns: readonly FileColumn[],
  hasNullWords: boolean,
): Promise<string> {
  async function hasRow({ table }: FileColumn, condition: string): Promise<boolean> {
    return (await workspace.value(`SELECT 1 FROM ${scan(table)} WHERE ${condition} LIMIT 1`)) !== null
  }
  const filled = []
  let blank: FileColumn | undefined
  for (const column of columns) {
    const name = quoteName(column.name)
    if (!(await hasRow(column, `${name} IS NOT NULL`))) continue
    if (hasNullWords && column.type === 'VARCHAR' && !(await hasRow(column, `NOT ${isBlank(name)}`)))
      blank = column
    else filled.push(column)
  }
  const types = typesOf(filled)
  if (types.length === 0) return (blank ?? columns[0])?.type ?? 'VARCHAR'
  let target = types.length === 1 ? types[0] : widerType(types)
  for (const column of filled) {
    if (target === undefined || column.type === target) continue
    const name = quoteName(column.name)
    const restored = `TRY_CAST(TRY_CAST(${name} AS ${target}) AS ${column.type})`
    if (await hasRow(column, `${restored} IS DISTINCT FROM ${name}`)) target = undefined
  }
  if (blank !== undefined && target !== undefined && target !== 'VARCHAR')
    workspace.warn(
      `In some files, ${quoteName(blank.name)} has only words such as "N/A", which are read as null; declare its type as VARCHAR to keep them`,
    )
  if (target !== undefined) return target
  workspace.warn(
    `${quoteName(filled[0]?.name ?? '')} is read as text, because the files have it as ${types.join(' and ')}`,
  )
  return 'VARCHAR'
}

function widerType(types: readonly string[]): string | undefined {
  if (types.every(isInteger)) return 'BIGINT'
  if (types.every((type) => familyOf(type) === 'number')) {
    if (types.includes('DOUBLE') || types.includes('FLOAT')) return 'DOUBLE'
    return `DECIMAL(38,${Math.max(...types.map(scaleOf))})`
  }
  // A time without a zone is not an instant.
  return types.every((type) => /^(DATE|TIMESTAMP(_\w+)?)$/.test(type))
    ? (types.find((type) => type === 'TIMESTAMP_NS') ?? 'TIMESTAMP')
    : undefined
}

async function withOriginalText(
  workspace: Workspace,
  file: FileTable,
  targets: ReadonlyMap<string, string>,
): Promise<Table> {
  const names = file.table.columns
    .filter((column) => column.type !== 'VARCHAR' && targets.get(keyOf(column)) === 'VARCHAR')
    .map(({ name }) => name)
  if (names.length === 0) return file.table
  // The first reading has already logged its assumptions and rejected its rows.
  await using scratch = new Workspace({ signal: workspace.signal, parent: workspace.folder })
  return await workspace.table(`FROM ${scan(await file.readAsText(scratch, names))}`)
}
