// The tables that one request may read: those of the sources that the user chose.
import { basename } from 'node:path'
import { Fault } from 'troupe'
import { describeSource, previewSource, redactPii } from 'troupe/pipelines'
import { inferRelationships } from './schema.ts'
import type { Endpoint, InspectOptions, SourceTable } from 'troupe/pipelines'

/** The caller must have checked the user's role in the project. */
export interface DataScope {
  readonly project: string
  readonly source: Endpoint
  /** Replaces `source`. */
  readonly sources?: readonly Endpoint[] | undefined
  /** With `sources`: further tables by name, such as the read tasks of a pipeline. */
  readonly reads?: Readonly<Record<string, Endpoint>> | undefined
  /** If true, queries see pseudonyms in columns of personal data. If false, the pipeline agents get no tools. */
  readonly explores?: boolean | undefined
}

const placeOf = ({ connection, path, schema, table }: Endpoint): string =>
  JSON.stringify([connection, path, schema, table])

function labelOf({ connection = 'data', path }: Endpoint): string {
  const stem = typeof path === 'string' ? basename(path).replace(/\.\w+(\.gz)?$/, '') : connection
  return stem.normalize().replaceAll(/[^\p{L}\d]+/gu, '_') || 'data'
}

/** A table whose name is taken gets the name of its source as a prefix. */
export async function describeScope(
  { source, sources, reads = {} }: DataScope,
  options: InspectOptions,
): Promise<SourceTable[]> {
  if (sources === undefined) return inferRelationships(await describeSource(source, options))
  const tables: SourceTable[] = []
  for (const [name, read] of Object.entries(reads)) tables.push(await describeRead(name, read, options))
  const taken = new Set(tables.map(({ name }) => name.toLowerCase()))
  for (const endpoint of sources) {
    const places = new Set(tables.map(({ read }) => placeOf(read)))
    const found = (await describeSource(endpoint, options)).filter(({ read }) => !places.has(placeOf(read)))
    const names = new Map<string, string>()
    for (const table of found) {
      let name = table.read['table'] === undefined ? labelOf(endpoint) : table.name
      while (taken.has(name.toLowerCase())) name = `${labelOf(endpoint)}_${name}`
      taken.add(name.toLowerCase())
      names.set(table.name, name)
    }
    const renamed = (name: string): string => names.get(name) ?? name
    for (const table of found) {
      const foreignKeys = Array.from(table.foreignKeys, (key) => ({ ...key, table: renamed(key.table) }))
      tables.push({ ...table, name: renamed(table.name), foreignKeys })
    }
  }
  return inferRelationships(tables)
}

/** A source that cannot be read is no failure here, because the request may be to repair it. */
async function describeRead(name: string, read: Endpoint, options: InspectOptions): Promise<SourceTable> {
  const table = { name, read, primaryKey: [], foreignKeys: [] }
  try {
    const { columns } = await previewSource(read, { ...options, limit: 0 })
    return {
      ...table,
      columns: columns.map((column) => ({ name: column.name, type: column.type, isNullable: true })),
    }
  } catch (error) {
    if (!Fault.is(error)) throw error
    const { types, ...untyped } = read
    if (types !== undefined) return describeRead(name, untyped, options)
    return { ...table, columns: [], comment: `Cannot be read: ${redactPii(error.message)}` }
  }
}
