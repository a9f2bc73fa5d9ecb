// Passes rows through a user's `transform` function, in JavaScript or Python.
import { setImmediate } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { changeColumn, familyOf, hasChanges, scaleOf } from '../data/columns.ts'
import { exactNumber, isRecord, parseDataJson, rowDecoder, stringifyMarked } from '../data/json.ts'
import { JsonText, RecordWriter } from '../data/records.ts'
import { JsonNulls, LongNumbers, withSignedZeros } from './script-values.ts'
import type { Row, Table, TextRow } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'
import type { Params } from '../definition/pipeline.ts'

export interface Interpreter extends Disposable {
  /** Whether the language has numbers of any size. Otherwise long numbers are passed as strings. */
  readonly hasExactNumbers: boolean
  /** One result for each row. */
  transform(rows: readonly Row[]): Promise<{ value?: unknown; error?: string }[]>
}

interface Input {
  readonly texts: TextRow
  readonly row: Row
  /** The numbers that `row` has as strings. */
  readonly longDigits: readonly string[]
}

const negativeZero = /-0(\.0+)?(?![\d.])/
const rowsPerCall = 256

/**
 * The sandbox exchanges plain JSON, in which NaN would become null, -0 would become 0 and a Map `{}`. So rows come as text in which such
 * numbers are marked strings, and leave as text in which they are written as in Python.
 */
const javaScriptDriver = `
if (typeof transform !== 'function') throw new Error('Define function transform(row)')
function transformRows(text, marker, params) {
  const revive = (_, value) =>
    typeof value === 'string' && value.startsWith(marker) ? Number(value.slice(marker.length)) : value
  function mark(key, value) {
    if (typeof value === 'bigint' || (typeof value === 'number' && !Number.isFinite(value))) return marker + value
    if (Object.is(value, -0)) return marker + '-0'
    if (value === null && this[key] instanceof Date) throw new Error('"' + key + '" is an invalid Date')
    if (value === null || !['object', 'function', 'symbol'].includes(typeof value)) return value
    const kind = Object.prototype.toString.call(value).slice(8, -1)
    if (['Object', 'Array', 'String', 'Number', 'Boolean'].includes(kind)) return value
    throw new Error('"' + key + '" is a ' + kind + '; return plain objects, arrays and values')
  }
  // This is much faster than a replacer.
  function isPlain(parent) {
    const isArray = Array.isArray(parent)
    if (!isArray && Object.getPrototypeOf(parent) !== Object.prototype) return false
    for (const value of isArray ? parent : Object.values(parent)) {
      if (typeof value === 'number') {
        if (value === 0 ? 1 / value < 0 : value - value !== 0) return false
      } else if (typeof value === 'object') {
        if (value !== null && !isPlain(value)) return false
      } else if (typeof value === 'function' || typeof value === 'symbol') return false
    }
    return true
  }
  function encode(result) {
    try {
      const plain = JSON.stringify(result)
      if (isPlain(result)) return plain
    } catch {}
    const [first, ...others] = JSON.stringify(result, mark).split('"' + marker)
    return first + others.map((part) => part.replace('"', '')).join('')
  }
  const results = JSON.parse(text, text.includes(marker) ? revive : undefined).map((row) => {
    try {
      const value = transform(row, params)
      if (value === undefined) throw new Error('transform returned nothing; return the row, or null to drop it')
      if (value instanceof Promise) throw new Error('transform must not be async')
      return encode({ value })
    } catch (error) {
      return JSON.stringify({ error: String(error) })
    }
  })
  return '[' + results.join() + ']'
}`

