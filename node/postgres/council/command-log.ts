// The council's log in PostgreSQL: appends commands, and applies those of all nodes to the local replica in order.
import { randomUUID } from 'node:crypto'
import { Fault } from '../../../runtime/fault.ts'
import { coalesce } from '../coalesce.ts'
import type { CommitResult, CouncilMachine } from '../../../runtime/cluster/council/council.ts'
import type { Database } from '../database.ts'

const pageEntries = 256
const snapshotChunkBytes = 4_194_304
const noRetry = { lane: 'council', retryMs: 0 } as const

interface Entry {
  readonly index: number
  readonly id: string
  readonly command: Uint8Array
}

type PageRow = { readonly lastIndex: number; readonly snapshotIndex: number } & (
  | Entry
  | { readonly id: null }
)

export interface CommandLogEvents {
  applied(index: number): void
  /** The replica cannot continue. */
  failed(fault: Error): void
}

export class CommandLog {
  applied = 0
  /** Applies everything that was committed before the call. */
  readonly catchUp: () => Promise<void> = coalesce(() => this.#readAll())
  readonly #database: Database
  readonly #machine: CouncilMachine
  readonly #events: CommandLogEvents
  /** By the id of a pending proposal; undefined until it is applied. */
  readonly #answers = new Map<string, Uint8Array | undefined>()
  #lastId: string | undefined
  #isClosed = false

  constructor(database: Database, machine: CouncilMachine, events: CommandLogEvents) {
    this.#database = database
    this.#machine = machine
    this.#events = events
  }

  /** Replays the log on a scratch replica, so that the node does not react to past changes. */
  async load(scratch: CouncilMachine): Promise<void> {
    const history = new CommandLog(this.#database, scratch, { applied: () => {}, failed: () => {} })
    await history.catchUp()
    this.applied = history.applied
    this.#lastId = history.#lastId
    this.#machine.restore(scratch.snapshot(), this.applied)
  }

  /** @param retry repeats a step after a failure, which is safe because the id deduplicates it */
  async append(
    command: Uint8Array,
    retry: (step: () => Promise<number>) => Promise<number>,
  ): Promise<CommitResult> {
    const id = randomUUID()
    const sql = `select ${this.#database.schema}.propose($1, $2) as index`
    this.#answers.set(id, undefined)
    try {
      const index = await retry(async () => {
        const row = await this.#database.one<{ index: number }>(sql, [id, command], noRetry)
        if (this.#answers.get(id) === undefined) await this.catchUp()
        return row.index
      })
      const answer = this.#answers.get(id)
      return { index, answer: answer ?? new Uint8Array(0), isAnswerLost: answer === undefined }
    } finally {
      this.#answers.delete(id)
    }
  }

  close(): void {
    this.#isClosed = true
  }

  async #readAll(): Promise<void> {
    const { schema } = this.#database
    for (;;) {
      // The page starts with the last applied entry, to detect a database that has lost commits.
      const rows = await this.#database.query<PageRow>(
        `select last_index as "lastIndex", snapshot_index as "snapshotIndex", page.* from ${schema}.council left join (
          select index, id, case when index > $1 then command end as command
          from ${schema}.council_log where index >= $1 order by index limit ${pageEntries}
        ) page on true order by index`,
        [this.applied],
        noRetry,
      )
      const { lastIndex = 0, snapshotIndex = 0 } = rows[0] ?? {}
      const entries = rows.filter((row) => row.id !== null)
      const hasNext = entries.some(({ index }) => index === this.applied + 1)
      if (snapshotIndex > this.applied && (this.applied === 0 || !hasNext)) await this.#restore(snapshotIndex)
      else this.#update(() => this.#apply(entries, lastIndex))
      if (this.#isClosed || this.applied >= lastIndex) return
    }
  }

  #apply(entries: readonly Entry[], lastIndex: number): void {
    const newest = entries.at(-1)?.index ?? 0
    if (lastIndex < this.applied || (lastIndex > this.applied && newest <= this.applied))
      throw rolledBack(this.applied)
    for (const { index, id, command } of entries) {
      if (index === this.applied && id === (this.#lastId ?? id)) continue
      if (index !== this.applied + 1) throw rolledBack(index)
      this.applied = index
      this.#lastId = id
      const answer = this.#machine.apply(index, new Uint8Array(command))
      if (this.#answers.has(id)) this.#answers.set(id, answer)
    }
  }

  /** Does nothing if the snapshot is replaced meanwhile. */
  async #restore(index: number): Promise<void> {
    const chunks: Uint8Array[] = []
    do {
      const [row] = await this.#database.query<{ chunk: Uint8Array }>(
        `select substr(snapshot, $1, $2) as chunk from ${this.#database.schema}.council where snapshot_index = $3`,
        [chunks.length * snapshotChunkBytes + 1, snapshotChunkBytes, index],
        noRetry,
      )
      if (row === undefined) return
      chunks.push(row.chunk)
    } while (chunks.at(-1)?.byteLength === snapshotChunkBytes)
    this.#update(() => {
      this.applied = index
      this.#lastId = undefined
      this.#machine.restore(new Uint8Array(Buffer.concat(chunks)), index)
    })
  }

  #update(change: () => void): void {
    if (this.#isClosed) return
    try {
      change()
    } catch (error) {
      this.#events.failed(error as Error)
      throw error
    }
    this.#events.applied(this.applied)
  }
}

function rolledBack(index: number): Fault {
  return new Fault(
    'store-rolled-back',
    `Cannot continue: PostgreSQL has lost the council log near entry ${index}`,
    {
      hint: 'Restart all nodes after restoring a backup or promoting an asynchronous standby.',
    },
  )
}
