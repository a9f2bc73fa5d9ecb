// The pipeline and PII commands that need no server. Every CLI call loads this module, so the work is imported on use.
import { writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { defineCliCommand, param } from 'troupe'
import {
  accept,
  dateRange,
  dryRunLimit,
  params,
  repairs,
  replicaSelection,
  runNumber,
  taskRows,
} from './service/parameters.ts'
import {
  dryRunText,
  previewText,
  printable,
  runDetails,
  runExitCode,
  runSummary,
  validationText,
  verificationExitCode,
  verificationText,
} from './service/render.ts'
import type { CliCommand, CliContext } from 'troupe'
import type { LocalRunOptions } from './local/local-run.ts'
import type { RunView } from './orchestration/pipeline-client.ts'

const file = param.text('YAML, JSON or TypeScript definition')
const data = param.option(param.text('folder for cursors and results; default .troupe next to the file'))
const textOption = (summary: string) => param.option(param.text(summary))
const countOption = (summary: string) => param.option(param.count(summary, { min: 0, max: 1_000_000_000 }))

const localRun = () => import('./local/local-run.ts')
const pipelineFile = () => import('./local/pipeline-file.ts')
const environmentOf = async (path: string) =>
  (await import('./execution/environment.ts')).localEnvironment(dirname(path))

async function run(
  input: LocalRunOptions & { file: string },
  { signal, stderr, isJson }: CliContext,
): Promise<RunView> {
  const onProgress = (line: string): void => void (isJson || stderr.write(`${line}\n`))
  return (await localRun()).runPipelineFile(input.file, { ...input, signal, onProgress })
}

const runOutput = { render: runSummary, exitCode: runExitCode }

export const commands: readonly CliCommand[] = [
  defineCliCommand({
    name: 'pipeline run',
    summary: 'Run a pipeline file, or finish its interrupted run.',
    details: 'With --url, the argument is the name of a pipeline on that server.',
    examples: ['pipeline run sales.yaml'],
    parameters: { file, params, data },
    run,
    ...runOutput,
  }),
  defineCliCommand({
    name: 'pipeline rerun',
    summary: 'Continue the last run from its failed tasks.',
    parameters: { file, accept, data },
    run: (input, context) => run({ ...input, rerun: true }, context),
    ...runOutput,
  }),
  defineCliCommand({
    name: 'pipeline backfill',
    summary: 'Run once for each scheduled time between two dates.',
    parameters: { file, ...dateRange, params, data },
    run: (input, context) => run({ ...input, backfill: input }, context),
    ...runOutput,
  }),
  defineCliCommand({
    name: 'pipeline status',
    summary: 'Show the tasks and logs of a run, by default the latest.',
    parameters: { file, run: param.optional(runNumber), data },
    run: async (input) =>
      (await localRun()).inspectLocalPipeline(input, (client) => client.status(input.run)),
    render: (view) =>
      view.status === 'running'
        ? `${runDetails(view)}, but its process has ended; "pipeline run" finishes it`
        : runDetails(view),
  }),
  defineCliCommand({
    name: 'pipeline rows',
    summary: 'Show the output or the rejected rows of a task.',
    parameters: { file, ...taskRows, data },
    run: async (input) =>
      (await localRun()).inspectLocalPipeline(input, (client) => client.rows(input.task, input)),
    render: previewText,
  }),
  defineCliCommand({
    name: 'pipeline verify',
    summary: 'Compare the tables that a pipeline writes with its sources, and repair them on request.',
    parameters: { file, ...repairs, data },
    run: async ({ repair, deleteExtra, ...input }, { signal }) =>
      (await localRun()).inspectLocalPipeline(input, (client) =>
        client.verify({ repair, deleteExtra, signal }),
      ),
    render: verificationText,
    exitCode: verificationExitCode,
  }),
  defineCliCommand({
    name: 'pipeline reset',
    summary: 'Forget cursors and known columns, so that the next run reads everything.',
    parameters: { file, data },
    run: async (input, { signal }) =>
      (await localRun()).inspectLocalPipeline(input, (client) => client.reset(signal)),
  }),
  defineCliCommand({
    name: 'pipeline validate',
    summary: 'Find cycles, unknown columns and SQL errors without running anything.',
    parameters: { file, params },
    async run(input, { signal }) {
      const { validatePipeline } = await import('./execution/validate.ts')
      const source = await (await pipelineFile()).readDefinition(input.file)
      const { isValid, issues, columns } = await validatePipeline(source, {
        ...input,
        signal,
        environment: await environmentOf(input.file),
      })
      return { isValid, issues, columns }
    },
    render: validationText,
    exitCode: ({ isValid }) => Number(!isValid),
  }),
  defineCliCommand({
    name: 'pipeline dry-run',
    summary: 'Run a pipeline on samples, without writing.',
    parameters: { file, params, limit: dryRunLimit },
    async run(input, { signal }) {
      const { dryRunPipeline } = await import('./execution/dry-run.ts')
      const { pipeline } = await (await pipelineFile()).loadPipelineFile(input.file)
      return dryRunPipeline(pipeline, { ...input, signal, environment: await environmentOf(input.file) })
    },
    render: dryRunText,
    exitCode: ({ isSuccess }) => Number(!isSuccess),
  }),
  defineCliCommand({
    name: 'pipeline preview',
    summary: 'Print the rows of a data file as a pipeline reads them.',
    examples: ['pipeline preview orders.csv --format jsonl'],
    parameters: {
      file: param.text('CSV, JSON, JSON Lines, Parquet, XLSX, SQLite or DuckDB file'),
      format: param.option(
        param.choice('output format; default table', ['table', 'jsonl', 'json', 'csv'] as const),
      ),
      limit: countOption('rows to print; default 20 in a table, otherwise all'),
      connector: textOption('format of the file; default by its extension'),
      table: textOption('table of a database'),
      sheet: textOption('sheet of a workbook'),
      records: textOption('path of the list in a JSON document'),
      encoding: textOption('such as windows-1251'),
      delimiter: textOption('field separator'),
      quote: textOption('character that encloses fields, or none'),
      escape: textOption('character before a quote within a field, or none'),
      comment: textOption('start of lines to ignore'),
      decimal: param.option(param.choice('decimal separator', ['.', ','])),
      dateOrder: param.option(
        param.choice('order in dates such as 01/02/2024', ['day-first', 'month-first']),
      ),
      skipRows: countOption('rows above the header'),
      footerRows: countOption('rows to ignore at the end'),
      noHeader: param.flag('the first row is data'),
      types: param.option(param.json('column types, such as {zip: "VARCHAR"}')),
      raw: param.flag('keep every value as text'),
    },
    async run({ file: path, format, limit: rows, noHeader, raw, ...options }, context) {
      const given = Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined))
      const source = {
        path,
        ...given,
        ...(noHeader && { header: false }),
        ...(raw && { types: { '*': 'VARCHAR' } }),
      }
      await (
        await import('./local/filters.ts')
      ).printPreview(source, format ?? (context.isJson ? 'json' : 'table'), rows, context)
    },
  }),
  defineCliCommand({
    name: 'pipeline export',
    summary: 'Print a pipeline as JSON, or as an Airflow DAG.',
    parameters: { file, airflow: param.flag('write a DAG for Airflow 3'), out: textOption('file to write') },
    async run(input) {
      const { pipeline } = await (await pipelineFile()).loadPipelineFile(input.file)
      const text = input.airflow
        ? (await import('./local/airflow.ts')).airflowDag(pipeline, input.file)
        : JSON.stringify(pipeline, undefined, 2)
      return input.out === undefined ? text : writeFile(input.out, text)
    },
  }),
  defineCliCommand({
    name: 'pipeline task',
    summary: 'Run one task for another scheduler, as an exported DAG does.',
    parameters: {
      file,
      task: param.text('task name, or _commit after all tasks'),
      run: param.text('id of the run'),
      time: param.text('its logical time'),
      accept: param.flag('accept an empty result, or a source with none of its earlier columns'),
      params,
      data,
    },
    async run(input, { signal, stderr }) {
      const { runExternalTask } = await import('./local/external-task.ts')
      return runExternalTask(input, signal, (line) => stderr.write(`${printable(line)}\n`))
    },
  }),
  defineCliCommand({
    name: 'replicate',
    summary: 'Copy a PostgreSQL schema to PostgreSQL, ClickHouse, DuckDB or Parquet, and keep it current.',
    details:
      'The same command continues after a stop or a crash. Until --remove, a slot retains the log of the source.',
    examples: [
      'replicate postgres://db/shop shop.duckdb',
      'replicate postgres://db/shop postgres://copy/shop --once',
    ],
    parameters: {
      source: param.text('PostgreSQL URL'),
      target: param.text('postgres:// or clickhouse:// URL, .duckdb file, or folder for Parquet files'),
      ...replicaSelection,
      resync: param.repeated(param.text('table to copy again')),
      once: param.flag('stop when the target is current'),
      remove: param.flag('drop the slot and the publication, and keep the copied tables'),
    },
    async run(input, { signal, stderr }) {
      const { removeReplica, replicate } = await import('./replication/replicate.ts')
      const options = {
        ...input,
        signal,
        onProgress: (line: string) => void stderr.write(`${printable(line)}\n`),
      }
      return input.remove ? { removed: (await removeReplica(options)) ?? null } : replicate(options)
    },
    render(result) {
      if ('removed' in result)
        return result.removed === null
          ? 'This target has no slot in the source'
          : `Dropped the slot ${result.removed}`
      return `Tables: ${result.tables}, rows copied: ${result.rowsCopied}, changes applied: ${result.changes}`
    },
  }),
  defineCliCommand({
    name: 'pii redact',
    summary: 'Copy standard input to standard output without personal data.',
    details: 'The action hash needs a secret key in TROUPE_PII_KEY.',
    parameters: {
      action: param.optionOr(
        param.choice('what to do with a match', ['mask', 'hash', 'drop'] as const),
        'mask',
      ),
      type: param.repeated(
        param.choice('redact only this type', [
          'email',
          'phone',
          'card',
          'iban',
          'inn',
          'snils',
          'ssn',
          'passport',
          'ip',
          'name',
        ] as const),
      ),
      model: textOption(
        'named-entity model for names: a Hugging Face ID or a folder; default TROUPE_PII_MODEL',
      ),
      encoding: textOption('of the input, such as windows-1250; default UTF-8'),
    },
    async run({ action, type, model, encoding }, context) {
      const options = {
        encoding,
        action,
        types: type.length > 0 ? type : undefined,
        key: context.env['TROUPE_PII_KEY'],
      }
      await (
        await import('./local/filters.ts')
      ).redactStream(options, model ?? context.env['TROUPE_PII_MODEL'], context)
    },
  }),
]
