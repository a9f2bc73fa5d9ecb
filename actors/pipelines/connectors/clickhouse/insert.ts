// Inserts the rows of a table into ClickHouse.
import { hash, randomUUID } from 'node:crypto'
import { Readable } from 'node:stream'
import { encode, identifier } from './session.ts'
import type { Table } from '../../data/columns.ts'
import type { Workspace } from '../../data/workspace.ts'
import type { WriteContext } from '../connector.ts'
import type { Session } from './session.ts'

export async function insert(
  session: Session,
  target: string,
  table: Table,
  { workspace, loadId }: WriteContext,
  isModern: boolean,
): Promise<void> {
  if (table.rows === 0) return
  await (isModern
    ? send(session, target, table, workspace, { loadId })
    : insertExactly(session, target, table, workspace))
}

/** A server may parse 1.118 as 1.1179999999999999, so doubles pass through a second table as their bits. */
export async function insertExactly(
  session: Session,
  target: string,
  table: Table,
  workspace: Workspace,
): Promise<void> {
  if (table.rows === 0) return
  const stored = new Map((await session.describe(target)).map(({ name, type }) => [name, type]))
  const asBits = table.columns.map(
    ({ name, type }) => type !== 'BOOLEAN' && /^(Nullable\()?Float64/.test(stored.get(name) ?? ''),
  )
  if (!asBits.includes(true)) return send(session, target, table, workspace, {})
  const names = table.columns.map(({ name }) => identifier(name))
  const declared = table.columns.map(
    ({ name }, index) =>
      `${identifier(name)} ${asBits[index] ? stored.get(name)?.replace('Float', 'UInt') : stored.get(name)}`,
  )
  const values = names.map((name, index) =>
    asBits[index] ? `reinterpretAsFloat64(reinterpretAsString(${name}))` : name,
  )
  const staging = `_troupe_${randomUUID().replaceAll('-', '')}`
  await session.run(`CREATE TABLE ${staging} (${declared.join(', ')}) ENGINE = StripeLog`)
  try {
    await send(session, staging, table, workspace, { asBits })
    await session.run(
      `INSERT INTO ${target} (${names.join(', ')}) SELECT ${values.join(', ')} FROM ${staging}`,
    )
  } finally {
    await session.client.command({ query: `DROP TABLE IF EXISTS ${staging}` })
  }
}

const double = new DataView(new ArrayBuffer(8))

function bitsOf(text: string): string {
  double.setFloat64(0, Number(text.replace(/inf(inity)?/i, 'Infinity')))
  return String(double.getBigUint64(0))
}

/** With `loadId`, the server ignores a repetition. */
async function send(
  session: Session,
  target: string,
  table: Table,
  workspace: Workspace,
  { loadId, asBits = [] }: { loadId?: string; asBits?: readonly boolean[] },
): Promise<void> {
  const cell = (text: string | null, index: number): string =>
    asBits[index] === true && text !== null ? bitsOf(text) : encode(text)
  async function* lines(): AsyncGenerator<string> {
    for await (const chunk of workspace.textRows(table))
      yield chunk.map((row) => `${row.map(cell).join('\t')}\n`).join('')
  }
  await session.client.insert({
    table: target,
    columns: table.columns.map(({ name }) => identifier(name)) as [string, ...string[]],
    format: 'TabSeparated',
    values: Readable.from(lines(), { objectMode: false }),
    abort_signal: workspace.signal,
    clickhouse_settings: {
      date_time_input_format: 'best_effort',
      ...(loadId !== undefined && { insert_deduplication_token: hash('sha256', loadId) }),
    },
  })
}
