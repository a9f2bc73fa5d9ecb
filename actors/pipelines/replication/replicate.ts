// Copies a PostgreSQL schema to a target and keeps it current, reconnecting after errors.
import { hash } from 'node:crypto'
import { setMaxListeners } from 'node:events'
import { hostname } from 'node:os'
import { resolve } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { Fault } from 'troupe'
import { lsnNumber } from '../connectors/postgres/pgoutput.ts'
import { connect, takeOver } from '../connectors/postgres/session.ts'
import { dropSlot } from '../connectors/postgres/slot.ts'
import { quoteName } from '../data/columns.ts'
import { messageOf } from '../data/libraries.ts'
import { hidePassword } from '../execution/endpoint.ts'
import { clickHouseStore } from './clickhouse-store.ts'
import { duckdbStore, parquetStore } from './file-stores.ts'
import { postgresTarget } from './postgres-target.ts'
import { statusIntervalMs } from './background.ts'
import { faultOf, isConnectionError } from './failures.ts'
import { Replica } from './replica.ts'
import { holdersOf } from './row-holders.ts'
import { Source } from './source.ts'
import { typedTarget } from './typed-target.ts'
import { excludedNames, Exclusions } from './exclusions.ts'
import type { Batch } from './replica.ts'
import type { ReplicaState, Target, TargetContext } from './target.ts'

/** Errors in a row after which replication stops, unless they are lost connections of a replica that has run. */
const replicationFailuresMax = 5
const pollIntervalMs = 200

export interface ReplicateOptions {
  /** A PostgreSQL URL. */
  readonly source: string
  /** A PostgreSQL or ClickHouse URL, a `.duckdb` file, or a folder for Parquet files. */
  readonly target: string
  /** Default: `public`. */
  readonly schema?: string | undefined
  /** The schema or database in the target. */
  readonly into?: string | undefined
  /** Tables, or columns as `TABLE.COLUMN`. The target remembers them until they are named in `include`. */
  readonly exclude?: readonly string[] | undefined
  readonly include?: readonly string[] | undefined
  /**
   * An existing publication, which selects the tables. Their owner's rights are then not needed. It must have all their
   * rows, key columns and operations, and `publish_via_partition_root` for partitions.
   */
  readonly publication?: string | undefined
  /** Tables to copy again. */
  readonly resync?: readonly string[] | undefined
  /** Return as soon as the target is current. */
  readonly once?: boolean | undefined
  readonly signal?: AbortSignal | undefined
  readonly onProgress?: ((line: string) => void) | undefined
}

export interface ReplicaSummary {
  slot: string
  tables: number
  rowsCopied: number
  changes: number
}

/** How the service runs a replica. */
export interface Supervisor {
  /** The same on every node. It names the sessions, so that a successor can end them, and stands for the host of a file. */
  readonly id: string
  step(replica: Replica): Promise<Batch>
  onFault(fault: Fault): void
}

type Supervised = ReplicateOptions & { readonly supervisor?: Supervisor }

const isPostgres = (address: string): boolean => /^postgres(ql)?:\/\//.test(address) && URL.canParse(address)

async function openTarget(address: string, context: TargetContext): Promise<Target> {
  const { schema } = context
  if (isPostgres(address)) return postgresTarget(address, context)
  const url = URL.parse(address.replace(/^clickhouse(s?):/, 'http$1:'))
  if (url !== null && /^https?:$/.test(url.protocol))
    return typedTarget('clickhouse', `${url.host}${url.pathname} ${schema}`, context, (workspace, isSecond) =>
      clickHouseStore(workspace, url, context, isSecond),
    )
  const path = resolve(address)
  const location = `${context.owner ?? hostname()} ${path} ${schema}`
  if (!address.includes('://')) {
    if (/\.(duckdb|ddb)$/i.test(address))
      return typedTarget('duckdb', location, context, (workspace) => duckdbStore(workspace, path, schema))
    if (!/\.\w+$/.test(address) && schema === undefined)
      return typedTarget('parquet', location, context, (workspace) => parquetStore(workspace, path))
  }
  throw new Fault(
    'option-invalid',
    `"${hidePassword(address)}" is not a target${schema === undefined ? '' : ' with schemas'}`,
    {
      hint: 'Give postgres://host/database, clickhouse://host:8123/database, a .duckdb file, or a folder/ for Parquet files.',
    },
  )
}

interface Ends extends AsyncDisposable {
  readonly source: Source
  readonly target: Target
  readonly stored: ReplicaState | undefined
  readonly fresh: ReplicaState
}

