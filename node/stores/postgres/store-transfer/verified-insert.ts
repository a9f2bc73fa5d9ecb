// Inserts rows in batches, then reads each batch back and compares it.
import { isDeepStrictEqual } from 'node:util'
import { Fault } from '../../../../runtime/faults/fault.ts'
import type { Query } from '../database.ts'

const batchRows = 1_000
const batchBytes = 8_388_608

/** By column name, with the primary key first. A plain array is stored as JSON. */
export type Row = Readonly<Record<string, string | number | Buffer | readonly string[] | null>>

export class VerifiedInsert {
  /** Rows stored and verified. */
  count = 0
  readonly #query: Query
  readonly #table: string
  readonly #rows: Row[] = []
  #bytes = 0

  constructor(query: Query, table: string) {
    this.#query = query
    this.#table = table
  }

  async add(row: Row, bytes: number = 0): Promise<void> {
    this.#rows.push(row)
    this.#bytes += bytes
    if (this.#rows.length >= batchRows || this.#bytes >= batchBytes) await this.flush()
  }

  /** @throws {Fault} `migration-failed` */
  async flush(): Promise<void> {
    const rows = this.#rows.splice(0)
    this.#bytes = 0
    const columns = Object.keys(rows[0] ?? {})
    const [key] = columns
    if (key === undefined) return
    const values: unknown[] = []
    const placeholder = (value: unknown): string =>
      `$${values.push(Array.isArray(value) ? JSON.stringify(value) : value)}`
    const tuples = rows.map((row) => `(${Object.values(row).map(placeholder).join()})`)
    await this.#query(`insert into ${this.#table} (${columns.join()}) values ${tuples.join()}`, values)

    const keys = rows.map((row) => row[key])
    const stored = await this.#query<Row>(
      `select ${columns.join()} from ${this.#table} where ${key} = any ($1)`,
      [keys],
    )
    const byKey = new Map(stored.map((row) => [row[key], row]))
    const different = rows.find((row) => !isDeepStrictEqual(row, byKey.get(row[key])))
    if (different !== undefined)
      throw new Fault(
        'migration-failed',
        `Cannot migrate: the copy of "${String(different['id'])}" differs from its source`,
        {
          hint: 'Nothing was stored. Check the database for triggers or rules on the tables of Troupe.',
        },
      )
    this.count += rows.length
  }
}
