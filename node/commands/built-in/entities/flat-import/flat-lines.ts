// Turns a CSV file or flat JSON records into the lines that `import` reads.
import { isDeepStrictEqual } from 'node:util'
import { escapeText } from '../../../../../runtime/faults/escape.ts'
import { describeThrown } from '../../../../../runtime/faults/thrown.ts'
import { setOwn } from '../../../../../runtime/base/own-property.ts'
import { isPlainObject } from '../../../../../runtime/base/predicates.ts'
import { initialFields } from '../../../../../runtime/definitions/sql-tables.ts'
import { toExactJson } from '../../../../../transports/codec/exact-json.ts'
import { decodeText } from '../../../../platform/text-encoding.ts'
import { fileRefused, looseName, readTable } from './flat-table.ts'
import { cellValue, isWhole, jsonValue, targetIn } from './flat-values.ts'
import type { ActorDefinition } from '../../../../../runtime/definitions/definition.ts'
import type { ReadLine } from '../../../../journal/import-export/export-file.ts'
import type { FlatTable } from './flat-table.ts'
import type { Notation, Target } from './flat-values.ts'

/** Bytes of a CSV file or of flat JSON records for `troupe import`. The lines of `export` have no such limit. */
export const flatImportBytesMax = 33_554_432

const notations: readonly Notation[] = (['point', 'comma'] as const).flatMap((mark) =>
  (['dmy', 'mdy'] as const).map((order) => ({ mark, order })),
)

interface Field {
  readonly column: string
  /** Of its cells in a row. */
  readonly at: number
  readonly path: readonly string[]
  readonly target: Target
}

export interface LineSource {
  readonly bytes: number
  lines(): AsyncIterable<ReadLine> | Iterable<ReadLine>
}

/** @throws {Fault} `import-refused` */
export async function flatLines(
  file: { readonly bytes: number; whole(): Promise<Uint8Array> },
  definition: ActorDefinition,
  key: string,
): Promise<LineSource> {
  if (file.bytes > flatImportBytesMax)
    throw fileRefused(
      `it has more than ${flatImportBytesMax / 2 ** 20} MiB`,
      'Split it, and import each part.',
    )
  const text = decodeText(await file.whole())
  if (text === undefined)
    throw fileRefused('it is not UTF-8', 'Save it as UTF-8; in Excel, choose "CSV UTF-8".')
  const table = readTable(text, key)
  const keyAt = table.columns.findIndex((name) => looseName(name) === looseName(key))
  if (keyAt === -1 && table.rows.length > 0)
    throw fileRefused(
      `it has no column "${key}"`,
      `Its columns are: ${escapeText(table.columns.join(', '), 300)}.`,
    )
  const fields = fieldsOf(table, definition, keyAt)
  const notation = notationOf(table, fields)
  function* lines(): Generator<ReadLine> {
    for (const [index, row] of table.rows.entries()) {
      const given = row.cells[keyAt]
      if ((typeof given !== 'string' && typeof given !== 'number') || String(given).trim() === '')
        throw fileRefused(`its "${key}" is empty`, 'Give each record a key.', row.line)
      const state = {}
      for (const field of fields) place(state, field, valueOf(table, row, field, notation), definition)
      const end = Math.floor((file.bytes * (index + 1)) / table.rows.length)
      const line = JSON.stringify({ key: String(given), state: toExactJson(state) })
      yield { text: line, number: row.line, crc: '', end, isEnded: true }
    }
  }
  return { bytes: file.bytes, lines }
}

function stateTarget({ spec }: ActorDefinition): Target {
  return { kind: spec.columns as Target['kind'], initial: Object.fromEntries(initialFields(spec)) }
}

function namesIn({ kind, initial }: Target): string[] {
  return [...new Set([initial, kind].flatMap((one) => (isPlainObject(one) ? Object.keys(one) : [])))]
}

/** A column such as `address.city` names a field of an object. The key's column need not be a field. */
function fieldsOf({ columns }: FlatTable, definition: ActorDefinition, keyAt: number): Field[] {
  const seen = new Set<string>()
  return columns.flatMap((column, at) => {
    let target: Target | undefined = stateTarget(definition)
    const path: string[] = []
    for (const part of namesIn(target).includes(column) ? [column] : column.split('.')) {
      const names: string[] = target === undefined ? [] : namesIn(target)
      const name = names.includes(part) ? part : names.find((one) => looseName(one) === looseName(part))
      target = target && name !== undefined ? targetIn(target, name) : undefined
      path.push(name ?? part)
    }
    if (seen.size === seen.add(path.join('.')).size)
      throw fileRefused(`it has the column "${column}" twice`, 'Remove or rename one of them.')
    if (target !== undefined) return { column, at, path, target }
    if (at === keyAt) return []
    throw fileRefused(
      `"${definition.name}" has no field for the column "${column}"`,
      `Remove or rename that column. The fields are: ${namesIn(stateTarget(definition)).join(', ')}.`,
    )
  })
}