async function connectEnds(
  options: ReplicateOptions & { supervisor?: Pick<Supervisor, 'id'> },
  signal: AbortSignal,
): Promise<Ends> {
  const { schema = 'public', exclude = [], onProgress } = options
  const owner = options.supervisor?.id
  if (!isPostgres(options.source)) {
    throw new Fault(
      'option-invalid',
      `The source "${hidePassword(options.source)}" is not a PostgreSQL URL`,
      {
        hint: 'Write postgres://user@host:5432/database.',
      },
    )
  }
  await using stack = new AsyncDisposableStack()
  const warn = (message: string): void => onProgress?.(`Warning: ${message}`)
  const target = stack.use(
    await openTarget(options.target, { schema: options.into, sourceSchema: schema, owner, signal, warn }),
  )
  const source = stack.use(
    await Source.open({
      url: options.source,
      schema,
      signal,
      warn,
      needsColumns: target.needsColumns,
    }),
  )
  const id = await source.identify()
  const slot = `troupe_replica_${hash('sha256', `${id} ${target.location}`).slice(0, 16)}`
  if (owner !== undefined) await takeOver(source.client, `${owner} source`)
  await source.claim(slot)
  const stored = await target.state()
  if (stored !== undefined && (stored.source !== id || stored.format > 2)) {
    throw new Fault(
      'replica-conflict',
      `The target is a replica of another source (${stored.source}), or of a newer version of Troupe`,
      {
        hint: 'Choose another target, or another schema with --into.',
      },
    )
  }
  if (stored !== undefined && stored.slot !== slot) await source.claim(stored.slot)
  source.publication = options.publication ?? stored?.publication
  source.exclusions = new Exclusions(stored?.excluded, exclude, options.include)
  const owned = stack.move()
  const fresh = { format: 2, source: id, slot, lsn: '0/0', tables: [] } as const
  return { source, target, stored, fresh, [Symbol.asyncDispose]: () => owned.disposeAsync() }
}

/** The state from which the slot continues. Without a usable slot, every table is to be copied. */
async function resume(
  { source, target, stored, fresh }: Ends,
  log: (line: string) => void,
): Promise<ReplicaState> {
  const { publication } = source
  if (
    stored !== undefined &&
    stored.publication === publication &&
    (await source.hasChangesFrom(stored.lsn))
  ) {
    const missing = await target.missing(
      stored.tables.filter(({ shape }) => shape !== undefined).map(({ name }) => name),
    )
    for (const name of missing) log(`Warning: the target has lost the table ${name}, so it is copied again`)
    return {
      ...stored,
      format: 2,
      holders: holdersOf(stored),
      tables: stored.tables.map((table) => (missing.includes(table.name) ? { name: table.name } : table)),
    }
  }
  if (stored !== undefined)
    log(
      `Warning: the slot ${stored.slot} no longer has the changes since ${stored.lsn}, so every table is copied again`,
    )
  const tables =
    stored?.tables.map(({ name, layout, predecessors }) => ({ name, layout, predecessors })) ?? []
  const state = {
    ...(stored ?? fresh),
    format: fresh.format,
    publication,
    holders: holdersOf(stored ?? fresh),
    tables,
    lsn: await source.createSlot(),
  }
  await using transaction = await target.begin([])
  await transaction.commit(state)
  return state
}

/** Returns the fault of the tables that are paused when a run with `once` ends. */
async function follow(
  options: Supervised,
  stop: AbortSignal,
  summary: ReplicaSummary,
  onBatch: () => void,
): Promise<Fault | undefined> {
  const { once = false, exclude = [], supervisor, onProgress: log = () => undefined } = options
  const ending = new AbortController()
  const signal = AbortSignal.any([stop, ending.signal])
  setMaxListeners(0, signal)
  await using ends = await connectEnds(options, signal)
  const { source, target } = ends
  let replica: Replica | undefined
  try {
    const resync = summary.slot === '' ? (options.resync ?? []) : []
    const unmatched = exclude.filter(
      (name) => !ends.stored?.excluded?.some(({ rule, table }) => rule === name && table !== undefined),
    )
    await source.checkExclusions(unmatched)
    const unknown = await source.unknownTable([...resync, ...unmatched])
    if (unknown !== undefined) {
      const problem = `no table "${unknown}" to ${resync.includes(unknown) ? 'copy again' : 'exclude'}`
      // An excluded table may have been dropped since the first start, or a migration may be about to create it.
      if ((ends.stored?.tables.length ?? 0) > 0 && !resync.includes(unknown))
        log(`Warning: there is ${problem}`)
      else
        throw new Fault('table-unknown', `There is ${problem}`, {
          hint: 'Write its name in the same case, without the schema.',
        })
    }
    replica = new Replica(source, target, await resume(ends, log), log)
    for (const name of resync) await replica.resync(name)
    summary.slot = replica.state.slot
    log(`Replicating through the slot ${summary.slot}`)
    if (source.exclusions.all.length > 0) log(`Excluded: ${excludedNames(source.exclusions.all).join(', ')}`)
    let shown: { atMs: number; key?: number | undefined } = { atMs: 0 }
    for (;;) {
      const startMs = Date.now()
      const { rowsCopied, changes, isCurrent } = await (supervisor?.step(replica) ?? replica.step())
      const { tables, copying } = replica
      if (copying === undefined && (isCurrent || changes > 0)) onBatch()
      summary.tables = replica.state.tables.length
      summary.rowsCopied += rowsCopied
      summary.changes += changes
      if (once && isCurrent && copying === undefined) return pausedFault(replica)
      const asOfMs = tables.find(({ state }) => state === 'streaming')?.asOfMs
      // An idle replica is reported once.
      const key = changes + rowsCopied > 0 ? undefined : summary.changes
      if (
        asOfMs !== undefined &&
        (key === undefined || key !== shown.key) &&
        Date.now() - shown.atMs >= statusIntervalMs
      ) {
        const status = `${summary.changes} changes applied, lag ${((Date.now() - asOfMs) / 1000).toFixed(1)} s`
        const behindBytes = lsnNumber(await source.walPosition()) - lsnNumber(replica.state.lsn)
        log(
          isCurrent
            ? `Streaming: ${status}`
            : `Catching up: ${status}, ${(Number(behindBytes) / 2 ** 20).toFixed(1)} MiB of log to go`,
        )
        shown = { atMs: Date.now(), key }
      }
      // The pause after a write gives readers of a DuckDB file their turn.
      const pauseMs =
        copying && asOfMs === undefined
          ? statusIntervalMs
          : Math.max(pollIntervalMs, Math.min(Date.now() - startMs, 1000))
      if (isCurrent)
        await Promise.race([setTimeout(pauseMs, undefined, { signal }), ...(copying ? [copying] : [])])
    }
  } catch (error) {
    // A replica that was refused before it had a table must not leave a slot that retains the log.
    if ((replica?.state ?? ends.stored ?? ends.fresh).tables.length === 0)
      await source.release().catch(() => undefined)
    throw error
  } finally {
    ending.abort()
    await replica?.close()
  }
}

