// Reads and writes Excel workbooks.
import { Fault } from 'troupe'
import { familyOf, scaleOf, scan } from '../data/columns.ts'
import { loadLibrary, messageOf } from '../data/libraries.ts'
import { typeColumns } from '../data/typing.ts'
import { Workspace } from '../data/workspace.ts'
import { checkDocumentSize } from './format.ts'
import { bodyRows, dropEmptyColumns, findLayout } from './layout.ts'
import { withoutTotal } from './total-row.ts'
import { prepareWorkbook } from './xlsx-archive.ts'
import type { Cell } from 'write-excel-file/node'
import type { Table } from '../data/columns.ts'
import type { Format, FormatOptions } from './format.ts'

/** Cells in a workbook that a pipeline writes. */
const sheetCellsMax = 2_000_000

type SheetCell = string | boolean | Date | { digits: string } | null

export const xlsx: Format = {
  read: (workspace, file, options) =>
    withoutTotal(workspace, options, (settings) => readTable(workspace, file, settings)),

  async write(workspace, table, { sheet = 'Sheet1' }) {
    if (table.rows * table.columns.length > sheetCellsMax || table.rows >= 2 ** 20) {
      throw new Fault(
        'file-too-large',
        `${table.rows} rows of ${table.columns.length} columns do not fit a workbook`,
        {
          hint: `Write CSV or Parquet, or at most ${sheetCellsMax} cells.`,
        },
      )
    }
    const library = await loadLibrary('write-excel-file', () => import('write-excel-file/node'))
    const rows: (string | null)[][] = []
    for await (const chunk of workspace.textRows(table)) for (const row of chunk) rows.push(row)
    // A spreadsheet's sum skips text without an error, so a column of numbers has only one kind of cell.
    const types = table.columns.map(({ type }, index) =>
      familyOf(type) !== 'number' || rows.every((row) => fitsExcel(row[index] ?? null, type))
        ? type
        : 'VARCHAR',
    )
    const data: Cell[][] = [
      table.columns.map(({ name }) => ({ type: String, value: name, fontWeight: 'bold' })),
      ...rows.map((row) => types.map((type, index) => cellOf(row[index] ?? null, type))),
    ]
    const file = workspace.file('xlsx')
    const columns = table.columns.map(() => ({ width: 20 }))
    await library.default(data, { sheet, columns, stickyRowsCount: 1 }).toFile(file)
    return file
  },
}

async function readTable(workspace: Workspace, file: string, options: FormatOptions): Promise<Table> {
  const data = await readSheet(workspace, file, options)
  const rows = data.map((values) => ({ values, cells: values.map(textOf) }))
  const sample = rows.slice(0, 100 + (options.skipRows ?? 0)).map(({ cells }) => cells)
  const layout = findLayout(workspace, sample, options)
  const body = await Array.fromAsync(bodyRows(workspace, rows.slice(layout.start), layout, options))
  const isNumeric = layout.names.map((_, position) =>
    body.every(({ values }) => isNumber(values[position]) || (values[position] ?? null) === null),
  )
  // Among text cells, a fourth decimal keeps the number 1.234 from being read as thousands.
  const isMixed = (position: number, { values, cells }: (typeof body)[number]): boolean =>
    isNumeric[position] === false && isNumber(values[position]) && /\.\d{3}$/.test(cells[position] ?? '')
  async function convert(target: Workspace, texts: readonly number[]): Promise<Table> {
    const spool = target.spool()
    for (const row of body)
      spool.add(
        row.cells.map((text, position) =>
          isMixed(position, row) && !texts.includes(position) ? `${text}0` : text,
        ),
      )
    const { relation, kept } = await dropEmptyColumns(target, spool.relation(layout.names.length), layout)
    const plans = kept.map(({ name, position }) => ({
      name,
      type: texts.includes(position) ? 'VARCHAR' : undefined,
      families: isNumeric[position] === true ? (['number'] as const) : undefined,
    }))
    return typeColumns(target, relation, plans, { ...options, usualDecimal: false })
  }
  const table = await convert(workspace, [])
  const texts = table.columns
    .filter(({ type }) => type === 'VARCHAR')
    .map(({ name }) => layout.names.indexOf(name))
    .filter((position) => body.some((row) => isMixed(position, row)))
  if (texts.length === 0) return table
  // A column that stays text must not keep that digit. The warnings and rejected rows are already recorded.
  await using scratch = new Workspace({ signal: workspace.signal, parent: workspace.folder })
  return {
    ...(await workspace.table(`FROM ${scan(await convert(scratch, texts))}`)),
    columns: table.columns,
  }
}

interface Sheet {
  readonly sheet: string
  readonly data: SheetCell[][]
}

/** The visible sheets that have any cell. */
export async function sheetNames(workspace: Workspace, file: string): Promise<string[]> {
  const { visible } = await readWorkbook(workspace, file)
  return visible.filter(({ data }) => data.length > 0).map(({ sheet }) => sheet)
}

