// Finds the file and line of a rejected row, and of a value that has turned a column of several files into text.
import { familyOf, quoteName, quoteText, scan, toText } from '../../data/columns.ts'
import { isBlank, notations, trimmed } from '../../data/notations.ts'
import { isRecord } from '../../data/json.ts'
import type { Column, Row, Table } from '../../data/columns.ts'
import type { Workspace } from '../../data/workspace.ts'
import type { FileTable, LocalFile } from '../combine-files.ts'

/** The line of the first row of a file that has these cells, after `skipped` such rows, if the format has lines. */
export type FindLine = (file: LocalFile, cells: Row, skipped?: number) => Promise<number | undefined>

interface Part extends FileTable {
  readonly column: Column
}

/**
 * @param nearlyTyped the columns that are text in some file although most of its values are numbers or dates
 * @returns the place of an odd value, by its column
 */
export async function reportOddValues(
  workspace: Workspace,
  all: Table,
  tables: readonly FileTable[],
  { nearlyTyped, findLine, warns }: { nearlyTyped: ReadonlySet<string>; findLine: FindLine; warns: boolean },
): Promise<Map<string, string>> {
  const places = new Map<string, string>()
  for (const { name } of all.columns.filter(({ type }) => type === 'VARCHAR')) {
    const parts: Part[] = []
    for (const part of tables)
      for (const column of part.table.columns)
        if (column.name.toLowerCase() === name.toLowerCase()) parts.push({ ...part, column })
    const isNearlyTyped = parts.some(({ column }) => nearlyTyped.has(column.name))
    if (!isNearlyTyped && parts.every(({ column }) => column.type === 'VARCHAR')) continue
    for (const part of await suspects(workspace, parts, isNearlyTyped)) {
      const [value, row] = await oddValueOf(workspace, part)
      if (typeof value !== 'string') continue
      const place =
        (await placeOf(part.files, { [part.column.name]: value }, findLine)) ?? `${part.name}, record ${row}`
      const cause = `${quoteName(name)} is read as text, because of values such as ${JSON.stringify(value.trim().slice(0, 40))}`
      places.set(name, place)
      workspace.oddValues.set(name, `${cause} (${place})`)
      if (warns) workspace.warn(`${cause}; declare its type to reject such rows (${place})`)
      break
    }
  }
  return places
}

/** Call it after reading each file. */
export async function placeFirstRejected(
  { firstRejected }: Workspace,
  file: LocalFile,
  findLine: FindLine,
): Promise<void> {
  if (firstRejected === undefined || firstRejected.place !== undefined) return
  // A row that could not be split into its columns has its line in the reason.
  const cells: unknown = await new Response(firstRejected.row).json().catch(() => undefined)
  firstRejected.place = (isRecord(cells) ? await placeOf([file], cells, findLine) : undefined) ?? file.name
}

async function placeOf(
  files: readonly LocalFile[],
  cells: Row,
  findLine: FindLine,
): Promise<string | undefined> {
  for (const file of files) {
    const line = await findLine(file, cells)
    if (line !== undefined) return `${file.name}, line ${line}`
  }
  return undefined
}

/** The files that have text in the column, or else those with the rarest type. */
async function suspects(
  workspace: Workspace,
  parts: readonly Part[],
  isNearlyTyped: boolean,
): Promise<Part[]> {
  const filled = []
  for (const part of parts)
    if (
      (await workspace.value(`SELECT count(${quoteName(part.column.name)}) FROM ${scan(part.table)}`)) !== '0'
    )
      filled.push(part)
  const families = Map.groupBy(filled, ({ column }) => familyOf(column.type))
  if (families.size < 2 && !isNearlyTyped) return []
  return families.get('text') ?? [...families.values()].toSorted((a, b) => a.length - b.length)[0] ?? []
}

/** The first value that is not in the file's most frequent notation, or else the first value, with its row's number. */
async function oddValueOf(
  workspace: Workspace,
  { table, column }: Part,
): Promise<readonly (string | null)[]> {
  const cells = `(FROM (SELECT ${toText(column)} AS cell, row_number() OVER () AS place FROM ${scan(table)}) WHERE NOT ${isBlank('cell')})`
  const sample = (await workspace.query(`SELECT ${trimmed('cell')} FROM ${cells} LIMIT 2048`)).flat()
  const counts = notations.map(({ pattern }) => sample.filter((cell) => pattern.test(cell ?? '')).length)
  const highest = Math.max(...counts)
  const isUsual = notations
    .filter((_, index) => counts[index] === highest)
    .map(({ pattern }) => `regexp_matches(${trimmed('cell')}, ${quoteText(pattern.source)}, 'i')`)
  const [found = []] = await workspace.query(`FROM ${cells} ORDER BY ${isUsual.join(' OR ')}, place LIMIT 1`)
  return found
}
