// Nodes on a PostgreSQL store, in one process: startup errors, coordination, moves and projections.
import { readFileSync, writeFileSync } from 'node:fs'
import { inspect } from 'node:util'
import { startNode } from 'troupe'
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { checkStore } from '../../../../node/stores/postgres/check-store.ts'
import { rotateClusterSecret } from '../../../../node/stores/postgres/cluster-keys.ts'
import { Database } from '../../../../node/stores/postgres/database.ts'
import { compactCouncil } from '../../../../node/stores/postgres/housekeeping.ts'
import { migrateSchema, migrations, openDatabase } from '../../../../node/stores/postgres/schema.ts'
import { parseStoreUrl } from '../../../../node/store-options.ts'
import { Authority } from '../../../../node/cluster/trust/authority.ts'
import { NodeCredentials } from '../../../../node/cluster/trust/node-credentials.ts'
import { postgresBin, startPostgres } from '../../../support/postgres.ts'
import { debianProgram, freePort } from '../../../support/programs.ts'
import { app, list, rootList } from './lists-app.ts'
import { eventually, freshUrl, secret, startPgBouncer, startProxy } from './servers.ts'
import type { Node } from 'troupe'
import type { PostgresServer } from '../../../support/postgres.ts'

const patient = { timeoutMs: 60_000 }

async function start(url: string, name?: string) {
  const node = await startNode({ store: { url, secret }, apps: [app], ...(name && { name }) })
  onTestFinished(() => node.stop())
  return node
}

async function connect(url: string) {
  const database = await openDatabase(url)
  onTestFinished(() => database.close())
  return database
}

function countEvents(node: Node, scope?: 'cluster') {
  return node.project({
    name: `count-${scope ?? 'default'}`,
    scope,
    state: () => ({ count: 0 }),
    on: { added: (state) => void state.count++ },
  })
}

