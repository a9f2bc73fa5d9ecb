// Formats the result of a command that has no `render` of its own.
import { isRecord } from '../../../../runtime/base/predicates.ts'
import { tableLines } from './columns.ts'
import { pairLines } from './pairs.ts'
import { toJson } from '../../../platform/json/to-json.ts'
import type { Style } from './style.ts'

type Row = Record<string, unknown>

/** A list of objects is a table, an object is key-value lines followed by its tables, and a string is itself. */
export function resultText(result: unknown, style: Style): string {
  if (typeof result === 'string') return terminalText(result, style)
  const value: unknown = JSON.parse(toJson(result))
  if (isTable(value)) return tableText(value, style)
  if (Array.isArray(value))
    return value.length === 0 ? '(none)' : value.map((one) => cellText(one, style)).join('\n')
  if (!isRecord(value)) return cellText(value, style)
  const pairs: [string, string][] = []
  const tables: string[] = []
  for (const [key, member] of Object.entries(value)) {
    if (isTable(member))
      tables.push(`${style.paint('strong', cellText(key, style))}\n${tableText(member, style)}`)
    else pairs.push([cellText(key, style), cellText(member, style)])
  }
  return [pairLines(pairs, style).join('\n'), ...tables].filter((part) => part !== '').join('\n\n')
}

/** A stream's record takes one line. */
export function recordText(record: unknown, style: Style): string {
  return terminalText(typeof record === 'string' ? record : toJson(record), style)
}

/** Keeps control characters away from a terminal. Piped text is unchanged, because it may be an export. */
export function terminalText(text: string, style: Style): string {
  const body = text.replace(/\n$/, '')
  return style.isTerminal ? body.replaceAll(/(?![\n\t]|\r\n)\p{Cc}/gu, '\uFFFD') : body
}

function tableText(rows: readonly Row[], style: Style): string {
  const fields = [...new Set(rows.flatMap((row) => Object.keys(row)))]
  const columns = fields.map((field) => {
    const title = cellText(field.replaceAll(/(?<=[a-z])(?=[A-Z])/g, ' ').toUpperCase(), style)
    const column = { title, field, text: (row: Row) => valueText(row[field]) }
    return typeof rows[0]?.[field] === 'number' ? Object.assign(column, { align: 'right' as const }) : column
  })
  return tableLines(rows, columns, style).join('\n')
}

function cellText(value: unknown, style: Style): string {
  return terminalText(valueText(value), style)
}

function valueText(value: unknown): string {
  if (value === null || value === undefined) return ''
  if (Array.isArray(value)) return value.map(valueText).join(', ')
  return typeof value === 'string' ? value : toJson(value)
}

function isTable(value: unknown): value is Row[] {
  return Array.isArray(value) && value.length > 0 && value.every(isRecord)
}
