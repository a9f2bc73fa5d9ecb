// Keeps a node's indexes in a SQLite file beside its journal, or in memory if the journal is.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { closed } from '../../../../journal/append-faults.ts'
import { Fault } from '../../../../../runtime/faults/fault.ts'
import { ownTablesPolicy } from '../index-policy.ts'
import { integerTallies } from './sqlite-sums.ts'
import { packRows } from './packed-rows.ts'
import { SqliteFile } from './sqlite-file.ts'
import { SqliteThread } from './sqlite-thread.ts'
import { Mutex } from '../../../../../runtime/base/mutex.ts'
import type {
  Change,
  ChangePage,
  IndexDatabase,
  ReadOptions,
  RowWrite,
  SqlIndex,
  Upsert,
} from '../index-database.ts'
import type { SqlValue } from '../../plan/index-items.ts'
import type { Journal, RecentRecord } from '../../../../../runtime/contracts/journal.ts'
import type { SqliteRequest } from './sqlite-file.ts'

const recordsAtOnce = 5_000
/** Few, because each may hold a large state. Doubles while they are small. */
const recordsAtFirst = 16
const bytesAtOnce = 4_194_304

interface Scan {
  readonly from: number
  readonly page: Promise<{ readonly byType: Map<string, Map<string, Change>>; readonly next: number }>
}

export class SqliteDatabase implements IndexDatabase {
  readonly policy: IndexDatabase['policy'] = ownTablesPolicy
  readonly integerTallies: IndexDatabase['integerTallies'] = integerTallies
  readonly prefix = ''
  readonly columnTypes: IndexDatabase['columnTypes'] = { path: 'text', key: `blob not null default x''` }
  readonly #journal: Journal
  readonly #path: string | undefined
  readonly #sqlite: SqliteFile | SqliteThread
  /** Runs the slow statements, one at a time. */
  readonly #slowThread: SqliteThread | undefined
  readonly #slowTurns = new Mutex()
  /** The indexes of all types follow the same records, so they share the last scan. */
  #scan: Scan | undefined = undefined
  #recordsInPage = recordsAtFirst
  #isClosed = false

  constructor(journal: Journal, folder: string | undefined) {
    this.#journal = journal
    this.#path = folder === undefined ? undefined : join(folder, 'queries.sqlite')
    this.#sqlite = this.#path === undefined ? new SqliteFile(':memory:') : new SqliteThread(this.#path)
    this.#slowThread = this.#path === undefined ? undefined : new SqliteThread(this.#path)
  }

  async all<Row>(sql: string, values: readonly SqlValue[] = [], options: ReadOptions = {}): Promise<Row[]> {
    const scanned = options.isSlow === true ? await this.#runSlow(sql, values) : undefined
    return (scanned ?? (await this.#run({ sql, rows: [values] }))) as Row[]
  }

  async putRows(write: RowWrite): Promise<string[]> {
    return (await this.#run(packRows(write))) as string[]
  }

  async createTable(name: string, columns: string): Promise<void> {
    await this.all(`create table if not exists ${name} (${columns})`)
  }

  async createIndexes(table: string, indexes: readonly SqlIndex[]): Promise<void> {
    await Promise.all(
      indexes.map(({ name, definition }) =>
        this.all(`create index if not exists ${name} on ${table} ${definition}`),
      ),
    )
  }

  async dropTable(name: string): Promise<boolean> {
    await this.all(`drop table if exists ${name}`)
    return true
  }

  async hasTable(name: string): Promise<boolean> {
    return this.#exists && (await this.all('select 1 from sqlite_schema where name = $1', [name])).length > 0
  }

  async upsert({ table, columns, rows, onConflict }: Upsert): Promise<void> {
    const [names, values] = [columns.map(([name]) => name), columns.map((_, index) => `$${index + 1}`)]
    await this.#run({
      sql: `insert into ${table} as t (${names.join()}) values (${values.join()}) on conflict ${onConflict}`,
      rows,
    })
  }

  async changes(type: string, from: number, to: number): Promise<ChangePage> {
    if ((this.#journal.endOf?.(type) ?? Infinity) <= from) return { changes: [], next: to }
    const recent = this.#journal.takeRecent?.(type, from, to)
    if (recent !== undefined)
      return { changes: [...(changesByType(recent).get(type)?.values() ?? [])], next: to }
    if (this.#scan?.from !== from) this.#scan = { from, page: this.#read(from, to) }
    try {
      const { byType, next } = await this.#scan.page
      return { changes: [...(byType.get(type)?.values() ?? [])], next }
    } catch (error) {
      this.#scan = undefined
      throw error
    }
  }

  async checkpoint(): Promise<void> {
    await this.all('pragma wal_checkpoint(passive)')
  }

  async discard(): Promise<void> {
    await this.#run({ discard: true })
  }

  async scrub(): Promise<void> {
    if (!this.#exists) return
    // A running scan keeps the old pages in the log.
    const [result] = await this.#slowTurns.run(() =>
      this.all<{ busy: number }>('pragma wal_checkpoint(truncate)'),
    )
    if (result?.busy !== 1) return
    throw new Fault(
      'index-failed',
      `Cannot remove erased values from "${this.#path}": another program is reading it`,
      {
        hint: 'Close that program, and erase again.',
      },
    )
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#slowThread?.close()
    await this.#sqlite.close()
  }

  get #exists(): boolean {
    return this.#path === undefined || existsSync(this.#path)
  }

  async #read(from: number, to: number): Scan['page'] {
    const countMax = Math.min(this.#recordsInPage, to - from)
    const { records, next } = await this.#journal.feed(from, { countMax })
    const bytes = records.reduce((sum, { body }) => sum + body.byteLength, 1)
    const fitting = Math.ceil((bytesAtOnce * Math.max(1, records.length)) / bytes)
    this.#recordsInPage = Math.min(recordsAtOnce, fitting, this.#recordsInPage * 8)
    return { byType: changesByType(records), next }
  }

  /** Undefined leaves the statement to the writer, which deals with a damaged file, and may have moved to memory. */
  #runSlow(scan: string, values: readonly SqlValue[]): Promise<unknown[] | undefined> {
    return this.#slowTurns.run(() =>
      this.#isClosed ? undefined : this.#slowThread?.run({ scan, values }).catch(() => undefined),
    )
  }

  async #run(request: SqliteRequest): Promise<unknown[]> {
    if (this.#isClosed) throw closed('use an index')
    try {
      return await this.#sqlite.run(request)
    } catch (cause) {
      throw new Fault(
        'index-failed',
        `Cannot use the indexes in "${this.#path ?? 'memory'}": ${(cause as Error).message}`,
        {
          hint: 'Check the disk. The file can be deleted while the node is stopped, and is then rebuilt.',
          cause,
        },
      )
    }
  }
}

function changesByType(records: readonly RecentRecord[]): Map<string, Map<string, Change>> {
  const byType = new Map<string, Map<string, Change>>()
  for (const { id, seq, position, kind } of records) {
    if (kind === 'snapshot') continue
    const type = id.slice(0, id.indexOf('/'))
    const changes = byType.get(type) ?? new Map<string, Change>()
    byType.set(type, changes.set(id, [id, seq, changes.get(id)?.[2] ?? position]))
  }
  return byType
}
