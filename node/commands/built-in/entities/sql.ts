// sql: runs one SELECT over the stored entities, or lists the tables.
import { isRef } from '../../../../runtime/messaging/ref.ts'
import { columnsOf, kindText, tablesOf } from '../../../../runtime/definitions/sql-tables.ts'
import { toExactJson } from '../../../../transports/codec/exact-json.ts'
import { defineCommand } from '../../framework/define.ts'
import { optional, text } from '../../framework/parameters.ts'
import type { Command } from '../../framework/define.ts'

/** Rows of the result of `troupe sql`. */
export const sqlRowsMax = 100_000

export interface SqlAnswer {
  readonly columns: readonly string[]
  /** As exact JSON. */
  readonly rows: readonly Record<string, unknown>[]
  /** Only with the list of tables: the types that are being loaded, with their entities so far. */
  readonly loading?: readonly { readonly type: string; readonly loadedCount: number }[]
}

export const sql: Command<{ readonly statement: string | undefined }, SqlAnswer> = defineCommand({
  name: 'sql',
  summary: 'Run one SELECT over the stored entities, or list the tables.',
  details:
    "The dialect is DuckDB's, and it needs the package @duckdb/node-api. The statement sees every acknowledged write, and every transaction whole. No access rule applies.",
  role: 'operate',
  parameters: { statement: optional(text('the statement; without it, the tables are listed')) },
  examples: ['sql', 'sql "select count(*) from account"'],
  view: async () => (await import('./sql.view.ts')).sql,
  async run({ statement }, { node, signal }) {
    const { register } = node.entityManager
    const definitions = register.names
      .flatMap((name) => register.get(name)?.definition ?? [])
      .filter(({ isDurable }) => isDurable)
    if (statement === undefined) {
      const rows = definitions
        .flatMap((definition) => tablesOf(definition))
        .map((table) => ({
          table: table.name,
          columns: columnsOf(table)
            .map(([name, kind]) => `${name} ${kindText(kind)}`)
            .join(', '),
        }))
      const loading = (await node.sql.progress()).map(([type, loadedCount]) => ({ type, loadedCount }))
      return { columns: ['table', 'columns'], rows, loading }
    }
    const { columns, rows } = await node.sql.run({
      text: statement,
      values: [],
      definitions,
      rowsMax: sqlRowsMax,
      asker: { kind: 'operator' },
      signal,
    })
    return { columns, rows: rows.map((row) => toExactJson(row, isRef) as Record<string, unknown>) }
  },
})
