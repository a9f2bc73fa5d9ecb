// Creates and changes the columns of a SQLite sink. SQLite has no comments on columns, so the marks are rows among the loads.
import { familyOf, instantType, isInteger, nameList, quoteName, scan } from '../data/columns.ts'
import { loadsTable } from './load-plan.ts'
import { prepareColumns } from './prepare-columns.ts'
import { escaped, unescaped } from '../../shared/sqlite-text.ts'
import type { DatabaseSync } from 'node:sqlite'
import type { Column, Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'
import type { LoadPlan } from './load-plan.ts'

const printedSql = (column: string): string => `troupe_text(${escaped(quoteName(column))})`

export function prepareTarget(
  workspace: Workspace,
  database: DatabaseSync,
  table: string,
  existing: readonly Column[],
  plan: LoadPlan,
): Promise<Table> {
  const target = quoteName(table)
  const filled = (name: string): string => `FROM ${target} WHERE ${quoteName(name)} IS NOT NULL`
  const storedType = (name: string): string | undefined =>
    existing.find((column) => column.name.toLowerCase() === name.toLowerCase())?.type
  const prefixOf = (name: string): string => `column ${nameList([table, name]).toLowerCase()} `
  const marks = `FROM ${loadsTable} WHERE id BETWEEN ?1 AND ?1 || '~'`
  function commentOf(name: string): string {
    const row = database.prepare(`SELECT id ${marks}`).get(prefixOf(name))
    return String(row?.['id'] ?? '').slice(prefixOf(name).length)
  }
  function mark(name: string, comment: string): void {
    database.prepare(`DELETE ${marks}`).run(prefixOf(name))
    if (comment !== '')
      database.prepare(`INSERT INTO ${loadsTable} (id) VALUES (?)`).run(prefixOf(name) + comment)
  }
  // SQLite's own casts do not keep every digit of a double.
  database.function('troupe_text', { useBigIntArguments: true }, (value) => String(unescaped(value)))
  database.function('troupe_double', (value) => {
    const text = unescaped(value)
    return Number.isFinite(Number(text)) ? Number(text) : text
  })

  async function alter(column: Column, value: string): Promise<void> {
    const name = quoteName(column.name)
    const type = await sqliteType(workspace, plan.rows, column)
    const update = (set: string): string => `UPDATE ${target} SET ${set} = ${value} WHERE ${name} IS NOT NULL`
    if (type === storedType(column.name)) database.exec(update(name))
    else
      database.exec(`ALTER TABLE ${target} ADD _troupe_typed ${type}; ${update('_troupe_typed')};
        ALTER TABLE ${target} DROP ${name}; ALTER TABLE ${target} RENAME _troupe_typed TO ${name}`)
  }

  return prepareColumns(workspace, plan, {
    existing: existing.map(({ name, type }) => ({ name, type, comment: commentOf(name) })),
    typeOf: (column) => sqliteType(workspace, plan.rows, column),
    hasValue: (name) => database.prepare(`SELECT 1 ${filled(name)}`).get() !== undefined,
    printedValues(name) {
      const spool = workspace.spool()
      const select = database.prepare(
        `SELECT ${escaped('text')} AS text FROM (SELECT DISTINCT ${printedSql(name)} AS text ${filled(name)})`,
      )
      for (const { text } of select.iterate()) spool.add([String(unescaped(text))])
      return spool.relation(1)
    },
    retype: (column) => alter(column, 'NULL'),
    async convert(column, { replacements }, comment) {
      database.exec(
        'CREATE TEMP TABLE _troupe_texts (_troupe_printed TEXT PRIMARY KEY, _troupe_converted TEXT)',
      )
      const insert = database.prepare('INSERT INTO _troupe_texts VALUES (?, ?)')
      for await (const chunk of workspace.textRows(replacements)) for (const row of chunk) insert.run(...row)
      const printed = printedSql(column.name)
      const text = `coalesce((SELECT _troupe_converted FROM _troupe_texts WHERE _troupe_printed = ${printed}), ${printed})`
      await alter(column, column.type === 'DOUBLE' ? `troupe_double(${escaped(text)})` : text)
      database.exec('DROP TABLE _troupe_texts')
      mark(column.name, comment)
    },
    async prepare(rows) {
      const added = []
      for (const column of rows.columns.filter(({ name }) => storedType(name) === undefined)) {
        added.push(`${quoteName(column.name)} ${await sqliteType(workspace, rows, column)}`)
        // A dropped table or column leaves its mark behind.
        mark(column.name, '')
      }
      if (existing.length > 0) {
        for (const column of added) database.exec(`ALTER TABLE ${target} ADD COLUMN ${column}`)
        return
      }
      if (plan.key.length > 0) added.push(`PRIMARY KEY (${nameList(plan.key)})`)
      database.exec(`CREATE TABLE ${target} (${added.join(', ')})`)
    },
    mark(comments) {
      for (const [name, comment] of comments) mark(name, comment)
    },
  })
}

async function sqliteType(workspace: Workspace, table: Table, { name, type }: Column): Promise<string> {
  if (familyOf(type) === 'text' || familyOf(type) === 'json') return 'TEXT'
  if (type === instantType) return 'TIMESTAMPTZ'
  if (!/^(DECIMAL|UBIGINT)/.test(type)) return isInteger(type) ? 'INTEGER' : type
  // SQLite keeps 15 digits of a decimal, unless TEXT is part of the type's name.
  const digits = `regexp_replace(${quoteName(name)}::VARCHAR, '^-|\\.(\\d*?)0*$', '\\1', 'g')`
  const length = Number(await workspace.value(`SELECT max(length(${digits})) FROM ${scan(table)}`))
  return length > 15 ? type.replace(/^\w+/, 'DECIMAL_TEXT') : type
}