function pausedFault({ failures }: Replica): Fault | undefined {
  if (failures[0] === undefined) return undefined
  const causes = failures.map(({ table, message }) => `The table "${table}" is paused: ${message}`)
  return Fault.from({
    ...faultOf(failures[0].cause).toJSON(),
    message: `${causes.join('. ')}. All other tables are current`,
  })
}

/** Runs until `signal` aborts or, with `once`, until the target is current. Rejects with `replication-failed`, `replica-conflict` or `table-exists`. */
export function replicate(options: ReplicateOptions): Promise<ReplicaSummary> {
  return runReplica(options)
}

export async function runReplica(options: Supervised): Promise<ReplicaSummary> {
  const { signal = new AbortController().signal, once = false, onProgress } = options
  const summary = { slot: '', tables: 0, rowsCopied: 0, changes: 0 }
  let paused
  for (let failures = 0; ;) {
    try {
      paused = await follow(options, signal, summary, () => (failures = 0))
      break
    } catch (error) {
      if (signal.aborted && !once) return summary
      signal.throwIfAborted()
      const fault = faultOf(error)
      options.supervisor?.onFault(fault)
      const isLocked = messageOf(error).includes('set lock on file')
      const waits = !once && isConnectionError(error)
      const hasStarted = summary.slot !== '' || isLocked
      // The source can change between two statements, so other errors get some attempts too.
      if (
        fault.code !== 'replication-failed' ||
        !hasStarted ||
        (++failures >= replicationFailuresMax && !waits)
      )
        throw fault
      const delayMs = Math.min(100 * 2 ** failures, isLocked ? 2000 : 30_000)
      onProgress?.(`${fault.message}; trying again in ${delayMs / 1000} s`)
      await setTimeout(delayMs, undefined, { signal }).catch(() => undefined)
    }
  }
  if (paused !== undefined) throw paused
  return summary
}

/** Drops the slot and the publication, and leaves the tables in the target. Returns the name of the slot, if there was one. */
export async function removeReplica(options: ReplicateOptions): Promise<string | undefined> {
  try {
    await using ends = await connectEnds(options, options.signal ?? new AbortController().signal)
    const wasThere = await ends.source.release()
    if (ends.stored === undefined) return wasThere ? ends.fresh.slot : undefined
    await using transaction = await ends.target.begin([])
    await transaction.commit(undefined)
    return ends.stored.slot
  } catch (error) {
    throw faultOf(error)
  }
}

/** Drops the slot even if the target is gone. Returns a warning for what remains. */
export async function removeSupervised(
  options: ReplicateOptions & { signal: AbortSignal },
  id: string,
  slot: string | undefined,
): Promise<string[]> {
  const supervised = { ...options, supervisor: { id } }
  try {
    await removeReplica(supervised)
    return []
  } catch (error) {
    if (slot === undefined) return []
    try {
      await using client = await connect({ url: options.source }, options.signal)
      await dropSlot(client, slot)
      await client.query(`DROP PUBLICATION IF EXISTS ${quoteName(slot)}`)
      return [`The target keeps its _troupe_replica. ${messageOf(error)}`]
    } catch (cause) {
      return [
        `Drop the slot and the publication ${slot} in the source, or they retain its log. ${faultOf(cause).message}`,
      ]
    }
  }
}
