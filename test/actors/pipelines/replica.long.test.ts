// Generated changes of rows and tables pass through a replica and a capturing pipeline, while a node is killed.
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { describe, expect, test } from 'vitest'
import { postgresBin } from '../../support/postgres.ts'
import { serveProcesses } from '../../support/serve.ts'
import { api, eventually, project } from './fixtures.ts'
import { expectEqual, useDatabases } from './replica-databases.ts'
import { changer, createSource, foreignKey } from './replica-workload.ts'

const additions = `${foreignKey}; CREATE INDEX mine ON customers (region);
  CREATE VIEW totals AS SELECT count(region) AS customers, sum(balance) AS balance FROM customers WHERE id < 10;
  ALTER TABLE customers ENABLE ROW LEVEL SECURITY; CREATE POLICY eu ON customers USING (region = 'EU');
  GRANT SELECT ON customers, orders, totals TO analyst; SET ROLE analyst`
const report = `SELECT concat_ws(' ', customers, balance, (SELECT count(*) FROM customers WHERE id < 10),
  (SELECT count(*) FROM orders WHERE customer < 10)) AS seen FROM totals`

describe.skipIf(postgresBin() === undefined)('a replica in a cluster', () => {
  const { database } = useDatabases()

  test('equals its source, and keeps what people have added and read', async () => {
    const [source, copy, sink] = [await database('source'), await database('copy'), await database('sink')]
    await createSource(source.client, false)
    await source.sql('CREATE ROLE analyst')
    const alerts: string[] = []
    const url = await api(({ body }) => alerts.push(JSON.parse(body).title))
    const local = project()
    const exports = [{ events: 'audit', path: 'audit.db', table: 'events', mode: 'append' }]
    const pipelines = {
      files: local.folder,
      artifacts: join(local.folder, 'artifacts'),
      alerts: [{ type: 'webhook', url }],
      exports,
    }
    await using cluster = await serveProcesses({ count: 3, apps: ['pipelines'], config: { pipelines } })
    let node = cluster.nodes[0]!
    for (const [name, each] of Object.entries({ source, copy }))
      await node.call('connector save', { name, connector: 'postgres', options: { url: each.url } })
    await node.call('pipeline replica start', {
      name: 'shop',
      source: 'source',
      target: 'copy',
      verifyEvery: 1,
    })
    const status = async () => (await node.call('pipeline replica list', {}))[0]
    const isEqual = async () =>
      await expect
        .poll(() => expectEqual(source.client, copy.url), { ...eventually, interval: 500 })
        .toBeUndefined()

    const captured = ['customers', 'orders', 'parts', 'days']
    const tasks = Object.fromEntries(
      captured.flatMap((table) => [
        [table, { read: { connector: 'postgres-cdc', url: source.url, table } }],
        [
          `load_${table}`,
          {
            inputs: [table],
            ...(table === 'orders' && { after: ['load_customers'] }),
            write: { connector: 'postgres', url: sink.url, table, mode: 'upsert', key: ['id'] },
          },
        ],
      ]),
    )
    async function capture() {
      expect((await local.run({ tasks })).fault).toBeUndefined()
      // A sink keeps the columns that its source has dropped.
      for (const table of captured)
        expect(
          (await local.read({ connector: 'postgres', url: sink.url, query: `TABLE ${table} ORDER BY id` }))
            .rows,
        ).toMatchObject(
          (await source.sql(`SELECT to_json(t) AS row FROM ${table} t ORDER BY id`)).map(({ row }) => row),
        )
    }
    await capture()
    await isEqual()

    const seen = new Set<string>()
    const stop = new AbortController()
    const readers = [copy, sink].map(async ({ sql }) => {
      await sql(additions)
      while (!stop.signal.aborted) {
        // The snapshot is older than the locks, as in a report of several queries.
        await sql('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT pg_sleep(0.05)')
        seen.add(await sql(report).then(([row]) => row.seen, String))
        await sql('COMMIT')
      }
    })
    const change = changer(source.client)
    try {
      for (let round = 0; round < 3; round++) {
        for (let index = 0; index < 100; index++) await Promise.all([change(), setTimeout(30)])
        if (round === 0) {
          const { node: name } = await status()
          const owner = cluster.nodes.find((each) => each.name === name)!
          node = cluster.nodes.find((each) => each !== owner)!
          await owner.call('pipeline project create', { name: 'last' })
          await owner.kill()
        }
        await capture()
        // No request is made, so only the durable timer can start the replica again.
        if (round > 0) await isEqual()
      }
    } finally {
      stop.abort()
      await Promise.all(readers)
    }
    const quietSinceMs = Date.now()
    expect([...seen]).toEqual(['10 0 5 30'])
    for (const { sql } of [copy, sink])
      expect(
        await sql(`SELECT FROM pg_constraint, pg_indexes WHERE contype = 'f' AND indexname = 'mine'`),
      ).toHaveLength(1)
    await expect
      .poll(
        () =>
          local.sql(
            'system/audit.db',
            `SELECT action FROM events WHERE outcome = 'attempted' AND resource = 'last'`,
          ),
        eventually,
      )
      .toEqual([{ action: 'pipeline project create' }])
    // A verification is put off while a table is being altered, so only one after the changes is certain.
    const verdicts = async () =>
      (await status()).tables
        .filter(({ state }) => state !== 'polling')
        .map(({ verified }) => (verified?.atMs > quietSinceMs ? verified.isEqual : 'due'))
    await expect.poll(verdicts, eventually).not.toContain('due')
    expect(new Set(await verdicts())).toEqual(new Set([true]))
    expect(alerts).toEqual([])
  })
})
