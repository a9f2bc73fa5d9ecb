// Lets DuckDB read a large JSON Lines file, once a regular expression has shown that it reads it as `RecordWriter` would.
import { open } from 'node:fs/promises'
import { quoteText, uniqueNames } from '../data/columns.ts'
import { isRecord } from '../data/json.ts'
import { planOf } from '../data/records.ts'
import { rowBytesMax } from '../data/spool.ts'
import type { ColumnPlan } from '../data/column-profile.ts'
import type { TypeFamily } from '../data/columns.ts'
import type { TypingOptions } from '../data/typing.ts'

/** By `typeof`. Numbers have at most 15 digits, which a double keeps, and DuckDB prints without an exponent. */
const kinds: Readonly<Record<string, { family: TypeFamily; pattern: string }>> = {
  string: { family: 'text', pattern: String.raw`"[^"\\\x00-\x1f]*(?:\\.[^"\\\x00-\x1f]*)*"` },
  number: { family: 'number', pattern: String.raw`(?!-0(?:\.0+)?[,}]|-?0\.0{4})-?[\d.]{1,15}` },
  boolean: { family: 'boolean', pattern: 'true|false' },
}

/** Returns undefined unless every line is a flat object with fields of the sample, in its order and of its kinds. */
export async function regularLines(
  file: string,
  sample: readonly string[],
  signal: AbortSignal,
  fieldNames?: TypingOptions['fieldNames'],
): Promise<{ relation: string; plans: ColumnPlan[] } | undefined> {
  const fields = fieldsOf(sample)
  // DuckDB would expand wildcards in the path.
  if (fields === undefined || /[*?[]/.test(file)) return undefined
  const parts = [...fields].map(([name, kind]) => {
    const key = RegExp.escape(Buffer.from(JSON.stringify(name)).toString('latin1'))
    return `(?:${key}: ?(?:${kind === undefined ? '' : `${kinds[kind]?.pattern}|`}null)(?:, ?(?=")|(?=\\})))?`
  })
  const line = new RegExp(`(?:\\{${parts.join('')}\\}\\r?\\n){1,64}`, 'y')
  const matches = (text: string): boolean => {
    for (line.lastIndex = 0; line.lastIndex < text.length;) if (!line.test(text)) return false
    return true
  }
  let rest = ''
  for await (const chunk of piecesOf(file, signal)) {
    const start = chunk.indexOf(10) + 1
    const end = chunk.lastIndexOf(10) + 1
    // A very long line is left to the slower reader.
    if (end === 0 && rest.length > 512 * 1024) return undefined
    if (end === 0) rest += chunk.toString('latin1')
    else if (
      matches(rest + chunk.toString('latin1', 0, start)) &&
      matches(chunk.toString('latin1', start, end))
    )
      rest = chunk.toString('latin1', end)
    else return undefined
  }
  if (rest !== '' && !matches(`${rest}\n`)) return undefined

  const names = fieldNames?.assign([...fields.keys()]) ?? uniqueNames([...fields.keys()])
  // DuckDB prints a double that is a whole number with `.0`.
  const list = [...fields.values()].map((kind, index) =>
    kind === 'number'
      ? `if(ends_with(c${index}, '.0'), c${index}[:-3], c${index}) AS c${index}`
      : `c${index}`,
  )
  return {
    relation: `(SELECT ${list.join(', ')} FROM read_json(${quoteText(file)}, format = 'newline_delimited', records = true,
      hive_partitioning = false, compression = 'uncompressed', maximum_object_size = ${rowBytesMax / 8},
      columns = {${[...fields.keys()].map((name) => `${quoteText(name)}: 'VARCHAR'`).join(', ')}})
      AS lines (${names.map((_, index) => `c${index}`).join(', ')}))`,
    plans: [...fields.values()].map((kind, index) => {
      const family = kinds[kind ?? '']?.family
      return planOf(names[index] ?? '', family === undefined ? [] : [family], undefined)
    }),
  }
}

/** The pieces share one buffer. Strings of their size stay in the young generation of the heap. */
async function* piecesOf(file: string, signal: AbortSignal): AsyncGenerator<Buffer> {
  const pieceBytes = 120 * 1024
  await using handle = await open(file)
  const buffer = Buffer.allocUnsafe(8 * pieceBytes)
  for (let block; (block = buffer.subarray(0, (await handle.read(buffer)).bytesRead)).length > 0;) {
    signal.throwIfAborted()
    for (let start = 0; start < block.length; start += pieceBytes)
      yield block.subarray(start, start + pieceBytes)
  }
}

/** The `typeof` of each field, which is undefined for one that is always null. */
function fieldsOf(sample: readonly string[]): Map<string, string | undefined> | undefined {
  const fields = new Map<string, string | undefined>()
  try {
    for (const record of sample.map((text) => JSON.parse(text) as unknown)) {
      if (!isRecord(record)) return undefined
      for (const [name, value] of Object.entries(record)) {
        if (value !== null && typeof value === 'object') return undefined
        fields.set(name, fields.get(name) ?? (value === null ? undefined : typeof value))
      }
    }
  } catch {
    return undefined
  }
  return fields.size > 0 && fields.size <= 200 ? fields : undefined
}
