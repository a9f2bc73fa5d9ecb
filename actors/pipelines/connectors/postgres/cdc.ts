// Change capture: a consistent snapshot in the first run, and then the latest change of each row since the last run.
import { hash } from 'node:crypto'
import { Fault } from 'troupe'
import { asCaptured, changeColumn, nameList } from '../../data/columns.ts'
import { ChangeBuffer } from '../../replication/change-buffer.ts'
import { evolve, layoutOf } from '../../replication/evolution.ts'
import { keyPlacesOf, sourceTables } from '../../replication/source-tables.ts'
import { mark } from '../../replication/source.ts'
import { lsnNumber, lsnText, SlotReader } from './pgoutput.ts'
import { tablesOf } from './driver.ts'
import { repairPublication } from './publication.ts'
import { connect, copyOut, tableName, takeOver, withSchema } from './session.ts'
import { SlotClaim } from './slot.ts'
import { keepScales, plansOf, typeRows } from './values.ts'
import type { Client } from 'pg'
import type { Workspace } from '../../data/workspace.ts'
import type { Driver } from '../connector.ts'
import type { Layout } from '../../replication/evolution.ts'
import type { Shape, SourceTable } from '../../replication/source-tables.ts'
import type { PostgresOptions } from './session.ts'

/** Captured changes after which a run stops at the end of the transaction. */
const changeRowsDefault = 1_000_000

interface CdcOptions extends PostgresOptions {
  readonly batchRows?: number
  readonly publication?: string
}

interface Position extends Shape {
  readonly lsn: string
  readonly layout?: Layout
}

interface Capture extends SourceTable {
  readonly options: CdcOptions
  readonly workspace: Workspace
  readonly client: Client
  readonly claim: SlotClaim
  readonly publication: string
}

/** The relation has a text column for each column of the table, followed by the kind of change. */
interface Changes {
  readonly relation: string
  readonly layout: Layout
  readonly lsn: string
}

export const postgresCdc: Driver<CdcOptions> = {
  async read(given, { workspace, taskId, groupId = taskId, position, limit, typing, isPostgresCopy }) {
    await using client = await connect(given, workspace.signal)
    // Replication ignores row security, so a snapshot that a policy would filter must fail.
    await client.query('SET row_security = off')
    const options = await withSchema(client, given)
    const claim = new SlotClaim(client, taskId)
    if (limit === undefined) {
      await takeOver(client, taskId)
      await repairPublication(client, taskId)
    }
    const last = position as Position | undefined
    const { publication = taskId } = options
    // The marker ends the batch, and lets the slot advance while this table is idle.
    const until = limit === undefined ? await mark(client) : ''
    const described = await describeTable(client, options, publication).catch(async (error: unknown) => {
      // While a table without a key is published, PostgreSQL refuses its updates.
      if (limit === undefined && Fault.is(error)) await claim.release()
      throw error
    })
    if (described.blockedWrites !== undefined) workspace.warn(described.blockedWrites)
    const capture: Capture = {
      options,
      workspace,
      client,
      claim,
      publication,
      ...described,
    }
    const plans = [
      ...(await plansOf(client, selectAll(capture), capture.key)),
      { name: changeColumn, type: 'VARCHAR' },
    ]
    if (limit !== undefined) {
      return {
        table: await typeRows(workspace, await currentRows(capture, `LIMIT ${limit}`), plans, typing),
      }
    }
    const changes = last && (await changesSince(capture, last, lsnNumber(until)))
    const { relation, lsn, layout } = changes ?? (await snapshot(capture, groupId, last?.layout))
    const exact = await keepScales(
      workspace,
      relation,
      plans,
      (plan) => isPostgresCopy === true && plan.isKey !== true,
    )
    const server = await client.query<{ id: string }>(
      `SELECT system_identifier || current_database() AS id FROM pg_control_system()`,
    )
    const table = asCaptured(
      await typeRows(workspace, relation, exact, typing),
      `${server.rows[0]?.id} ${capture.quoted}`,
    )
    return { table, position: { lsn, layout, ...capture.shape } satisfies Position }
  },

  async commit(options, position, { workspace, taskId }) {
    await using client = await connect(options, workspace.signal)
    await new SlotClaim(client, taskId).confirm((position as Position).lsn)
  },

  // A sink that keeps failing must not keep the source's writes blocked.
  async resume(options, { workspace, taskId }) {
    await using client = await connect(options, workspace.signal)
    await repairPublication(client, taskId)
  },

  async release(options, { workspace, taskId }) {
    await using client = await connect(options, workspace.signal)
    await new SlotClaim(client, taskId).release()
  },

  async tables(options, signal) {
    await using client = await connect(options, signal)
    return await tablesOf(client, options.schema)
  },
}

function selectAll({ columns, options }: Capture): string {
  return `SELECT ${nameList(columns)} FROM ${tableName(options)}`
}

async function currentRows(capture: Capture, clause = ''): Promise<string> {
  const width = capture.columns.length
  const rows = await copyOut(capture.workspace, capture.client, `${selectAll(capture)} ${clause}`, width)
  return `(SELECT *, 'upsert' AS c${width} FROM ${rows})`
}

