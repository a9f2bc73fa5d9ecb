// `troupe replicate` against real servers, judged by dumps that use none of its code.
import { execFileSync } from 'node:child_process'
import { removeReplica, replicate } from 'troupe/pipelines'
import { describe, expect, test } from 'vitest'
import { postgresBin } from '../../support/postgres.ts'
import { eventually } from '../../support/readiness.ts'
import { project } from './fixtures.ts'
import { dumpDuckdb, dumpPostgres, expectEqual, inDuckdb, troupe, useDatabases } from './replica-databases.ts'
import { changer, createSource } from './replica-workload.ts'
import { servers } from './servers.ts'
import { runReplica } from '../../../actors/pipelines/replication/replicate.ts'
import type { Client } from 'pg'

describe.skipIf(postgresBin() === undefined)('replicate', () => {
  const { database, slots } = useDatabases()

  test.for(['postgres', 'duckdb', 'parquet', 'clickhouse'])(
    '%s follows changes without a new copy, and verifies as equal',
    async (kind, { skip }) => {
      await using clickhouse = kind === 'clickhouse' ? await servers.clickhouse() : undefined
      const source = await database(`to_${kind}`)
      const { path } = project()
      const target = {
        postgres: (await database(`from_${kind}`)).url,
        duckdb: path('a.duckdb'),
        parquet: path('a'),
        clickhouse: clickhouse?.connection['url'] as string,
      }[kind]!
      skip(target === undefined, 'the server cannot be installed')
      const lines: string[] = []
      const options = {
        source: source.url,
        target,
        once: true,
        onProgress: (line: string) => void lines.push(line),
      }
      await createSource(source.client, false)
      const change = changer(source.client)
      for (let index = 0; index < 60; index++) await change()
      await source.sql(
        `CREATE TABLE t (id int PRIMARY KEY, a varchar(5), b int); INSERT INTO t VALUES (1, 'a', 1), (2, 'b', 2)`,
      )
      await replicate(options)
      if (kind === 'duckdb') await inDuckdb(target, 'CREATE INDEX mine ON t (lower(a))')
      await source.sql(`UPDATE t SET b = 5 WHERE id = 1; ALTER TABLE t ADD c text, DROP b, ALTER a TYPE text; INSERT INTO t VALUES (3, 'longer', 'c');
    CREATE TABLE days_new PARTITION OF days FOR VALUES IN (-1); INSERT INTO days VALUES (-1, 1); INSERT INTO repeats VALUES (9, NULL), (9, NULL)`)
      await source.sql(`ALTER TABLE keyless ADD extra text; INSERT INTO keyless VALUES (1, 'x'), (1, 'x')`)
      if (kind !== 'clickhouse') await source.sql('ALTER TABLE t RENAME a TO "a b"')
      await source.sql(`ALTER TABLE t ADD d date DEFAULT '2020-02-29', ADD e int[] DEFAULT '{1,2}', ADD f numeric(5,2) DEFAULT -1.5,
        ADD g boolean DEFAULT false, ADD h text DEFAULT '', ADD i bigint DEFAULT 9007199254740993; UPDATE t SET d = NULL, i = NULL WHERE id = 3`)
      lines.length = 0
      await replicate(options)
      await source.sql('DELETE FROM repeats WHERE ctid = (SELECT max(ctid) FROM repeats WHERE n = 9)')
      if (/postgres|duckdb/.test(kind)) await source.sql('ALTER TABLE t RENAME TO u')
      await replicate(options)
      expect(lines.filter((line) => /copied|copying/i.test(line))).toEqual([])
      await expectEqual(source.client, target)

      await source.sql('ALTER TABLE parts ALTER n TYPE bigint USING n + 1; DELETE FROM keyless WHERE n = 1')
      await replicate(options)
      await expectEqual(source.client, target)

      const verify = async () => {
        let result
        const step = async (replica: any) => {
          await replica.step()
          const { comparison, ...batch } = await replica.verify()
          await comparison.settled
          result = [...comparison.result()].filter(([, isEqual]) => !isEqual).map(([name]) => name)
          return batch
        }
        await runReplica({ ...options, supervisor: { id: 'test', step, onFault() {} } })
        return result
      }
      expect(await verify()).toEqual([])
      if (kind === 'duckdb') {
        await inDuckdb(target, `UPDATE u SET c = 'wrong'`)
        expect(await verify()).toEqual(['u'])
        await replicate({ ...options, resync: ['u'] })
        expect(await inDuckdb(target, 'SELECT index_name FROM duckdb_indexes()')).toEqual([['mine']])
        await expectEqual(source.client, target)
      }
      await removeReplica(options)
    },
  )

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
    await source.sql(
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
