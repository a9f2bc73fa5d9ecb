// Change capture: a consistent snapshot in the first run, and then the latest change of each row since the last run.
import { hash } from 'node:crypto'
import { setTimeout } from 'node:timers/promises'
import { Fault } from 'troupe'
import { changeColumn, nameList, quoteName, quoteText } from '../../data/columns.ts'
import { typeColumns } from '../../data/typing.ts'
import { lsnNumber, receiveChanges } from './change-stream.ts'
import { tablesOf } from './driver.ts'
import { connect, copyOut, plansOf, tableName } from './session.ts'
import type { Client } from 'pg'
import type { TextRow } from '../../data/columns.ts'
import type { Workspace } from '../../data/workspace.ts'
import type { Driver } from '../connector.ts'
import type { PostgresOptions } from './session.ts'

/** Captured changes after which a run stops at the end of the transaction. */
const changeRowsDefault = 1_000_000

interface CdcOptions extends PostgresOptions {
  readonly batchRows?: number
}

interface Position {
  readonly lsn: string
  /** Changes when the table is replaced or its columns change. */
  readonly signature: string
}

interface Capture {
  readonly options: CdcOptions
  readonly workspace: Workspace
  readonly client: Client
  readonly slot: string
  readonly columns: readonly string[]
  readonly sqlTypes: readonly string[]
  readonly key: readonly string[]
  readonly signature: string
}

/** The relation has a text column for each column of the table, followed by the kind of change. */
interface Changes {
  readonly relation: string
  readonly lsn: string
}

export const postgresCdc: Driver<CdcOptions> = {
  async read(options, { workspace, taskId, position, limit, typing }) {
    await using client = await connect(options, workspace.signal)
    const capture: Capture = {
      options,
      workspace,
      client,
      slot: taskId,
      ...(await describeTable(client, options)),
    }
    const plans = [...(await plansOf(client, selectAll(capture))), { name: changeColumn, type: 'VARCHAR' }]
    if (limit !== undefined) {
      return {
        table: await typeColumns(workspace, await currentRows(capture, `LIMIT ${limit}`), plans, typing),
      }
    }
    const changes = position === undefined ? undefined : await changesSince(capture, position as Position)
    const { relation, lsn } = changes ?? (await snapshot(capture))
    const table = await typeColumns(workspace, relation, plans, typing)
    return { table, position: { lsn, signature: capture.signature } satisfies Position }
  },

  async commit(options, position, { workspace, taskId }) {
    await using client = await connect(options, workspace.signal)
    await idleSlot(client, taskId)
    await client.query(
      `SELECT pg_replication_slot_advance(slot_name, $2) FROM pg_replication_slots
       WHERE slot_name = $1 AND confirmed_flush_lsn < $2`,
      [taskId, (position as Position).lsn],
    )
  },

  async release(options, { workspace, taskId }) {
    await using client = await connect(options, workspace.signal)
    await dropSlot(client, taskId)
  },

  async tables(options, signal) {
    await using client = await connect(options, signal)
    return await tablesOf(client, options.schema)
  },
}

async function describeTable(
  client: Client,
  options: CdcOptions,
): Promise<Pick<Capture, 'columns' | 'sqlTypes' | 'key' | 'signature'>> {
  const { rows } = await client.query<{ name: string; type: string; identity: string }>(
    `SELECT attrelid, attnum, attname AS name, format_type(atttypid, atttypmod) AS type, relreplident AS identity
     FROM pg_attribute JOIN pg_class ON oid = attrelid
     WHERE attrelid = $1::regclass AND attnum > 0 AND NOT attisdropped AND attgenerated = '' ORDER BY attnum`,
    [tableName(options)],
  )
  const [schema] = await tablesOf(client, options.schema, options.table)
  const key = schema?.primaryKey ?? []
  const deferrable = await client.query(
    'SELECT FROM pg_index WHERE indrelid = $1::regclass AND indisprimary AND NOT indimmediate',
    [tableName(options)],
  )
  // Publishing such a table would make the application's own updates fail.
  if (key.length === 0 || deferrable.rowCount !== 0 || !['d', 'f'].includes(rows[0]?.identity ?? '')) {
    throw new Fault(
      'key-invalid',
      `Cannot capture ${tableName(options)}: no primary key identifies its changes`,
      {
        hint: 'Add a primary key that is not deferrable, and use REPLICA IDENTITY DEFAULT or FULL.',
      },
    )
  }
  const signature = hash('sha256', JSON.stringify([rows, key]))
  return { columns: rows.map(({ name }) => name), sqlTypes: rows.map(({ type }) => type), key, signature }
}

function selectAll({ columns, options }: Capture): string {
  return `SELECT ${nameList(columns)} FROM ${tableName(options)}`
}

async function currentRows(capture: Capture, clause = ''): Promise<string> {
  const width = capture.columns.length
  const rows = await copyOut(capture.workspace, capture.client, `${selectAll(capture)} ${clause}`, width)
  return `(SELECT *, 'upsert' AS c${width} FROM ${rows})`
}