async function readWorkbook(
  workspace: Workspace,
  file: string,
): Promise<{ sheets: Sheet[]; visible: Sheet[] }> {
  await checkDocumentSize(file)
  const library = await loadLibrary('read-excel-file', () => import('read-excel-file/node'))
  const { sheets, hidden } = await prepareWorkbook(workspace, file)
    .then(async (prepared) => ({
      sheets: (await library.default(prepared.bytes, {
        trim: false,
        parseNumber: (digits) => ({ digits }),
      })) as unknown as Sheet[],
      hidden: prepared.hidden,
    }))
    .catch((error: unknown) => {
      if (Fault.is(error)) throw error
      throw new Fault('file-invalid', `The file cannot be read as XLSX: ${messageOf(error)}`, {
        hint: 'Save it as an Excel workbook (.xlsx) without a password.',
      })
    })
  return { sheets, visible: sheets.filter(({ sheet }) => !hidden.includes(sheet)) }
}

/** The named sheet, or the first visible one that has a table. */
async function readSheet(
  workspace: Workspace,
  file: string,
  { sheet: name, series }: FormatOptions,
): Promise<SheetCell[][]> {
  const { sheets, visible } = await readWorkbook(workspace, file)
  const names = sheets.map(({ sheet }) => `"${sheet}"`).join(', ')
  const tables = sheets.filter(({ data }) => data.length > 1)
  // The files of a series may order or hide their sheets differently.
  if (series === true && name === undefined && tables.length > 1)
    throw new Fault('value-ambiguous', `The workbook has several sheets: ${names}`, {
      hint: 'Set sheet to the one that the series reads.',
      details: { answers: tables.map(({ sheet }) => ({ label: `Read "${sheet}"`, options: { sheet } })) },
    })
  const chosen =
    name === undefined
      ? (visible.find(({ data }) => data.length > 1 && (data[0]?.length ?? 0) > 1) ?? visible[0] ?? sheets[0])
      : sheets.find(({ sheet }) => sheet === name)
  if (chosen === undefined) {
    throw new Fault('file-invalid', `The workbook has no sheet "${name}"`, {
      hint: `Set sheet to one of ${names}.`,
    })
  }
  if (name === undefined && sheets.length > 1) workspace.warn(`Reading sheet "${chosen.sheet}" of ${names}`)
  return chosen.data
}

function isNumber(value: SheetCell | undefined): boolean {
  return typeof value === 'object' && value !== null && 'digits' in value
}

function textOf(value: SheetCell): string | null {
  if (value === null || typeof value === 'string') return value
  if (typeof value === 'boolean') return String(value)
  if (value instanceof Date) {
    // Dates are stored as fractions of a day, which can be a millisecond short. Day zero marks a time without a date.
    const date = value.getUTCMilliseconds() === 999 ? new Date(value.getTime() + 1) : value
    return date
      .toISOString()
      .replace(/^1899-12-3[01]T/, '')
      .replace(/(T00:00:00)?\.000Z$|Z$/, '')
  }
  // Excel stores 17 significant digits and shows 15.
  return /^-?\d+$/.test(value.digits) ? value.digits : String(Number(Number(value.digits).toPrecision(15)))
}

/** Excel keeps 15 digits. A fraction may be rounded to them, and a whole part may not. */
function fitsExcel(text: string | null, type: string): boolean {
  if (text === null) return true
  return ['DOUBLE', 'FLOAT'].includes(type) ? Number.isFinite(Number(text)) : !/^-?\d{16}/.test(text)
}

/** A time that Excel cannot hold is written as text, and a text cell is never evaluated. */
function cellOf(text: string | null, type: string): Cell {
  if (text === null) return null
  if (type === 'BOOLEAN') return { type: Boolean, value: text === 'true' }
  if (familyOf(type) === 'number') {
    const value = type === 'DOUBLE' ? Number(text) : Number(Number(text).toPrecision(15))
    const places = scaleOf(type)
    // Money keeps its trailing zeros.
    return { type: Number, value, ...(places > 0 && places <= 4 && { format: `0.${'0'.repeat(places)}` }) }
  }
  if (familyOf(type) === 'time' && /^\d{4}-\d\d-\d\d( [\d:]{8})?$/.test(text) && text >= '1900-03') {
    const format = type === 'DATE' ? 'yyyy-mm-dd' : 'yyyy-mm-dd hh:mm:ss'
    return { type: Date, value: new Date(`${text}Z`), format }
  }
  return { type: String, value: escaped(text), format: '@' }
}

/** XML cannot hold control characters, so a workbook writes them as `_x001D_`, and escapes text of that form. */
function escaped(text: string): string {
  return text.replaceAll(
    /[^\t\n -\uffff]|_(?=x[\da-fA-F]{4}_)/g,
    (sign) => `_x${sign.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}_`,
  )
}
