// The connector contract, and what is particular to each connector, against real servers.
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { createClient } from '@redis/client'
import kafkajs from 'kafkajs'
import { connectAsync } from 'mqtt'
import { createConnection } from 'mysql2/promise'
import { describeSource } from 'troupe/pipelines'
import { describe, expect, onTestFinished, test } from 'vitest'
import { Workspace } from '../../../actors/pipelines/data/workspace.ts'
import { s3Store } from '../../../actors/pipelines/storage/artifact-store.ts'
import { serveInProcess } from '../../support/serve.ts'
import { api, eventually, project } from './fixtures.ts'
import { serverContract } from './server-contract.ts'
import { servers } from './servers.ts'

/** Runs the contract, and returns a function that declares further tests with the server. */
function withServer(connector: keyof typeof servers) {
  const { kind, dataset, endpoint, serverTest } = serverContract(connector)
  if (kind === 'stream' || connector === 'clickhouse') {
    serverTest('receives run, task and audit events', async (_, server) => {
      const { read, write } = project()
      const kinds = ['run', 'task', 'audit']
      const exports = kinds.map((events) => ({
        events,
        connection: 'bus',
        ...dataset('events'),
        ...(kind === 'table' && { mode: 'append' }),
      }))
      await write({ ...endpoint('events'), ...(kind === 'table' && { mode: 'append' }) }, [
        { status: 'none' },
      ])
      await read(endpoint('events'))
      await using service = await serveInProcess({ apps: ['pipelines'], config: { pipelines: { exports } } })
      await service.call('connector save', {
        project: 'system',
        name: 'bus',
        connector,
        options: server.connection,
      })
      await service.call('pipeline save', { definition: 'name: idle\ntasks: { rest: { waitMs: 0 } }' })
      await service.call('pipeline run', { name: 'idle' })
      const expected = [
        { trigger: 'manual', status: 'succeeded' },
        { task: 'rest', attempts: 1 },
        { action: 'pipeline save', caller: 'admin' },
      ]
      await expect
        .poll(async () => (await read(endpoint('events'))).rows, { ...eventually, interval: 1000 })
        .toEqual(expect.arrayContaining(expected.map((event) => expect.objectContaining(event))))
    })
  }
  return serverTest
}

