// Computes what the next run would do to a target, by comparing the run's rows with the stored ones.
import { Fault } from 'troupe'
import { isStale } from '../connectors/load-rule.ts'
import { changeColumn, familyOf, nameList, quoteName, quoteText, scan } from '../data/columns.ts'
import { readTarget } from '../execution/stored-rows.ts'
import type { Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'
import type { Endpoint, Pipeline } from '../definition/pipeline.ts'
import type { Environment } from '../execution/environment.ts'

export interface RowChanges {
  readonly added: number
  /** Stored rows that have the key of a written row, and no higher version. */
  readonly updated: number
  readonly deleted: number
}

const weekdays = ['Sunday', 'Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday', 'Sunday']

/** @param write a sink whose variables have their values */
export async function rowChanges(
  workspace: Workspace,
  write: Endpoint,
  rows: Table,
  environment: Environment,
): Promise<RowChanges> {
  const {
    mode = 'replace',
    key = [],
    scope = {},
  } = write as { mode?: string; key?: string[]; scope?: object }
  const onlyAdded = { added: rows.rows, updated: 0, deleted: 0 }
  if (mode === 'append') return onlyAdded
  if (write['parent'] !== undefined || rows.columns.some(({ name }) => name === changeColumn))
    throw new Fault('option-invalid', 'Captured changes and child rows cannot be counted before a run', {
      hint: 'Use "pipeline verify" after the run.',
    })
  const stored = await readTarget(workspace, write, environment)
  if (stored !== undefined && /\.xlsx$/i.test(String(write['path'])))
    workspace.warn(
      'A run replaces the whole workbook, and deletes its other sheets. Their rows are not counted',
    )
  const inScope = Object.entries(scope).map(
    ([name, value]) => `${quoteName(name)} = ${quoteText(String(value))}`,
  )
  const owned = stored?.rows ? `(FROM ${scan(stored)} WHERE ${inScope.join(' AND ') || 'true'})` : undefined
  const count = async (from: string): Promise<number> =>
    Number(await workspace.value(`SELECT count(*) FROM ${from}`))
  if (mode !== 'upsert') return { ...onlyAdded, deleted: owned === undefined ? 0 : await count(owned) }

  const columns = rows.columns.filter(({ name }) => key.includes(name))
  const keys = `(SELECT DISTINCT ${nameList(columns)} FROM ${scan(rows)}) AS written`
  const isSame = columns.map(
    ({ name, type }) => `written.${quoteName(name)} = TRY_CAST(kept.${quoteName(name)} AS ${type})`,
  )
  const updated =
    owned === undefined ? 0 : await count(`${keys} SEMI JOIN ${owned} AS kept ON ${isSame.join(' AND ')}`)
  const distinct = await count(keys)
  if (distinct < rows.rows)
    workspace.warn(`The key ${nameList(columns)} is not unique: ${rows.rows} rows have ${distinct} keys`)
  const overwritten =
    updated === 0 ? 0 : await count(`${owned} AS kept SEMI JOIN ${keys} ON ${isSame.join(' AND ')}`)
  if (overwritten > updated)
    workspace.warn(
      `The key ${nameList(columns)} is not unique in the target: ${overwritten} stored rows would become copies of ${updated}`,
    )
  if (
    (await count(`${keys} WHERE ${columns.map(({ name }) => `${quoteName(name)} IS NULL`).join(' OR ')}`)) > 0
  )
    workspace.warn(`The run will fail, because some rows have no value in the key ${nameList(columns)}`)
  const changes = { added: distinct - updated, updated: overwritten, deleted: 0 }
  const version = rows.columns.find(({ name }) => name === write['version'])
  const hasVersions = stored?.columns.some(({ name }) => name.toLowerCase() === version?.name.toLowerCase())
  if (overwritten === 0 || hasVersions !== true) return changes
  const isOlder = isStale(
    { version },
    'upsert',
    (row, { name, type }) =>
      `TRY_CAST(${row === 'stored' ? 'kept' : 'written'}.${quoteName(name)} AS ${type})`,
  )
  const wins = [...isSame, `NOT ${isOlder}`].join(' AND ')
  return {
    ...changes,
    updated: await count(`${owned} AS kept SEMI JOIN ${scan(rows)} AS written ON ${wins}`),
  }
}

/** A sink that keeps rows adds a renamed column beside the old one, which splits the values between the two. */
export async function warnOfNewColumns(
  workspace: Workspace,
  write: Endpoint,
  rows: Table,
  environment: Environment,
): Promise<void> {
  const stored = await readTarget(workspace, write, environment, 1)
  if (stored === undefined || stored.rows === 0) return
  const [added, omitted] = [columnsOnlyIn(rows, stored), columnsOnlyIn(stored, rows)]
  if (added === '' && omitted !== '')
    workspace.warn(`The result has no column ${omitted}, but the stored rows keep their values in it`)
  if (added === '') return
  const rest = omitted === '' ? '' : `, and the result has no column ${omitted}`
  workspace.warn(`The stored rows have no values for ${added}${rest}`)
}

/** Counts the stored rows that a write matches, by its key or else in all columns, and the others. */
export async function storedMatches(
  workspace: Workspace,
  write: Endpoint,
  rows: Table,
  environment: Environment,
): Promise<{ matched: number; unmatched: number }> {
  const stored = await readTarget(workspace, write, environment)
  const key = write['mode'] === 'upsert' ? (write['key'] as string[]) : undefined
  const isSame = rows.columns
    .filter(
      ({ name }) => (key?.includes(name) ?? true) && stored?.columns.some((column) => column.name === name),
    )
    .map(
      ({ name, type }) =>
        `written.${quoteName(name)} IS NOT DISTINCT FROM TRY_CAST(kept.${quoteName(name)} AS ${type})`,
    )
  if (stored === undefined || isSame.length === 0) return { matched: 0, unmatched: stored?.rows ?? 0 }
  const matched = Number(
    await workspace.value(
      `SELECT count(*) FROM ${scan(stored)} AS kept SEMI JOIN ${scan(rows)} AS written ON ${isSame.join(' AND ')}`,
    ),
  )
  return { matched, unmatched: stored.rows - matched }
}

/**
 * Stored rows of days or groups that the result does not have at all cannot be computed again.
 * Returns whether the result is known to have a row for each stored one.
 */
export async function warnOfLostRows(
  workspace: Workspace,
  write: Endpoint,
  rows: Table,
  environment: Environment,
): Promise<boolean> {
  const columns = rows.columns.filter(({ type }) => familyOf(type) !== 'number')
  const stored = await readTarget(workspace, write, environment, 1)
  const key = columns.filter(({ name }) => stored?.columns.some((column) => column.name === name))
  if (write['scope'] !== undefined) return false
  // Rows that have only numbers are recognized by all of them.
  if (key.length === 0) return (await storedMatches(workspace, write, rows, environment)).unmatched === 0
  const { unmatched } = await storedMatches(workspace, write, { ...rows, columns: key }, environment)
  if (unmatched > 0)
    workspace.warn(
      `${unmatched} stored rows will be lost: the new result has no row with their ${nameList(key)}. If their inputs are gone, download the report first`,
    )
  return unmatched === 0
}

function columnsOnlyIn(table: Table, other: Table): string {
  const known = new Set([changeColumn, ...other.columns.map(({ name }) => name.toLowerCase())])
  return nameList(table.columns.filter(({ name }) => !known.has(name.toLowerCase())))
}

export function changesText({ added, updated, deleted }: RowChanges): string {
  return `adds ${added} ${added === 1 ? 'row' : 'rows'}, ${updated > 0 ? `updates ${updated}, ` : ''}deletes ${deleted}`
}

export function scheduleText(schedule: Pipeline['schedule']): string {
  if (schedule === undefined) return 'has no schedule'
  const { cron, timeZone = 'UTC' } = schedule
  const [, minute = '', hour = '', days = ''] = /^(\d+) (\d+) (.*)$/.exec(cron) ?? []
  const time = `at ${hour.padStart(2, '0')}:${minute.padStart(2, '0')} ${timeZone}`
  if (days === '* * *') return `runs daily ${time}`
  if (days === '* * 1-5') return `runs Monday to Friday ${time}`
  if (/^\* \* [0-7]$/.test(days)) return `runs every ${weekdays[Number(days.at(-1))]} ${time}`
  if (/^\d+ \* \*$/.test(days)) return `runs on day ${days.split(' ')[0]} of each month ${time}`
  return cron === '0 * * * *' ? 'runs hourly' : `runs on the cron schedule "${cron}" in ${timeZone}`
}
