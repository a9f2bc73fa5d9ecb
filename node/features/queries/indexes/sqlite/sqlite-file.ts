// Runs statements on the SQLite file of a node's indexes. A damaged file is deleted, because it can be rebuilt.
import { rmSync, statSync, writeFileSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'
import { unpackRows } from './packed-rows.ts'
import { withSums } from './sqlite-sums.ts'
import type { StatementSync } from 'node:sqlite'
import type { RowWrite } from '../index-database.ts'
import type { PackedRows } from './packed-rows.ts'
import type { SqlValue } from '../../plan/index-items.ts'

const statementsMax = 256
/** A file with another `user_version` is rebuilt. Version 0 may have wrong rows if it was written under `node --watch`. */
const fileVersion = 1
/** SQLITE_CORRUPT and SQLITE_NOTADB. */
const damageCodes: ReadonlySet<number> = new Set([11, 26])
/** SQLITE_FULL and SQLITE_IOERR_SHMSIZE. */
const diskFullCodes: ReadonlySet<number> = new Set([13, 4874])
const busyTimeoutMs = 2_000
/** The largest query index that a node rebuilds in memory when its disk is full, in bytes. */
const memoryIndexBytesMax = 268_435_456
/** Rows written, at least, before the planner's statistics are renewed. */
const analyzeRowsMin = 1_000

/** One statement, run for each row of values in one transaction. */
interface SqliteStatement {
  readonly sql: string
  readonly rows: readonly (readonly SqlValue[])[]
}

/** A `select` on a read-only connection of its own, which cannot outlive a file that the writer replaces. */
interface SqliteScan {
  readonly scan: string
  readonly values: readonly SqlValue[]
}

export type SqliteRequest = SqliteStatement | SqliteScan | PackedRows | { readonly discard: true }

export type SqliteReply = { readonly rows: unknown[] } | { readonly error: string }

export class SqliteFile {
  #path: string
  readonly #statements = new Map<string, StatementSync>()
  #database: DatabaseSync | undefined = undefined
  #written = 0
  #analyzeAt = analyzeRowsMin

  constructor(path: string) {
    this.#path = path
  }

  /** @returns the result, if there is one row of values */
  run(request: SqliteRequest): unknown[] {
    if ('discard' in request) {
      this.#delete()
      return []
    }
    if ('scan' in request) return this.#scan(request)
    try {
      const database = (this.#database ??= this.#open())
      if ('onConflict' in request) return this.#putRows(database, unpackRows(request))
      const { sql, rows } = request
      const statement = this.#prepare(database, sql)
      if (rows.length === 1) return statement.all(...bindable(rows[0] ?? []))
      database.exec('begin')
      for (const row of rows) statement.run(...bindable(row))
      database.exec('commit')
      this.#analyze(database, rows.length)
      return []
    } catch (error) {
      // Closing also rolls back.
      this.close()
      if (damageCodes.has(((error as { errcode?: number }).errcode ?? 0) & 0xff)) this.#delete()
      if (diskFullCodes.has((error as { errcode?: number }).errcode ?? 0)) this.#moveToMemory()
      throw error
    }
  }

  close(): void {
    this.#statements.clear()
    this.#database?.close()
    this.#database = undefined
  }

  #scan({ scan, values }: SqliteScan): unknown[] {
    using database = new DatabaseSync(this.#path, { readOnly: true, timeout: busyTimeoutMs })
    return withSums(database)
      .prepare(scan.replaceAll('$', '?'))
      .all(...bindable(values))
  }

  #putRows(database: DatabaseSync, { name, columns, rows, onConflict }: RowWrite): string[] {
    const values = columns.map((_, index) => `$${index + 1}`)
    const upsert = this.#prepare(
      database,
      `insert into ${name} as t (${columns.join()}) values (${values.join()}) on conflict ${onConflict}`,
    )
    const find = this.#prepare(database, `select 1 from ${name} where id = $1`)
    const dropItems = this.#prepare(database, 'delete from query_items where table_name = $1 and id = $2')
    const addItem = this.#prepare(
      database,
      'insert into query_items values ($1, $2, $3, $4, $5) on conflict do nothing',
    )
    const written: string[] = []
    database.exec('begin')
    for (const { id, seq, items, values: row } of rows) {
      if ((items === undefined && find.get(id) === undefined) || upsert.run(...bindable(row)).changes === 0)
        continue
      written.push(id)
      if (items !== undefined) dropItems.run(name, id)
      for (const [place, key] of items ?? []) addItem.run(...bindable([name, id, seq, place, key]))
    }
    database.exec('commit')
    this.#analyze(database, rows.length)
    return written
  }

  /** Until the next start. The file is emptied, because later erasures would not reach it. */
  #moveToMemory(): void {
    const path = this.#path
    if (path === ':memory:' || statSync(path).size > memoryIndexBytesMax) return
    this.#delete()
    writeFileSync(path, '')
    this.#path = ':memory:'
  }

  #delete(): void {
    this.close()
    for (const suffix of ['-wal', '-shm', '']) rmSync(this.#path + suffix, { force: true })
  }

  #open(): DatabaseSync {
    let database = this.#connect()
    if (database.prepare('pragma user_version').get()?.['user_version'] === fileVersion) return database
    if (database.prepare('select 1 from sqlite_schema').get() !== undefined) {
      this.#delete()
      database = this.#connect()
    }
    database.exec(`pragma user_version = ${fileVersion}`)
    return database
  }

  #connect(): DatabaseSync {
    const database = (this.#database = withSums(new DatabaseSync(this.#path, { timeout: busyTimeoutMs })))
    // A crash may lose the last transactions, which the journal restores. Erased values must not stay in free space.
    database.exec(`pragma journal_mode = wal; pragma synchronous = normal;
      pragma secure_delete = on; pragma cache_size = -4000; pragma wal_autocheckpoint = 8000`)
    return database
  }

  #prepare(database: DatabaseSync, sql: string): StatementSync {
    if (this.#statements.size >= statementsMax) this.#statements.clear()
    const statement = this.#statements.get(sql) ?? database.prepare(sql.replaceAll('$', '?'))
    this.#statements.set(sql, statement)
    return statement
  }

  #analyze(database: DatabaseSync, rows: number): void {
    this.#written += rows
    if (this.#written < this.#analyzeAt) return
    this.#analyzeAt = this.#written * 2
    // The bit 0x10 samples each SQL index. Reading all of it would block queries for a time that grows with the table.
    database.exec('pragma optimize = 0x10012')
  }
}

const noBytes = new Uint8Array(new ArrayBuffer(1), 0, 0)
const isEmpty = (value: SqlValue): boolean => value instanceof Uint8Array && value.length === 0

/** Node.js 24.7 binds an empty array without memory behind it, such as one from another thread, as NULL. */
function bindable(values: readonly SqlValue[]): readonly SqlValue[] {
  return values.some(isEmpty) ? values.map((value) => (isEmpty(value) ? noBytes : value)) : values
}
