// The PostgreSQL sink against COPY of a ready file, and change capture against a client that only counts.
import { createReadStream } from 'node:fs'
import { pipeline } from 'node:stream/promises'
import { Client } from 'pg'
import copy from 'pg-copy-streams'
import { LogicalReplicationService, PgoutputPlugin } from 'pg-logical-replication'
import { startPostgres } from '../../test/support/postgres.ts'
import { duckdb, median, orders, rounds, runTasks, scratch, timeMs } from './support.ts'
import type { Report } from '../standalone.ts'

const columns = 'id bigint, customer text, amount numeric(9,2), day date, country text'

export async function postgresLoad(report: Report): Promise<void> {
  const rows = 1_000_000
  using folder = scratch()
  await using server = await startPostgres()
  await server.query(`CREATE TABLE bare (${columns}); CREATE TABLE loaded (${columns})`)
  await duckdb(`COPY (${orders(rows)}) TO '${folder.path}/in.csv' (HEADER false)`)
  const client = new Client(server.url)
  await client.connect()
  const copyFile = (): Promise<void> =>
    pipeline(
      createReadStream(`${folder.path}/in.csv`),
      client.query(copy.from('COPY bare FROM STDIN (FORMAT csv)')),
    )
  const write = { connector: 'postgres', url: server.url, table: 'loaded', mode: 'append' }
  const bareMs = []
  const troupeMs = []
  for (let round = 0; round < rounds; round++) {
    await server.query('CHECKPOINT')
    bareMs.push(await timeMs(copyFile))
    await server.query('CHECKPOINT')
    const { tasks } = await runTasks(folder.path, { a: { sql: orders(rows) }, b: { inputs: ['a'], write } })
    troupeMs.push(tasks[1]?.durationMs ?? NaN)
  }
  await client.end()
  reportRates(report, rows, { copy: median(bareMs), troupe: median(troupeMs) })
}

export async function changeCapture(report: Report): Promise<void> {
  const rows = 200_000
  using folder = scratch()
  await using server = await startPostgres()
  await server.query(
    `CREATE TABLE orders (${columns}, PRIMARY KEY (id)); CREATE PUBLICATION bare FOR TABLE orders`,
  )
  await server.query(`SELECT pg_create_logical_replication_slot('bare', 'pgoutput')`)
  const tasks = { a: { read: { connector: 'postgres-cdc', url: server.url, table: 'orders' } } }
  await runTasks(folder.path, tasks)
  await server.query(
    `INSERT INTO orders SELECT n, 'customer ' || n, n / 100.0, now(), 'DE' FROM generate_series(1, ${rows}) n`,
  )

  const service = new LogicalReplicationService(
    { connectionString: server.url },
    { acknowledge: { auto: false, timeoutSeconds: 0 } },
  )
  const bareMs = await timeMs(
    () =>
      new Promise((resolve, reject) => {
        let count = 0
        service.on('data', (_, { tag }: { tag: string }) => {
          if (tag === 'insert' && ++count === rows) resolve(count)
        })
        service
          .subscribe(new PgoutputPlugin({ protoVersion: 1, publicationNames: ['bare'] }), 'bare')
          .catch(reject)
      }),
  )
  await service.stop()
  const run = await runTasks(folder.path, tasks)
  if (run.rowsRead !== rows) throw new Error(`Captured ${run.rowsRead} of ${rows} rows`)
  reportRates(report, rows, { 'replication client': bareMs, troupe: run.durationMs })
}

function reportRates(report: Report, rows: number, durationsMs: Record<string, number>): void {
  for (const [peer, ms] of Object.entries(durationsMs))
    report({ peer, metric: 'throughput', value: (rows / ms) * 1000, unit: 'rows/s' })
}