/** Ends an earlier attempt's use of the slot, and returns its confirmed position if it is usable. */
async function idleSlot(client: Client, slot: string): Promise<string | undefined> {
  for (;;) {
    const { rows } = await client.query<{ active: boolean; lsn: string | null; wal_status: string }>(
      `SELECT active, confirmed_flush_lsn AS lsn, wal_status, pg_terminate_backend(active_pid)
       FROM pg_replication_slots WHERE slot_name = $1`,
      [slot],
    )
    const [found] = rows
    if (found?.active !== true) return found?.wal_status === 'lost' ? undefined : (found?.lsn ?? undefined)
    await setTimeout(20)
  }
}

async function dropSlot(client: Client, slot: string): Promise<void> {
  await idleSlot(client, slot)
  await client.query(
    'SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = $1',
    [slot],
  )
  await client.query(`DROP PUBLICATION IF EXISTS ${quoteName(slot)}`)
}

/** A new slot exports the snapshot at which its changes begin, so no change is missed or seen twice. */
async function snapshot(capture: Capture): Promise<Changes> {
  const { client, slot, options, workspace } = capture
  await dropSlot(client, slot)
  await client.query(
    `CREATE PUBLICATION ${quoteName(slot)} FOR TABLE ${tableName(options)} WITH (publish_via_partition_root)`,
  )
  await using replication = await connect(options, workspace.signal, true)
  const { rows } = await replication.query<{ consistent_point: string; snapshot_name: string }>(
    `CREATE_REPLICATION_SLOT ${quoteName(slot)} LOGICAL pgoutput EXPORT_SNAPSHOT`,
  )
  const { consistent_point: lsn = '', snapshot_name: name = '' } = rows[0] ?? {}
  await client.query(
    `BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET TRANSACTION SNAPSHOT ${quoteText(name)}`,
  )
  workspace.log(`Taking a snapshot at ${lsn} for the replication slot ${slot}`)
  const truncate = `SELECT 'truncate' AS c${capture.columns.length}`
  return { relation: `(${truncate} UNION ALL BY NAME FROM ${await currentRows(capture)})`, lsn }
}

/** Returns undefined if a new snapshot is needed. The default of an added column, for one, appears in no change. */
async function changesSince(capture: Capture, position: Position): Promise<Changes | undefined> {
  const { client, slot, options, workspace, columns, key } = capture
  const confirmed = await idleSlot(client, slot)
  if (confirmed === undefined || lsnNumber(confirmed) > lsnNumber(position.lsn)) {
    workspace.log(`The replication slot no longer has the changes since ${position.lsn}`)
    return undefined
  }
  if (position.signature !== capture.signature) {
    workspace.log('The columns of the table have changed')
    return undefined
  }
  // The marker ends the batch, and lets the slot advance while this table is idle.
  const marker = await client.query<{ lsn: string }>(
    `SELECT pg_logical_emit_message(true, 'troupe', '') AS lsn`,
  )
  const range = { fromLsn: position.lsn, untilLsn: marker.rows[0]?.lsn ?? position.lsn }
  const rowsMax = options.batchRows ?? changeRowsDefault
  const spool = workspace.spool()
  await using replication = await connect(options, workspace.signal, true)
  const received = await receiveChanges(replication, { slot, columns, key, rowsMax, ...range }, spool)
  await replication.end()
  if (received.isAltered) return undefined

  let relation = spool.relation(columns.length + 2)
  if (received.hasRewrites) {
    const order = `c${columns.length + 1}::BIGINT`
    await workspace.query(`CREATE OR REPLACE TABLE changes AS FROM ${relation} WHERE ${order} >= ${received.truncatedAt}
      QUALIFY row_number() OVER (PARTITION BY ${keyColumns(capture)} ORDER BY ${order} DESC) = 1 ORDER BY ${order}`)
    relation =
      received.partialTransactions.size === 0
        ? 'changes'
        : await complete(capture, received.partialTransactions)
  }
  return { relation, lsn: received.lsn }
}

function keyColumns({ key, columns }: Capture): string {
  return key.map((name) => `c${columns.indexOf(name)}`).join(', ')
}

/**
 * Replaces rows that lack unchanged TOAST values by their current version, so that transforms see whole rows.
 * If such a row has changed or disappeared since, the next batch contains that change.
 */
async function complete(capture: Capture, transactions: ReadonlySet<number>): Promise<string> {
  const { client, workspace, columns, sqlTypes, key } = capture
  // A commit is replicated slightly before it becomes visible.
  const running = `SELECT FROM pg_locks WHERE locktype = 'transactionid' AND transactionid::text = ANY ($1)`
  while ((await client.query(running, [[...transactions]])).rowCount !== 0) await setTimeout(20)

  const kind = `c${columns.length}`
  const values = key.map((name, index) => `(wanted ->> ${index})::${sqlTypes[columns.indexOf(name)]}`)
  const spool = workspace.spool()
  for await (const keys of workspace.stream(
    `SELECT ${keyColumns(capture)} FROM changes WHERE ${kind} = 'partial'`,
  )) {
    const { rows } = await client.query<TextRow>({
      text: `${selectAll(capture)} WHERE (${nameList(key)}) IN (SELECT ${values.join(', ')} FROM json_array_elements($1) AS wanted)`,
      values: [JSON.stringify(keys)],
      rowMode: 'array',
      types: { getTypeParser: () => String },
    })
    for (const row of rows) spool.add([...row, 'upsert'])
  }
  return `(FROM changes WHERE ${kind} <> 'partial' UNION ALL BY NAME FROM ${spool.relation(columns.length + 1)})`
}
