// Ten read-only tools over the sources of a request. Personal data is masked in their results and errors.
import {
  actorEnvironment,
  detectPii,
  dryRunPipeline,
  previewSource,
  redactPii,
  redactPiiValue,
} from 'troupe/pipelines'
import { checkDraft } from './check.ts'
import { withPseudonyms } from './profile.ts'
import { describeScope } from './scope.ts'
import { quoteName, schemaText } from './schema.ts'
import { maskValues } from './masking.ts'
import { inWorkspace, queryTables, sampleSource } from '../../pipelines/authoring.ts'
import type { InspectOptions, Preview, Row, SourceTable } from 'troupe/pipelines'
import type { Tool } from '../agent/types.ts'
import type { Draft } from './draft.ts'
import type { DataScope } from './scope.ts'
import type { QueryOptions } from '../../pipelines/authoring.ts'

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
  run: (input: Input, scope: DataScope, options: InspectOptions) => Promise<unknown>,
  optional: Field[] = [],
): Tool<DataScope> {
  return {
    description,
    parameters: {
      type: 'object',
      required,
      properties: Object.fromEntries([...required, ...optional].map((name) => [name, properties[name]])),
    },
    async run(input, { self, signal, context: scope }) {
      try {
        return redactPiiValue(
          await run(input as Input, scope, {
            environment: actorEnvironment(self, scope.project),
            signal,
            limit: 20,
          }),
        )
      } catch (cause) {
        // A reader's error quotes the values of a file, which no pseudonym has replaced yet.
        const isOfReader =
          scope.isReport === true && /^(value|file)-/.test(String((cause as { code?: string }).code))
        const message = redactPii((cause as Error).message)
        throw new Error(isOfReader ? maskValues(message, '') : message, { cause })
      }
    },
  }
}

async function query(scope: DataScope, sql: string, options: QueryOptions): Promise<Preview> {
  const prepare = scope.explores === true ? withPseudonyms : undefined
  return queryTables(await describeScope(scope, options), sql, { ...options, prepare })
}

async function findTable(name: string, scope: DataScope, options: InspectOptions): Promise<SourceTable> {
  const tables = await describeScope(scope, options)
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
  list_tables: tool('List the tables.', [], async (_, scope, options) =>
    (await describeScope(scope, options)).map(({ name }) => name),
  ),
  get_schema: tool("Get a table's columns and relationships.", ['table'], async ({ table }, scope, options) =>
    schemaText([await findTable(table, scope, options)], '', undefined, scope.explores),
  ),
  sample_rows: tool('Read five rows of a table.', ['table'], async ({ table }, scope, options) => {
    const { read } = await findTable(table, scope, options)
    if (scope.explores !== true) return (await previewSource(read, { ...options, limit: 5 })).rows
    return inWorkspace(options, async (workspace) => {
      const sample = await sampleSource(workspace, read, 1_000, options.environment)
      return workspace.rows(await withPseudonyms(workspace, sample), 5)
    })
  }),
  profile_columns: tool(
    'Get the range, distinct count and share of nulls of each column.',
    ['table'],
    async ({ table }, scope, options) => {
      const { rows } = await query(scope, `SUMMARIZE ${quoteName(table)}`, { ...options, limit: 100 })
      // The range is keyed by its column's name, which PII detection uses as context.
      return rows.map(({ column_name, min, max, approx_unique, null_percentage }) => ({
        range: { [String(column_name)]: [min, max] },
        approx_unique,
        null_percentage,
      }))
    },
  ),
  validate_sql: tool('Check a query and get its columns.', ['sql'], async ({ sql }, scope, options) => {
    const { columns } = await query(scope, sql, { ...options, limit: 0 })
    return columns.map(({ name, type }) => `${name} ${type}`)
  }),
  explain_query: tool(
    "Get a query's plan.",
    ['sql'],
    async ({ sql }, scope, options) => (await query(scope, sql, { ...options, explain: true })).rows,
  ),
  run_query: tool(
    'Run a read-only query and get up to 20 rows.',
    ['sql'],
    async ({ sql }, scope, options) => {
      const { rows, hasMore } = await query(scope, sql, options)
      return { rows, hasMore }
    },
  ),
  run_code: tool(
    'Run transform(row) on the given rows in a sandbox.',
    ['language', 'code', 'rows'],
    async (input, scope, options) => {
      const { language, code } = scriptOf(input)
      const tasks = { rows: { read: scope.source }, transform: { inputs: ['rows'], [language]: code } }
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
    async ({ table }, scope, options) => {
      const { read } = await findTable(table, scope, options)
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
    async (input, scope, options) => {
      const draft = { sql: input.sql, script: input.code ? scriptOf(input) : undefined }
      const { error, output } = await checkDraft(draft, await describeScope(scope, options), 0, options)
      if (error) throw new Error(error)
      return { rowCount: output?.rowCount, rows: scope.explores === true ? output?.maskedRows : output?.rows }
    },
    ['language', 'code'],
  ),
}
