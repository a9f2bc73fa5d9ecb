// `troupe replicate` against real servers, judged by dumps that use none of its code.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { DuckDBInstance } from '@duckdb/node-api'
import { Client, escapeIdentifier } from 'pg'
import { removeReplica, replicate } from 'troupe/pipelines'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { postgresBin, startPostgres } from '../../support/postgres.ts'
import { eventually } from '../../support/readiness.ts'
import { project } from './fixtures.ts'
import { createSource, workload } from './replica-workload.ts'
import { servers } from './servers.ts'
import type { PostgresServer } from '../../support/postgres.ts'

type Dump = Record<string, { columns: string[]; rows: (string | null)[][] }>

const seed = Number(process.env['TEST_SEED'] ?? 1)
const rounds = Number(process.env['TEST_RUNS'] ?? 2)
const troupe = ['--conditions=troupe-source', join(import.meta.dirname, '../../../troupe.ts')]

describe.skipIf(postgresBin() === undefined)('replicate', () => {
  let server: PostgresServer
  beforeAll(async () => void (server = await startPostgres({ fsync: 'off' })))
  afterAll(() => server.stop())

  async function database(name: string) {
    await server.query(`CREATE DATABASE ${name}`)
    const url = server.url.replace(/postgres$/, name)
    const client = new Client({ connectionString: url, options: '-c TimeZone=UTC' })
    await client.connect()
    onTestFinished(() => client.end())
    return { url, client }
  }
  const slots = async () =>
    (await server.query('SELECT FROM pg_replication_slots WHERE NOT temporary')).length

  async function dumpPostgres(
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

  async function dumpDuckdb(file: string, relations?: Record<string, string>): Promise<Dump> {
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

  test('every target equals the source after random changes to rows and tables, and kills', async () => {
    const { path } = project()
    const source = await database('source')
    const copy = await database('copy')
    await using clickhouse = await servers.clickhouse()
    const clickHouseUrl = clickhouse?.connection['url'] as string | undefined
    await createSource(source.client)
    const next = workload(seed)
    async function change() {
      // A statement that does not fit the current tables is part of the workload, but a refused update is a bug.
      await source.client.query(`BEGIN; ${next()}; COMMIT`).catch(async (error) => {
        if (!/^(42|22P02|22023|55P04|40P01|23505)/.test(error.code)) throw error
        await source.client.query('ROLLBACK')
      })
    }
    for (let index = 0; index < 30; index++) await change()

    const targets = [
      copy.url,
      path('copy.duckdb'),
      path('parquet'),
      ...(clickHouseUrl ? [clickHouseUrl] : []),
    ]
    for (const target of targets) {
      // The first process is killed during its snapshot, and the others while they stream.
      for (let round = 0; round <= rounds; round++) {
        const child = spawn(process.execPath, [...troupe, 'replicate', source.url, target])
        onTestFinished(() => void child.kill('SIGKILL'))
        const exited = once(child, 'exit')
        let output = ''
        child.stderr.on('data', (chunk) => (output += chunk))
        await eventually(
          () => child.exitCode !== null || output.includes(round === 0 ? 'Copied' : 'Replicating'),
        )
        for (let index = 0; index < (round === 0 ? 3 : 60); index++) {
          await change()
          await source.client.query('SELECT pg_sleep(0.02)')
        }
        child.kill('SIGKILL')
        expect([await exited, output]).toEqual([[null, 'SIGKILL'], expect.any(String)])
        if (round === 0) await replicate({ source: source.url, target, once: true })
      }
      await replicate({ source: source.url, target, once: true })
      // These changes can arrive only through the slot, so that no copy hides a fault in it.
      await source.client
        .query(`UPDATE every SET v7 = '\uFEFF' || id, id = id + 100000 * ${targets.indexOf(target) + 1} WHERE id < 20; DELETE FROM every WHERE id % 7 = 0;
        UPDATE "Track" SET "Name" = 'x' WHERE "TrackId" < 9; TRUNCATE "odd ""name""./x"; INSERT INTO "odd ""name""./x" VALUES ('\\N', 1, 1)`)
      expect(await replicate({ source: source.url, target, once: true })).toMatchObject({ rowsCopied: 0 })

      const expected = await dumpPostgres(source.client)
      const files = (): [string, string][] =>
        readdirSync(target)
          .filter((name) => name.endsWith('.parquet'))
          .map((name) => [decodeURIComponent(name.slice(0, -8)), `read_parquet('${join(target, name)}')`])
      if (target === copy.url) expect(await dumpPostgres(copy.client)).toEqual(expected)
      else {
        const dump = await (target === clickHouseUrl
          ? dumpClickHouse(target)
          : target.endsWith('.duckdb')
            ? dumpDuckdb(target)
            : dumpDuckdb(':memory:', Object.fromEntries(files())))
        expect(comparable(dump, expected)).toEqual(comparable(expected, expected))
      }
      await removeReplica({ source: source.url, target })
      expect(await slots()).toBe(0)
    }
    expect((await source.client.query('TABLE pg_publication')).rows).toEqual([])
  })

  test('makes a column text when its type would change a value', async () => {
    const source = await database('unusual')
    const options = { source: source.url, target: project().path('copy.duckdb'), once: true }
    await source.client.query(
      'CREATE TABLE t (id int PRIMARY KEY, a numeric, b numeric); INSERT INTO t VALUES (1, 1, 1)',
    )
    await replicate(options)
    await source.client.query(`UPDATE t SET a = 'NaN', b = 0.0000000001`)
    await replicate(options)
    await removeReplica(options)
    expect((await dumpDuckdb(options.target))['t']!.rows).toEqual([['1', 'NaN', '0.0000000001']])
  })

  test('copies a table without columns, or says why the target cannot', async () => {
    const [source, copy] = [await database('bare'), await database('bare_copy')]
    const file = { source: source.url, target: project().path('a.duckdb'), once: true }
    const postgres = { ...file, target: copy.url }
    await source.client.query('CREATE TABLE t ()')
    const lines: string[] = []
    await replicate({ ...file, onProgress: (line) => lines.push(line) })
    expect(lines).toContainEqual(expect.stringContaining('"t" has neither columns nor rows'))
    await source.client.query('INSERT INTO t SELECT FROM generate_series(1, 3)')
    await expect(replicate(file)).rejects.toThrow('rows but no columns')
    for (const change of ['SELECT', 'ALTER TABLE t ADD n int DEFAULT 7', 'ALTER TABLE t DROP n']) {
      await source.client.query(change)
      await replicate(postgres)
      expect(await dumpPostgres(copy.client)).toEqual(await dumpPostgres(source.client))
    }
    for (const each of [file, postgres]) await removeReplica(each)
  })

  test('refuses a table that it did not create, and leaves no slot', async () => {
    const [source, copy] = [await database('shop'), await database('taken')]
    await source.client.query('CREATE TABLE t (id int PRIMARY KEY)')
    await copy.client.query('CREATE TABLE t AS SELECT 1 AS mine')
    await expect(replicate({ source: source.url, target: copy.url })).rejects.toMatchObject({
      code: 'table-exists',
    })
    expect([(await copy.client.query('TABLE t')).rows, await slots()]).toEqual([[{ mine: 1 }], 0])
  })

  test('streams, survives lost connections and a lost slot, and keeps a view of the target', async () => {
    const [source, copy] = [await database('live'), await database('follower')]
    await source.client.query('CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)')
    const options = { source: source.url, target: copy.url, into: 'mirror' }
    const stop = new AbortController()
    const running = replicate({ ...options, signal: stop.signal })
    const has = (sum: number) =>
      eventually(
        async () => (await copy.client.query('SELECT sum(id)::int FROM mirror.t')).rows[0].sum === sum,
      )
    await has(1)
    await copy.client.query('CREATE VIEW v AS SELECT id FROM mirror.t')
    await source.client.query('INSERT INTO t VALUES (2)')
    await has(3)
    await server.query(
      `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'troupe'`,
    )
    await source.client.query('ALTER TABLE t ADD note text; INSERT INTO t VALUES (4)')
    await has(7)
    stop.abort()
    await running
    await eventually(() =>
      source.client.query('SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots'),
    )
    await source.client.query('DELETE FROM t WHERE id = 1')
    await replicate({ ...options, once: true })
    await has(6)
    const removal = execFileSync(process.execPath, [
      ...troupe,
      'replicate',
      source.url,
      copy.url,
      '--into',
      'mirror',
      '--remove',
    ])
    expect([String(removal), await slots()]).toEqual([expect.stringContaining('Dropped the slot'), 0])
  })

  test('copies a table again after a passing replica identity, a changed composite type or its loss', async () => {
    const [source, copy] = [await database('altered'), await database('altered_copy')]
    const options = { source: source.url, target: copy.url, once: true }
    await source.client
      .query(`CREATE TYPE pair AS (x int); CREATE TABLE nested (id int PRIMARY KEY, pairs pair[]);
      CREATE TABLE keyed (id int PRIMARY KEY, code int NOT NULL UNIQUE); CREATE TABLE lost (id int PRIMARY KEY);
      INSERT INTO nested VALUES (1, '{(1)}'); INSERT INTO keyed VALUES (1, 1); INSERT INTO lost VALUES (1)`)
    await replicate(options)
    await copy.client.query('DROP TABLE lost')
    await source.client
      .query(`ALTER TYPE pair ADD ATTRIBUTE y int; ALTER TABLE keyed REPLICA IDENTITY USING INDEX keyed_code_key;
      UPDATE keyed SET id = 2; ALTER TABLE keyed REPLICA IDENTITY DEFAULT`)
    await replicate(options)
    await removeReplica(options)
    const rowsOf = async (client: Client) =>
      Object.fromEntries(Object.entries(await dumpPostgres(client)).map(([name, { rows }]) => [name, rows]))
    expect(await rowsOf(copy.client)).toEqual(await rowsOf(source.client))
  })
})
