// Ten read-only tools over one source. Personal data is masked in their results and errors.
import {
  actorEnvironment,
  describeSource,
  detectPii,
  dryRunPipeline,
  previewSource,
  querySource,
  redactPii,
  redactPiiValue,
} from 'troupe/pipelines'
import { checkDraft } from './check.ts'
import { inferRelationships, quoteName, schemaText } from './schema.ts'
import type { Endpoint, InspectOptions, Row, SourceTable } from 'troupe/pipelines'
import type { Tool } from '../agent/types.ts'
import type { Draft } from './draft.ts'

/** The caller must have checked the user's role in the project. */
export interface DataScope {
  readonly project: string
  readonly source: Endpoint
}

const properties = {
  table: { type: 'string' },
  sql: { type: 'string', description: 'One DuckDB SELECT' },
  language: { type: 'string', enum: ['javascript', 'python'] },
  code: { type: 'string', description: 'Defines transform(row)' },
  rows: { type: 'array', items: { type: 'object' } },
}
type Field = keyof typeof properties
type Input = Record<Exclude<Field, 'rows'>, string> & { rows: Row[] }

function tool(
  description: string,
  required: Field[],
  run: (input: Input, source: Endpoint, options: InspectOptions) => Promise<unknown>,
  optional: Field[] = [],
): Tool<DataScope> {
  return {
    description,
    parameters: {
      type: 'object',
      required,
      properties: Object.fromEntries([...required, ...optional].map((name) => [name, properties[name]])),
    },
    async run(input, { self, signal, context: { project, source } }) {
      try {
        return redactPiiValue(
          await run(input as Input, source, {
            environment: actorEnvironment(self, project),
            signal,
            limit: 20,
          }),
        )
      } catch (cause) {
        throw new Error(redactPii((cause as Error).message), { cause })
      }
    },
  }
}

async function findTable(name: string, source: Endpoint, options: InspectOptions): Promise<SourceTable> {
  const tables = inferRelationships(await describeSource(source, options))
  const found = tables.find((table) => table.name.toLowerCase() === name.toLowerCase())
  if (found === undefined)
    throw new Error(`there is no table "${name}"; use: ${tables.map((table) => table.name).join(', ')}`)
  return found
}

function scriptOf({ language, code }: Input): NonNullable<Draft['script']> {
  if (language !== 'javascript' && language !== 'python')
    throw new Error('language must be javascript or python')
  return { language, code }
}

export const dataTools = {
  list_tables: tool('List the tables.', [], async (_, source, options) =>
    (await describeSource(source, options)).map(({ name }) => name),
  ),
  get_schema: tool(
    "Get a table's columns and relationships.",
    ['table'],
    async ({ table }, source, options) => schemaText([await findTable(table, source, options)]),
  ),
  sample_rows: tool('Read five rows of a table.', ['table'], async ({ table }, source, options) => {
    const { read } = await findTable(table, source, options)
    return (await previewSource(read, { ...options, limit: 5 })).rows
  }),
  profile_columns: tool(
    'Get the range, distinct count and share of nulls of each column.',
    ['table'],
    async ({ table }, source, options) => {
      const { rows } = await querySource(source, `SUMMARIZE ${quoteName(table)}`, { ...options, limit: 100 })
      // The range is keyed by its column's name, which PII detection uses as context.
      return rows.map(({ column_name, min, max, approx_unique, null_percentage }) => ({
        range: { [String(column_name)]: [min, max] },
        approx_unique,
        null_percentage,
      }))
    },
  ),
  validate_sql: tool('Check a query and get its columns.', ['sql'], async ({ sql }, source, options) => {
    const { columns } = await querySource(source, sql, { ...options, limit: 0 })
    return columns.map(({ name, type }) => `${name} ${type}`)
  }),
  explain_query: tool(
    "Get a query's plan.",
    ['sql'],
    async ({ sql }, source, options) => (await querySource(source, sql, { ...options, explain: true })).rows,
  ),
  run_query: tool(
    'Run a read-only query and get up to 20 rows.',
    ['sql'],
    async ({ sql }, source, options) => {
      const { rows, hasMore } = await querySource(source, sql, options)
      return { rows, hasMore }
    },
  ),
  run_code: tool(
    'Run transform(row) on the given rows in a sandbox.',
    ['language', 'code', 'rows'],
    async (input, source, options) => {
      const { language, code } = scriptOf(input)
      const tasks = { rows: { read: source }, transform: { inputs: ['rows'], [language]: code } }
      const result = await dryRunPipeline(
        { name: 'code', tasks },
        { ...options, given: { rows: { rows: input.rows } } },
      )
      const fault = result.tasks.find((task) => task.fault)?.fault
      if (fault) throw new Error(fault.message)
      return result.tasks.at(-1)?.rows
    },
  ),
  detect_pii: tool(
    'Find the columns with personal data in the first 100 rows of a table.',
    ['table'],
    async ({ table }, source, options) => {
      const { read } = await findTable(table, source, options)
      const { columns, rows } = await previewSource(read, { ...options, limit: 100 })
      return columns.flatMap(({ name }) => {
        const types = new Set(
          rows.flatMap((row) => detectPii(String(row[name]), { label: name })).map(({ type }) => type),
        )
        return types.size > 0 ? { column: name, types: [...types] } : []
      })
    },
  ),
  dry_run_pipeline: tool(
    'Run a query and an optional transform as a pipeline, without writing.',
    ['sql'],
    async (input, source, options) => {
      const draft = { sql: input.sql, script: input.code ? scriptOf(input) : undefined }
      const { error, output } = await checkDraft(draft, await describeSource(source, options), 0, options)
      if (error) throw new Error(error)
      return { rowCount: output?.rowCount, rows: output?.rows }
    },
    ['language', 'code'],
  ),
}