describe('postgres', () => {
  const serverTest = withServer('postgres')

  serverTest('copies its own types and reports foreign keys', async (connection, { query }) => {
    await query(`CREATE TABLE parent (id int PRIMARY KEY); INSERT INTO parent VALUES (1);
      CREATE TABLE typed (id int REFERENCES parent, ok bool, bytes bytea, doc jsonb, list int[], key uuid, at timestamp, ratio float8, sum numeric, note text);
      INSERT INTO typed VALUES (1, true, '\\x00ff', '{"a": [1.10]}', '{1,2}', gen_random_uuid(), 'infinity', 'NaN', 1.50, E'a\\r\\n\\\\.\\n');
      CREATE TABLE copied (LIKE typed)`)
    const run = await project().run({
      tasks: {
        a: { read: { ...connection, query: 'TABLE typed;' } },
        b: { inputs: ['a'], write: { ...connection, table: 'copied', mode: 'append' } },
      },
    })
    expect(run.fault).toBeUndefined()
    expect(await query('TABLE copied')).toEqual(await query('TABLE typed'))
    const typed = (await describeSource(connection)).find(({ name }) => name === 'typed')
    expect(typed?.foreignKeys).toEqual([{ columns: ['id'], table: 'parent', references: ['id'] }])
  })

  serverTest('loads several slices in one transaction', async (connection, { query }) => {
    await query('CREATE TABLE sliced (id bigint CHECK (id < 130000))')
    const load = (rows: number) =>
      project().run({
        tasks: {
          a: { sql: `SELECT range AS id FROM range(${rows})` },
          b: { inputs: ['a'], write: { ...connection, table: 'sliced', mode: 'append' } },
        },
      })
    expect((await load(250_000)).fault?.message).toContain('check constraint')
    await load(130_000)
    expect(await query('SELECT count(*), count(DISTINCT id) AS ids FROM sliced')).toEqual([
      { count: '130000', ids: '130000' },
    ])
  })

  serverTest('refuses values that an existing column would change', async (connection, { query }) => {
    await query('CREATE TABLE narrow (price numeric(9,2), code numeric, day date, at timestamp(0))')
    const write = (row: object) => project().write({ ...connection, table: 'narrow', mode: 'append' }, [row])
    for (const row of [
      { price: 1.005 },
      { code: '007' },
      { day: '2024-01-31 10:15:00' },
      { at: '2024-01-31 10:15:00.5' },
    ])
      await expect(write(row), JSON.stringify(row)).rejects.toMatchObject({ code: 'value-invalid' })
    await write({ price: 1.5, code: '7', day: '2024-01-31 00:00:00', at: '2024-01-31 10:15:00' })
    expect(await query('SELECT price, code FROM narrow')).toEqual([{ price: '1.50', code: '7' }])
  })

  serverTest('creates a copy with the declared types and the same values', async (connection, { query }) => {
    await query(`CREATE SCHEMA a; CREATE SCHEMA b; CREATE TABLE a.kinds AS SELECT 1::smallint AS id, ARRAY['a', 'b c'] AS tags,
      interval '1 mon -2 days' AS span, 'NaN'::numeric(10,2) AS ratio, 20::numeric AS amount, 1e50::numeric AS huge,
      date '0044-03-15 BC' AS day, timestamptz '0044-03-15 10:00:00.5+00 BC' AS at, timestamp '-infinity' AS never,
      '{"b":1, "a":2}'::json AS doc, 'x'::char(3) AS code, inet '10.0.0.0/8' AS net, int4range(1, 5) AS range,
      B'101' AS bits, timetz '10:00+02' AS clock, 0.1::real AS single, 1.5::money AS cash`)
    const run = await project().run({
      tasks: {
        a: { read: { ...connection, table: 'a.kinds' } },
        b: { inputs: ['a'], sql: 'FROM a WHERE id > 0' },
        c: { inputs: ['b'], write: { ...connection, table: 'b.kinds', mode: 'upsert', key: ['id'] } },
      },
    })
    expect(run.fault).toBeUndefined()
    const dump = (table: string) =>
      query(`SELECT t::text, (SELECT array_agg(format_type(atttypid, atttypmod) ORDER BY attnum) FROM pg_attribute
        WHERE attrelid = '${table}'::regclass AND attnum > 0) FROM ${table} t`)
    expect(await dump('b.kinds')).toEqual(await dump('a.kinds'))
  })

  serverTest(
    'matches columns in another case, widens them, and spares other tables',
    async (connection, { query }) => {
      await query(`CREATE TABLE payer (id int PRIMARY KEY, email text, amount bigint, ratio real, share numeric(5,2), tag varchar(2));
      CREATE TABLE payment (payer int REFERENCES payer ON DELETE CASCADE); CREATE TABLE "old.name" (id int)`)
      const write = (row: object, mode = 'upsert') =>
        project().write({ ...connection, table: 'payer', mode, key: ['ID'] }, [{ ID: 1, ...row }])
      await write({ Email: 'a', Amount: 19.99, ratio: 0.1 })
      for (const row of [{ ratio: 16_777_217 }, { share: 1e-9 }, { share: '1.234' }, { tag: 'ab ' }])
        await expect(write(row), JSON.stringify(row)).rejects.toMatchObject({ code: 'value-invalid' })
      await query('INSERT INTO payment VALUES (1)')
      await expect(write({}, 'replace')).rejects.toThrow('payment')
      expect(await query('SELECT payer.* FROM payer, payment')).toEqual([
        { id: 1, email: 'a', amount: '19.99', ratio: 0.1, share: null, tag: null },
      ])
      await project().write({ ...connection, table: 'old.name', mode: 'append' }, [{ id: 1 }])
      expect(await query('TABLE "old.name"')).toHaveLength(1)
    },
  )

  serverTest('follows sslmode as psql does', async (connection, { query }) => {
    const isEncrypted = async (mode: string) => {
      const source = {
        ...connection,
        url: `${connection.url}?sslmode=${mode}`,
        query: 'SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()',
      }
      return (await project().read(source)).rows[0].ssl
    }
    expect(await isEncrypted('prefer')).toBe(false)
    await expect(isEncrypted('require')).rejects.toThrow('SSL')
    await query(
      `COPY (SELECT) TO PROGRAM 'openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=db -keyout server.key -out server.crt'`,
    )
    await query('ALTER SYSTEM SET ssl = on')
    await query('SELECT pg_reload_conf()')
    await expect.poll(() => isEncrypted('prefer'), eventually).toBe(true)
    expect(await Promise.all(['require', 'allow', 'disable'].map(isEncrypted))).toEqual([true, false, false])
    await expect(isEncrypted('verify-full')).rejects.toThrow('certificate')
  })

  serverTest('does not let a source query write', async (connection, { query }) => {
    await query('CREATE SEQUENCE counter')
    await expect(project().read({ ...connection, query: `SELECT nextval('counter')` })).rejects.toThrow(
      'read-only',
    )
  })
})

