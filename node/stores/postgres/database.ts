// Connection pools with timeouts and retries.
import { setTimeout as sleep } from 'node:timers/promises'
import { Pool, TypeOverrides, types } from 'pg'
import { abandoned, cancellingAt } from './cancellation.ts'
import { Continuity } from './continuity.ts'
import { databaseFault } from './database-faults.ts'
import { lanes, LaneShare, pools } from './lanes.ts'
import type { Lane, PoolName } from './lanes.ts'
import type { Client, PoolClient, QueryConfig } from 'pg'
import type { Fault } from '../../../runtime/faults/fault.ts'
import type { StoreAddress } from '../../store-options.ts'

const connectTimeoutMs = 5_000
const retryDelayMs = 200
const warnEveryMs = 10_000

export type { Lane } from './lanes.ts'
export type Query = <Row>(sql: string, values?: unknown[]) => Promise<Row[]>
type ClientTask<T> = (query: Query, client: PoolClient) => Promise<T>

export interface QueryOptions {
  /** Default `read`. */
  readonly lane?: Lane
  /** How long to retry during an outage; by default, until it ends. */
  readonly retryMs?: number
  /** Raises the lane's timeout for this statement. */
  readonly timeoutMsMin?: number
  /** The `performance.now()` at which the statement is cancelled. */
  readonly cancelAtMs?: number | undefined
  /** Called when an attempt has failed and may or may not have committed. */
  readonly onRetry?: () => void
}

/**
 * A node sends only single, idempotent statements and keeps no session state. It therefore holds no lock while it
 * is paused, and works through a transaction-mode pooler.
 */
export class Database {
  readonly address: StoreAddress
  /** The quoted schema name. */
  readonly schema: string
  /** False while a node starts or stops, when it must not wait for the end of an outage. */
  isRetrying = false
  warn: (message: string) => void = () => {}
  /** Called after each heartbeat with the journal's highest visible position. Lower positions may still commit. */
  onLastPosition: (position: number) => void = () => {}
  readonly continuity: Continuity = new Continuity()
  /** Open connections, and whether each has passed the continuity check. */
  readonly #clients = new Map<PoolClient, boolean>()
  readonly #pools = new Map<PoolName, Pool>()
  readonly #shares = new Map<Lane, LaneShare>()
  #warnedAtMs = -Infinity
  #closing: Promise<unknown> | undefined

  constructor(address: StoreAddress) {
    this.address = address
    this.schema = `"${address.schema}"`
  }

  /** @throws {Fault} `store-unavailable` `store-denied` `store-invalid` `store-failed` `store-rolled-back` */
  async query<Row>(sql: string, values: unknown[] = [], options: QueryOptions = {}): Promise<Row[]> {
    const { lane = 'read', retryMs = Infinity, timeoutMsMin, cancelAtMs, onRetry } = options
    const deadlineMs = performance.now() + retryMs
    const send: ClientTask<Row[]> = (query, client) =>
      cancelAtMs === undefined ? query(sql, values) : cancellingAt(cancelAtMs, client, query(sql, values))
    for (;;) {
      try {
        if (cancelAtMs !== undefined && performance.now() >= cancelAtMs) throw abandoned()
        return await this.#withClient(lane, send, timeoutMsMin)
      } catch (error) {
        const fault = databaseFault(error, this.address)
        if (!this.isRetrying || fault === this.continuity.loss) throw fault
        this.#report(fault)
        if (fault.code === 'store-failed' || performance.now() >= deadlineMs) throw fault
        onRetry?.()
        await sleep(retryDelayMs * (0.5 + Math.random()))
      }
    }
  }

  /** Like `query`, for a statement that returns exactly one row. */
  async one<Row>(sql: string, values: unknown[] = [], options: QueryOptions = {}): Promise<Row> {
    const [row] = await this.query<Row>(sql, values, options)
    return row as Row
  }

  /** The server's clock, in Unix milliseconds. */
  async wallMs(): Promise<number> {
    return (await this.one<{ ms: number }>('select extract(epoch from now())::float8 * 1000 as ms')).ms
  }

