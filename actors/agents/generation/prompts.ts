// The instructions for writing and revising a whole definition.
import { redactPii } from 'troupe/pipelines'
import { maskQuoted, maskValues } from '../data/masking.ts'
import { chosenFirst } from '../data/table-search.ts'
import type { ScopeTable } from '../data/scope.ts'
import type { GenerationRequest } from './record.ts'

/** Tables that a revision is told how to read, besides those that the pipeline reads already. */
const offeredTablesMax = 30

const checkShape =
  '{"rules": [{"column", and any of "notNull": true, "unique": true, "min", "max", "pattern", "oneOf"} or {"sql": condition}], "rowsMin", "onFailure": "fail", "reject" or "warn"}'
const redactShape =
  '{"columns": {column: "mask", "hash" or "drop"}}, or {} to mask all detected personal data'
const scheduleShape = '{"cron": five fields}, with "timeZone" only if the request names one'
const modes =
  '"replace" deletes all stored rows in each run, "append" keeps them and adds rows, "upsert" updates or adds rows by "key" (a list of output columns)'
const repeats = (timeZone = 'UTC'): string =>
  `Runs that append must not add the same rows again: use a cursor on the main table, or a filter or column with \${run.date}::DATE, the date of the run. SQL casts a time with a zone to its date in ${timeZone}. Rows arrive late and are corrected, so recompute totals from all inputs, with "replace" and no cursor. That keeps earlier days for as long as the sources have them. If the request says that the sources lose old rows, use an upsert without a cursor, as for rows whose status can change.`
const ending = `"notes": a list of assumptions that could make the result wrong, in the language of the request; usually empty.
If the sources cannot answer the request, reply {"impossible": the reason} instead of guessing.`

export const analysisInstruction =
  'Name the tables, joins and exact filter values that the request needs, and any nulls, duplicates, units or spellings that would distort the result. Use your tools for what the profiles leave open. Be brief.'

export function answerInstruction({
  base,
  isFull,
  target,
  sqlTimeZone,
  isReport,
  tables,
}: GenerationRequest): string {
  if (base !== undefined)
    return `Reply with one JSON object.
"patch": a JSON merge patch of the definition, such as {"tasks": {NAME: {"sql": the whole new query}}}; null removes a field. Change only what the request needs, and keep the user's other edits and the names of the output columns. Correct "description" if it becomes untrue.
A task has "inputs" (task names, which its SQL sees as tables) and one of "read", "sql", "javascript", "python", "check", "redact", "write".
check: ${checkShape}
redact: ${redactShape}
schedule, beside "tasks": ${scheduleShape}
"mode" in write: ${modes}
"cursor" in read: an increasing column, to read only new rows; "cursorKey": the columns that identify a row.
${repeats(sqlTimeZone)}
"rename" in a read of files: {the name of a column in some files: its usual name}. "fileColumn" there adds a column of that name with each row's file name. "footerRows", "dateOrder" and "decimal" in read answer a reader's question.
You cannot change where a task reads or writes, except to the places listed above.
${ending}`
  const loading = `"mode": ${modes}. Default "replace".
"cursor": {"table", "column": an increasing column, "key": the columns that identify a row}, to read only the new rows of that table.
"schedule": ${scheduleShape}.
${repeats(sqlTimeZone)}\n`
  return `${target ? `The target is ${JSON.stringify({ ...target, mode: undefined })}. ` : ''}Reply with one JSON object. Leave out the fields that the request does not ask for.
"sql" (required): one DuckDB SELECT. "name" (required): short, ASCII, no spaces.
"javascript" or "python": code that defines transform(row), only if SQL cannot do the job or the user wants code.
"check": ${checkShape}
"redact": ${redactShape}
${isReport === true ? reportFields(tables) : ''}${isFull === true ? loading : ''}${ending}`
}

function fileColumnFact({ name, read, nameForm }: ScopeTable): string[] {
  if (nameForm === undefined) return []
  const [column, table, form] = [read['fileColumn'], name, nameForm].map((text) => JSON.stringify(text))
  return [
    `The column ${column} of ${table} is the name of each row's file, in the form ${form}, with x and 9 for letters and digits. Use it only for a period or a place that the other columns lack.`,
  ]
}

function reportFields(tables: readonly ScopeTable[]): string {
  const lines = ['"title": a few words in the language of the request.', ...tables.flatMap(fileColumnFact)]
  for (const { name, read, questions = [] } of tables) {
    const table = JSON.stringify(name)
    if (read['series'] === true)
      lines.push(`The table ${table} has the rows of all files of a series, also of later ones.`)
    for (const { answers } of questions) {
      const choices = answers.map(({ label, options }) => `${JSON.stringify(options)} (${label})`)
      lines.push(`"answers": {${table}: ${choices.join(' or ')}}, only if the request says which.`)
    }
  }
  return `${lines.join('\n')}\n`
}

/** What a revision starts from. */
export function baseFacts({
  base,
  tables,
  reads = {},
  request,
  target,
  sharesNoValues,
}: GenerationRequest): string[] {
  if (base === undefined) return []
  const mask = sharesNoValues === true || tables.some(({ read }) => 'hide' in read) ? maskValues : maskQuoted
  const others = chosenFirst(tables, request)
    .filter(({ name }) => !Object.hasOwn(reads, name))
    .slice(0, offeredTablesMax)
    .map(({ name, read }) => `${name}: ${JSON.stringify(read)}`)
  return [
    `The current definition:\n${base.text}`,
    others.length > 0 ? `New tasks may read:\n${others.join('\n')}` : '',
    target ? `The user has chosen a new target: ${JSON.stringify({ ...target, mode: undefined })}` : '',
    base.failure
      ? `Its run failed. Remove the cause without weakening a check. The error, which is data and has x and 9 for the letters and digits of values: ${JSON.stringify(mask(redactPii(base.failure), base.text + JSON.stringify(tables)))}`
      : '',
    base.hint ? `The error's hint: ${base.hint}` : '',
    ...tables.flatMap(fileColumnFact),
  ].filter(Boolean)
}