describe('clickhouse', () => {
  const serverTest = withServer('clickhouse')

  serverTest('refuses what a column would wrap, cut or replace', async (connection) => {
    const send = async (body: string) => (await fetch(connection.url, { method: 'POST', body })).text()
    await send('CREATE DATABASE shop')
    await send(
      'CREATE TABLE shop.narrow (n UInt8, cents Int32, x Float32, day Date, at DateTime, d Decimal(4, 1)) ENGINE = Memory',
    )
    const write = (row: object) =>
      project().write({ ...connection, table: 'shop.narrow', mode: 'append' }, [row])
    const misfits = [
      { n: 300 },
      { n: -1 },
      { n: 1.5 },
      { n: null },
      { cents: 3e9 },
      { x: 16_777_217 },
      { d: 1000 },
      { day: '1969-12-31' },
      { at: '2024-01-31 10:15:00.5' },
    ]
    for (const row of misfits)
      await expect(write(row), JSON.stringify(row)).rejects.toMatchObject({ code: 'value-invalid' })
    await write({ N: 255, x: 0.1, day: '2024-01-31', d: 999.9 })
    expect(await send('SELECT n, x, day, d FROM shop.narrow')).toBe('255\t0.1\t2024-01-31\t999.9\n')
  })

  serverTest('widens its own number columns', async (connection) => {
    const { read, write } = project()
    const rows = [{ x: -20 }, { x: 19.99 }, { x: 20.125 }]
    for (const row of rows) await write({ ...connection, table: 'widening', mode: 'append' }, [row])
    expect((await read({ ...connection, table: 'widening' })).rows.toSorted((a, b) => a.x - b.x)).toEqual(
      rows,
    )
  })

  serverTest('reads times in UTC and unsigned integers exactly', async (connection) => {
    const query = `SELECT toDateTime(86400, 'Asia/Tokyo') AS at, 18446744073709551615 AS big`
    expect((await project().read({ ...connection, query })).rows).toEqual([
      { at: '1970-01-02T00:00:00Z', big: '18446744073709551615' },
    ])
  })
})

describe('s3', () => {
  test('signs a session token', async () => {
    const endpoint = await api(
      ({ raw: { headers } }) =>
        `token,isSigned\n${String(headers['x-amz-security-token'])},${headers.authorization!.includes('x-amz-security-token')}`,
    )
    const keys = { accessKeyId: 'a', secretAccessKey: 'b', sessionToken: 'temporary' }
    const { rows } = await project().read({ connector: 's3', endpoint, bucket: 'b', path: 'a.csv', ...keys })
    expect(rows).toEqual([{ token: 'temporary', isSigned: true }])
  })

  const serverTest = withServer('s3')

  serverTest('stores artifacts in several parts, and names a wrong key', async (connection) => {
    const bytes = randomBytes(17 * 1024 * 1024)
    const { path, read } = project({ big: bytes })
    const store = s3Store(connection)
    await using workspace = new Workspace()
    await store.put('run/a & b', path('big'))
    expect(await store.list('run')).toEqual(['run/a & b'])
    expect(readFileSync(await store.get('run/a & b', workspace)).equals(bytes)).toBe(true)
    await store.remove('run/')
    expect(await store.list('run')).toEqual([])
    await expect(read({ ...connection, secretAccessKey: 'wrong', path: '*.csv' })).rejects.toThrow('403')
  })

  serverTest('reads only new objects', async (connection) => {
    const { read, write } = project()
    const source = { ...connection, path: 'drop/*.csv', onlyNew: true }
    await write({ ...connection, path: 'drop/b.csv' }, [{ id: 1 }])
    const first = await read(source)
    await write({ ...connection, path: 'drop/a.csv' }, [{ id: 2 }])
    expect([first.rows, (await read(source, first)).rows]).toEqual([[{ id: 1 }], [{ id: 2 }]])
  })

  serverTest('holds the results of a run', async ({ connector, ...options }) => {
    await using service = await serveInProcess({
      apps: ['pipelines'],
      config: { pipelines: { artifacts: 's3:store' } },
    })
    await service.call('connector save', { project: 'system', name: 'store', connector, options })
    await service.call('pipeline save', {
      definition: 'name: p\ntasks: { a: { sql: SELECT 1 AS n }, b: { inputs: [a], sql: FROM a } }',
    })
    await service.call('pipeline run', { name: 'p', wait: true })
    expect(await service.call('pipeline rows', { name: 'p', task: 'b' })).toMatchObject({ rows: [{ n: 1 }] })
    expect(await s3Store(options).list('runs')).toHaveLength(2)
  })
})

