// Shows the instants of an export in the time zone of its pipeline.
import { Fault } from 'troupe'
import { instantType, quoteName, quoteText, scan, withDeclarations } from '../data/columns.ts'
import { zoneSuffix } from '../data/typing.ts'
import type { TypingOptions } from '../data/typing.ts'
import type { Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'

/** A CSV file gets the offset. A workbook cannot hold one, and gets the local time. Other formats keep their instants. */
export async function inTimeZone(
  workspace: Workspace,
  table: Table,
  format: string,
  timeZone: string | undefined,
): Promise<Table> {
  const names = table.columns.filter(({ type }) => type === instantType).map(({ name }) => quoteName(name))
  if (timeZone === undefined || names.length === 0 || (format !== 'csv' && format !== 'xlsx')) return table
  await workspace.useTimeZone(timeZone)
  const list = names.map((name) =>
    format === 'xlsx'
      ? `${name}::TIMESTAMP AS ${name}`
      : `regexp_replace(replace(${name}::VARCHAR, ' ', 'T'), '[+-]\\d\\d$', '\\0:00') AS ${name}`,
  )
  return withDeclarations(
    await workspace.table(`SELECT * REPLACE (${list.join(', ')}) FROM ${scan(table)}`),
    table.columns,
  )
}

/** Times with and without an offset are read as text, whose date would ignore the zone. Throws `value-ambiguous`. */
export async function refuseMixedTimes(
  workspace: Workspace,
  table: Table,
  { timeZone, types = {} }: TypingOptions,
): Promise<void> {
  if (timeZone === undefined || '*' in types) return
  for (const { name, type } of table.columns) {
    if (type !== 'VARCHAR' || Object.hasOwn(types, name)) continue
    const text = quoteName(name)
    const has = async (condition: string): Promise<boolean> =>
      (await workspace.value(`SELECT 1 FROM ${scan(table)} WHERE ${text} <> '' AND ${condition} LIMIT 1`)) !==
      null
    if (await has(`TRY_CAST(${text} AS TIMESTAMPTZ) IS NULL`)) continue
    const hasZone = `regexp_matches(${text}, ${quoteText(zoneSuffix)})`
    if ((await has(hasZone)) && (await has(`NOT ${hasZone}`)))
      throw new Fault('value-ambiguous', `${text} has times with and without an offset`, {
        hint: `Declare it in types: TIMESTAMPTZ reads the latter as times in ${timeZone}, and VARCHAR keeps the text.`,
      })
  }
}
