// Queries on PostgreSQL beside what a database's administrator does.
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Client } from 'pg'
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { startNode } from 'troupe'
import { Database } from '../../../../../node/stores/postgres/database.ts'
import { lockFindings } from '../../../../../node/service/doctor/connection-checks.ts'
import { postgresBin, startPostgres } from '../../../../support/postgres.ts'
import { secret } from '../../../stores/postgres/servers.ts'
import { holdBuilds } from './hold-build.ts'
import { playReordered } from './reordered-store.ts'
import { clientOf, TicketModel } from './ticket-model.ts'
import { appOf, fieldsOf, keptFieldsOf, releases, throwing } from './tickets-app.ts'

const byScore = { where: { score: { gte: 0 } }, count: true, limit: 0, timeoutMs: 60_000 }
const patiently = { timeout: 60_000 }

describe.skipIf(postgresBin() === undefined)('queries on PostgreSQL', () => {
  let server
  beforeAll(async () => void (server = await startPostgres({ fsync: 'off', autovacuum: 'off' })))
  afterAll(() => server.stop())

  async function start(release: any = releases.first) {
    const node = await startNode({ store: { url: server.url, secret }, apps: [appOf(release)], threads: 0 })
    onTestFinished(() => node.stop())
    return { ...clientOf(node, release.index), node }
  }

  async function filled(count = 30, release?) {
    await server.query('drop schema if exists troupe cascade')
    const [model, client] = [new TicketModel(1), await start(release)]
    await model.create(client, count)
    await model.check(client, { timeoutMs: 60_000 })
    const [{ table }] = await server.query(
      `select 'troupe.' || name as table from troupe.query_tables where type = 'ticket'`,
    )
    return { model, client, table }
  }

  async function session(sql) {
    const client = new Client({ connectionString: server.url, application_name: 'report' })
    await client.connect()
    onTestFinished(() => client.end())
    await client.query(sql)
    return client
  }

  test('agree with the model through bursts and reordered statements', async () => {
    await expect(playReordered(server, { seed: 1, rounds: 2 })).resolves.toBeUndefined()
  })

  test('go on beside maintenance and an open transaction, while nodes start and release', async () => {
    const { model, client, table } = await filled()
    const report = await session(
      `begin isolation level repeatable read read only; select from pg_sequences where last_value > 0; table ${table}`,
    )
    // The lock that a vacuum holds for as long as it runs.
    const vacuum = await session(
      `begin; lock ${table}, troupe.query_items, troupe.records, troupe.heads in share update exclusive mode`,
    )
    const routine = Promise.all([
      server.query('vacuum analyze').then(() => server.query('reindex schema concurrently troupe')),
      promisify(execFile)(join(postgresBin()!, 'pg_dump'), [server.url]),
    ])
    const resume = holdBuilds()
    const clients = [client, await start(), await start(releases.added)]
    for (const open of [vacuum, report]) {
      await model.race(clients, 3)
      await open.query('commit')
    }
    resume()
    await Promise.all([routine, model.race(clients, 6)])
    for (const one of clients) await model.check(one)
    expect((await clients[2].query(byScore)).total).toBe(model.sent.length)
  })

  test('stay complete if an added field throws for one entity, unless they compare it', async () => {
    const { model, client } = await filled()
    const next = { ...(await start(throwing)), index: keptFieldsOf }
    await expect(next.query(byScore)).rejects.toMatchObject({ code: 'index-incomplete' })
    expect(await next.query({ ...byScore, allowIncomplete: true })).toMatchObject({
      total: 29,
      isComplete: false,
    })
    await model.race([client, next], 3)
    for (const one of [client, next]) await model.check(one)
    expect(await next.query({ keys: ['t20'] })).toMatchObject({ rows: [{ key: 't20' }], isComplete: true })
    await expect(next.query({ keys: ['t20'], sum: 'score' })).rejects.toMatchObject({
      code: 'index-incomplete',
    })
  })

  test('go on, also on a removed field, while a release without it rolls out', async () => {
    const { model, client } = await filled(30, releases.added)
    const [next] = await Promise.all([start(releases.first), model.race([client], 3)])
    await model.race([client, next], 3)
    for (const one of [client, next]) await model.check(one)
    expect((await client.query(byScore)).total).toBe(model.sent.length)
  })

  test('see the writes after a copy that has left the sequences behind', async () => {
    const { model, client } = await filled()
    expect(await server.query(`select pg_get_serial_sequence('troupe.records', 'position') as name`)).toEqual(
      [{ name: 'troupe.positions' }],
    )
    await server.query(`select setval('troupe.positions', 1, false), setval('troupe.epochs', 1, false)`)
    await model.race([client], 3)
    await model.check(client)
  })

  test('find the entities whose items an earlier release has lost', async () => {
    const { client } = await filled()
    await client.node.stop()
    await server.query(`delete from troupe.query_items where id < 'ticket/t2'; drop table troupe.query_notes`)
    const { query } = await start()
    for (const filter of [{ words: 'every' }, { where: { members: { contains: 'all' } } }])
      expect((await query(filter)).rows).toHaveLength(30)
  })

  test('a blocked query fails in time and is cancelled, and doctor names the session', async () => {
    const { model, client, table } = await filled()
    expect(await lockFindings(server.url)).toEqual([])
    const blocker = await session(`begin; lock ${table}`)
    const outcome = client.query({ where: { id: 3 }, timeoutMs: 500 }).catch(({ code }) => code)
    await expect
      .poll(() => lockFindings(server.url), patiently)
      .toMatchObject([{ message: expect.stringContaining('(postgres, report)') }])
    expect(await outcome).toBe('query-timeout')
    await expect
      .poll(
        () =>
          server.query(`select from pg_stat_activity where state = 'active' and query like 'select t.id%'`),
        patiently,
      )
      .toEqual([])
    await blocker.query('commit')
    await model.check(client)
  })

  test('compare no more rows than there are, in a table that has grown before any autovacuum', async () => {
    const { model, client } = await filled()
    await model.create(client, 1_500)
    using statements = vi.spyOn(Database.prototype, 'query')
    const where = { team: { lt: 7 }, members: { containsAny: ['all', 'm1'] } }
    const { groups } = await client.query({ where, groupBy: 'n', timeoutMs: 60_000 })
    expect(groups).toEqual([{ value: 1, count: 1_530 }])

    const [sql, values] = statements.mock.calls.findLast(([text]) => text.includes('as "group"'))
    const plan = JSON.stringify(await server.query(`explain analyze ${sql}`, values))
    expect(plan).toContain('query_items')
    expect(Number(/Rows Removed by Join Filter: (\d+)/.exec(plan)?.[1] ?? 0)).toBeLessThan(1_530)
  })

  test('a late field of a large table gets its SQL index in the background, and a rebuild reads in batches', async () => {
    const padding = 'x'.repeat(400)
    const index = (state) => ({ ...fieldsOf(state), padding, ...(state.n > 1 && { late: true }) })
    const { model, client, table } = await filled(3_000, { index, carries: ['padding'] })
    const report = await session(`begin isolation level repeatable read read only; select from ${table}`)
    await model.write(client, 7)
    expect((await client.query({ where: { late: true } })).rows).toMatchObject([{ key: 't7' }])
    const validity = () =>
      server.query(`select indisvalid from pg_index where indexrelid = to_regclass('${table}_f4')`)
    await expect.poll(validity, patiently).toEqual([{ indisvalid: false }])
    await model.race([client], 2)
    await report.query('commit')
    await expect.poll(validity, patiently).toEqual([{ indisvalid: true }])
    await client.node.stop()
    const statements = vi.spyOn(Database.prototype, 'query')
    onTestFinished(() => statements.mockRestore())
    const rebuilt = await start({ ...releases.added, indexVersion: 2 })
    expect(statements.mock.calls.length).toBeLessThan(300)
    expect((await rebuilt.query({ ...byScore, timeoutMs: 0 })).total).toBe(model.sent.length)
  })
})
