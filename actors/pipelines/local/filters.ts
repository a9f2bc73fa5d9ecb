// The commands that stream to standard output: previews of files and PII redaction.
import { createReadStream } from 'node:fs'
import { pipeline } from 'node:stream/promises'
import { Fault } from 'troupe'
import { scan } from '../data/columns.ts'
import { rowBytesMax } from '../data/spool.ts'
import { Workspace } from '../data/workspace.ts'
import { connectorOfPath } from '../execution/endpoint.ts'
import { describeSource, previewOf, sampleSource } from '../execution/inspect.ts'
import { decodeStream } from '../../shared/text/encoding.ts'
import { formats } from '../formats/formats.ts'
import { loadNameModel, nameCoverage } from '../../shared/pii/name-model.ts'
import { hashPii, redactPii } from '../../shared/pii/redact.ts'
import { previewText, printable } from '../service/render.ts'
import type { CliContext } from 'troupe'
import type { Endpoint } from '../definition/pipeline.ts'
import type { ModelSpan } from '../../shared/pii/names.ts'
import type { RedactOptions } from '../../shared/pii/redact.ts'

/** Throws `rows-rejected` after printing the rows that could be read. */
export async function printPreview(
  source: Endpoint,
  format: 'table' | 'jsonl' | 'json' | 'csv',
  limit: number | undefined,
  { stdout, stderr, signal }: CliContext,
): Promise<void> {
  const log = (line: string): void => void stderr.write(`${printable(line)}\n`)
  await using workspace = new Workspace({ signal, log })
  const shown = limit ?? (format === 'table' ? 20 : Number.MAX_SAFE_INTEGER - 1)
  const table = await sampleSource(workspace, await withTable(source), Math.max(shown + 1, 10_000))
  if (format === 'table') stdout.write(`${previewText(await previewOf(workspace, table, shown))}\n`)
  else {
    const rows =
      table.rows > shown
        ? { ...(await workspace.table(`FROM ${scan(table)} LIMIT ${shown}`)), columns: table.columns }
        : table
    const file = await (await formats[format]()).write(workspace, rows, {})
    await pipeline(createReadStream(file), stdout, { end: false, signal }).catch(ignoreClosedPipe)
  }
  const rejected = await workspace.rejectedRows()
  if (rejected === undefined) return
  for (const { reason, row } of await workspace.rows(rejected, 20))
    log(`${String(reason)}: ${String(row).slice(0, 200)}`)
  throw new Fault('rows-rejected', `${rejected.rows} of the rows cannot be read`, {
    hint: 'Correct them, or check the delimiter and the types.',
  })
}

async function withTable(source: Endpoint): Promise<Endpoint> {
  if (
    source['table'] !== undefined ||
    !['sqlite', 'duckdb'].includes(source.connector ?? connectorOfPath(source['path']))
  )
    return source
  const tables = await describeSource(source)
  if (tables.length === 1) return tables[0]?.read ?? source
  throw new Fault(
    'table-unknown',
    `The database has ${tables.length} tables: ${tables.map(({ name }) => name).join(', ')}`,
    {
      hint: 'Choose one with --table.',
    },
  )
}

/** Redacts whole lines as they arrive, and writes UTF-8. */
export async function redactStream(
  { encoding, ...options }: RedactOptions & { readonly encoding?: string | undefined },
  modelName: string | undefined,
  { stdin, stdout, stderr, signal }: CliContext,
): Promise<void> {
  // A missing key is reported before any output.
  if (options.action === 'hash') hashPii('', options.key)
  const findsNames = options.types?.includes('name') ?? true
  const model = findsNames && modelName !== undefined ? await loadNameModel(modelName) : undefined
  if (findsNames) stderr.write(`${nameCoverage(modelName)}\n`)
  async function redactLines(text: string): Promise<string> {
    if (model === undefined) return redactPii(text, options)
    // The model sees each line by itself, so that its result does not depend on where a chunk ends.
    const lines = text.split(/(?<=\n)/)
    const found = await model.find(lines, signal)
    const spans: ModelSpan[] = []
    let offset = 0
    for (const line of lines) {
      for (const [start, end, ...mark] of found.get(line) ?? [])
        spans.push([offset + start, offset + end, ...mark])
      offset += line.length
    }
    return redactPii(text, { ...options, modelNames: new Map([[text, spans]]) })
  }
  async function* redact(chunks: AsyncIterable<Buffer>): AsyncGenerator<string> {
    let rest = ''
    for await (const text of decodeStream(chunks, encoding)) {
      const end = Math.max(text.lastIndexOf('\n'), text.lastIndexOf('\r')) + 1
      if (end > 0) yield await redactLines(rest + text.slice(0, end))
      rest = end > 0 ? text.slice(end) : rest + text
      if (rest.length > rowBytesMax) {
        throw new Fault('line-too-large', `A line has more than ${rowBytesMax} characters`, {
          hint: 'Split the input into lines.',
        })
      }
    }
    yield await redactLines(rest)
  }
  await pipeline(redact(stdin), stdout, { end: false, signal }).catch(ignoreClosedPipe)
}

function ignoreClosedPipe(error: unknown): void {
  if ((error as NodeJS.ErrnoException).code !== 'EPIPE') throw error
}
