// Writes a MySQL or MariaDB table in one transaction, and refuses values that the server would adjust.
import { hash } from 'node:crypto'
import { familyOf } from '../../data/columns.ts'
import { cascadeRefused, loadsTable, matchColumns, planLoad } from '../load-plan.ts'
import { claimScope, inScope, isStale, reportStale } from '../load-rule.ts'
import { insert, list } from './insert.ts'
import { identifier, literal, Session } from './session.ts'
import { prepareTarget } from './target.ts'
import type { Column, Table } from '../../data/columns.ts'
import type { WriteContext } from '../connector.ts'
import type { SinkOptions } from '../load-plan.ts'
import type { MySqlOptions, MySqlTable } from './session.ts'

export async function writeTable(
  given: MySqlOptions & SinkOptions,
  input: Table,
  { workspace, loadId }: WriteContext,
): Promise<void> {
  using session = await Session.open(given, workspace.signal)
  await session.query(`SET sql_mode = 'STRICT_ALL_TABLES,NO_AUTO_VALUE_ON_ZERO,NO_ENGINE_SUBSTITUTION'`)
  const table = await session.resolve(given.table)
  const { quoted: target, database } = table
  await session.query(`SELECT get_lock('troupe ${hash('sha1', target)}', 86400)`)
  const columns = await session.columns(table)
  const existing = columns.map(({ name }) => name)
  const labelled = columns.filter(({ declared }) => /^(enum|set)\(/.test(declared)).map(({ name }) => name)
  const plan = await planLoad(workspace, ...(await matchColumns(workspace, input, given, existing)))
  const { key, deletes, parents } = plan
  // Changes of tables commit by themselves, so they come first.
  const rows = await prepareTarget(workspace, session, table, plan)
  const loads = `${identifier(database)}.${loadsTable}`
  if ((await session.columns({ database, table: loadsTable })).length === 0)
    await session.query(
      `CREATE TABLE IF NOT EXISTS ${loads} (id char(64) PRIMARY KEY, loaded_at datetime DEFAULT CURRENT_TIMESTAMP) ENGINE = InnoDB`,
    )
  async function stage(name: string, staged: Table, by = key): Promise<string> {
    const quoted = `${identifier(database)}.${name}`
    await session.query(
      `CREATE TEMPORARY TABLE ${quoted} (PRIMARY KEY (${list(by)})) SELECT ${list(staged.columns)} FROM ${target} LIMIT 0`,
    )
    await insert(workspace, session, quoted, staged, labelled)
    return `${quoted} AS staged`
  }
  const removed =
    deletes === undefined || deletes.rows === 0 ? undefined : await stage('_troupe_deletes', deletes)
  const staged = key.length === 0 ? undefined : await stage('_troupe_rows', rows)
  const delivered = parents && (await stage('_troupe_parents', parents.rows, parents.key))

  await session.query('START TRANSACTION')
  if (
    (await session.query(`INSERT IGNORE INTO ${loads} (id) VALUES ('${hash('sha256', loadId)}')`))
      .affected === 0
  ) {
    workspace.log('An earlier attempt has already written these rows')
    return
  }
  const scope = inScope(plan, (name) => `${target}.${identifier(name)}`, literal)
  const owned = `${target} WHERE ${scope}`
  await claimScope(plan, { table: table.table, owned, loads }, async (sql) => (await session.query(sql)).rows)
  const comparable = (row: string, { name, type }: Column): string =>
    `${row === 'loaded' ? 'staged' : target}.${identifier(name)}${familyOf(type) === 'number' ? ' + 0' : ''}`
  if (staged === undefined) {
    if (plan.clears) {
      await checkNoCascade(session, table)
      await session.query(`DELETE FROM ${owned}`)
    }
    await insert(workspace, session, target, rows, labelled)
  } else {
    // ON DUPLICATE KEY UPDATE would also overwrite a row that is equal in another unique column.
    const sameIn = (names: readonly string[]): string =>
      names.map((name) => `${target}.${identifier(name)} = staged.${identifier(name)}`).join(' AND ')
    const same = sameIn(key)
    const names = rows.columns.map(({ name }) => identifier(name))
    const isChild = parents === undefined ? 'false' : `${sameIn(parents.key)} AND ${scope}`
    const isOlder = isStale(plan, 'delete', comparable)
    const hasStaleParent = `EXISTS (SELECT 1 FROM ${target} WHERE ${isChild} AND ${isOlder})`
    if (delivered !== undefined)
      await session.query(`DELETE ${target} FROM ${target} JOIN ${delivered} ON ${isChild}
        WHERE NOT ${isOlder} AND NOT EXISTS (SELECT 1 FROM ${staged} WHERE ${same})`)
    if (removed !== undefined)
      await session.query(
        `DELETE ${target} FROM ${target} JOIN ${removed} ON ${same} WHERE ${scope} AND NOT ${isStale(plan, 'delete', comparable)}`,
      )
    if (plan.clears)
      await session.query(`DELETE FROM ${owned} AND NOT EXISTS (SELECT 1 FROM ${staged} WHERE ${same})`)
    const stale = isStale(plan, 'upsert', comparable)
    reportStale(
      workspace,
      plan,
      Number(
        await session.value(`SELECT count(*) FROM ${staged}
        WHERE EXISTS (SELECT 1 FROM ${target} WHERE ${same} AND ${stale}) OR ${hasStaleParent}`),
      ),
    )
    await session.query(
      `UPDATE ${target} JOIN ${staged} ON ${same} SET ${names.map((name) => `${target}.${name} = staged.${name}`).join(', ')} WHERE NOT ${stale}`,
    )
    await session.query(`INSERT INTO ${target} (${names.join(', ')}) SELECT ${names.join(', ')} FROM ${staged}
      WHERE NOT EXISTS (SELECT 1 FROM ${target} WHERE ${same}) AND NOT ${hasStaleParent}`)
  }
  await session.query('COMMIT')
}

async function checkNoCascade(session: Session, { database, table, quoted }: MySqlTable): Promise<void> {
  const { rows } = await session.query(`SELECT k.table_schema, k.table_name, k.column_name
    FROM information_schema.key_column_usage k JOIN information_schema.referential_constraints r USING (constraint_schema, constraint_name)
    WHERE k.referenced_table_schema = ${literal(database)} AND k.referenced_table_name = ${literal(table)}
      AND r.delete_rule NOT IN ('RESTRICT', 'NO ACTION')`)
  for (const [schema, name, column] of rows as [string, string, string][]) {
    const child = `${identifier(schema)}.${identifier(name)}`
    if (child === quoted) continue
    const found = await session.value(
      `SELECT 1 FROM ${child} WHERE ${identifier(column)} IS NOT NULL LIMIT 1 LOCK IN SHARE MODE`,
    )
    if (found !== undefined) throw cascadeRefused(quoted, child)
  }
}
