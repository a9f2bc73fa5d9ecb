// What a model may see of a table's values: a profile of each column, and pseudonyms in place of personal data.
import { randomUUID } from 'node:crypto'
import { Fault } from 'troupe'
import { detectPii, redactPii } from 'troupe/pipelines'
import { quoteName } from './schema.ts'
import { scan, inWorkspace, sampleSource } from '../../pipelines/authoring.ts'
import type { InspectOptions, SourceTable, Table, Workspace } from 'troupe/pipelines'

export const profiledTablesMax = 12
const profiledRowsMax = 100_000
const profiledColumnsMax = 60
/** Characters of all profiles in a prompt. */
const profilesLengthMax = 24_000
/** A text column with at most this many values shows all of them. */
const listedValuesMax = 25
const exampleCount = 3
const valueLengthMax = 60
const detectionRows = 200
/** Keeps a model from finding a value by hashing its guesses. */
const salt = randomUUID()

/** Personal data and secrets that cannot be recognized by their values. */
const sensitiveHeader =
  /address|street|birth|(?<![a-z])dob(?![a-z])|passw|secret|token$|api_?key|адрес|улиц|рожден|парол/i

/** A surname with initials. In free text, one initial is too weak a sign for `detectPii`. */
const nameWithInitials = /^(\p{Lu}\p{Ll}[\p{L}-]+( ?\p{Lu}\.){1,2}|(\p{Lu}\. ?){1,2}\p{Lu}\p{Ll}[\p{L}-]+)$/u

/** The columns that the user hides, that have a sensitive header, or whose first values are mostly personal data. */
export async function personalColumns(workspace: Workspace, table: Table): Promise<string[]> {
  const rows = (await Array.fromAsync(workspace.textRows(table, detectionRows))).flat()
  const names: string[] = []
  for (const [index, { name, isHidden }] of table.columns.entries()) {
    let values = rows.map((row) => row[index] ?? '').filter(Boolean)
    if (values.length < rows.length / 2 && table.rows > rows.length) {
      const text = `${quoteName(name)}::VARCHAR`
      const filled = await workspace.query(
        `SELECT ${text} FROM ${scan(table)} WHERE ${text} <> '' LIMIT ${detectionRows}`,
      )
      values = filled.map(([value]) => value ?? '')
    }
    if (isHidden === true || isPersonal(name, values)) names.push(name)
  }
  return names
}

function isPersonal(label: string, values: readonly string[]): boolean {
  if (sensitiveHeader.test(label) && !/(id|city|country|state|region|type)$/i.test(label)) return true
  const personal = values.filter(
    (value) =>
      nameWithInitials.test(value) ||
      detectPii(value, { label }).some(({ text }) => text.length >= value.length / 2),
  )
  return personal.length > 0 && personal.length >= values.length / 2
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
