// Reads a JSON export, a list of rows, `{ nodes, edges }` or JSON Lines.
import JSON5 from 'json5'
import { isRecord, messageOf } from '../../shared/values.ts'
import { endsIn, isExactDecimal, isNamed, kindOf } from './record.ts'
import type { Row, RowKind } from './record.ts'

type Note = (message: string) => void

export const jsonFormat = 'troupe-graph/1'

/** A row of the list `nodes`, or of `edges` or `links`. */
class Listed {
  readonly row: unknown
  readonly list: 'nodes' | 'edges'

  constructor(row: unknown, list: 'nodes' | 'edges') {
    this.row = row
    this.list = list
  }
}

/** Gives each row with its kind, not always in the order of the records. */
export function readJsonRows(
  rows: Iterable<unknown>,
  add: (row: unknown, record: number, kind?: RowKind) => void,
): void {
  const halves: [row: Row, record: number][] = []
  let endsWithIds: readonly [string, string] | undefined
  let record = 0
  for (const row of rows) {
    record++
    if (row instanceof Listed) add(row.row, record, row.list === 'nodes' ? 'node' : edgeKindOf(row.row))
    else if (row instanceof Error || !isRecord(row)) add(row, record)
    else {
      const kind = kindOf(row)
      if (kind !== 'node' && 'id' in row) endsWithIds = kind
      if (kind === 'node' && !isNamed(row) && ['from', 'to', 'source', 'target'].some((end) => end in row))
        halves.push([row, record])
      else add(row, record, kind)
    }
  }
  // Among edges with IDs, an object with an ID and one end is a bad edge and not a node.
  for (const [row, at] of halves) add(row, at, endsWithIds?.some((end) => end in row) ? endsWithIds : 'node')
}

function edgeKindOf(row: unknown): RowKind {
  const names = isRecord(row) ? Object.keys(row) : []
  return (
    endsIn(names) ?? (names.includes('from') || names.includes('to') ? ['from', 'to'] : ['source', 'target'])
  )
}

export function readJson(text: string, note: Note): unknown[] {
  if (text.trim() === '') throw new Error('it is empty')
  try {
    return rowsOf(parseLeniently(text, note), note)
  } catch (error) {
    // JSON Lines are often saved as .json.
    const rows = [...readLines(text, note)]
    if (rows.some(isRecord) && !rows.some((row) => row instanceof Error)) return rows
    throw error
  }
}

function rowsOf(value: unknown, note: Note): unknown[] {
  if (!isRecord(value) || 'id' in value || !('nodes' in value || 'edges' in value)) return [value].flat()
  const { format, nodes = [], edges = [], links = [] } = value
  if (typeof format === 'string' && format.startsWith('troupe-graph/') && format !== jsonFormat)
    throw new Error(`it has the format ${format}; upgrade Troupe`)
  const unread = Object.entries(value)
    .filter(([key, list]) => !/^(nodes|edges|links)$/.test(key) && Array.isArray(list) && list.some(isRecord))
    .map(
      ([key]) => `the list "${key}" was not read; nodes go under "nodes", and edges under "edges" or "links"`,
    )
  // Otherwise such a list probably holds the missing part.
  const isWhole = 'nodes' in value && ('edges' in value || 'links' in value)
  if (isWhole) for (const text of unread) note(text)
  return [
    ...[nodes].flat().map((row: unknown) => new Listed(row, 'nodes')),
    ...[edges, links].flat().map((row: unknown) => new Listed(row, 'edges')),
    ...(isWhole ? [] : unread.map((text) => new Error(text))),
  ]
}

/** Returns a row per line: an error if it cannot be read, and undefined if it is blank or a comment. */
export function readJsonLines(text: string, note: Note): Iterable<unknown> {
  return /^\s*(\[|\{\s*[\r\n])/.test(text) ? readJson(text, note) : readLines(text, note)
}

function readLines(text: string, note: Note): Iterable<unknown> {
  return text
    .split(/\r\n?|\n/)
    .values()
    .map((line) => {
      if (/^\s*($|\/\/|#)/.test(line)) return undefined
      try {
        return parseLeniently(line, note)
      } catch (error) {
        return new Error(messageOf(error))
      }
    })
}

function parseLeniently(text: string, note: Note): unknown {
  try {
    return JSON.parse(text, (key, value: unknown, { source = '' }: { source?: string } = {}) =>
      typeof value === 'number' ? numberOf(key, value, source, note) : value,
    )
  } catch {
    return parseJson5(text)
  }
}

/** JSON5 does not give a number's source text, so an integer that may have been rounded is refused. */
function parseJson5(text: string): unknown {
  try {
    return JSON5.parse(text, (key, value: unknown) => {
      // Stored JSON would turn NaN and Infinity into null.
      if (typeof value === 'number' && !Number.isFinite(value)) return String(value)
      if (!Number.isInteger(value) || Number.isSafeInteger(value)) return value
      throw new Error(`"${key}" is too large a number to read exactly; put it in quotes, or use strict JSON`)
    })
  } catch (cause) {
    throw new Error(messageOf(cause).replace('JSON5:', 'it is not valid JSON:'), { cause })
  }
}

/** An integer that a number cannot hold, such as a 64-bit ID, stays text. A decimal stays a number, as JSON declares. */
function numberOf(key: string, value: number, source: string, note: Note): number | string {
  if (!Number.isFinite(value) || (/^-?\d{16,}$/.test(source) && String(value) !== source)) return source
  if (source.length > 17 && /^-?\d+\.\d+$/.test(source) && !isExactDecimal(source))
    note(
      `some values of "${key}" have more digits than a number can keep, and are rounded; put them in quotes to keep them`,
    )
  return value
}
