// Takes a cursor out of nested records, and puts its value into a request.
import { Fault } from 'troupe'
import {
  familyOf,
  instantType,
  quoteName,
  quoteText,
  requireColumn,
  scan,
  withDeclarations,
} from '../../data/columns.ts'
import { isRecord, valueAt } from '../../data/json.ts'
import type { Table } from '../../data/columns.ts'
import type { Workspace } from '../../data/workspace.ts'
import type { Cursor } from '../connector.ts'

const placeholder = /\{cursor(:ms)?\}/g
const closedString = /'[^']*'|"(?:\\.|[^"\\])*"/g
const isoTime = String.raw`\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?`
const timeForms = [
  [instantType, String.raw`${isoTime}(Z|[+-]\d\d:?\d\d)`],
  ['TIMESTAMP', isoTime],
] as const

/** A path such as `fields.updated` becomes a column of that name. */
export function withNestedFields(record: unknown, paths: readonly string[]): unknown {
  if (paths.length === 0 || !isRecord(record)) return record
  const found = paths
    .map((path) => [path, valueAt(record, path)] as const)
    .filter(([, value]) => value !== undefined)
  return { ...record, ...Object.fromEntries(found) }
}

/**
 * Times with more than six decimal places are read as text, which keeps their digits but not their order. This gives
 * such a cursor the type of a time.
 */
export async function withTimeCursor(workspace: Workspace, table: Table, cursor: string): Promise<Table> {
  const column = requireColumn(table.columns, cursor)
  if (column.type !== 'VARCHAR') return table
  const name = quoteName(column.name)
  for (const [type, form] of timeForms) {
    const time = `TRY_CAST(${name} AS ${type})`
    const fits = `regexp_full_match(${name}, ${quoteText(form)}) AND ${time} IS NOT NULL`
    const allFit = `SELECT bool_and(${fits}) FROM ${scan(table)} WHERE ${name} IS NOT NULL`
    if ((await workspace.value(allFit)) !== 'true') continue
    return withDeclarations(
      await workspace.table(`SELECT * REPLACE (${time} AS ${name}) FROM ${scan(table)}`),
      table.columns.filter((other) => other !== column),
    )
  }
  return table
}

/** The value comes from the API's records, so it must not be able to change the filter. Throws `value-invalid`. */
export function cursorText({ column, value }: Cursor, filter: string | undefined): string {
  if (filter === undefined) return value
  const family = familyOf(column.type)
  const text = family === 'time' ? value.replace(' ', 'T') : value
  return filter.replaceAll(placeholder, (_, unit: string | undefined, offset: number) => {
    if (unit !== undefined) {
      if (column.type === instantType) return String(Date.parse(text))
      throw unfit(`{cursor:ms} needs a time with a zone, but the cursor is ${column.type}`)
    }
    if (family === 'time' || family === 'number') return text
    const [quote] = /['"]/.exec(filter.slice(0, offset).replaceAll(closedString, '')) ?? []
    if (quote === undefined) throw unfit('it is text, and {cursor} is not in quotes')
    if (quote === '"') return JSON.stringify(text).slice(1, -1)
    if (text.includes('\\')) throw unfit('APIs differ in how they read its backslash in single quotes')
    return text.replaceAll("'", "''")
  })
}

function unfit(problem: string): Fault {
  return new Fault('value-invalid', `The cursor does not fit cursorFilter: ${problem}`, {
    hint: 'Correct cursorFilter, or declare the type of the cursor under types.',
  })
}
