// What a model may see of a draft's result or error. A draft can reshape personal values until no pattern finds them.
// It therefore runs again on pseudonyms, and the model sees only the cells and words that occur in both runs.
import { redactPiiValue } from 'troupe/pipelines'
import { personalColumns, withPseudonyms } from './profile.ts'
import { quoteName } from './schema.ts'
import { quoteText, scan, evaluate } from '../../pipelines/authoring.ts'
import type { DryRunTask, InspectOptions, Pipeline, Row, Table, Workspace } from 'troupe/pipelines'
import type { Evaluation, Masked } from '../../pipelines/authoring.ts'

const sampleRows = 5
const redacted = '[REDACTED]'
const word = /[\p{L}\p{M}\p{N}]+/gu
/** Text in quotes, or the values of a key or row in an error of PostgreSQL. */
const quoted = /(?<!\p{L})'.*?'(?!\p{L})|"(?:\\.|[^"\\])*"|(?<==|contains )\(.*\)/gsu
const fileName = /(?<![^\s(])[^\s(]+(?=\.(?:csv|tsv|jsonl?|parquet|xlsx)\b)/gi

/** Words that are not in `known` keep only their form, such as `99.99.9999`, which often explains an error. */
export function maskWords(text: string, known: string): string {
  const words = new Set(known.match(word))
  return text.replaceAll(word, (found) =>
    words.has(found) ? found : found.replaceAll(/\P{N}/gu, 'x').replaceAll(/\p{N}/gu, '9'),
  )
}

/** For an error whose run cannot be repeated. `known` is text that the model has anyway. */
export function maskQuoted(message: string, known: string): string {
  return message.replaceAll(quoted, (text) => maskWords(text, known))
}

/** Like `maskQuoted`, and also masks the numbers and file names outside quotes. */
export function maskValues(message: string, known: string): string {
  return maskQuoted(message, known)
    .replaceAll(fileName, (text) => maskWords(text, known))
    .replaceAll(/[\p{L}\p{N}]*\p{N}[\p{L}\p{N}]*/gu, (text) => maskWords(text, known))
}

/** Completes "It returns" in a reviewer's prompt, and keeps the reviewer from taking a mask for a wrong result. */
export function sampleText(output: { rowCount: number; maskedRows?: Row[] } | undefined): string {
  const { rowCount = 0, maskedRows = [] } = output ?? {}
  const count = `${rowCount} ${rowCount === 1 ? 'row' : 'rows'}`
  if (rowCount > 0 && maskedRows.length === 0) return `${count}, hidden from you to protect personal data`
  const sample = JSON.stringify(redactPiiValue(maskedRows)).slice(0, 4_000)
  const note = sample.includes(redacted)
    ? `\n${redacted} hides a value from you, but not from the pipeline.`
    : ''
  return `${count}, starting with this data: ${sample}${note}`
}

export interface MaskingOptions extends InspectOptions {
  readonly sharesNoValues?: boolean | undefined
}

export async function maskOutcome(
  workspace: Workspace,
  pipeline: Pipeline,
  { tasks, tables }: Evaluation,
  { environment, sharesNoValues = false }: MaskingOptions,
): Promise<Masked> {
  const sources = [...tables].filter(([name]) => pipeline.tasks[name]?.read)
  const personal = new Map<Table, string[]>()
  for (const [, table] of sources) personal.set(table, await personalColumns(workspace, table))
  const hasPersonalData = sharesNoValues || personal.values().some((names) => names.length > 0)

  async function runAgain(
    definition: Pipeline,
    replace: (source: Table) => Promise<Table>,
    finish?: (evaluation: Evaluation) => Promise<void>,
  ): Promise<DryRunTask[]> {
    const givenTables = new Map<string, Table>()
    for (const [name, table] of sources) givenTables.set(name, await replace(table))
    return evaluate(definition, 'dry-run', { environment, signal: workspace.signal, givenTables, finish })
  }
  const pseudonyms = (table: Table): Promise<Table> => withPseudonyms(workspace, table)
  const noRows = (table: Table): Promise<Table> => workspace.table(`FROM ${scan(table)} LIMIT 0`)

  const error = firstError(tasks)
  if (error !== undefined) {
    const { read } = pipeline.tasks[tasks.find(({ fault }) => fault)?.name ?? ''] ?? {}
    if (read !== undefined && (sharesNoValues || 'hide' in read))
      return { rows: [], error: maskValues(error, JSON.stringify(pipeline.tasks)) }
    // Pseudonyms are text, so only empty tables reproduce an error about the type of a personal column.
    if (!hasPersonalData || firstError(await runAgain(pipeline, noRows)) === error) return { rows: [], error }
    const other = sharesNoValues ? '' : (firstError(await runAgain(pipeline, pseudonyms)) ?? '')
    if (other === error) return { rows: [], error }
    const kind = /^[A-Za-z ]+ Error:/.exec(error)?.[0] ?? ''
    const masked = maskWords(error, `${kind} ${other} ${JSON.stringify(pipeline.tasks)}`)
    return { rows: [], error: `${masked} (x and 9 replace text that may be personal data)` }
  }

  const last = tasks.at(-1)?.name ?? ''
  const result = tables.get(last)
  if (result === undefined || result.rows === 0 || sharesNoValues) return { rows: [] }
  if (!hasPersonalData) return { rows: await workspace.rows(result, sampleRows) }
  let rows: Row[] = []
  await runAgain(withoutChecks(pipeline), pseudonyms, async (second) => {
    const other = second.tables.get(last)
    if (other !== undefined) rows = await commonCells(workspace, result, other)
  })
  return { rows: await maskMentions(workspace, rows, personal) }
}

function firstError(tasks: readonly DryRunTask[]): string | undefined {
  return tasks.find(({ fault }) => fault)?.fault?.message
}

/** Pseudonyms would fail a check of a value's format. */
function withoutChecks(pipeline: Pipeline): Pipeline {
  const tasks = { ...pipeline.tasks }
  for (const [name, { check, inputs = [] }] of Object.entries(tasks))
    if (check) tasks[name] = { inputs, sql: `FROM ${quoteName(inputs[0] ?? '')}` }
  return { ...pipeline, tasks }
}

/** The first rows of `result`. A column that `other` lacks is left out, because a pivot names columns after values. */
async function commonCells(workspace: Workspace, result: Table, other: Table): Promise<Row[]> {
  const sample = await workspace.table(`FROM ${scan(result)} LIMIT ${sampleRows}`)
  const hidden = new Map<string, Set<number>>()
  for (const { name } of other.columns) {
    if (!result.columns.some((column) => column.name === name)) continue
    const cell = `${quoteName(name)}::VARCHAR AS cell`
    const found = await workspace.query(`SELECT place
      FROM (SELECT row_number() OVER () - 1 AS place, ${cell} FROM ${scan(sample)})
      ANTI JOIN (SELECT ${cell} FROM ${scan(other)}) USING (cell) WHERE cell IS NOT NULL`)
    hidden.set(name, new Set(found.map(([place]) => Number(place))))
  }
  return (await workspace.rows(result, sampleRows)).map((row, place) =>
    Object.fromEntries(
      hidden.entries().map(([name, places]) => [name, places.has(place) ? redacted : row[name]]),
    ),
  )
}

/** Masks a cell of another column, such as a comment, that contains a value of a personal column. */
async function maskMentions(
  workspace: Workspace,
  sample: readonly Row[],
  personal: ReadonlyMap<Table, readonly string[]>,
): Promise<Row[]> {
  const texts = sample.flatMap((row) => Object.values(row).map((value) => quoteText(JSON.stringify(value))))
  const masked = new Set<string | null | undefined>()
  for (const [table, names] of texts.length === 0 ? [] : personal)
    for (const name of names) {
      const found = await workspace.query(`SELECT cell FROM unnest([${texts.join(', ')}]) AS cells(cell)
        SEMI JOIN (SELECT DISTINCT lower(${quoteName(name)}::VARCHAR) AS known FROM ${scan(table)})
        ON length(known) > 2 AND contains(lower(cell), known)`)
      for (const [cell] of found) masked.add(cell)
    }
  return sample.map((row) =>
    Object.fromEntries(
      Object.entries(row).map(([name, value]) => [
        name,
        masked.has(JSON.stringify(value)) ? redacted : value,
      ]),
    ),
  )
}

/** `redact` finds personal data by its patterns, so it leaves some columns that are hidden from the model, such as addresses. */
export async function warnOfUnredacted(
  workspace: Workspace,
  pipeline: Pipeline,
  { tables }: Evaluation,
): Promise<void> {
  for (const [task, { redact, inputs = [] }] of Object.entries(pipeline.tasks)) {
    const [before, after] = [tables.get(inputs[0] ?? ''), tables.get(task)]
    if (redact === undefined || before === undefined || after === undefined) continue
    for (const name of await personalColumns(workspace, before)) {
      if (!after.columns.some((column) => column.name === name)) continue
      const values = [before, after].map(
        (table) => `SELECT ${quoteName(name)}::VARCHAR AS cell FROM ${scan(table)}`,
      )
      if (
        Number(
          await workspace.value(`SELECT count(*) FROM (${values.join(' INTERSECT ')}) WHERE cell <> ''`),
        ) > 0
      )
        workspace.warn(
          `The column ${quoteName(name)} looks personal, but "${task}" leaves values of it unmasked. Ask to mask it by its name`,
        )
    }
  }
}