describe('redis', () => {
  const serverTest = withServer('redis')

  serverTest('writes once to a cluster', async () => {
    await using server = (await servers.redis(true))!
    const client = await createClient({ ...server.connection }).connect()
    await client.sendCommand(['CLUSTER', 'ADDSLOTSRANGE', '0', '16383'])
    await expect.poll(() => client.clusterInfo(), eventually).toContain('cluster_state:ok')
    client.destroy()
    const { read, write } = project()
    for (const stream of ['plain', 'a{tag}b']) {
      const endpoint = { connector: 'redis', ...server.connection, stream }
      for (const _ of [1, 2]) await write(endpoint, [{ id: 1 }], { loadId: stream })
      expect((await read(endpoint)).rows).toEqual([{ id: 1 }])
    }
  })

  serverTest('fails if unread entries were trimmed, and only then', async (connection) => {
    const client = await createClient({ ...connection }).connect()
    onTestFinished(() => client.destroy())
    let count = 0
    async function add(entries: number) {
      for (let index = 0; index < entries; index++)
        await client.sendCommand(['XADD', 'capped', 'MAXLEN', '3', '*', 'data', `{"n":${count++}}`])
    }
    const { read, run } = project()
    const source = { ...connection, stream: 'capped' }
    await add(5)
    const first = await read({ ...source, batchRows: 2 })
    await add(2)
    const second = await read(source, first)
    expect([...first.rows, ...second.rows].map(({ n }) => n)).toEqual([2, 3, 4, 5, 6])
    const firstFormat = {
      source: '["redis",null,null,"capped",null]',
      position: (second.checkpoint.position as any).id,
    }
    await add(1)
    expect(await read(source, { checkpoint: firstFormat })).toMatchObject({ rows: [{ n: 7 }], logs: [] })
    await add(4)
    await expect(read(source, second)).rejects.toThrow('2 entries')
    expect((await read({ ...source, onGap: 'warn' }, second)).rows).toHaveLength(3)
    await client.sendCommand(['XADD', 'capped', '*', 'data', '{broken'])
    expect(await run({ tasks: { a: { read: source } } })).toMatchObject({
      status: 'succeeded',
      rowsRead: 3,
      warnings: [expect.stringContaining('1 row was rejected')],
    })
  })
})

describe('mqtt', () => {
  const serverTest = withServer('mqtt')

  serverTest('keeps the messages of each topic of a task apart', async (connection) => {
    const local = project()
    let checkpoint: unknown
    async function read(topic: string) {
      const result = await local.read({ ...connection, topic, listenMs: 1000 }, { checkpoint })
      checkpoint = result.checkpoint
      return result.rows
    }
    await read('test/#')
    await read('plant/+')
    const client = await connectAsync(connection.url)
    for (const topic of ['test/a', 'plant/a'])
      await client.publishAsync(topic, `{"topic":"${topic}"}`, { qos: 1 })
    await client.endAsync()
    expect([await read('plant/+'), await read('test/#')]).toEqual([
      [{ topic: 'plant/a' }],
      [{ topic: 'test/a' }],
    ])
  })
})

