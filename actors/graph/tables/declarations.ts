// What a user can declare about the tables of an import, so that the importer need not guess it.
import { basename, extname } from 'node:path'
import { Fault } from 'troupe'
import { isRecord } from '../../shared/values.ts'

/** They apply to every table of the import. */
export interface TableDeclarations {
  /** The types of CSV columns, by name. A row whose cell has another type is reported. */
  readonly columns?: Readonly<Record<string, 'text' | 'number' | 'boolean'>> | undefined
  /** `last` leaves out the last row of a CSV table, and only that. `none` imports rows named like totals too. */
  readonly totals?: 'last' | 'none' | undefined
  /** The line of a CSV table's header, counted from 1. */
  readonly headerLine?: number | undefined
  /** The type of the nodes and edges whose rows have none. `{file}` stands for the file's name without its extension. */
  readonly type?: string | undefined
}

/** The same types as a header of Neo4j spells them. */
const headerTypes = new Map<unknown, string>([
  ['text', 'string'],
  ['number', 'double'],
  ['boolean', 'boolean'],
])

export function declaredTypeOf({ columns = {} }: TableDeclarations, column: string): string | undefined {
  return headerTypes.get(columns[column])
}

export function typeForFile({ type }: TableDeclarations, file: string): string | undefined {
  return type?.replaceAll('{file}', () => basename(file, extname(file)))
}

/** The option as a note suggests it. */
export function columnsOption(column: string, type: 'text' | 'number'): string {
  return `--columns '${JSON.stringify({ [column]: type })}'`
}

/** Returns the declarations without other options. @throws {Fault} `import-invalid` */
export function checkedDeclarations({
  columns,
  totals,
  headerLine,
  type,
}: TableDeclarations): TableDeclarations {
  if (
    columns !== undefined &&
    !(isRecord(columns) && Object.values(columns).every((one) => headerTypes.has(one)))
  )
    throw invalid('columns', columns, 'Give each column "text", "number" or "boolean", as in {"zip":"text"}.')
  if (totals !== undefined && totals !== 'last' && totals !== 'none')
    throw invalid('totals', totals, 'Use "last" or "none".')
  if (headerLine !== undefined && !(Number.isInteger(headerLine) && headerLine >= 1))
    throw invalid('headerLine', headerLine, 'Use a whole number from 1.')
  if (type !== undefined && (typeof type !== 'string' || type.trim() === '' || /\{(?!file\})/.test(type)))
    throw invalid('type', type, 'Use a name, or "{file}".')
  return { columns, totals, headerLine, type }
}

function invalid(option: string, value: unknown, hint: string): Fault {
  return new Fault('import-invalid', `Cannot import: the option ${option} is ${JSON.stringify(value)}`, {
    hint,
  })
}
