// What a database sink has to do for a table: clear the target, delete keys, and insert or update rows.
import { Fault } from 'troupe'
import {
  changeColumn,
  hasChanges,
  nameList,
  quoteName,
  quoteText,
  requireColumn,
  scan,
  withDeclarations,
} from '../data/columns.ts'
import type { Column, Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'

export interface SinkOptions {
  readonly table: string
  readonly mode: 'replace' | 'append' | 'upsert'
  readonly key?: readonly string[]
  readonly parent?: readonly string[] | undefined
  readonly scope?: Readonly<Record<string, string | number | boolean>> | undefined
  readonly version?: string | undefined
  /** The columns whose type may change even if their values cannot stay as they were written. */
  readonly convert?: readonly string[] | undefined
}

export interface LoadPlan extends Pick<SinkOptions, 'scope' | 'convert'> {
  /** The rows replace all others in the scope. */
  readonly clears: boolean
  /** A stored row with a higher value stays. */
  readonly version?: Column | undefined
  /** The captured table that the rows come from. */
  readonly origin?: string | undefined
  /** Empty unless the mode is upsert. */
  readonly key: readonly string[]
  /** Only the key and the version. */
  readonly deletes?: Table
  /** The delivered parents with their versions. Their stored rows are deleted before `rows` are written. */
  readonly parents?: { readonly key: readonly string[]; readonly rows: Table }
  readonly rows: Table
}

/** Records the id of each load in the same transaction as its rows. */
export const loadsTable = '_troupe_loads'

export async function planLoad(workspace: Workspace, table: Table, options: SinkOptions): Promise<LoadPlan> {
  const { parent, key = [], version, scope = {}, convert } = options
  if (parent === undefined) return { ...(await planRows(workspace, table, options)), convert }
  const own = key.filter((name) => !parent.includes(name) && !Object.hasOwn(scope, name))
  if (own.length === 0 || parent.some((name) => !key.includes(name)))
    throw new Fault(
      'option-invalid',
      `The parent ${nameList(parent)} must be a part of the key ${nameList(key)}`,
      {
        hint: 'Write for example key: [order_id, sku] and parent: [order_id].',
      },
    )
  const rank = version === undefined ? '0' : quoteName(version)
  const latest = `(FROM ${scan(table)} QUALIFY ${rank} IS NOT DISTINCT FROM max(${rank}) OVER (PARTITION BY ${nameList(parent)}) ORDER BY file_row_number)`
  // A row without a key of its own stands for a parent that has no children.
  const isKept = [
    ...own.map((name) => `${quoteName(name)} IS NOT NULL`),
    ...parent.map((name) => `${quoteName(name)} IS NULL`),
  ]
  const keyless = await workspace.value(`SELECT concat_ws(', ', ${nameList(parent)}) FROM ${latest}
    GROUP BY ${nameList(parent)} HAVING count(DISTINCT ${isKept.join(' OR ')}) = 2 LIMIT 1`)
  if (keyless !== null)
    throw new Fault(
      'key-invalid',
      `Cannot upsert: a child of the parent ${keyless} has no value for the key ${nameList(own)}`,
      {
        hint: 'Choose a key that every child has, such as its position in the list. If a run can deliver a parent twice, set version.',
      },
    )
  // Such values may be the parent's, or those of an only child that lacks its key.
  const others = table.columns.filter(
    ({ name }) =>
      ![...key, version, changeColumn, ...Object.keys(scope)].includes(name) && !name.startsWith('_parent_'),
  )
  const filled = others.map(
    ({ name }) => `if(${quoteName(name)} IS NULL, NULL, ${quoteText(quoteName(name))})`,
  )
  const isRow = hasChanges(table) ? `${changeColumn} IS DISTINCT FROM 'delete'` : 'true'
  const dropped = await workspace.value(
    `SELECT any_value(coalesce(${[...filled, 'NULL'].join(', ')})) FROM ${latest} WHERE ${isRow} AND NOT (${isKept.join(' OR ')})`,
  )
  if (dropped !== null)
    throw new Fault(
      'key-invalid',
      `Cannot upsert: a row without ${nameList(own)} stands for a parent without children, but has a value for ${dropped}`,
      {
        hint: `If it is a child, choose a key that every child has. If the value is the parent's, select it as if(item IS NULL, NULL, ${dropped}).`,
      },
    )
  const children = await workspace.table(`FROM ${latest} WHERE ${isKept.join(' OR ')}`)
  const repeated = await workspace.value(`SELECT concat_ws(', ', ${nameList(key)})
    FROM ${scan(children)} GROUP BY ${nameList(key)} HAVING count(*) > 1 LIMIT 1`)
  if (repeated !== null)
    throw new Fault('key-invalid', `Cannot upsert: several child rows have the key ${repeated}`, {
      hint: 'Add their position in the list to the key. If a run can deliver a parent twice, use SELECT DISTINCT and set version.',
    })
  const rows = await workspace.table(
    `SELECT DISTINCT ${nameList(version ? [...parent, version] : parent)} FROM ${latest}`,
  )
  return {
    ...(await planRows(workspace, withDeclarations(children, table.columns), options)),
    convert,
    parents: { key: parent, rows },
  }
}

async function planRows(
  workspace: Workspace,
  table: Table,
  { mode, key = [], scope, version: versionName }: SinkOptions,
): Promise<LoadPlan> {
  if (mode !== 'upsert') return { clears: mode === 'replace', scope, key: [], rows: table }
  for (const name of key) requireColumn(table.columns, name)
  const change = hasChanges(table) ? `coalesce(${changeColumn}::VARCHAR, 'upsert')` : `'upsert'`
  const hasNull = key.map((name) => `${quoteName(name)} IS NULL`).join(' OR ')
  const [[truncates, nulls, repeats, unknown] = []] = await workspace.query(`
    SELECT count(*) FILTER (${change} = 'truncate'), count(*) FILTER (${change} <> 'truncate' AND (${hasNull})),
      count(*) - count(DISTINCT row(${nameList(key)})),
      any_value(${change}) FILTER (${change} NOT IN ('upsert', 'delete', 'truncate')) FROM ${scan(table)}`)
  if (unknown !== null) {
    throw new Fault('value-invalid', `Cannot upsert: ${changeColumn} is "${unknown}" in some rows`, {
      hint: 'Use upsert, delete or truncate, or rename the column.',
    })
  }
  if (nulls !== '0') {
    throw new Fault(
      'key-invalid',
      `Cannot upsert: ${nulls} rows have no value for the key ${nameList(key)}`,
      {
        hint: 'Reject these rows with a notNull check, or choose another key.',
      },
    )
  }
  const version = versionName === undefined ? undefined : requireColumn(table.columns, versionName)
  if (repeats !== '0')
    workspace.log(
      `${repeats} rows repeat a key; the ${version ? 'highest version' : 'last row'} of each key is written`,
    )
  else if (!hasChanges(table)) return { clears: false, scope, version, key, rows: table }

  const byKey = `PARTITION BY ${nameList(key)}`
  const rank = version === undefined ? 'NULL' : quoteName(version.name)
  // A delete without a version removes whatever came before it.
  const latest = `(SELECT *, file_row_number FROM ${scan(table)} QUALIFY file_row_number >=
      max(if(${change} = 'delete' AND ${rank} IS NULL, file_row_number, 0)) OVER (${byKey}))
    QUALIFY row_number() OVER (${byKey} ORDER BY ${rank} DESC NULLS LAST, file_row_number DESC) = 1`
  const from = `FROM (FROM ${repeats === '0' ? scan(table) : latest})`
  const columns = table.columns.filter(({ name }) => name !== changeColumn)
  return {
    clears: truncates !== '0',
    scope,
    version: truncates === '0' ? version : undefined,
    origin: table.columns.find(({ isCaptured }) => isCaptured === true)?.origin,
    key,
    deletes: await workspace.table(
      `SELECT ${nameList(version ? [...key, version] : key)} ${from} WHERE ${change} = 'delete'`,
    ),
    rows: withDeclarations(
      await workspace.table(`SELECT ${nameList(columns)} ${from} WHERE ${change} = 'upsert'`),
      columns,
    ),
  }
}

/** Renames the columns that the target has in another case, so that `Email` fills `email`. */
export async function matchColumns<O extends SinkOptions>(
  workspace: Workspace,
  table: Table,
  options: O,
  existing: readonly string[],
): Promise<[Table, O]> {
  if (existing.length === 0 && options.mode === 'upsert') await checkNewTable(workspace, table)
  function targetName(name: string): string {
    if (existing.includes(name)) return name
    const matches = existing.filter((each) => each.toLowerCase() === name.toLowerCase())
    if (matches.length <= 1) return matches[0] ?? name
    throw new Fault(
      'column-unknown',
      `${quoteName(name)} could mean any of the columns ${nameList(matches)}`,
      {
        hint: 'Rename it in SQL.',
      },
    )
  }
  if (table.columns.every(({ name }) => targetName(name) === name)) return [table, options]
  const list = table.columns.map(({ name }) => `${quoteName(name)} AS ${quoteName(targetName(name))}`)
  const renamed = await workspace.table(`SELECT ${list.join(', ')} FROM ${scan(table)}`)
  const columns = table.columns.map((column) => ({ ...column, name: targetName(column.name) }))
  return [
    { ...renamed, columns },
    {
      ...options,
      key: options.key?.map(targetName),
      parent: options.parent?.map(targetName),
      version: options.version && targetName(options.version),
      scope: Object.fromEntries(
        Object.entries(options.scope ?? {}).map(([name, value]) => [targetName(name), value]),
      ),
    },
  ]
}

/** Changes that begin a new table, as after the table was dropped, lack the rows that have not changed. */
export async function checkNewTable(workspace: Workspace, table: Table): Promise<void> {
  if (table.columns.some(({ isIncrement }) => isIncrement === true))
    throw new Fault('rows-lost', 'The table is missing, and a new one lacks the rows of earlier runs', {
      hint: 'Restore the table, or use "pipeline reset" to load all rows again.',
    })
  if (!table.columns.some(({ origin }) => origin !== undefined)) return
  if (
    (await workspace.value(`SELECT 1 FROM ${scan(table)} WHERE ${changeColumn} = 'truncate' LIMIT 1`)) ===
    null
  )
    workspace.warn(
      'The table is new, and lacks the rows of earlier runs; use "pipeline reset" to load all rows again',
    )
}

export function cascadeRefused(target: string, child: string): Fault {
  return new Fault(
    'key-invalid',
    `Replacing ${target} would delete or change the rows of ${child} that refer to it`,
    {
      hint: 'Use upsert with a key, or remove the ON DELETE action of the foreign key.',
    },
  )
}

/** The clause that makes an insert an upsert, in SQLite and PostgreSQL. */
export function conflictClause({ key, rows }: LoadPlan, stale: string): string {
  if (key.length === 0) return ''
  const updates = rows.columns
    .filter(({ name }) => !key.includes(name))
    .map(({ name }) => `${quoteName(name)} = excluded.${quoteName(name)}`)
  return `ON CONFLICT (${nameList(key)}) DO ${updates.length === 0 ? 'NOTHING' : `UPDATE SET ${updates.join(', ')} WHERE NOT ${stale}`}`
}
