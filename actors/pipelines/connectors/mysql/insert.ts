// Inserts rows into MySQL or MariaDB, and refuses values that the server would adjust.
import { Fault } from 'troupe'
import { familyOf, instantType } from '../../data/columns.ts'
import { identifier, literal } from './session.ts'
import type { Column, Table } from '../../data/columns.ts'
import type { Workspace } from '../../data/workspace.ts'
import type { Session } from './session.ts'

const statementLength = 1024 * 1024
export const list = (names: readonly (Column | string)[]): string =>
  names.map((each) => identifier(typeof each === 'string' ? each : each.name)).join(', ')

/** @param labelled the ENUM and SET columns, in which an unquoted number would be a position */
export async function insert(
  workspace: Workspace,
  session: Session,
  target: string,
  table: Table,
  labelled: readonly string[],
): Promise<void> {
  const encoders = table.columns.map(({ name, type }) => (text: string): string => {
    if (labelled.includes(name)) return literal(text)
    if (type === 'BLOB') return `X'${text.slice(2)}'`
    if (type === 'BOOLEAN' || (familyOf(type) === 'number' && /^-?\d+(\.\d+)?$/.test(text))) return text
    const value = type === instantType ? text.replace('T', ' ').replace('Z', '') : text
    return `'${value.replaceAll(/['\\]/g, '\\$&')}'`
  })
  let values = ''
  async function send(): Promise<void> {
    const { warnings } = await session
      .query(`INSERT INTO ${target} (${list(table.columns)}) VALUES ${values.slice(1)}`)
      .catch((error: unknown) => {
        throw /^(22|23|01)/.test(String((error as { sqlState?: string }).sqlState))
          ? refused((error as Error).message)
          : error
      })
    values = ''
    if (warnings > 0) throw refused((await session.query('SHOW WARNINGS')).rows[0]?.[2] ?? '')
  }
  for await (const chunk of workspace.textRows(table)) {
    for (const row of chunk) {
      values += `,(${row.map((text, index) => (text === null ? 'NULL' : encoders[index]?.(text))).join()})`
      if (values.length > statementLength) await send()
    }
  }
  if (values !== '') await send()
}

function refused(reason: string): Fault {
  return new Fault('value-invalid', `MySQL cannot store a row unchanged: ${reason.slice(0, 300)}`, {
    hint: 'Change the type, collation or constraint of the column, or cast the value in SQL.',
  })
}
