// A replica in ClickHouse. Each table is a view of the current rows of a ReplacingMergeTree, which stores deletes as rows.
import { randomUUID } from 'node:crypto'
import { clickhouse, clickHouseType, readRows, unfitColumns } from '../connectors/clickhouse/driver.ts'
import { identifier, literal, Session } from '../connectors/clickhouse/session.ts'
import { changeColumn, scan } from '../data/columns.ts'
import { ownPrefix } from './source-tables.ts'
import type { Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'
import type { WriteContext } from '../connectors/connector.ts'
import type { SourceTable } from './source-tables.ts'
import type { TargetContext } from './target.ts'
import type { ColumnChanges, Store } from './typed-target.ts'

// A dot would be read as the end of a database's name.
const rowsOf = (name: string): string =>
  `${ownPrefix}rows_${name.replaceAll('%', '%25').replaceAll('.', '%2e')}`

export async function clickHouseStore(
  workspace: Workspace,
  address: URL,
  { schema, owner }: TargetContext,
  isSecond = false,
): Promise<Store> {
  const staging = `${ownPrefix}staging${isSecond ? '_second' : ''}`
  const server = {
    url: address.origin,
    database: schema ?? (decodeURIComponent(address.pathname.slice(1)) || 'default'),
    username: decodeURIComponent(address.username) || 'default',
    // The environment of a server is not for its projects.
    password:
      decodeURIComponent(address.password) || (owner ? '' : (process.env['CLICKHOUSE_PASSWORD'] ?? '')),
  }
  const session = await Session.open(server, workspace.signal)
  const stateTable = identifier(`${ownPrefix}replica`)
  async function write(table: string, key: readonly string[], rows: Table): Promise<void> {
    const context = { workspace, loadId: randomUUID() } as Pick<
      WriteContext,
      'workspace' | 'loadId'
    > as WriteContext
    await clickhouse.write?.(
      { ...server, table, key, mode: key.length > 0 ? 'upsert' : 'append' },
      rows,
      context,
    )
  }
  const dropTable = (name: string): Promise<void> => session.run(`DROP TABLE IF EXISTS ${identifier(name)}`)
  /** Gives the staging table or view this name, without a moment in which readers miss it. */
  async function publish(name: string): Promise<void> {
    const [target, old] = [identifier(name), `${staging}_old`]
    await dropTable(old)
    if (!(await session.exists(target))) await session.run(`RENAME TABLE ${staging} TO ${target}`)
    else if (await session.isModern()) await session.run(`EXCHANGE TABLES ${staging} AND ${target}`)
    else await session.run(`RENAME TABLE ${target} TO ${old}, ${staging} TO ${target}`)
    for (const each of [staging, old]) await dropTable(each)
  }
  async function createView({ name, key, columns }: SourceTable): Promise<void> {
    await dropTable(staging)
    await session.run(`CREATE VIEW ${staging} AS SELECT ${columns.map((column) => identifier(column.name)).join(', ')}
      FROM ${identifier(server.database)}.${identifier(rowsOf(name))} ${key.length > 0 ? 'FINAL' : ''} WHERE ${changeColumn} = 'upsert'`)
    await publish(name)
  }
  /** SQL for the text of a value, in the form in which the sink stores it. */
  async function storedText({ value, type }: ColumnChanges['added'][number]): Promise<string> {
    await dropTable(staging)
    await write(staging, [], await workspace.table(`SELECT (${value})::${type} AS stored`))
    return `unhex('${await session.value(`SELECT hex(toString(stored)) FROM ${staging}`)}')`
  }
  return {
    has: (name) => session.exists(identifier(name)),
    async state() {
      if (!(await session.exists(stateTable))) return undefined
      return (
        (await session.value(`SELECT state FROM ${stateTable} ORDER BY version DESC LIMIT 1`)) || undefined
      )
    },
    unfitColumns: (rows) => unfitColumns(workspace, session, rows),
    async replace(table, rows) {
      const { name, key } = table
      await dropTable(staging)
      await write(
        staging,
        key,
        await workspace.table(`SELECT *, 'upsert' AS ${changeColumn} FROM ${scan(rows)}`),
      )
      await publish(rowsOf(name))
      await createView(table)
    },
    async alter(table, { dropped, renamed, added }) {
      if (renamed.length > 0) throw new Error('A column was renamed')
      const alter = `ALTER TABLE ${identifier(rowsOf(table.name))}`
      for (const column of added) {
        const type = clickHouseType(column, await session.isModern())
        const fill = column.value === 'NULL' ? '' : `DEFAULT CAST(${await storedText(column)} AS ${type})`
        await session.run(`${alter} ADD COLUMN ${identifier(column.name)} Nullable(${type}) ${fill}`)
      }
      await createView(table)
      for (const name of dropped) await session.run(`${alter} DROP COLUMN ${identifier(name)}`)
    },
    read: async ({ name }) => (await readRows(session, identifier(name), { workspace, typing: {} })).table,
    async merge({ name, key, columns }, changes) {
      if (key.length > 0) return write(rowsOf(name), key, changes)
      const kinds = new Set(
        (await workspace.query(`SELECT DISTINCT ${changeColumn} FROM ${scan(changes)}`)).flat(),
      )
      const isTruncated = kinds.has('truncate')
      if (!isTruncated) await write(rowsOf(name), key, changes)
      if (!isTruncated && !kinds.has('delete')) return undefined
      // Without a key, each delete cancels one equal row in a new table.
      const [rows, list] = [
        identifier(rowsOf(name)),
        columns.map((column) => identifier(column.name)).join(', '),
      ]
      await dropTable(staging)
      await session.run(`CREATE TABLE ${staging} AS ${rows}`)
      await (isTruncated
        ? write(staging, key, await workspace.table(`FROM ${scan(changes)} WHERE ${changeColumn} = 'upsert'`))
        : session.run(`INSERT INTO ${staging} (${list}, ${changeColumn}) SELECT ${list}, 'upsert' FROM (
            SELECT ${list}, range(toUInt64(sum(if(assumeNotNull(${changeColumn}) = 'upsert', 1, -1)))) AS ${ownPrefix}copies
            FROM ${rows} GROUP BY ${list}) ARRAY JOIN ${ownPrefix}copies`))
      return publish(rowsOf(name))
    },
    async drop(name) {
      await dropTable(name)
      await dropTable(rowsOf(name))
    },
    async commit(state) {
      if (state === undefined) return session.run(`DROP TABLE IF EXISTS ${stateTable}`)
      await session.run(`CREATE TABLE IF NOT EXISTS ${stateTable} (id UInt8, version UInt64, state String)
        ENGINE = ReplacingMergeTree(version) ORDER BY id`)
      const version = Number(await session.value(`SELECT max(version) FROM ${stateTable}`)) + 1
      return session.run(`INSERT INTO ${stateTable} VALUES (1, ${version}, ${literal(state)})`)
    },
    [Symbol.asyncDispose]: () => session[Symbol.asyncDispose](),
  }
}
