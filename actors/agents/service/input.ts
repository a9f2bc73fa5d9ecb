// Checks the source, target and diagram of a request.
import { hash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { basename } from 'node:path'
import { Fault } from 'troupe'
import { placeOf as sourcePlace } from '../data/scope.ts'
import { isSameTable, generatedFileColumn } from '../../pipelines/authoring.ts'
import type { Endpoint, Environment, SourceTable } from 'troupe/pipelines'

/** The size of a diagram for the agents. */
const diagramBytesMax = 512 * 1024
const imageSignatures = { png: /^\x89PNG/, jpeg: /^\xFF\xD8\xFF/, gif: /^GIF8/, webp: /^RIFF.{4}WEBP/s }

export interface FileContent {
  readonly name: string
  readonly bytes: Uint8Array
}

export function invalidInput(problem: string): Fault {
  return new Fault('generation-invalid', `Cannot generate a pipeline: ${problem}`, {
    hint: 'See: troupe pipeline generate --help',
  })
}

/** A file has an extension, and a connection's name cannot contain a dot. */
export function sourceEndpoint(text: string): Endpoint {
  return text.includes('.') ? { path: text } : { connection: text }
}

const isSource = (source: Endpoint | null): boolean =>
  typeof (source?.['path'] ?? source?.connection) === 'string'

/** The options of each are checked when it is read. */
export function checkSources(sources: unknown = []): Endpoint[] {
  if (Array.isArray(sources) && sources.every(isSource)) return (sources as Endpoint[]).map(withAllHidden)
  throw invalidInput('"sources" must be a list of objects, each with a path or a connection')
}

/** Two files of one series are one source. */
function withAllHidden(source: Endpoint, _: number, all: readonly Endpoint[]): Endpoint {
  const hide = all
    .filter((other) => sourcePlace(other) === sourcePlace(source))
    .flatMap((other) => other['hide'] ?? [])
  return hide.length === 0 ? source : { ...source, hide: [...new Set(hide)] }
}

export function asSeries(source: Endpoint): Endpoint {
  return String(source['path']).includes('*') ? { ...source, series: source['series'] ?? true } : source
}

export function withFileColumn(source: Endpoint): Endpoint {
  return source['series'] === true
    ? { ...source, fileColumn: source['fileColumn'] ?? generatedFileColumn }
    : source
}

const tableOf = ({ schema, table }: Endpoint): string =>
  [schema, table].filter((part) => typeof part === 'string').join('.')

export function targetEndpoint(
  { target, table }: { target?: string | undefined; table?: string | undefined },
  tables: readonly SourceTable[],
  environment: Environment,
): Endpoint | undefined {
  if (!target && !table) return undefined
  if (!target || /\.(csv|tsv|jsonl?|parquet|xlsx)$/i.test(target) === Boolean(table))
    throw invalidInput('the target must be a CSV, JSON, Parquet or XLSX file, or a database with a table')
  const endpoint = sourceEndpoint(target)
  const placeOf = ({ path, connection }: Endpoint) =>
    typeof path === 'string' ? environment.resolvePath(path) : connection
  if (
    tables.some(
      ({ read }) => placeOf(read) === placeOf(endpoint) && (!table || isSameTable(table, tableOf(read))),
    )
  )
    throw invalidInput('the target would replace data of the source')
  if (table) return { ...endpoint, table, mode: 'replace' }
  return /\.csv$/i.test(target) ? { ...endpoint, escapeFormulas: true } : endpoint
}

/** Returns the file's path in the project. A different file of the same name is kept. */
export async function storeSource(
  file: FileContent,
  environment: Environment,
  upload: (path: string) => Promise<unknown>,
): Promise<string> {
  let path = basename(file.name)
  const existing = environment.resolvePath(path)
  if (existsSync(existing)) {
    if ((await readFile(existing)).equals(file.bytes)) return path
    path = `${hash('sha256', file.bytes).slice(0, 12)}/${path}`
  }
  await upload(path)
  return path
}

export function imageUrl(image: FileContent): string {
  const bytes = Buffer.from(image.bytes)
  const type = Object.entries(imageSignatures).find(([, signature]) =>
    signature.test(bytes.toString('latin1', 0, 12)),
  )?.[0]
  if (type === undefined || bytes.length > diagramBytesMax)
    throw invalidInput(
      `the diagram must be a PNG, JPEG, GIF or WebP image of at most ${diagramBytesMax / 1024} KiB`,
    )
  return `data:image/${type};base64,${bytes.toString('base64')}`
}

export function checkTimeZone(timeZone: string): string {
  try {
    return new Intl.DateTimeFormat('en', { timeZone }).resolvedOptions().timeZone
  } catch {
    throw invalidInput(`"${timeZone.slice(0, 100)}" is not a time zone such as Europe/Moscow`)
  }
}

/** An existing table of a source can be the target of a whole definition, which then cannot read it. */
export function withoutTarget(
  tables: readonly SourceTable[],
  { target, table }: { target?: string | undefined; table?: string | undefined },
): SourceTable[] {
  return tables.filter(
    ({ read }) =>
      !table || (read['path'] ?? read.connection) !== target || !isSameTable(table, tableOf(read)),
  )
}
