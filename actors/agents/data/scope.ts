// The tables that one request may read: those of the sources that the user chose.
import { basename } from 'node:path'
import { Fault } from 'troupe'
import { describeSource, previewSource, redactPii } from 'troupe/pipelines'
import { inferRelationships } from './schema.ts'
import { maskValues, maskWords } from './masking.ts'
import { answersOf } from '../../pipelines/authoring.ts'
import type { FaultRecord } from 'troupe'
import type { Endpoint, InspectOptions, SourceTable } from 'troupe/pipelines'
import type { Answer } from '../../pipelines/authoring.ts'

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
  /** Each sheet is a table, and a reader's question stays open for the request to answer. */
  readonly isReport?: boolean | undefined
  /** The model gets no sample of a result either, and no values in errors. */
  readonly sharesNoValues?: boolean | undefined
}

export interface ScopeTable extends SourceTable {
  /** A masked value of its `fileColumn`, such as `stock_9999-99-99.csv`. */
  readonly nameForm?: string
  /** The table cannot be read until each has an answer. A message may quote data. */
  readonly questions?: readonly { readonly message: string; readonly answers: readonly Answer[] }[]
}

export const placeOf = ({ connection, path, schema, table, sheet }: Endpoint): string =>
  JSON.stringify([connection, path, schema, table, sheet])

function labelOf({ connection = 'data', path, series }: Endpoint): string {
  const stem = typeof path === 'string' ? basename(path).replace(/\.\w+(\.gz)?$/, '') : connection
  const words = series === true ? stem.replaceAll(/[-_ ]*(\[0-9\])?\*/g, '') : stem
  return words.normalize().replaceAll(/[^\p{L}\d]+/gu, '_') || 'data'
}

/** A table whose name is taken gets the name of its source as a prefix. */
export async function describeScope(
  { source, sources, reads = {}, isReport }: DataScope,
  options: InspectOptions,
): Promise<ScopeTable[]> {
  if (sources === undefined) return inferRelationships(await describeSource(source, options))
  const tables: SourceTable[] = []
  for (const [name, read] of Object.entries(reads)) tables.push(await describeRead(name, read, options))
  const taken = new Set(tables.map(({ name }) => name.toLowerCase()))
  for (const endpoint of sources) {
    const places = new Set(tables.map(({ read }) => placeOf(read)))
    if (places.has(placeOf(endpoint))) continue
    const found = (await (isReport ? describeWithQuestions : describeSource)(endpoint, options)).filter(
      ({ read }) => !places.has(placeOf(read)),
    )
    const names = new Map<string, string>()
    for (const table of found) {
      const sheet = table.read['sheet'] as string | undefined
      let name = table.read['table'] === undefined ? (sheet ?? labelOf(endpoint)) : table.name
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

/** A model that sees no values still needs the form of the file names to take a date out of them. */
export async function withNameForms(
  tables: readonly ScopeTable[],
  options: InspectOptions,
): Promise<ScopeTable[]> {
  const described = []
  for (const table of tables) {
    const { fileColumn, path } = table.read
    if (typeof fileColumn !== 'string' || table.columns.length === 0) {
      described.push(table)
      continue
    }
    // The names are the same for any types, and for any answer to a reader's question.
    const read = { ...table.read, types: undefined }
    for (const { answers } of table.questions ?? []) Object.assign(read, answers[0]?.options)
    const preview = await previewSource(read, { ...options, limit: 1 }).catch((error: unknown) => {
      if (!Fault.is(error)) throw error
    })
    const name = preview?.rows[0]?.[fileColumn]
    described.push(typeof name === 'string' ? { ...table, nameForm: maskWords(name, String(path)) } : table)
  }
  return described
}

/** Either answer to a question gives the same columns. */
async function describeWithQuestions(source: Endpoint, options: InspectOptions): Promise<ScopeTable[]> {
  async function withQuestion(read: Endpoint, fault: FaultRecord): Promise<ScopeTable[]> {
    const answers = answersOf(fault)
    if (answers[0] === undefined) throw Fault.from(fault)
    return Array.from(await describeWithQuestions({ ...read, ...answers[0].options }, options), (table) => ({
      ...table,
      read,
      questions: [{ message: fault.message, answers }, ...(table.questions ?? [])],
    }))
  }
  const isWorkbook = /\.xlsx$/i.test(String(source['path']))
  const found = await describeSource(
    { ...source, ...(isWorkbook && { sheet: source['sheet'] ?? '*' }) },
    options,
  ).catch((error: unknown) => {
    if (Fault.is(error)) return withQuestion(source, error.toJSON())
    throw error
  })
  const tables: ScopeTable[] = []
  for (const { fault, ...table } of found) {
    // A sheet with a chart or a remark must not keep the others from being used.
    if (fault === undefined || (found.length > 1 && answersOf(fault).length === 0)) tables.push(table)
    else
      for (const asked of await withQuestion(table.read, fault)) tables.push({ ...asked, name: table.name })
  }
  return tables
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
    return {
      ...table,
      columns: [],
      comment: `Cannot be read: ${'hide' in read ? maskValues(error.message, JSON.stringify(read)) : redactPii(error.message)}`,
    }
  }
}
