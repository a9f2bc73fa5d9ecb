// The tables of the engine. DuckDB keeps deleted rows, so a table is written again once they take too much memory.
import { cellBytes } from './protocol.ts'
import { appendCell, quoted, sqlTypeOf } from './values.ts'
import { scopedView, storedName, tenantsSchema } from './tenant-views.ts'
import { tenantOfKey } from '../../../../runtime/contracts/tenant-key.ts'
import type { DuckDBConnection } from '@duckdb/node-api'
import type { ColumnAdvice, EngineCalls, TableColumns } from './protocol.ts'

/** The size of a larger row is remembered under its key. Smaller rows count as average ones. */
const smallRowBytes = 512
/** A table is written again when its dead rows take half as much as its live rows, and this share of the memory. */
const deadShareLeast = 1 / 64

interface Table extends TableColumns {
  readonly largeRows: Map<string, { rows: number; bytes: number }>
  readonly small: { rows: number; bytes: number }
  liveBytes: number
  deadBytes: number
}

type Part = EngineCalls['apply']['input'][number]

export class EngineTables {
  readonly #writer: DuckDBConnection
  readonly #deadBytesLeast: number
  /** By name in lower case. */
  readonly #tables = new Map<string, Table>()

  constructor(writer: DuckDBConnection, memoryMiB: number) {
    this.#writer = writer
    this.#deadBytesLeast = deadShareLeast * memoryMiB * 2 ** 20
  }

  adviceFor(tables: readonly string[]): ColumnAdvice[] {
    return tables.flatMap((name) => this.#named(name).advice)
  }

  async define(tables: readonly TableColumns[]): Promise<void> {
    for (const table of tables) {
      const columns = table.columns.map(([name, kind]) => `${quoted(name)} ${sqlTypeOf(kind)}`)
      if (table.belongsToTenants) columns.push('_tenant VARCHAR')
      if (table.belongsToTenants) await this.#writer.run(`CREATE SCHEMA IF NOT EXISTS ${tenantsSchema}`)
      await this.#writer.run(`CREATE OR REPLACE TABLE ${storedName(table)} (${columns.join()})`)
      if (table.belongsToTenants) await this.#writer.run(scopedView(table))
      const sizes = { largeRows: new Map(), small: { rows: 0, bytes: 0 }, liveBytes: 0, deadBytes: 0 }
      this.#tables.set(table.name.toLowerCase(), { ...table, ...sizes })
    }
  }

  /** After a failure, the node ends this engine. */
  async apply(parts: readonly Part[]): Promise<void> {
    await this.#writer.run('BEGIN')
    for (const { table, replaced, cells } of parts) {
      if (replaced.length > 0) await this.#delete(this.#named(table), replaced)
      if (cells.length > 0) await this.#append(this.#named(table), cells)
    }
    await this.#writer.run('COMMIT')
    const isDue = ({ deadBytes, liveBytes }: Table): boolean =>
      deadBytes >= Math.max(this.#deadBytesLeast, liveBytes / 2)
    await this.rewrite(parts.map(({ table }) => table).filter((name) => isDue(this.#named(name))))
  }

  async rewrite(names: readonly string[]): Promise<void> {
    for (const name of names) {
      const stored = storedName(this.#named(name))
      await this.#writer.run(`CREATE OR REPLACE TABLE ${stored} AS FROM ${stored}`)
      this.#named(name).deadBytes = 0
    }
  }

  #named(name: string): Table {
    return this.#tables.get(name.toLowerCase()) as Table
  }

  async #delete(table: Table, keys: readonly string[]): Promise<void> {
    const [condition, value] =
      keys.length === 1
        ? ['= $1', keys[0] as string]
        : ['IN (SELECT unnest($1::JSON::VARCHAR[]))', JSON.stringify(keys.map((key) => key.toWellFormed()))]
    const deleted = await this.#writer.run(`DELETE FROM ${storedName(table)} WHERE _key ${condition}`, [
      value,
    ])
    const { largeRows, small } = table
    let [smallRows, largeBytes] = [deleted.rowsChanged, 0]
    for (const key of keys) {
      smallRows -= largeRows.get(key)?.rows ?? 0
      largeBytes += largeRows.get(key)?.bytes ?? 0
      largeRows.delete(key)
    }
    const smallBytes = (small.bytes * smallRows) / Math.max(1, small.rows)
    small.rows -= smallRows
    small.bytes -= smallBytes
    table.liveBytes -= largeBytes + smallBytes
    table.deadBytes += largeBytes + smallBytes
  }

  async #append(table: Table, cells: Part['cells']): Promise<void> {
    const appender = await this.#writer.createAppender(
      table.name,
      table.belongsToTenants ? tenantsSchema : null,
    )
    for (let at = 0; at < cells.length; appender.endRow()) {
      const key = cells[at] as string
      let bytes = 0
      for (const column of table.columns) {
        const cell = cells[at++] ?? null
        bytes += cellBytes(cell)
        appendCell(appender, column[1], cell)
      }
      if (table.belongsToTenants) appendCell(appender, 'string', tenantOfKey(key))
      const sizes = bytes <= smallRowBytes ? table.small : (table.largeRows.get(key) ?? { rows: 0, bytes: 0 })
      if (sizes !== table.small) table.largeRows.set(key, sizes)
      sizes.rows++
      sizes.bytes += bytes
      table.liveBytes += bytes
    }
    appender.closeSync()
  }
}