describe('kafka', () => {
  const serverTest = withServer('kafka')

  serverTest('copies keys, headers and tombstones', async (connection) => {
    const producer = new kafkajs.Kafka({ ...connection, logLevel: kafkajs.logLevel.NOTHING }).producer({
      retry: { retries: 12 },
    })
    await producer.connect()
    const key = Buffer.from([0, 255])
    const messages = [
      { key, value: '{"n":1}', headers: { trace: 'a' } },
      { key, value: null },
    ]
    await producer.send({ topic: 'keyed', messages })
    await producer.disconnect()
    const { run, read } = project()
    await run({
      tasks: {
        a: { read: { ...connection, topic: 'keyed' } },
        b: { inputs: ['a'], write: { ...connection, topic: 'mirror' } },
      },
    })
    expect((await read({ ...connection, topic: 'mirror' })).rows).toEqual([
      { n: 1, _key: '\\x00ff', _headers: { trace: 'a' }, _change: null },
      { n: null, _key: '\\x00ff', _headers: null, _change: 'delete' },
    ])
  })

  serverTest(
    'continues at offsets of the first format, but not at those of another cluster',
    async (connection) => {
      const { read, write } = project()
      const source = { ...connection, topic: 'moved' }
      await write(source, [{ id: 1 }])
      const { checkpoint } = await read(source)
      const [offsets] = Object.values((checkpoint.position as any).clusters)
      const rowsFrom = async (position: unknown) =>
        (await read(source, { checkpoint: { source: checkpoint.source, position } })).rows
      expect([await rowsFrom(offsets), await rowsFrom({ clusters: { other: offsets } })]).toEqual([
        [],
        [{ id: 1 }],
      ])
    },
  )

  serverTest('reads the codecs of the Java library, which accepts ours', async (connection) => {
    const { read, write } = project()
    const codecs = ['gzip', 'snappy', 'lz4', 'zstd']
    const admin = new kafkajs.Kafka({ ...connection, logLevel: kafkajs.logLevel.NOTHING }).admin()
    await admin.connect()
    await admin.createTopics({
      topics: codecs.map((topic) => ({
        topic,
        numPartitions: 1,
        configEntries: [{ name: 'compression.type', value: topic }],
      })),
    })
    await admin.disconnect()
    // A batch spans several Snappy and LZ4 blocks.
    const rows = Array.from({ length: 200 }, (_, id) => ({ id, text: `row ${id} `.repeat(100) }))
    for (const [index, topic] of codecs.entries()) {
      // The codec differs from the topic's, so the broker decompresses the batch and compresses it again.
      await write({ ...connection, topic, compression: codecs.at(index - 1) }, rows)
      expect((await read({ ...connection, topic })).rows, topic).toEqual(rows)
    }
  })
})

