// A temporary schema for the nodes of a chaos run, which can be returned to an earlier state.
import { randomBytes } from 'node:crypto'
import { Client } from 'pg'
import { Database } from '../../../node/stores/postgres/database.ts'
import { parseStoreUrl } from '../../../node/store-options.ts'
import type { Query } from '../../../node/stores/postgres/database.ts'
import type { DatabaseEndpoint } from './database-relay.ts'

export class RunDatabase implements AsyncDisposable {
  /** The `store` option of a node. */
  readonly store: { readonly url: string; readonly secret: string }
  /** Also the application name of the nodes' connections, so that no others are ended. */
  readonly #schema = `troupe_chaos_${randomBytes(6).toString('hex')}`
  readonly #copy = `${this.#schema}_copy`
  readonly #database: Database

  /** @throws {Fault} `store-invalid` */
  constructor(url: string) {
    const address = parseStoreUrl(url)
    const own = new URL(address.connectionString)
    own.searchParams.set('schema', this.#schema)
    own.searchParams.set('application_name', this.#schema)
    this.store = { url: own.href, secret: randomBytes(32).toString('hex') }
    this.#database = new Database(address)
  }

  get endpoint(): DatabaseEndpoint {
    const { host, port } = new Client(this.store.url)
    return { host, port }
  }

  /** Copies all tables at one moment. */
  async backUp(): Promise<void> {
    await this.#database.transaction(async (query) => {
      await query('set transaction isolation level repeatable read')
      await query(`drop schema if exists ${this.#copy} cascade; create schema ${this.#copy}`)
      for (const table of await tablesOf(query, this.#schema))
        await query(`create table ${this.#copy}.${table} as table ${this.#schema}.${table}`)
    })
  }

  /** Returns to the copy and ends the nodes' connections, as the promotion of a standby that was behind does. */
  async restore(): Promise<void> {
    await this.#database.transaction(async (query) => {
      const endConnections = (): Promise<unknown> =>
        query('select pg_stat_clear_snapshot()').then(() =>
          query('select pg_terminate_backend(pid) from pg_stat_activity where application_name = $1', [
            this.#schema,
          ]),
        )
      const tables = await tablesOf(query, this.#copy)
      // If the locks deadlock with a node's statement, that statement is the one to be cancelled.
      await query("set local deadlock_timeout = '1min'")
      await endConnections()
      await query(`truncate ${tables.map((table) => `${this.#schema}.${table}`).join()}`)
      for (const table of tables)
        await query(`insert into ${this.#schema}.${table} table ${this.#copy}.${table}`)
      await endConnections()
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await using database = this.#database
    await database.query(`drop schema if exists ${this.#schema}, ${this.#copy} cascade`)
  }
}

async function tablesOf(query: Query, schema: string): Promise<string[]> {
  const sql = 'select quote_ident(tablename) as name from pg_tables where schemaname = $1'
  return (await query<{ name: string }>(sql, [schema])).map(({ name }) => name)
}
