// Which rows of a target a load owns, and which version of a row wins. Runs, backfills and verification share this.
import { hash } from 'node:crypto'
import { Fault } from 'troupe'
import {
  changeColumn,
  familyOf,
  hasChanges,
  isInteger,
  quoteName,
  quoteText,
  requireColumn,
  scan,
  withDeclarations,
} from '../data/columns.ts'
import { loadsTable } from './load-plan.ts'
import { hasLoadRule } from './catalog.ts'
import type { Options, Resolved } from '../execution/endpoint.ts'
import type { Column, Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'
import type { LoadPlan, SinkOptions } from './load-plan.ts'

/**
 * Gives the rows their scope, and the options their whole key and their version. Throws `value-invalid` for a row
 * outside the scope, which no repetition of the load could replace.
 * @param cursor the column of that name in the load's source
 */
export async function ruleOf(
  workspace: Workspace,
  input: Table,
  { connector, options }: Resolved,
  cursor: string | undefined,
): Promise<[Table, Options]> {
  // Another connector may have options of the same names.
  const given = (hasLoadRule(connector) ? options : { key: options['key'] }) as Partial<SinkOptions>
  const isRow = hasChanges(input) ? `coalesce(${changeColumn}, 'upsert') = 'upsert'` : 'true'
  const list = new Map(input.columns.map(({ name }) => [name, quoteName(name)]))
  const scope: Record<string, string> = {}
  const key = new Set(given.key)
  for (const [written, value] of Object.entries(given.scope ?? {})) {
    const column = input.columns.find((each) => each.name.toLowerCase() === written.toLowerCase())
    const { name, type } = column ?? {
      name: written,
      type: Number.isSafeInteger(value) ? 'BIGINT' : 'VARCHAR',
    }
    const text = (scope[name] = String(value))
    if (!isInteger(type) && !/^(VARCHAR|DATE|UUID)$/.test(type)) {
      throw new Fault(
        'option-invalid',
        `The scope needs text, a whole number or a date, and ${quoteName(name)} is ${type}`,
        {
          hint: `Add such a column in SQL, as in ${quoteName(name)}::DATE AS day.`,
        },
      )
    }
    // Sources that are told apart only by the scope can have the same keys.
    if (column === undefined) key.add(name)
    const stray =
      column &&
      (await workspace.value(`SELECT coalesce(${quoteName(name)}::VARCHAR, 'null') FROM ${scan(input)}
      WHERE ${isRow} AND ${quoteName(name)}::VARCHAR IS DISTINCT FROM ${quoteText(text)} LIMIT 1`))
    if (typeof stray === 'string') {
      throw new Fault(
        'value-invalid',
        `A row has ${stray} in ${quoteName(name)}, which is outside the scope ${text}`,
        {
          hint: 'Filter the rows in SQL, or correct the scope.',
        },
      )
    }
    list.set(name, `${quoteText(text)}::${type} AS ${quoteName(name)}`)
  }
  const table =
    given.scope === undefined
      ? input
      : withDeclarations(
          await workspace.table(`SELECT ${[...list.values()].join(', ')} FROM ${scan(input)}`),
          input.columns,
        )
  for (const name of key) requireColumn(table.columns, name)
  if (given.mode !== 'upsert') return [table, { ...options, ...(given.scope && { scope }) }]
  // A table with this primary key has one version of each row, which is right even if its cursor went back.
  const primary = input.columns.filter(({ isKey }) => isKey === true)
  const hasVersions = primary.length === 0 || primary.some(({ name }) => !key.has(name))
  const version = given.version ?? (hasVersions && list.has(cursor ?? '') ? cursor : undefined)
  // Children that an HTTP source requests for each parent are always current.
  const isUnnested = given.parent?.some((name) => !name.startsWith('_parent_')) === true
  if (version === undefined && cursor !== undefined && isUnnested && hasVersions)
    throw new Fault(
      'option-invalid',
      'The child rows have no version, so an outdated copy of a parent could replace or join the current ones',
      {
        hint: `Select the parent's ${quoteName(cursor)} too. If it has another name here, give that as version.`,
      },
    )
  if (version !== undefined) requireColumn(table.columns, version)
  return [table, { ...options, scope, key: [...key], version: key.has(version ?? '') ? undefined : version }]
}

/** SQL that is true for the rows that a load owns. */
export function inScope(
  { scope = {} }: Pick<SinkOptions, 'scope'>,
  column: (name: string) => string = quoteName,
  literal: (text: string) => string = quoteText,
): string {
  return (
    Object.entries(scope)
      .map(([name, value]) => `${column(name)} = ${literal(String(value))}`)
      .join(' AND ') || '1 = 1'
  )
}

/**
 * SQL that is true if the row `stored` wins against the row `loaded`. Null is the oldest version, but a delete without a
 * version always applies.
 * @param comparable SQL for the version in one of the two rows
 */
export function isStale(
  { version }: Pick<LoadPlan, 'version'>,
  change: 'upsert' | 'delete',
  comparable: (row: 'stored' | 'loaded', version: Column) => string,
): string {
  if (version === undefined) return 'false'
  const [stored, loaded] = [comparable('stored', version), comparable('loaded', version)]
  return `coalesce(${loaded} < ${stored}, ${change === 'delete' ? 'false' : `${stored} IS NOT NULL`})`
}

/**
 * SQL that is true if the target has a later version of the parent of a loaded row, which must then not be added.
 * @param owned the table as `stored`, and a WHERE clause for the scope
 * @param loaded the alias of the loaded row
 */
export function hasStaleParent(
  plan: LoadPlan,
  owned: string,
  loaded: string,
  comparable: (row: 'stored' | 'loaded', version: Column) => string,
): string {
  if (plan.parents === undefined || plan.version === undefined) return 'false'
  const same = plan.parents.key.map((name) => `stored.${quoteName(name)} = ${loaded}.${quoteName(name)}`)
  return `EXISTS (SELECT 1 FROM ${owned} AND ${same.join(' AND ')} AND ${isStale(plan, 'delete', comparable)})`
}

export function reportStale(
  workspace: Workspace,
  { version }: Pick<LoadPlan, 'version'>,
  count: number,
): void {
  if (version !== undefined && count > 0)
    workspace.warn(
      `${count} rows are not written, because the target has them with a higher ${quoteName(version.name)}`,
    )
}

/** The rows of one side, without the keys for which the stored version wins. */
export async function withoutStale(
  workspace: Workspace,
  plan: LoadPlan,
  sides: Readonly<Record<'stored' | 'loaded', Table>>,
  side: 'stored' | 'loaded',
): Promise<Table> {
  const { version, key, rows } = plan
  if (!sides.stored.columns.some(({ name }) => name.toLowerCase() === version?.name.toLowerCase()))
    return sides[side]
  // The children of one parent share its version.
  const same = (plan.parents?.key ?? key).map((name) =>
    ['stored', 'loaded'].map((row) => comparableIn(row, requireColumn(rows.columns, name))).join(' = '),
  )
  const stale = hasChanges(sides.loaded)
    ? `if(loaded.${changeColumn} = 'delete', ${isStale(plan, 'delete', comparableIn)}, ${isStale(plan, 'upsert', comparableIn)})`
    : isStale(plan, 'upsert', comparableIn)
  const kept = await workspace.table(`FROM ${scan(sides[side])} WHERE file_row_number NOT IN (
    SELECT ${side}.file_row_number FROM ${scan(sides.stored)} AS stored JOIN ${scan(sides.loaded)} AS loaded ON ${same.join(' AND ')} WHERE ${stale})`)
  return withDeclarations(kept, sides[side].columns)
}

export function comparableIn(row: string, { name, type }: Column): string {
  const exact = isInteger(type) || type.startsWith('DECIMAL') ? 'DECIMAL(38,18)' : type
  return `TRY_CAST(${row}.${quoteName(name)} AS ${familyOf(type) === 'time' ? 'TIMESTAMPTZ' : exact})`
}

const digest = (value: unknown): string => hash('sha256', JSON.stringify(value)).slice(0, 20)

/**
 * A snapshot deletes the rows that its source lacks. So each captured table records its scope among the loads, and
 * this throws `option-invalid` before a snapshot would delete the rows of another.
 * @param owned the table and a WHERE clause for the scope
 */
export async function claimScope(
  { origin, clears, scope = {} }: LoadPlan,
  { table, owned, loads = loadsTable }: { table: string; owned: string; loads?: string },
  query: (sql: string) => Promise<readonly unknown[]> | readonly unknown[],
): Promise<void> {
  if (origin === undefined) return
  const prefix = `own ${digest(table)}`
  const id = `${prefix}${digest(scope)}${digest(origin)}`
  const others = `FROM ${loads} WHERE id LIKE '${prefix}${Object.keys(scope).length > 0 ? digest(scope) : ''}%' AND id <> '${id}'`
  const exists = async (from: string): Promise<boolean> =>
    (await query(`SELECT 1 ${from} LIMIT 1`)).length > 0
  if (clears && (await exists(others))) {
    if (await exists(`FROM ${owned}`)) {
      throw new Fault(
        'option-invalid',
        `The snapshot would delete the rows that another captured table has written to "${table}"`,
        {
          hint: 'Give each sink its own scope, such as scope: {source: eu}. If this source replaces the other, delete those rows first.',
        },
      )
    }
    await query(`DELETE ${others}`)
  }
  if (!(await exists(`FROM ${loads} WHERE id = '${id}'`)))
    await query(`INSERT INTO ${loads} (id) VALUES ('${id}')`)
}
