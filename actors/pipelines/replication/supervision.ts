// Runs a replica for the service: it resolves the connections, takes requests between batches, and verifies on schedule.
import { Fault } from 'troupe'
import { connect } from '../connectors/postgres/session.ts'
import { resolveEndpoint } from '../execution/endpoint.ts'
import { isRace } from './failures.ts'
import { excludedNames } from './exclusions.ts'
import type { Environment } from '../execution/environment.ts'
import type { Background } from './background.ts'
import type { Batch, Replica, TableStatus } from './replica.ts'
import type { ReplicateOptions, Supervisor } from './replicate.ts'

/** `source` names a connection, and `target` a connection or a path in the project. */
export interface ReplicaSpec extends Omit<ReplicateOptions, 'once' | 'signal' | 'onProgress' | 'resync'> {
  readonly verifyEvery: number
  readonly alertLag: number
  readonly alertWal: number
}

export interface Verified {
  readonly atMs: number
  readonly isEqual: boolean
}

export async function addressesOf(
  { source, target }: ReplicaSpec,
  environment: Environment,
): Promise<{ source: string; target: string }> {
  async function urlOf(connection: string, connectors: RegExp): Promise<string> {
    const { connector, options } = await resolveEndpoint({ connection }, 'connection', { environment })
    if (!connectors.test(connector.name)) {
      throw new Fault(
        'option-invalid',
        `A replica cannot use the ${connector.name} connection "${connection}"`,
        {
          hint: 'Replicate from postgres to postgres, clickhouse, a .duckdb file or a folder/.',
        },
      )
    }
    const url = new URL(String(options['url']))
    for (const [option, part] of [
      ['username', 'username'],
      ['password', 'password'],
      ['database', 'pathname'],
    ] as const)
      if (typeof options[option] === 'string') url[part] = encodeURIComponent(options[option])
    return url.href
  }
  if (`${source}${target}`.includes('://'))
    throw new Fault('option-invalid', 'On a server, a replica needs named connections', {
      hint: 'Add them with "connector save".',
    })
  return {
    source: await urlOf(source, /^postgres/),
    target: /[./]/.test(target)
      ? environment.resolvePath(target)
      : await urlOf(target, /^(postgres|clickhouse)/),
  }
}

/** It has its own connection, because the log grows most while the replica cannot run. */
export async function retainedBytes(url: string, slot: string, signal: AbortSignal): Promise<number> {
  await using client = await connect({ url }, signal)
  const { rows } = await client.query<{ bytes: string | null }>(
    'SELECT pg_current_wal_lsn() - restart_lsn AS bytes FROM pg_replication_slots WHERE slot_name = $1',
    [slot],
  )
  return Number(rows[0]?.bytes ?? 0)
}

/** What the actor and the task that runs its replica share. */
export class Supervision implements Supervisor {
  id = ''
  isRunning = false
  hasStepped = false
  slot: string | undefined
  fault: string | undefined
  changes = 0
  rowsCopied = 0
  retainedBytes: number | undefined
  excluded: readonly string[] = []
  tables: readonly TableStatus[] = []
  /** Tables to copy again. A name is removed once the target has recorded the request. */
  readonly resync: Set<string> = new Set()
  wantsVerification = false
  /** The result of a verification, until the actor has stored it. */
  verified: Map<string, boolean> | undefined
  #comparing: { replica: Replica; comparison: Background<Map<string, boolean>> } | undefined

  async step(replica: Replica): Promise<Batch> {
    this.excluded = excludedNames(replica.state.excluded)
    this.slot = replica.state.slot
    for (const name of this.resync) {
      await replica.resync(name)
      this.resync.delete(name)
    }
    const batches = [await replica.step()]
    const isCurrent = batches[0]?.isCurrent === true
    const before = new Map(this.tables.map(({ name, asOfMs }) => [name, asOfMs]))
    this.tables = Array.from(replica.tables, (table) => ({
      ...table,
      asOfMs: table.asOfMs ?? before.get(table.name),
    }))
    this.fault = undefined
    this.hasStepped = true
    const comparing = this.#comparing
    if (comparing?.comparison.isDone === true) {
      this.#comparing = undefined
      try {
        // A comparison ends with the connections of its replica.
        if (comparing.replica === replica) this.verified = comparing.comparison.result()
      } catch (error) {
        if (!isRace(error)) throw error
      }
      this.wantsVerification = false
    } else if (
      !comparing &&
      this.wantsVerification &&
      isCurrent &&
      this.tables.some(({ state }) => state === 'streaming')
    ) {
      const { comparison, ...batch } = await replica.verify()
      this.wantsVerification = false
      this.#comparing = comparison && { replica, comparison }
      batches.push(batch)
    }
    for (const { changes, rowsCopied } of batches) {
      this.changes += changes
      this.rowsCopied += rowsCopied
    }
    return batches[0] as Batch
  }

  onFault(fault: Pick<Fault, 'message'>): void {
    this.fault = fault.message
  }
}
