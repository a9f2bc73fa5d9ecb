// The source has already applied the checks and actions of its foreign keys, and a replica writes its tables one after
// another. So the keys that people have added between the tables of a replica must not act during its transaction.
import { attempt, forTable } from './failures.ts'
import type { Client } from 'pg'

interface ForeignKey {
  /** Both of its tables belong to the replica. */
  readonly isInner: boolean
  readonly isIncoming: boolean
  readonly table: string
  readonly drop: string
  readonly create: string
  readonly validate: string
}

export class ForeignKeys {
  readonly #client: Client
  readonly #warn: (message: string) => void
  /** The tables of the replica. */
  tables: readonly string[] = []
  #detached: ForeignKey[] = []
  #maySuspend = true

  constructor(client: Client, warn: (message: string) => void) {
    this.#client = client
    this.#warn = warn
  }

  begin(): void {
    this.#detached = []
  }

  /** A `rewrite` deletes rows and inserts them again, which no table may notice, even outside the replica. */
  async without(
    table: string,
    kind: 'upsert' | 'delete' | 'rewrite',
    work: () => Promise<unknown>,
  ): Promise<void> {
    const client = this.#client
    const keys = (await this.#keysOf(table)).filter(({ isInner }) => isInner || kind === 'rewrite')
    if (keys.length === 0) return void (await work())
    if (this.#maySuspend) {
      if (
        await attempt(client, /^42501$/, () => client.query('SET LOCAL session_replication_role = replica'))
      ) {
        await work()
        return void (await client.query('SET LOCAL session_replication_role = DEFAULT'))
      }
      this.#maySuspend = false
      this.#warn(
        `Some batches lock and scan the tables that have foreign keys. To avoid that: GRANT SET ON PARAMETER session_replication_role TO ${client.user}`,
      )
    }
    const mayCascade = kind !== 'upsert' && keys.some(({ isIncoming }) => isIncoming)
    const count = this.#detached.length
    if (!mayCascade && (await attempt(client, /^23503$/, work))) return
    this.#detached.length = count
    await this.detach(table, keys)
    await work()
  }

  /** Drops keys until `restore`; by default all from and to the table. */
  async detach(table: string, keys?: readonly ForeignKey[]): Promise<void> {
    for (const key of keys ?? (await this.#keysOf(table))) {
      await this.#client.query(key.drop)
      this.#detached.push(key)
    }
  }

  async restore(): Promise<void> {
    for (const { table, create, validate } of this.#detached) {
      await forTable(table, 'pause', this.#client.query(create))
      if (!(await attempt(this.#client, /^23503$/, () => this.#client.query(validate))))
        this.#warn(`A foreign key is NOT VALID, because its other table is behind. Run later: ${validate}`)
    }
  }

  async #keysOf(table: string): Promise<ForeignKey[]> {
    const { rows } = await this.#client.query<ForeignKey>(
      `SELECT ARRAY[conrelid, confrelid] <@ ARRAY(SELECT to_regclass(unnest($2::text[]))::oid) AS "isInner",
         confrelid = $1::regclass AS "isIncoming", (SELECT relname FROM pg_class WHERE oid = $1::regclass) AS table,
         format('%s DROP CONSTRAINT %I', prefix, conname) AS drop,
         format('%s ADD CONSTRAINT %I %s NOT VALID', prefix, conname, pg_get_constraintdef(oid)) AS create,
         CASE WHEN convalidated THEN format('%s VALIDATE CONSTRAINT %I', prefix, conname) ELSE '' END AS validate
       FROM pg_constraint, format('ALTER TABLE %s', conrelid::regclass) AS prefix
       WHERE contype = 'f' AND $1::regclass IN (conrelid, confrelid) AND conparentid = 0
         AND current_setting('session_replication_role') <> 'replica'`,
      [table, this.tables],
    )
    return rows
  }
}
