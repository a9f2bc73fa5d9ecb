// Finds a table's header below its title rows: the first line that names a key column.
import { isDeclaredKey } from './declared-columns.ts'
import { columnName, keyColumns } from './inferred-columns.ts'
import type { TableDeclarations } from './declarations.ts'

const searchedLines = 20
const noHeader =
  'it has no header with a column id, title or name, or from and to; for a list of edges, add the first line "source,target"'

const isKey = (cell: string): boolean =>
  keyColumns.has(columnName(cell)) || (!/[;\t|]/.test(cell) && isDeclaredKey(cell.replaceAll('"', '').trim()))

/** Throws if there is none. `note` is told of skipped lines that have several cells. */
export function findHeader(
  text: string,
  note: (message: string) => void,
  { headerLine }: TableDeclarations,
): { start: number; delimiter: string } {
  if (headerLine !== undefined) return headerAt(text, headerLine)
  for (const { 0: line, index: start } of text.matchAll(/[^\r\n]+/g).take(searchedLines)) {
    const delimiter = delimiterOf(line)
    if (delimiter === undefined) continue
    const above = text
      .slice(0, start)
      .split(/\r\n?|\n/)
      .slice(0, -1)
    const rows = above.map((each) => cellsOf(each, delimiter))
    const cells = cellsOf(line, delimiter)
    const next = cellsOf(/[^\r\n]+/.exec(text.slice(start + line.length))?.[0] ?? '', delimiter)
    if (continuesRows(cells, rows) && !differsFromRows(cells, [rows.at(-1) ?? [], next]))
      throw new Error(
        `${noHeader}. Line ${above.length + 1} has such a word, but it continues the rows above it; if it is the header, pass --header-line ${above.length + 1}`,
      )
    const skipped = above.filter((_, index) => (rows[index]?.filter(Boolean).length ?? 0) > 1)
    if (skipped.length > 0)
      note(
        `the header is line ${above.length + 1}, so ${skipped.length} lines above it were left out, such as "${skipped[0]?.slice(0, 60)}"; to choose another line, pass --header-line`,
      )
    return { start, delimiter }
  }
  throw new Error(noHeader)
}

function headerAt(text: string, number: number): { start: number; delimiter: string } {
  const line = text
    .matchAll(/([^\r\n]*)(?:\r\n?|\n|$)/g)
    .drop(number - 1)
    .next().value
  const delimiter = delimiterOf(line?.[1] ?? '')
  if (line === undefined || delimiter === undefined)
    throw new Error(
      `line ${number} is no header with a column id, title or name, or from and to; correct --header-line`,
    )
  return { start: line.index, delimiter }
}

function delimiterOf(line: string): string | undefined {
  return [',', ';', '\t', '|'].find((candidate) => line.split(candidate).some(isKey))
}

function cellsOf(line: string, delimiter: string): string[] {
  const unquoted = line.replaceAll(/"[^"]*"/g, (quoted) => quoted.slice(1, -1).replaceAll(delimiter, ' '))
  return unquoted.split(delimiter).map((cell) => cell.trim())
}

/** A value such as the state `ID` can look like a key column. A title is narrower than its table, or is a label and a value. */
function continuesRows(line: readonly string[], above: readonly (readonly string[])[]): boolean {
  const isRow = (cells: readonly string[]): boolean =>
    cells.length === line.length &&
    cells.filter(Boolean).length > Math.max(1, line.length / 2) &&
    !/:$|^#/.test(cells[0] ?? '')
  const rows = above.length - 1 - above.findLastIndex((cells) => !isRow(cells))
  return line.filter(isKey).length === 1 && rows > (isKey(line[0] ?? '') ? 1 : 0)
}

const isNumber = (cell: string = ''): boolean => /^-?\d[\d.,]*$/.test(cell)

/** A header names its nodes, is no code among codes, and has text above a column of numbers. */
function differsFromRows(
  line: readonly string[],
  [previous, next]: readonly [readonly string[], readonly string[]],
): boolean {
  const key = line.findIndex(isKey)
  const isCode = (cells: readonly string[]): boolean => /^[A-Z]{2}$/.test(cells[key] ?? '')
  if (!/^(id|title|name|label)$/i.test(line[key] ?? '') || (isCode(line) && [previous, next].some(isCode)))
    return false
  return line.some((cell, at) => isNumber(next[at]) && !isNumber(cell) && !isNumber(previous[at]))
}
