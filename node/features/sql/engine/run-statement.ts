// Runs a checked statement, and reads its result within the limits.
import { EngineError } from './protocol.ts'
import { boundValue, resultValue } from './values.ts'
import type { DuckDBConnection } from '@duckdb/node-api'
import type { RunRequest, SqlResult } from './protocol.ts'

/** Bytes of the result of one SQL statement. */
export const sqlResultBytesMax = 4_194_304
/** What the heap spends on a value, besides its text. */
const valueHeapBytes = 32

export async function runStatement(
  connection: DuckDBConnection,
  { text, values, rowsMax }: RunRequest,
): Promise<SqlResult> {
  const bound = values.map(boundValue)
  // A streamed result could end early without its error, so the result is computed whole, within the memory limit.
  const result = await connection.run(
    text,
    bound.map(([value]) => value),
    bound.map(([, type]) => type),
  )
  const [columns, types] = [result.columnNames(), result.columnTypes()]
  const repeated = columns.find((name, at) => columns.indexOf(name) !== at)
  if (repeated !== undefined)
    throw new EngineError(
      'invalid',
      `two columns of its result are named "${repeated}"; rename one with "as"`,
    )
  if (result.rowCount > rowsMax) throw new EngineError('too-large', `it returns more than ${rowsMax} rows`)
  const rows: SqlResult['rows'] = []
  let [bytes, heapBytes] = [0, 0]
  for (let index = 0; index < result.chunkCount; index++)
    for (const cells of result.getChunk(index).getRows()) {
      for (const cell of cells)
        bytes +=
          typeof cell === 'string' || typeof cell === 'object' ? Buffer.byteLength(String(cell)) + 2 : 8
      if (bytes > sqlResultBytesMax)
        throw new EngineError('too-large', `it returns more than ${sqlResultBytesMax / 2 ** 20} MiB`)
      const row = Object.fromEntries(
        types.map((type, at) => [columns[at] as string, resultValue(cells[at] ?? null, type)]),
      )
      heapBytes += heapBytesOf(row)
      rows.push(row)
    }
  return { columns, rows, heapBytes }
}

function heapBytesOf(value: unknown): number {
  if (typeof value === 'string') return valueHeapBytes + value.length
  if (typeof value !== 'object' || value === null) return valueHeapBytes
  if (value instanceof Uint8Array) return valueHeapBytes + value.length
  return Object.values(value).reduce<number>((sum, member) => sum + heapBytesOf(member), 2 * valueHeapBytes)
}
