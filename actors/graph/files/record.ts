// The form in which all file formats exchange nodes and edges.
import { isRecord } from '../../shared/values.ts'
import { parseOperations } from '../store/operations.ts'
import type { Edge, EdgeOperation, NodeContent, PutOperation } from '../model.ts'

export interface ExportedNode extends NodeContent {
  readonly edges: readonly Omit<Edge, 'from'>[]
}

export type Row = Record<string, unknown>
/** An edge is given by the names of its ends. */
export type RowKind = 'node' | readonly [from: string, to: string]
export type Imported = PutOperation | EdgeOperation

/** Text such as 1.250, which is 1250 in some locales and 1.25 in others. */
export const isAmbiguousNumber = (text: string): boolean => /^[+-]?[1-9]\d{0,2}\.\d{3}$/.test(text)

/** Whether it is a decimal as programs print them, all of whose digits a number keeps. */
export function isExactDecimal(cell: string): boolean {
  const decimals = /^-?(?:0|[1-9]\d*)\.(\d{1,40})$/.exec(cell)?.[1]
  if (decimals === undefined) return false
  return String(Number(cell)) === cell.replace(/\.?0+$/, '') || Number(cell).toFixed(decimals.length) === cell
}

/** Removes the code fence around a table that was copied from a chat or a README. */
export function withoutFence(text: string): string {
  const start = /^\s*```\w*[ \t]*\r?\n/.exec(text)?.[0].length
  const end = text.trimEnd()
  return start !== undefined && end.endsWith('```') ? end.slice(start, -3) : text
}

const endNames = [
  ['from', 'to'],
  ['source', 'target'],
] as const

/** Of two pairs, the one that comes first names the ends. The other is often a period, as in `source,target,from,to`. */
export function endsIn(names: readonly string[]): readonly [string, string] | undefined {
  const [first, second] = endNames.filter((ends) => ends.every((end) => names.includes(end)))
  return first && second && names.indexOf(second[0]) < names.indexOf(first[0]) ? second : first
}

export const isNamed = (row: Row): boolean => 'title' in row || 'name' in row || 'text' in row

/** The kind of a row that has no header or declaration. */
export const kindOf = (row: Row): RowKind => (isNamed(row) ? undefined : endsIn(Object.keys(row))) ?? 'node'

/** Converts a row to a node with its edges, or to one edge. Other columns become properties. Throws if it is invalid. */
export function operationsOf(row: unknown, given?: RowKind): Imported[] {
  if (!isRecord(row)) throw new Error('it is not an object')
  const kind = given ?? kindOf(row)
  if (kind !== 'node') {
    const empty = kind.find((end) => (row[end] ?? '') === '')
    if (empty !== undefined) throw new Error(`it is an edge, but its "${empty}" is empty`)
    return parseOperations([edgeOf(row, kind)]) as Imported[]
  }
  const {
    id: givenId,
    type,
    title = row['name'] ?? row['label'],
    text,
    tags,
    properties,
    attachments,
    edges = [],
    ...rest
  } = row
  const id = textOf(givenId ?? title)
  if (id === undefined) throw new Error('it has no id, title or name, and no from and to')
  if (!Array.isArray(edges)) throw new Error('edges must be a list')
  const put = {
    op: 'put',
    id,
    type: textOf(type),
    title: textOf(title),
    text: textOf(text),
    tags: tagsOf(tags),
    properties: merged(rest, properties),
    attachments,
  }
  return parseOperations([put, ...edges.map((edge: Row) => edgeOf({ ...edge, from: id }))]) as Imported[]
}

function edgeOf(row: Row, [start, end]: readonly [string, string] = endNames[0]): Row {
  const { [start]: from, [end]: to, type, properties, ...rest } = row
  return {
    op: 'link',
    from: textOf(from),
    to: textOf(to),
    type: textOf(type) ?? 'related',
    properties: merged(rest, properties),
  }
}

function merged(columns: Row, properties: unknown = {}): Row {
  return { ...columns, ...(isRecord(properties) ? properties : { properties }) }
}

function textOf(value: unknown): unknown {
  return typeof value === 'number' || typeof value === 'boolean' ? String(value) : (value ?? undefined)
}

function tagsOf(tags: unknown): unknown[] {
  const items = typeof tags === 'string' ? tags.split(/[\s,;#]+/) : [tags].flat()
  return items.map(textOf).filter((tag) => tag !== undefined && tag !== '')
}
