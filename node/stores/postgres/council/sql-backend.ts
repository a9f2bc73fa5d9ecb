// The council's statements.
import type { Continuity } from '../continuity.ts'
import type { Database, Lane } from '../database.ts'
import type { CouncilBackend, HeartbeatResult, LogEntry, LogPage, SnapshotChunk } from './council-backend.ts'
import type { ObservedLease } from './lease-observer.ts'

export interface SqlBackendOptions {
  readonly proposalLane: Lane
  readonly logLane: Lane
  readonly leaseLane: Lane
  readonly pageEntries: number
  readonly snapshotChunkBytes: number
}

const ownOptions: SqlBackendOptions = {
  proposalLane: 'council',
  logLane: 'councilRead',
  leaseLane: 'lease',
  pageEntries: 256,
  snapshotChunkBytes: 4_194_304,
}

type PageRow = Omit<LogPage, 'entries'> & (LogEntry | { readonly id: null })

export class SqlBackend implements CouncilBackend {
  readonly isConnected = true
  readonly leaseMs: number
  readonly #database: Database
  readonly #options: SqlBackendOptions

  constructor(database: Database, options: SqlBackendOptions = ownOptions) {
    this.#database = database
    this.#options = options
    this.leaseMs = database.address.leaseMs
  }

  get continuity(): Continuity {
    return this.#database.continuity
  }

  async propose(id: string, command: Uint8Array): Promise<number> {
    const sql = `select ${this.#database.schema}.propose($1, $2) as index`
    const options = { lane: this.#options.proposalLane, retryMs: 0 }
    return (await this.#database.one<{ index: number }>(sql, [id, command], options)).index
  }

  async readPage(applied: number): Promise<LogPage> {
    const { schema } = this.#database
    const { logLane: lane, pageEntries } = this.#options
    const rows = await this.#database.query<PageRow>(
      `select last_index as "lastIndex", snapshot_index as "snapshotIndex", page.* from ${schema}.council left join (
        select index, id, case when index > $1 then command else '' end as command
        from ${schema}.council_log where index >= $1 order by index limit ${pageEntries}
      ) page on true order by index`,
      [applied],
      { lane, retryMs: 0 },
    )
    const { lastIndex = 0, snapshotIndex = 0 } = rows[0] ?? {}
    return { lastIndex, snapshotIndex, entries: rows.filter((row) => row.id !== null) }
  }

  async readSnapshot(index: number, offset: number): Promise<SnapshotChunk | undefined> {
    const { logLane: lane, snapshotChunkBytes } = this.#options
    const [row] = await this.#database.query<{ bytes: Uint8Array }>(
      `select substr(snapshot, $1, $2) as bytes from ${this.#database.schema}.council where snapshot_index = $3`,
      [offset + 1, snapshotChunkBytes, index],
      { lane, retryMs: 0 },
    )
    return row && { bytes: row.bytes, isLast: row.bytes.byteLength < snapshotChunkBytes }
  }

  async heartbeat(
    member: number,
    watched: readonly number[],
    leaseMs: number = this.leaseMs,
  ): Promise<HeartbeatResult> {
    const { lease } = this.continuity
    const { lastPosition, ...result } = await this.continuity.renew(member, () =>
      this.#database.one<HeartbeatResult & { readonly lastPosition: number }>(
        `select * from ${this.#database.schema}.renew($1, $2, $3, $4)`,
        [member, leaseMs, lease?.member === member ? lease.renewals : 0, [member, ...watched]],
        // A long configured lease keeps the lane's timeout, which is what detects a silent failover.
        { lane: this.#options.leaseLane, retryMs: 0, timeoutMsMin: leaseMs > this.leaseMs ? leaseMs : 0 },
      ),
    )
    this.#database.onLastPosition(lastPosition)
    return result
  }

  /** Renews the lease of an untrusted node, which never grows. @param leaseMs stored with the first renewal */
  renew(
    member: number,
    watched: readonly number[],
    leaseMs: number = this.leaseMs,
  ): Promise<HeartbeatResult> {
    return this.#database.one<HeartbeatResult>(
      `select * from ${this.#database.schema}.heartbeat($1, $2, $3)`,
      [member, leaseMs, watched],
      { lane: this.#options.leaseLane, retryMs: 0 },
    )
  }

  async expire({ member, renewals }: ObservedLease, removal: Uint8Array): Promise<void> {
    const sql = `select ${this.#database.schema}.expire($1, $2, $3)`
    await this.#database.query(sql, [member, renewals, removal], {
      lane: this.#options.proposalLane,
      retryMs: 0,
    })
  }
}
