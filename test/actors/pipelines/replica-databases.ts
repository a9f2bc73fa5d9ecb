// Databases for the tests of replicas, and dumps that use none of the replica's code.
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { DuckDBInstance } from '@duckdb/node-api'
import { Client, escapeIdentifier } from 'pg'
import { afterAll, beforeAll, expect, onTestFinished } from 'vitest'
import { startPostgres } from '../../support/postgres.ts'
import type { PostgresServer } from '../../support/postgres.ts'

type Dump = Record<string, { columns: string[]; rows: (string | null)[][] }>

export const troupe = ['--conditions=troupe-source', join(import.meta.dirname, '../../../troupe.ts')]

/** One server for the current suite. */
export function useDatabases(bin?: string) {
  let server: PostgresServer
  beforeAll(
    async () =>
      void (server = await startPostgres(
        {
          fsync: 'off',
          max_replication_slots: '40',
          max_wal_senders: '40',
        },
        bin,
      )),
  )
  afterAll(() => server.stop())

  async function database(name: string) {
    await server.query(`CREATE DATABASE ${name}`)
    const url = server.url.replace(/postgres$/, name)
    const client = new Client({ connectionString: url, options: '-c TimeZone=UTC' })
    await client.connect()
    onTestFinished(() => client.end())
    const sql = async (text: string): Promise<any[]> => [await client.query(text)].flat().at(-1)!.rows
    return { url, client, sql }
  }
  const slots = async () =>
    (await server.query('SELECT FROM pg_replication_slots WHERE NOT temporary')).length

  return { database, slots }
}

export async function dumpPostgres(
  client: Client,
): Promise<Record<string, Dump[string] & { types: number[]; key: string }>> {
  const { rows: tables } = await client.query(`SELECT relname AS name,
        (SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = c.oid AND contype = 'p') AS key
      FROM pg_class c WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'p') AND NOT relispartition AND relname !~ '^_troupe'`)
  const dump: any = {}
  for (const { name, key } of tables) {
    const text = `SELECT * FROM ${escapeIdentifier(name)} t ORDER BY t::text`
    const { rows, fields } = await client.query({
      text,
      rowMode: 'array',
      types: { getTypeParser: () => String },
    })
    const types = await client.query(
      `SELECT format_type(atttypid, atttypmod) AS type FROM pg_attribute WHERE attrelid = $1::regclass AND attnum > 0 AND NOT attisdropped ORDER BY attnum`,
      [escapeIdentifier(name)],
    )
    dump[name] = {
      key,
      rows,
      columns: fields.map((field) => field.name),
      types: types.rows.map(({ type }) => type),
    }
  }
  return dump
}

export async function dumpDuckdb(file: string, relations?: Record<string, string>): Promise<Dump> {
  const instance = await DuckDBInstance.create(file)
  const connection = await instance.connect()
  await connection.run(`SET TimeZone = 'UTC'`)
  const names = (await connection.runAndReadAll('SHOW TABLES')).getRows().map(([name]) => String(name))
  const dump: Dump = {}
  for (const name of relations
    ? Object.keys(relations)
    : names.filter((each) => !each.startsWith('_troupe'))) {
    const result = await connection.runAndReadAll(
      `FROM ${relations?.[name] ?? escapeIdentifier(name)} LIMIT 0`,
    )
    const list = result
      .columnNames()
      .map((column, index) =>
        String(result.columnType(index)) === 'BLOB'
          ? `'\\x' || lower(hex(#${index + 1}))`
          : `${escapeIdentifier(column)}::VARCHAR`,
      )
    const rows = await connection.runAndReadAll(
      `SELECT to_json([${list.join()}]) FROM ${relations?.[name] ?? escapeIdentifier(name)}`,
    )
    dump[name] = {
      columns: result.columnNames(),
      rows: rows.getRows().map(([row]) => JSON.parse(String(row))),
    }
  }
  connection.closeSync()
  instance.closeSync()
  return dump
}

async function dumpClickHouse(url: string): Promise<Dump> {
  const query = async (sql: string): Promise<any> =>
    (await fetch(url, { method: 'POST', body: `${sql} FORMAT JSONCompact` })).json()
  const quote = (name: string) => `\`${name}\``
  const dump: Dump = {}
  for (const [name] of (await query('SHOW TABLES')).data) {
    if (name.startsWith('_troupe')) continue
    const columns: string[] = (await query(`DESCRIBE TABLE ${quote(name)}`)).data.map(
      ([column]: string[]) => column,
    )
    const { data } = await query(
      `SELECT ${columns.map((column) => `toString(${quote(column)})`).join()} FROM ${quote(name)}`,
    )
    dump[name] = { columns, rows: data }
  }
  return dump
}

/** Other systems print booleans, numbers and instants in their own ways. */
function comparable(dump: Dump, source: Record<string, { types: unknown[] }>) {
  function canonical(text: string | null, type: string) {
    if (text === null) return null
    if (type === 'boolean') return text[0]
    if (/^(numeric|real|double)/.test(type))
      return text
        .replace(/(\.\d*?)0+$/, '$1')
        .replace(/\.$/, '')
        .toLowerCase()
        .slice(0, /^inf/i.test(text) ? 3 : 99)
    return type.startsWith('timestamp')
      ? text
          .replace('T', ' ')
          .replace(/(Z|\+00)$/, '')
          .replace(/(\.\d*?)0+$/, '$1')
          .replace(/\.$/, '')
      : text
  }
  return Object.fromEntries(
    Object.entries(dump).map(([name, { columns, rows }]) => [
      name,
      [
        columns,
        ...rows
          .map((row) =>
            JSON.stringify(row.map((text, index) => canonical(text, String(source[name]?.types[index])))),
          )
          .toSorted(),
      ],
    ]),
  )
}

export async function expectEqual(source: Client, target: string): Promise<void> {
  const expected = await dumpPostgres(source)
  const files = (): [string, string][] =>
    readdirSync(target)
      .filter((name) => name.endsWith('.parquet'))
      .map((name) => [decodeURIComponent(name.slice(0, -8)), `read_parquet('${join(target, name)}')`])
  if (target.startsWith('postgres:')) {
    const copy = new Client({ connectionString: target, options: '-c TimeZone=UTC' })
    await copy.connect()
    expect(await dumpPostgres(copy).finally(() => copy.end())).toEqual(expected)
  } else {
    const dump = await (target.startsWith('http:')
      ? dumpClickHouse(target)
      : target.endsWith('.duckdb')
        ? dumpDuckdb(target)
        : dumpDuckdb(':memory:', Object.fromEntries(files())))
    expect(comparable(dump, expected)).toEqual(comparable(expected, expected))
  }
}

export async function inDuckdb(file: string, sql: string): Promise<unknown[][]> {
  const instance = await DuckDBInstance.create(file)
  const connection = await instance.connect()
  const rows = (await connection.runAndReadAll(sql)).getRows()
  connection.closeSync()
  instance.closeSync()
  return rows
}
