// What a model may see of a table's values: a profile of each column, and pseudonyms in place of personal data.
import { randomUUID } from 'node:crypto'
import { Fault } from 'troupe'
import { detectPii, redactPii } from 'troupe/pipelines'
import { quoteText, scan } from '../../pipelines/data/columns.ts'
import { inWorkspace, sampleSource } from '../../pipelines/execution/inspect.ts'
import { quoteName } from './schema.ts'
import type { InspectOptions, Row, SourceTable, Table, Workspace } from 'troupe/pipelines'

export const profiledTablesMax = 12
const profiledRowsMax = 100_000
const profiledColumnsMax = 60
/** Characters of all profiles in a prompt. */
const profilesLengthMax = 24_000
/** A text column with at most this many values shows all of them. */
const listedValuesMax = 25
const exampleCount = 3
const valueLengthMax = 60
const sampleRows = 5
const detectionRows = 200
/** Keeps a model from finding a value by hashing its guesses. */
const salt = randomUUID()

/** Personal data and secrets that cannot be recognized by their values. */
const sensitiveHeader =
  /address|street|birth|(?<![a-z])dob(?![a-z])|passw|secret|token$|api_?key|адрес|улиц|рожден|парол/i

/** The columns with a sensitive header, or in which at least half of the first values consist mostly of personal data. */
async function personalColumns(workspace: Workspace, table: Table): Promise<string[]> {
  const rows = (await Array.fromAsync(workspace.textRows(table, detectionRows))).flat()
  return table.columns.flatMap(({ name }, index) => {
    if (sensitiveHeader.test(name) && !/(id|city|country|state|region|type)$/i.test(name)) return name
    const values = rows.map((row) => row[index] ?? '').filter(Boolean)
    const personal = values.filter((value) =>
      detectPii(value, { label: name }).some(({ text }) => text.length >= value.length / 2),
    )
    return personal.length > 0 && personal.length >= values.length / 2 ? name : []
  })
}

/**
 * Masking only a query's result is not enough, because a query can rename a column or cut its values.
 * Equal values get equal pseudonyms, so joins and counts stay right.
 */
export async function withPseudonyms(workspace: Workspace, table: Table): Promise<Table> {
  const list = (await personalColumns(workspace, table))
    .map(quoteName)
    .map(
      (name) =>
        `'masked_' || translate(sha256('${salt}' || ${name})[:14], '0123456789', 'ghijklmnop') AS ${name}`,
    )
  return list.length === 0
    ? table
    : workspace.table(`SELECT * REPLACE (${list.join(', ')}) FROM ${scan(table)}`)
}

/** The first rows of a result. A text that contains a value of a personal column is masked, whatever its own column's name. */
export async function maskedSample(
  workspace: Workspace,
  result: Table,
  sources: readonly Table[],
): Promise<Row[]> {
  const sample = await workspace.rows(result, sampleRows)
  const texts = sample.flatMap((row) => Object.values(row).map((value) => quoteText(JSON.stringify(value))))
  const masked = new Set<string | null | undefined>()
  for (const table of texts.length === 0 ? [] : sources)
    for (const name of await personalColumns(workspace, table)) {
      const found = await workspace.query(`SELECT cell FROM unnest([${texts.join(', ')}]) AS cells(cell)
        SEMI JOIN (SELECT DISTINCT lower(${quoteName(name)}::VARCHAR) AS known FROM ${scan(table)})
        ON length(known) > 2 AND contains(lower(cell), known)`)
      for (const [cell] of found) masked.add(cell)
    }
  return sample.map((row) =>
    Object.fromEntries(
      Object.entries(row).map(([name, value]) => [
        name,
        masked.has(JSON.stringify(value)) ? '[REDACTED]' : value,
      ]),
    ),
  )
}

export async function profileTables(
  tables: readonly SourceTable[],
  options: InspectOptions,
): Promise<string> {
  const profiles: string[] = []
  for (const { name, read } of tables) {
    const profile = await inWorkspace(options, async (workspace) =>
      profileOf(workspace, await sampleSource(workspace, read, profiledRowsMax, options.environment)),
    ).catch((error: unknown) => {
      if (Fault.is(error)) return `no profile (${error.code})`
      throw error
    })
    if (profiles.join('').length + profile.length <= profilesLengthMax)
      profiles.push(`${quoteName(name)}: ${profile}`)
  }
  return profiles.join('\n')
}

async function profileOf(workspace: Workspace, table: Table): Promise<string> {
  const personal = await personalColumns(workspace, table)
  const lines = [`${table.rows >= profiledRowsMax ? 'the first ' : ''}${table.rows} rows`]
  for (const { name, type } of table.columns.slice(0, profiledColumnsMax)) {
    const column = quoteName(name)
    // A JSON string keeps a value on one line, where it cannot pass for a part of the prompt.
    const shown = (value?: string | null): string =>
      JSON.stringify(redactPii(value ?? '', { label: name }).slice(0, valueLengthMax))
    const [[distinct, nulls, least, greatest] = []] = await workspace.query(
      `SELECT count(DISTINCT ${column}), count(*) - count(${column}), min(${column})::VARCHAR, max(${column})::VARCHAR FROM ${scan(table)}`,
    )
    const head = `  ${column}: ${distinct} distinct${nulls === '0' ? '' : `, ${nulls} null`}`
    if (personal.includes(name)) lines.push(`${head}; personal data`)
    else if (type !== 'VARCHAR') lines.push(`${head}; ${shown(least)} to ${shown(greatest)}`)
    else {
      const isListed = Number(distinct) <= listedValuesMax
      const values = await workspace.query(`SELECT ${column} FROM ${scan(table)} WHERE ${column} IS NOT NULL
        GROUP BY 1 ORDER BY count(*) DESC, 1 LIMIT ${isListed ? listedValuesMax : exampleCount}`)
      lines.push(
        `${head}; ${isListed ? 'all' : 'most frequent'}: ${values.map(([value]) => shown(value)).join(', ')}`,
      )
    }
  }
  return lines.join('\n')
}