  /** For offline tools only. A failure closes the connection, which rolls the transaction back. */
  async transaction<T>(run: (query: Query) => Promise<T>): Promise<T> {
    return await this.#withClient('write', async (query) => {
      await query('begin')
      const result = await run(query)
      await query('commit')
      return result
    })
  }

  async close(): Promise<void> {
    this.isRetrying = false
    this.#closing ??= Promise.all([...this.#pools.values()].map((pool) => pool.end()))
    await this.#closing
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /** Whether a pooler is between this node and the server. It gives its clients process ids of its own. */
  isPooled(): Promise<boolean> {
    return this.#withClient('read', async (query, client) => {
      const [row] = await query<{ pid: number }>('select pg_backend_pid() as pid')
      return row?.pid !== (client as { processID?: number }).processID
    })
  }

  #withClient<T>(lane: Lane, run: ClientTask<T>, timeoutMsMin = 0): Promise<T> {
    const { pool, timeoutMs, share } = lanes[lane]
    const task = (): Promise<T> => this.#withClientOf(pool, run, Math.max(timeoutMs, timeoutMsMin))
    if (share === undefined) return task()
    const limit = this.#shares.get(lane) ?? new LaneShare(share)
    this.#shares.set(lane, limit)
    return limit.run(task, connectTimeoutMs)
  }

  async #withClientOf<T>(pool: PoolName, run: ClientTask<T>, timeoutMs: number): Promise<T> {
    const client = await this.#pool(pool).connect()
    const query: Query = (text, values = []) => this.#send(client, { text, values, query_timeout: timeoutMs })
    let isHealthy = false
    try {
      if (this.#clients.get(client) !== true) {
        await this.continuity.verify(this.schema, query)
        this.#clients.set(client, true)
      }
      const result = await run(query, client)
      isHealthy = true
      return result
    } finally {
      // A new connection resolves the host again, and so finds a promoted standby.
      client.release(!isHealthy)
    }
  }

  async #send<Row>(client: PoolClient, statement: QueryConfig & { query_timeout: number }): Promise<Row[]> {
    if (this.continuity.loss !== undefined) throw this.continuity.loss
    // If its wait for a standby is cancelled, PostgreSQL reports success with only a warning.
    let isReplicated = true
    const onNotice = ({ routine }: { routine: string | undefined }): void => {
      if (routine === 'SyncRepWaitForLSN') isReplicated = false
    }
    client.on('notice', onNotice)
    try {
      const { rows } = await client.query(statement)
      if (!isReplicated) throw new Error('the synchronous standby did not confirm a commit')
      return rows as Row[]
    } catch (error) {
      if ((error as Error).message === 'Query read timeout') this.#dropConnections()
      throw databaseFault(error, this.address)
    } finally {
      client.off('notice', onNotice)
    }
  }

  /** After a failover, all sockets may stay open and silent. Each would otherwise wait for a timeout of its own. */
  #dropConnections(): void {
    for (const client of this.#clients.keys()) (client as unknown as Client).connection.stream.destroy()
  }

  #pool(name: PoolName): Pool {
    if (this.#closing !== undefined) throw new Error('the store is closed')
    const existing = this.#pools.get(name)
    if (existing !== undefined) return existing
    const parsers = new TypeOverrides()
    parsers.setTypeParser(types.builtins.INT8, Number)
    const pool = new Pool({
      max: pools[name].connections,
      connectionString: (pools[name].isForLeases && this.address.leaseUrl) ?? this.address.connectionString,
      connectionTimeoutMillis: connectTimeoutMs,
      fallback_application_name: `troupe ${name}`,
      keepAlive: true,
      types: parsers,
    })
    // The pool discards a broken idle connection, and a broken busy one fails its statement.
    pool.on('error', () => {}).on('remove', (client) => this.#clients.delete(client))
    pool.on('connect', (client) =>
      this.#clients.set(
        client.on('error', () => {}),
        false,
      ),
    )
    this.#pools.set(name, pool)
    return pool
  }

  #report({ message }: Fault): void {
    if (performance.now() - this.#warnedAtMs < warnEveryMs) return
    this.#warnedAtMs = performance.now()
    this.warn(message)
  }
}