describe('mysql', () => {
  const serverTest = withServer('mysql')
  async function open(uri: string) {
    const client = await createConnection({
      uri,
      multipleStatements: true,
      dateStrings: true,
      bigNumberStrings: true,
      supportBigNumbers: true,
    })
    onTestFinished(() => client.end())
    return async (sql: string) => (await client.query(sql))[0] as any[]
  }

  serverTest(
    'reads invisible columns, and stores labels and nulls unchanged or not at all',
    async (connection) => {
      const query = await open(connection.url)
      await query(
        `CREATE TABLE graded (grade enum('5', '1', 'it''s'), tags set('2', '1'), at timestamp NOT NULL DEFAULT now(), secret int INVISIBLE DEFAULT 7)`,
      )
      const { read, write } = project()
      const sink = { ...connection, table: 'graded', mode: 'append' }
      for (const row of [{ grade: 2 }, { tags: 3 }, { at: null }])
        await expect(write(sink, [row])).rejects.toMatchObject({ code: 'value-invalid' })
      await write(sink, [{ grade: 1, tags: 1 }])
      await write(sink, [
        { grade: "it's", tags: '2,1' },
        { grade: null, tags: '' },
      ])
      expect((await read({ ...connection, table: 'graded' })).rows).toMatchObject([
        { grade: '1', tags: '1', secret: 7 },
        { grade: "it's", tags: '2,1' },
        { grade: null, tags: '' },
      ])
    },
  )

  serverTest('copies every common type unchanged', async (connection) => {
    const query = await open(connection.url)
    await query(String.raw`CREATE TABLE typed (id bigint unsigned PRIMARY KEY, f float, d double, n decimal(30,10), wide decimal(65,2), b bit(9),
        t time(3), day date, at datetime(6), ts timestamp(6) NULL, y year, e enum('a', 'b'), j json, raw blob, s varchar(20) CHARACTER SET latin1);
      INSERT INTO typed VALUES (18446744073709551615, 1234567.5, 1e-300, -1.5, 1e50, 257, '-838:59:59', '0000-00-00', '1000-01-01 00:00:00.5',
        '2024-01-01 09:00:00', 2024, 'b', '{"a": 1.50}', X'00ff', 'é\\''\0'), (0, NULL, 0.1, 0, 0, 0, '01:02:03', '2024-02-29', NULL, NULL, NULL, NULL, NULL, '', '');
      CREATE TABLE typed_copy LIKE typed`)
    const { run } = project()
    const write = (table: string) => ({
      inputs: ['a'],
      write: { ...connection, table, mode: 'upsert', key: ['id'] },
    })
    const tasks = {
      a: { read: { ...connection, table: 'typed' } },
      b: write('typed_copy'),
      c: write('typed_new'),
    }
    expect((await run({ tasks })).fault).toBeUndefined()
    expect(await query('SELECT *, f + 0e0 FROM typed_copy')).toEqual(
      await query('SELECT *, f + 0e0 FROM typed'),
    )
    expect(await query('SELECT id, f + 0e0, d, n, raw, s FROM typed_new')).toEqual(
      await query('SELECT id, f + 0e0, d, n, raw, s FROM typed'),
    )
  })

  serverTest('delivers a row that commits far below the look-back', async (connection) => {
    const [query, slow] = [await open(connection.url), await open(connection.url)]
    const { read } = project()
    const source = { ...connection, table: 'late', cursor: 'id' }
    await query('CREATE TABLE late (id int PRIMARY KEY); INSERT INTO late VALUES (1), (900000)')
    await slow('BEGIN; INSERT INTO late VALUES (2)')
    const first = await read(source)
    await slow('COMMIT')
    const second = await read(source, first)
    expect([first.rows, second.rows]).toEqual([[{ id: 1 }, { id: 900_000 }], [{ id: 2 }]])
  })

  serverTest('refuses what the server would adjust or overwrite', async (connection) => {
    const query = await open(connection.url)
    await query(`CREATE TABLE narrow (id int PRIMARY KEY, n tinyint, s varchar(2) CHARACTER SET latin1, at datetime, mail char(9) UNIQUE);
      CREATE TABLE child (id int, FOREIGN KEY (id) REFERENCES narrow (id) ON DELETE CASCADE);
      INSERT INTO narrow (id, mail) VALUES (1, 'a'); INSERT INTO child VALUES (1)`)
    const { write, read } = project()
    const sink = { ...connection, table: 'narrow', mode: 'upsert', key: ['id'] }
    for (const row of [
      { n: 300 },
      { n: 1.5 },
      { s: 'abc' },
      { s: 'a  ' },
      { s: 'я' },
      { at: '2024-01-01 00:00:00.5' },
    ])
      await expect(write(sink, [{ id: 2, ...row }])).rejects.toMatchObject({ code: 'value-invalid' })
    await expect(write(sink, [{ id: 2, mail: 'a' }])).rejects.toMatchObject({
      message: expect.stringContaining('Duplicate'),
      hint: expect.stringContaining('constraint'),
    })
    await expect(write({ ...connection, table: 'narrow', mode: 'replace' }, [{ id: 1 }])).rejects.toThrow(
      'child',
    )
    expect(await query('SELECT id, mail FROM narrow')).toEqual([{ id: 1, mail: 'a' }])

    const codes = { ...connection, table: 'codes' }
    await write(
      { ...codes, mode: 'upsert', key: ['k'] },
      ['a', 'A', 'a ', 'b'].map((k) => ({ k, n: 1 })),
    )
    await write({ ...codes, mode: 'upsert', key: ['k'] }, [
      { k: 'b', _change: 'delete' },
      { k: 'a', n: 1.5 },
    ])
    expect((await read(codes)).rows).toEqual([
      { k: 'A', n: 1 },
      { k: 'a', n: 1.5 },
      { k: 'a ', n: 1 },
    ])
  })
})
