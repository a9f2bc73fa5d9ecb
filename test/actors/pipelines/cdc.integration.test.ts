// Change capture from a real PostgreSQL server.
import { setTimeout } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { inspectLocalPipeline } from '../../../actors/pipelines/local/local-run.ts'
import { postgresBin, startPostgres } from '../../support/postgres.ts'
import { project } from './fixtures.ts'
import type { PostgresServer } from '../../support/postgres.ts'

describe.skipIf(postgresBin() === undefined)('change capture', () => {
  let server: PostgresServer
  beforeAll(async () => void (server = await startPostgres()))
  afterAll(() => server.stop())

  function replicate(table: string) {
    const local = project()
    const run = () =>
      local.run({
        connections: { db: { connector: 'postgres', url: server.url } },
        tasks: {
          [table]: { read: { connection: 'db', connector: 'postgres-cdc', table } },
          copy: {
            inputs: [table],
            write: { connection: 'db', table: `${table}_copy`, mode: 'upsert', key: ['id'] },
          },
          history: { inputs: [table], write: { path: 'log.db', table: 'log', mode: 'append' } },
        },
      })
    async function expectSynchronized() {
      const result = await run()
      expect(result.fault).toBeUndefined()
      expect(await server.query(`TABLE ${table}_copy ORDER BY id`)).toEqual(
        await server.query(`TABLE ${table} ORDER BY id`),
      )
      return result
    }
    const slot = () =>
      server.query(
        `SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name LIKE 'troupe_${table}%'`,
      )
    return { ...local, run, expectSynchronized, slot }
  }

  test('follows updates, deletes, key changes, unchanged TOAST values, added columns and truncation', async () => {
    await server.query(`CREATE TABLE items (id bigint PRIMARY KEY, price numeric(30,2), at timestamptz, ok bool, body text);
      ALTER TABLE items ALTER body SET STORAGE EXTERNAL;
      INSERT INTO items SELECT n, n, now(), true, repeat(md5(n::text), 400) FROM generate_series(1, 20) n`)
    const { expectSynchronized, slot, path } = replicate('items')
    await expectSynchronized()
    await server.query(`UPDATE items SET price = 1234.56 WHERE id = 1; DELETE FROM items WHERE id = 2;
      UPDATE items SET id = 9007199254740993 WHERE id = 3; UPDATE items SET body = NULL, ok = false WHERE id = 4`)
    expect((await expectSynchronized()).rowsRead).toBe(5)
    expect((await expectSynchronized()).rowsRead).toBe(0)
    await server.query(`ALTER TABLE items ADD colour text DEFAULT 'red'; DELETE FROM items WHERE id = 5`)
    await expectSynchronized()
    await server.query(`INSERT INTO items VALUES (50); TRUNCATE items; INSERT INTO items VALUES (51)`)
    await expectSynchronized()
    await inspectLocalPipeline({ file: path('test.json') }, (client) =>
      client.reset(new AbortController().signal),
    )
    expect(await slot()).toEqual([])
  })

  test('sees each row once while rows are inserted during the snapshot', async () => {
    await server.query('CREATE TABLE busy (id bigserial PRIMARY KEY)')
    const { run, expectSynchronized, sql } = replicate('busy')
    let isWriting = true
    let count = 0
    const writing = (async () => {
      for (; isWriting; count++)
        await Promise.all([server.query('INSERT INTO busy DEFAULT VALUES'), setTimeout(10)])
    })()
    await run()
      .then(run)
      .finally(() => (isWriting = false))
    await writing
    await expectSynchronized()
    expect(sql('log.db', 'SELECT count(id) AS rows, count(DISTINCT id) AS ids FROM log')).toEqual([
      { rows: count, ids: count },
    ])
  })

  test('confirms a position only after every sink has committed, also across a server crash', async () => {
    await server.query('CREATE TABLE guarded (id bigint PRIMARY KEY)')
    const { run, expectSynchronized, slot, sql } = replicate('guarded')
    await expectSynchronized()
    const before = await slot()
    await server.query(
      'ALTER TABLE guarded_copy ADD CONSTRAINT small CHECK (id < 2); INSERT INTO guarded VALUES (1), (2)',
    )
    expect((await run()).status).toBe('failed')
    expect(await slot()).toEqual(before)
    await server.query('ALTER TABLE guarded_copy DROP CONSTRAINT small')
    await expectSynchronized()
    expect(await slot()).not.toEqual(before)
    await server.query('INSERT INTO guarded VALUES (3)')
    await server.crash()
    await server.start()
    await expectSynchronized()
    expect(sql('log.db', 'SELECT group_concat(id) AS ids FROM log')).toEqual([{ ids: '1,2,3' }])
  })

  test('refuses a table without a primary key and leaves it writable', async () => {
    await server.query('CREATE TABLE loose (id bigint); INSERT INTO loose VALUES (1)')
    expect((await replicate('loose').run()).fault?.code).toBe('key-invalid')
    expect(await server.query('UPDATE loose SET id = 2 RETURNING id')).toEqual([{ id: '2' }])
  })
})
