// The connector contract, and what is particular to each connector, against real files and servers.
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import kafkajs from 'kafkajs'
import { describeSource } from 'troupe/pipelines'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Workspace } from '../../../actors/pipelines/data/workspace.ts'
import { s3Store } from '../../../actors/pipelines/storage/artifact-store.ts'
import { connectorContract } from '../../contracts/connector.ts'
import { serveInProcess } from '../../support/serve.ts'
import { api, eventually, project } from './fixtures.ts'
import { servers } from './servers.ts'
import type { ConnectorSubject } from '../../contracts/connector.ts'
import type { Server } from './servers.ts'

describe.each(['csv', 'json', 'jsonl.gz', 'parquet', 'xlsx'])('%s', (extension) => {
  connectorContract({ kind: 'file', endpoint: (name) => ({ path: `it's [1]/${name}.${extension}` }) })
})

describe('sqlite', () => {
  connectorContract({ kind: 'table', endpoint: (table) => ({ path: project().path('data.sqlite'), table }) })
})

describe('http', () => {
  connectorContract({
    kind: 'file',
    async endpoint() {
      const pages = new Map<unknown, string>()
      const base = await api(({ url, body, raw }, response) => {
        if (raw.method === 'POST') return void pages.set(raw.headers['idempotency-key'], body)
        const page = Number(url.searchParams.get('page'))
        if (page + 1 < pages.size)
          response.setHeader('link', `</?page=0>; rel="first", </?page=${page + 1}>; rel="next"`)
        return [...pages.values()][page] ?? []
      })
      return { connector: 'http', url: base }
    },
  })

  test.each([
    { pageParam: 'page' },
    { offsetParam: 'from' },
    { next: 'meta.token', tokenParam: 'from' },
    { next: 'meta.url' },
  ])('pages with %j and waits when throttled', async (paging) => {
    let requests = 0
    const base = await api(({ url: { searchParams: query }, raw }, response) => {
      if (raw.headers.authorization !== 'Bearer secret') return void response.writeHead(401)
      if (++requests === 2) return void response.writeHead(429, { 'retry-after': '0' })
      const from = query.has('page') ? 2 * (Number(query.get('page')) - 1) : Number(query.get('from'))
      return {
        items: [0, 1, 2, 3, 4].slice(from, from + 2),
        meta: from < 4 ? { token: from + 2, url: `?from=${from + 2}` } : {},
      }
    })
    const { rows } = await project().read({ connector: 'http', url: base, token: 'secret', ...paging })
    expect(rows.map(({ value }) => value)).toEqual([0, 1, 2, 3, 4])
  })

  test('stops at a repeated page and at a link to another origin', async () => {
    let foreignRequests = 0
    const next = await api(() => [foreignRequests++])
    const source = { connector: 'http', url: await api(() => ({ items: [1], next })) }
    await expect(project().read({ ...source, pageParam: 'ignored' })).rejects.toThrow('repeats a page')
    await expect(project().read({ ...source, next: 'next' })).rejects.toThrow('another origin')
    expect(foreignRequests).toBe(0)
  })
})

/** Runs the contract, and returns a function that declares further tests with the server. */
function withServer(
  connector: keyof typeof servers,
  kind: ConnectorSubject['kind'],
  dataset: (name: string) => object,
  isAtLeastOnce = false,
) {
  let server: Server | undefined
  beforeAll(async () => void (server = await servers[connector]()), 600_000)
  afterAll(() => server?.[Symbol.asyncDispose]())
  const endpoint = (name: string) => ({ connector, ...server?.connection, ...dataset(name) })
  connectorContract({ kind, endpoint, isAtLeastOnce }, () => server !== undefined)
  const serverTest = (title: string, body: (connection: any, server: any) => Promise<void>) =>
    test(title, async ({ skip }) => {
      skip(server === undefined, 'the server cannot be installed')
      await body({ connector, ...server!.connection }, server)
    })

  if (kind === 'stream' || connector === 'clickhouse') {
    serverTest('receives run, task and audit events', async () => {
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
        options: server!.connection,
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
  const serverTest = withServer('postgres', 'table', (table) => ({ table }))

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

  serverTest('does not let a source query write', async (connection, { query }) => {
    await query('CREATE SEQUENCE counter')
    await expect(project().read({ ...connection, query: `SELECT nextval('counter')` })).rejects.toThrow(
      'read-only',
    )
  })
})

describe('clickhouse', () => {
  const serverTest = withServer('clickhouse', 'table', (table) => ({ table }), true)

  serverTest('reads times in UTC and unsigned integers exactly', async (connection) => {
    const query = `SELECT toDateTime(86400, 'Asia/Tokyo') AS at, 18446744073709551615 AS big`
    expect((await project().read({ ...connection, query })).rows).toEqual([
      { at: '1970-01-02T00:00:00Z', big: '18446744073709551615' },
    ])
  })
})

describe('s3', () => {
  const serverTest = withServer('s3', 'file', (name) => ({ path: `a & b/${name}.parquet` }))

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

describe('redis', () => void withServer('redis', 'stream', (stream) => ({ stream })))
describe('mqtt', () => void withServer('mqtt', 'stream', (topic) => ({ topic }), true))
describe('kafka', () => {
  const serverTest = withServer('kafka', 'stream', (topic) => ({ topic }), true)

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