/** A nested object keeps the defaults of its other fields. */
function place(state: object, { path }: Field, value: unknown, definition: ActorDefinition): void {
  if (value === undefined) return
  let holder = state as Record<string, unknown>
  let initial: unknown = path.length > 1 ? stateTarget(definition).initial : undefined
  for (const name of path.slice(0, -1)) {
    initial = isPlainObject(initial) ? initial[name] : undefined
    if (!Object.hasOwn(holder, name)) setOwn(holder, name, { ...(isPlainObject(initial) && initial) })
    holder = holder[name] as Record<string, unknown>
  }
  setOwn(holder, path.at(-1) ?? '', value)
}

function valueOf(
  { delimiter }: FlatTable,
  { line, cells }: FlatTable['rows'][number],
  field: Field,
  notation: Notation,
): unknown {
  const cell = cells[field.at]
  if (cell === undefined) return undefined
  try {
    return delimiter === undefined
      ? jsonValue(cell, field.target, notation)
      : cellValue(cell as string, field.target, notation)
  } catch (error) {
    throw fileRefused(
      `${JSON.stringify(cell).slice(0, 80)} in "${field.column}" ${describeThrown(error).message}`,
      'Correct the value. A number such as 1234.5 and a date such as 2026-01-31 can always be read.',
      line,
    )
  }
}

/** The one way in which all of the file's numbers and dates can be read. */
function notationOf(table: FlatTable, fields: readonly Field[]): Notation {
  let possible = notations
  let doubts: { line: number; field: Field; cell: unknown; values: Map<Notation, unknown> }[] = []
  for (const row of table.rows)
    for (const field of fields) {
      const cell = row.cells[field.at]
      if (
        possible.length === 1 ||
        !/\d[.,/-]\d/.test(typeof cell === 'string' ? cell : (JSON.stringify(cell) ?? ''))
      )
        continue
      const values = readingsOf(possible, (notation) => valueOf(table, row, field, notation))
      possible = [...values.keys()]
      const differ = (doubt: (typeof doubts)[number]): boolean => differIn(doubt.values, possible)
      doubts = doubts.filter(differ)
      const doubt = { line: row.line, field, cell, values }
      if (differ(doubt) && !doubts.some((one) => one.field === field)) doubts.push(doubt)
    }
  // With commas between the columns, and in JSON, a point is a decimal point unless a value shows otherwise.
  // Nobody writes a whole number with a fraction, so "25.000" in such a field stays in doubt.
  const mayGroup = ({ cell, field }: (typeof doubts)[number]): boolean =>
    /\d,\d{3}/.test(String(cell)) || (isWhole(field.target) && /\d\.000/.test(String(cell)))
  if ((table.delimiter ?? ',') === ',' && !doubts.some(mayGroup))
    possible = possible.filter(({ mark }) => mark === possible[0]?.mark)
  const doubt = doubts.find(({ values }) => differIn(values, possible))
  if (doubt === undefined) return possible[0] as Notation
  throw fileRefused(
    `${JSON.stringify(doubt.cell).slice(0, 80)} in "${doubt.field.column}" can be read in two ways, and no other value decides`,
    'Write numbers without separators of thousands, as in 1234.5, and dates as in 2026-01-31.',
    doubt.line,
  )
}

function differIn(values: ReadonlyMap<Notation, unknown>, possible: readonly Notation[]): boolean {
  return possible.some((one) => !isDeepStrictEqual(values.get(one), values.get(possible[0] as Notation)))
}

/** The value of a cell in each notation that can read it. @throws {Fault} if none can */
function readingsOf(
  possible: readonly Notation[],
  read: (notation: Notation) => unknown,
): Map<Notation, unknown> {
  const values = new Map<Notation, unknown>()
  for (const notation of possible)
    try {
      values.set(notation, read(notation))
    } catch (error) {
      if (values.size === 0 && notation === possible.at(-1)) throw error
    }
  return values
}
