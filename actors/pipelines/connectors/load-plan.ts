// What a database sink has to do for a table: clear the target, delete keys, and insert or update rows.
import { Fault } from 'troupe'
import {
  changeColumn,
  hasChanges,
  nameList,
  quoteName,
  requireColumn,
  scan,
  toText,
} from '../data/columns.ts'
import type { Column, Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'

export interface SinkOptions {
  readonly table: string
  readonly mode: 'replace' | 'append' | 'upsert'
  readonly key?: readonly string[]
}

export interface LoadPlan {
  readonly clears: boolean
  /** Empty unless the mode is upsert. */
  readonly key: readonly string[]
  /** Only the key columns. */
  readonly deletes?: Table
  readonly rows: Table
}

/** Records the id of each load in the same transaction as its rows. */
export const loadsTable = '_troupe_loads'

export async function planLoad(
  workspace: Workspace,
  table: Table,
  { mode, key = [] }: SinkOptions,
): Promise<LoadPlan> {
  if (mode !== 'upsert') return { clears: mode === 'replace', key: [], rows: table }
  for (const name of key) requireColumn(table.columns, name)
  const change = hasChanges(table) ? changeColumn : `'upsert'`
  const hasNull = key.map((name) => `${quoteName(name)} IS NULL`).join(' OR ')
  const [[truncates, nulls, repeats] = []] = await workspace.query(`
    SELECT count(*) FILTER (${change} = 'truncate'), count(*) FILTER (${change} <> 'truncate' AND (${hasNull})),
      count(*) - count(DISTINCT row(${nameList(key)})) FROM ${scan(table)}`)
  if (nulls !== '0') {
    throw new Fault(
      'key-invalid',
      `Cannot upsert: ${nulls} rows have no value for the key ${nameList(key)}`,
      {
        hint: 'Reject these rows with a notNull check, or choose another key.',
      },
    )
  }
  if (repeats !== '0') workspace.log(`${repeats} rows repeat a key; the last row of each key is written`)
  else if (!hasChanges(table)) return { clears: false, key, rows: table }

  const latest = `QUALIFY row_number() OVER (PARTITION BY ${nameList(key)} ORDER BY file_row_number DESC) = 1`
  const from = `FROM (FROM ${scan(table)} ${repeats === '0' ? '' : latest})`
  const columns = table.columns.filter(({ name }) => name !== changeColumn)
  return {
    clears: truncates !== '0',
    key,
    deletes: await workspace.table(`SELECT ${nameList(key)} ${from} WHERE ${change} = 'delete'`),
    rows: await workspace.table(`SELECT ${nameList(columns)} ${from} WHERE ${change} = 'upsert'`),
  }
}

/** A condition for text that a numeric column would store without its leading zeros or plus sign. */
export function isCode(name: string): string {
  return `regexp_matches(${quoteName(name)}, '^(\\+|0\\d)')`
}

/** Throws `value-invalid` if a value meets `changes`, the condition under which the target would alter it. */
export async function checkValuesFit(
  workspace: Workspace,
  table: Table,
  column: Column,
  targetType: string,
  changes: string | undefined,
): Promise<void> {
  if (changes === undefined) return
  const value = await workspace.value(`SELECT ${toText(column)} FROM ${scan(table)} WHERE ${changes} LIMIT 1`)
  if (value === null) return
  throw new Fault(
    'value-invalid',
    `The ${targetType} column ${quoteName(column.name)} cannot store ${value} unchanged`,
    {
      hint: 'Change the type of the column, or cast the value in SQL.',
    },
  )
}

/** The clause that makes an insert an upsert, in SQLite and PostgreSQL. */
export function conflictClause({ key, rows }: LoadPlan): string {
  if (key.length === 0) return ''
  const updates = rows.columns
    .filter(({ name }) => !key.includes(name))
    .map(({ name }) => `${quoteName(name)} = excluded.${quoteName(name)}`)
  return `ON CONFLICT (${nameList(key)}) DO ${updates.length === 0 ? 'NOTHING' : `UPDATE SET ${updates.join(', ')}`}`
}
