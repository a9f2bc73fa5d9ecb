// Cached queries and reads on a real PostgreSQL server, and what they cost it.
import { setTimeout as sleep } from 'node:timers/promises'
import { Client } from 'pg'
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { startNode } from 'troupe'
import { Database } from '../../../../../node/stores/postgres/database.ts'
import { storeConnectionsMax } from '../../../../../node/stores/postgres/lanes.ts'
import { UnstoredWrites } from '../../../../../node/features/queries/indexes/unstored-writes.ts'
import { ResultCache } from '../../../../../node/features/queries/cache/result-cache.ts'
import {
  connectionFindings,
  storeConnectionFindings,
} from '../../../../../node/service/doctor/connection-checks.ts'
import { postgresBin, startPostgres } from '../../../../support/postgres.ts'
import { debianProgram } from '../../../../support/programs.ts'
import { secret, startPgBouncer } from '../../../stores/postgres/servers.ts'
import { CardModel, clientOf } from './card-model.ts'
import { app, card, meter } from './cards-app.ts'
import { withLateCommit } from './late-commit.ts'

const stateOf = (rank) => ({ rank, tags: ['x'], text: '' })

describe.skipIf(postgresBin() === undefined)('queries on PostgreSQL', () => {
  let server
  beforeAll(async () => void (server = await startPostgres({ fsync: 'off', max_connections: '30' })))
  afterAll(() => server.stop())

  async function start(count, url = server.url) {
    await server.query('drop schema if exists troupe cascade')
    const nodes = []
    onTestFinished(async () => {
      vi.restoreAllMocks()
      for (const node of nodes) await node.stop()
    })
    while (nodes.length < count)
      nodes.push(await startNode({ store: { url, secret }, apps: [app], threads: 0 }))
    return nodes
  }

  test.each(['card', 'logged'])('"%s" agrees with a map through erasures and a late commit', async (type) => {
    const clients = (await start(2)).map(clientOf)
    const model = new CardModel(type, 1)
    await model.run(clients, 15)
    await model.check(clients)
    await withLateCommit(
      server.url,
      `${type}/a`,
      () => model.set(clients[0], 'a', stateOf(77)),
      () => model.check(clients),
    )
    // The safe tip passes the gap before the next check.
    await sleep(300)
    await expect(model.check(clients)).resolves.toBeUndefined()
  })

  test.each([
    ['dropDependents', ResultCache],
    ['written', UnstoredWrites],
  ])('the model notices if %s does nothing', async (method, { prototype }) => {
    const clients = (await start(1)).map(clientOf)
    vi.spyOn(prototype, method).mockImplementation(() => {})
    await expect(new CardModel('card', 1).run(clients, 30)).rejects.toMatchObject({ name: 'AssertionError' })
  })

  test('more writes than a check lists, or more positions than it reads, drop the caches', async () => {
    const [node] = await start(1)
    const [client, model] = [clientOf(node), new CardModel('card', 1)]
    for (const rank of [1, 2, 3]) {
      await model.check([client])
      await Promise.all(Array.from({ length: 600 }, (_, key) => model.set(client, `k${key}`, stateOf(rank))))
      await model.set(client, 'a', stateOf(rank))
    }
    await model.check([client])
    await server.query(`select setval('troupe.positions', 100000)`)
    await model.set(client, 'a', stateOf(0))
    await model.check([client])
    const [{ count }] = await server.query(
      `select count(*)::integer from pg_stat_activity where application_name like 'troupe %'`,
    )
    expect(count).toBeLessThanOrEqual(storeConnectionsMax)
  })

  test('concurrent queries share one statement, also after a write to another type', async () => {
    const [node] = await start(1)
    const readAll = () => Promise.all([1, 2, 3].map((rank) => node.query(card, { where: { rank } })))
    await node.entity(card, 'a').ask('set', stateOf(1))
    await readAll()
    await node.entity(meter, 'a').ask('add')
    const statements = vi.spyOn(Database.prototype, 'query')
    await readAll()
    const ofQueries = statements.mock.calls.filter(
      ([sql, , options]) => options?.lane === 'check' || sql.includes('t.data'),
    )
    expect(ofQueries).toHaveLength(1)
  })

  test('other combinations of cached keys and values read no table, also after a write', async () => {
    const [node] = await start(1)
    const [client, model] = [clientOf(node), new CardModel('card', 1)]
    const compare = async (keys, ranks) => {
      for (const query of [{ keys }, { where: { rank: { in: ranks } }, sum: 'rank' }])
        expect(await client.query('card', query)).toMatchObject(model.resultOf(query))
    }
    await model.set(client, 'a', stateOf(1))
    await compare(['a', 'b', 'c'], [1, 2, 3])
    const statements = vi.spyOn(Database.prototype, 'query')
    for (const key of ['a', 'b']) await model.set(client, key, stateOf(2))
    await compare(['b', 'a'], [1, 2])
    expect(statements.mock.calls.filter(([sql]) => sql.includes('t.data'))).toEqual([])
  })

  test('doctor compares the connections of the nodes and a rollout with the limit', async () => {
    const [node] = await start(1)
    expect(await connectionFindings(node, 2)).toMatchObject([{ level: 'ok' }])
    expect(await storeConnectionFindings(server.url)).toEqual(await connectionFindings(node, 1))
    expect(await connectionFindings(node, 3)).toMatchObject([
      { level: 'warning', message: expect.stringMatching(/24 .* 32 .* 27/) },
    ])
  })

  test('a lease_url of another database is refused', async () => {
    const other = encodeURIComponent(server.url.replace(/postgres$/, 'template1'))
    await expect(start(1, `${server.url}?lease_url=${other}`)).rejects.toMatchObject({
      code: 'store-invalid',
    })
  })

  test.for([true, false])(
    'an exhausted PgBouncer delays results but changes none, with lease_url: %s',
    async (isDirect, { skip }) => {
      const bouncer = await startPgBouncer(
        debianProgram('pgbouncer') ?? skip('PgBouncer is not installed'),
        server,
      )
      onTestFinished(() => bouncer[Symbol.dispose]())
      const nodes = await start(
        2,
        bouncer.url + (isDirect ? `?lease_url=${encodeURIComponent(server.url)}` : ''),
      )
      const [clients, model] = [nodes.map(clientOf), new CardModel('card', 2)]
      const members = () => nodes.map(({ cluster }) => cluster.member)
      const before = members()
      expect(await connectionFindings(nodes[0], 2)).toMatchObject([{ level: isDirect ? 'ok' : 'warning' }])
      await model.run(clients, 3)
      const others = Array.from({ length: 4 }, () => new Client(bouncer.url))
      for (const other of others) await other.connect().then(() => other.query('begin'))
      const waiting = model.set(clients[0], 'a', stateOf(5)).then(() => model.check(clients))
      await sleep(4_000)
      const mayAct = nodes.map(({ cluster }) => cluster.mayAct)
      for (const other of others) await other.query('commit').then(() => other.end())
      await waiting
      await model.run(clients, 3)
      expect([mayAct, members()]).toEqual([[isDirect, isDirect], before])
    },
  )
})