export async function startJavaScript(source: string, params: Params): Promise<Interpreter> {
  const { loadScript } = await import('troupe/sandbox')
  const limits = { timeMs: 500, memoryBytes: 256 * 1024 * 1024, outputBytes: 64 * 1024 * 1024 }
  const script = await loadScript(`${source}\n;${javaScriptDriver}`, { filename: 'transform.js', limits })
  const marker = crypto.randomUUID()
  return {
    hasExactNumbers: false,
    async transform(rows) {
      // The sandbox is synchronous, so other actors run between calls.
      await setImmediate()
      const { value } = script.call('transformRows', [stringifyMarked(rows, marker), marker, params])
      return parseDataJson(String(value)) as Awaited<ReturnType<Interpreter['transform']>>
    },
    [Symbol.dispose]: () => undefined,
  }
}

/** `transform` returns a row, a list of rows or null. A row for which it throws is rejected. */
export async function runScript(
  workspace: Workspace,
  interpreter: Interpreter,
  table: Table,
  previous?: Table['columns'],
): Promise<Table> {
  let rowDigits: string[] = []
  function keepAsString(digits: string): string {
    rowDigits.push(digits)
    return digits
  }
  const decodeRow = rowDecoder(table.columns, {
    keep: interpreter.hasExactNumbers ? exactNumber : keepAsString,
    nonFinite: (word) => Number(word.replace(/inf$/, 'Infinity')),
  })
  function decode(texts: TextRow): Input {
    rowDigits = []
    return { texts, row: decodeRow(texts), longDigits: rowDigits }
  }
  const longNumbers = new LongNumbers()
  const jsonNulls = new JsonNulls()
  const nested = [...table.columns.entries()].filter(([, { type }]) => familyOf(type) === 'json')
  const writer = new RecordWriter(workspace)
  const isCaptured = hasChanges(table)
  /** A JSON value that the script left unchanged gets back its text, with its long numbers and its type. */
  function restoreJson(output: Row, row: Row, texts: TextRow): void {
    for (const [index, { name }] of nested) {
      const text = texts[index] ?? null
      if (text === null || !isDeepStrictEqual(output[name], row[name])) continue
      if (row[name] === null) jsonNulls.mark(output, name)
      else output[name] = new JsonText(text)
    }
  }
  function accept({ row, texts, longDigits }: Input, value: unknown, error: string | undefined): void {
    const outputs = [value ?? []].flat()
    if (error !== undefined || !outputs.every(isRecord)) {
      workspace.reject(
        error ?? 'transform must return a row, a list of rows or null',
        stringifyMarked(row, ''),
      )
      longNumbers.add(longDigits, [])
      return
    }
    longNumbers.add(longDigits, outputs)
    for (const output of outputs) {
      restoreJson(output, row, texts)
      // Without a fraction, so that a column of integers keeps its type.
      for (const name in output) if (Object.is(output[name], -0)) output[name] = exactNumber('-0')
      writer.add(isCaptured ? { [changeColumn]: row[changeColumn], ...output } : output)
    }
  }
  for await (const chunk of workspace.textRows(table)) {
    while (chunk.length > 0) {
      workspace.signal.throwIfAborted()
      const decoded = chunk.splice(0, rowsPerCall).map(decode)
      const rows = decoded.filter(({ row }) => row[changeColumn] !== 'truncate')
      if (rows.length < decoded.length) writer.add({ [changeColumn]: 'truncate' })
      const results = await interpreter.transform(
        rows.map(({ row, texts }) => (negativeZero.test(texts.join()) ? (withSignedZeros(row) as Row) : row)),
      )
      for (const [index, input] of rows.entries()) accept(input, results[index]?.value, results[index]?.error)
    }
  }
  longNumbers.report(workspace)
  const result = await jsonNulls.restore(workspace, await writer.finish({ previous }, table.columns))
  const columns = result.columns.map((column) => {
    const { trimsZeros, keepsPoint } = table.columns.find(({ name }) => name === column.name) ?? {}
    return scaleOf(column.type) > 0 && trimsZeros === true
      ? { ...column, trimsZeros, ...(keepsPoint === true && { keepsPoint }) }
      : column
  })
  return { ...result, columns }
}