describe.skipIf(postgresBin() === undefined)('a cluster on PostgreSQL', () => {
  let server: PostgresServer
  beforeAll(async () => void (server = await startPostgres({ fsync: 'off' })))
  afterAll(() => server.stop())

  test.for(['directly', 'through PgBouncer'])('shares actors and events %s', async (route, { skip }) => {
    let target: { url: string } = server
    if (route !== 'directly') {
      const bouncer = await startPgBouncer(
        debianProgram('pgbouncer') ?? skip('PgBouncer is not installed'),
        server,
      )
      onTestFinished(() => bouncer[Symbol.dispose]())
      target = bouncer
    }
    const url = freshUrl(target)
    const [a, b, c] = await Promise.all([start(url, 'a'), start(url, 'b'), start(url)])
    const projections = [await countEvents(a), await countEvents(b), await countEvents(c, 'cluster')]
    const keys = Array.from({ length: 20 }, (_, index) => `k${index}`)
    for (const node of [a, b])
      await Promise.all(keys.map((key) => node.entity(list, key).ask('add', node.name, patient)))
    const root = await a.spawn(rootList, 'moving')
    await root.ask('add', 'before', patient)
    await a.move(root, { node: 'b' })
    expect(await root.ask('add', 'after', patient)).toBe(1)

    expect(await Array.fromAsync(c.events())).toHaveLength(42)
    for (const projection of projections) {
      await projection.reached()
      await projection.stop()
      expect([projection.state.count, projection.fault]).toEqual([42, undefined])
    }
    await a.stop()
    await b.stop()
    expect((await countEvents(c)).state.count).toBe(42)
    expect(await c.lookup(rootList, 'moving').ask('items', undefined, patient)).toEqual(['before', 'after'])
    for (const key of keys)
      expect(await c.entity(list, key).ask('items', undefined, patient)).toEqual(['a', 'b'])
  })

  test('applies a proposal once after a lost response, and starts from a snapshot', async () => {
    using proxy = await startProxy(server.port)
    const url = freshUrl(proxy)
    await using a = await start(url, 'a')
    proxy.loseResponseTo = 'only-once'
    await (await a.spawn(rootList, 'only-once')).ask('add', 'x', patient)
    const database = await connect(url)
    const log = `${database.schema}.council_log`
    expect(proxy.lostResponses).toBe(1)
    expect(
      await database.query(`select from ${log} where position('only-once' in command) > 0`),
    ).toHaveLength(1)

    await database.query(`update ${log} set created = now() - interval '2 hours'`)
    await compactCouncil(database, a.cluster!.councilClient.directory, 1)
    expect(await database.query(`select from ${log} where index = 1`)).toEqual([])
    await using b = await start(url, 'b')
    expect(await b.lookup(rootList, 'only-once').ask('items', undefined, patient)).toEqual(['x'])
  })

  test('stops running actors when the database has lost council entries', async () => {
    const url = freshUrl(server)
    const node = await start(url)
    const database = await connect(url)
    await database.query(
      `update ${database.schema}.council set last_index = 1; delete from ${database.schema}.council_log where index > 1`,
    )
    await eventually(() => node.cluster!.councilClient.council.role === 'stopped')
    expect(node.cluster!.mayAct).toBe(false)
    expect(await node.cluster!.failed).toMatchObject({ code: 'store-rolled-back' })
  })

  test('stays connected across certificate renewals, and keeps its secret while it runs', async () => {
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
    onTestFinished(() => void vi.useRealTimers())
    const url = freshUrl(server)
    const [a, b] = await Promise.all([start(url, 'a'), start(url, 'b')])
    await a.spawn(rootList, 'remote')
    await b.lookup(rootList, 'remote').ask('add', 'before', patient)
    using install = vi.spyOn(NodeCredentials.prototype, 'install')
    using _ = vi.spyOn(Authority.prototype, 'lifeMs', 'get').mockReturnValue(Infinity)
    vi.advanceTimersByTime(15_000)
    expect(install).toHaveBeenCalledTimes(2)
    await expect(rotateClusterSecret(await connect(url), secret, secret)).rejects.toMatchObject({
      code: 'store-busy',
    })
    expect(await b.lookup(rootList, 'remote').ask('add', 'after', patient)).toBe(1)
  })

  test('stops during an outage without acknowledging a pending write', async () => {
    const proxy = await startProxy(server.port)
    const node = await start(freshUrl(proxy, 2_000))
    await node.entity(list, 'x').ask('add', 'stored', patient)
    proxy[Symbol.dispose]()
    const write = node
      .entity(list, 'x')
      .ask('add', 'pending')
      .then(
        () => 'acknowledged',
        () => 'failed',
      )
    await eventually(() => !node.cluster!.mayAct)
    await node.stop()
    expect(await write).toBe('failed')
  })

  test('applies a new schema version once, and then rejects older builds', async () => {
    const url = freshUrl(server)
    const databases = await Promise.all(Array.from({ length: 6 }, () => connect(url)))
    await Promise.all(
      databases.map((database) =>
        migrateSchema(database, [
          ...migrations,
          { sql: 'alter table heads add note text;', isRequired: true },
        ]),
      ),
    )
    await expect(start(url)).rejects.toMatchObject({ code: 'store-newer' })
  })

  test('upgrades a released schema, which its older builds can still use', async () => {
    const database = new Database(parseStoreUrl(freshUrl(server)))
    onTestFinished(() => database.close())
    const released = migrations.slice(0, 2)
    await migrateSchema(database, released)
    await migrateSchema(database)
    await migrateSchema(database, released)
    const withoutIdentity = await database.query(
      `select relname from pg_class c where relnamespace = $1::regnamespace and relkind = 'r' and relreplident = 'd'
      and not exists (select from pg_index where indrelid = c.oid and indisprimary)`,
      [database.address.schema],
    )
    expect(withoutIdentity).toEqual([])
  })

  test('encrypts its keys with the secret, and needs only a schema of its own', async () => {
    await server.query('create role limited login; create schema owned authorization limited')
    const url = `${server.url.replace('postgres@', 'limited@')}?schema=owned`
    const { clusterKey } = (await start(url)).apps.get('lists') as { clusterKey?: string }
    const [row] = await server.query('select authority || app_key as stored from owned.keys')
    expect(clusterKey).toHaveLength(64)
    for (const text of [clusterKey, 'troupe authority']) expect(String(row!['stored'])).not.toContain(text)
    await expect(startNode({ store: { url, secret: `${secret}!` } })).rejects.toMatchObject({
      code: 'cluster-secret-wrong',
    })
  })

  test('explains a wrong URL or a missing privilege without the password', async () => {
    await server.query(`create role guest login; create role guarded login superuser password 'p@ss/word'`)
    const rules = String((await server.query('show hba_file'))[0]!['hba_file'])
    writeFileSync(rules, `host all guarded 127.0.0.1/32 md5\n${readFileSync(rules, 'utf8')}`)
    await server.query('select pg_reload_conf()')
    await connect(`${server.url}?schema=private`)
    const host = `127.0.0.1:${server.port}`
    expect(await checkStore({ url: `postgres://guarded:p%40ss%2Fword@${host}/postgres`, secret })).toBe(
      `${host}/postgres has no cluster yet`,
    )
    for (const [url, code] of [
      [`postgres://guarded:s3cret@${host}/postgres`, 'store-denied'],
      [`postgres://postgres:s3cret@127.0.0.1:${await freePort()}/postgres`, 'store-unavailable'],
      [`postgres://postgres:s3cret@${host}/missing`, 'store-invalid'],
      [`postgres://nobody:s3cret@${host}/postgres`, 'store-denied'],
      [`postgres://guest:s3cret@${host}/postgres`, 'store-denied'],
      [`postgres://guest@${host}/postgres?schema=private&password=s3cret`, 'store-denied'],
      [
        `postgres://postgres:s3cret@${host}/postgres?options=-c%20default_transaction_read_only%3Don`,
        'store-unsupported',
      ],
    ]) {
      const fault = await start(url!).catch((error: unknown) => error)
      expect(fault, url).toMatchObject({ code })
      expect(inspect(fault, { depth: 10 })).not.toContain('s3cret')
    }
  })
})