/** The slot's changes begin exactly at the snapshot, so no change is missed or seen twice. */
async function snapshot(capture: Capture, groupId: string, before: Layout | undefined): Promise<Changes> {
  const { claim, options, workspace } = capture
  await using replication = await connect(options, workspace.signal, true)
  const { slot, lsn } = await claim.beginSnapshot(
    options.publication === undefined ? capture.quoted : undefined,
    groupId,
    replication,
  )
  workspace.log(`Taking a snapshot at ${lsn} for the replication slot ${slot}`)
  const truncate = `SELECT 'truncate' AS c${capture.columns.length}`
  const relation = `(${truncate} UNION ALL BY NAME FROM ${await currentRows(capture)})`
  const { origin, hidden } = await describeTable(capture.client, options, capture.publication)
  const layout = layoutOf({ ...capture, hidden })
  // A sink keeps a dropped column, so a later column of that name needs a snapshot to clear it.
  const names = [...new Map([...(before?.names.map(([name]) => [name, 0] as const) ?? []), ...layout.names])]
  return { relation, lsn, layout: { ...layout, origin, names } }
}

/** Returns undefined if a new snapshot is needed. */
async function changesSince(
  capture: Capture,
  position: Position,
  until: bigint,
): Promise<Changes | undefined> {
  const { client, claim, publication, options, workspace, columns } = capture
  const evolved = await evolve(client, position, position.layout, capture)
  if (typeof evolved === 'string') {
    workspace.log(evolved)
    return undefined
  }
  // The publication may have gained the generated columns since the snapshot, and a change must have only known names.
  const hidden = capture.hidden.map(({ name, number }) => [name, number] as const)
  const layout = { ...evolved, names: [...new Map([...hidden, ...evolved.names])] }
  // A sink knows columns only by name, and adds them empty.
  const known = (position.layout ?? layout).columns
  const hasValues =
    known.every(({ name }, index) => name === columns[index]?.name) &&
    layout.columns.slice(known.length).every(({ fill }) => fill === null)
  if (!hasValues) {
    workspace.log('The columns of the table have changed')
    return undefined
  }

  const spool = workspace.spool()
  let truncatedAt = 0
  const received = await claim.readFrom(position.lsn, async (slot) => {
    await using replication = await connect(options, workspace.signal, true)
    using reader = new SlotReader(replication, slot, publication, position.lsn)
    const buffer = new ChangeBuffer(reader, [{ table: capture, layout, from: 0n }])
    const isEnough = (): boolean => buffer.count >= Math.max(1, options.batchRows ?? changeRowsDefault)
    for await (const [, changes] of buffer.read(client, until, isEnough)) {
      if (changes === 'altered') return changes
      if (changes.isTruncated)
        spool.add([...columns.map(() => null), 'truncate', String((truncatedAt = spool.rows))])
      for (const row of changes.deletes) spool.add([...row, 'delete', String(spool.rows)])
      for (const row of changes.upserts) spool.add([...row, 'upsert', String(spool.rows)])
    }
    return buffer
  })
  if (received === undefined)
    workspace.warn(
      `The replication slot no longer has the changes since ${position.lsn}, so a new snapshot is taken`,
    )
  if (typeof received !== 'object') return undefined

  const lsn = lsnText(received.next?.commitLsn ?? until)
  const relation = spool.relation(columns.length + 2)
  if (!received.wasFull) return { relation, lsn, layout }
  const order = `c${columns.length + 1}::BIGINT`
  const key = keyPlacesOf(capture).map((place) => `c${place}`)
  await workspace.query(`CREATE OR REPLACE TABLE changes AS FROM ${relation} WHERE ${order} >= ${truncatedAt}
    QUALIFY row_number() OVER (PARTITION BY ${key.join(', ')} ORDER BY ${order} DESC) = 1 ORDER BY ${order}`)
  return { relation: 'changes', lsn, layout }
}

/** Without generated columns. Refuses a table whose publication would miss rows or make the application's updates fail. */
async function describeTable(client: Client, options: CdcOptions, publication: string): Promise<SourceTable> {
  const { schema = 'public', table } = options
  const isGiven = options.publication !== undefined
  // A missing table or privilege may return, and so is not a reason to release the slot.
  await client.query(`SELECT FROM ${tableName(options)} LIMIT 0`)
  const [found] = await sourceTables(client, { schema, table, publication, isGiven })
  const cannot = `Cannot capture ${tableName(options)}`
  if (found?.heir) {
    throw new Fault('key-invalid', `${cannot}: ${found.heir} inherits from it, and no key spans both`, {
      hint: 'Use declarative partitions, or read the table with a cursor. "pipeline reset" ends an earlier capture.',
    })
  }
  if (found?.isLogged === false)
    throw new Fault('option-invalid', `${cannot}: it or a partition is unlogged`, {
      hint: 'Use ALTER TABLE … SET LOGGED.',
    })
  if (found?.hasVirtualIdentity === true && !isGiven) {
    throw new Fault(
      'key-invalid',
      `${cannot}: its replica identity has a virtual generated column, so PostgreSQL would refuse its updates and deletes`,
      { hint: 'Give it a primary key, and use REPLICA IDENTITY DEFAULT for the table and its partitions.' },
    )
  }
  if (found?.isStreamed !== true || found.key.length === 0) {
    throw new Fault('key-invalid', `${cannot}: no primary key identifies its changes`, {
      hint: 'Add a primary key that is not deferrable or generated, and use REPLICA IDENTITY DEFAULT or FULL. "pipeline reset" ends an earlier capture.',
    })
  }
  if (found.problem !== undefined) throw found.problem
  const { id: attrelid, identity, key } = found
  const columns = found.columns.filter(({ isGenerated }) => !isGenerated)
  // Stored positions have a hash of exactly this text.
  const signed = columns.map(({ number, name, declared }) => ({
    attrelid,
    attnum: number,
    name,
    type: declared,
    identity,
  }))
  return {
    ...found,
    columns,
    hidden: found.sendsGenerated ? found.columns.filter(({ isGenerated }) => isGenerated) : [],
    shape: { ...found.shape, signature: hash('sha256', JSON.stringify([signed, key])) },
  }
}
