// What a run with a cursor costs when a large PostgreSQL table has gained a few rows, with and without its check.
import { startPostgres } from '../../test/support/postgres.ts'
import { runTasks, scale, scratch } from './support.ts'
import type { Report } from '../standalone.ts'

export async function cursorRun(report: Report): Promise<void> {
  const rows = 1e6 * scale
  await using server = await startPostgres({ fsync: 'off' })
  const insert = (count: number): Promise<unknown> =>
    server.query(`INSERT INTO orders (customer) SELECT 'customer ' || n FROM generate_series(1, ${count}) n`)
  await server.query('CREATE TABLE orders (id bigserial PRIMARY KEY, customer text, day date DEFAULT now())')
  await insert(rows)
  for (const cursorCheck of [true, false]) {
    using folder = scratch()
    const read = { connector: 'postgres', url: server.url, table: 'orders', cursor: 'id', cursorCheck }
    for (const run of ['first run', 'later run']) {
      await insert(100)
      const before = process.cpuUsage()
      await runTasks(folder.path, { a: { read } })
      const { user, system } = process.cpuUsage(before)
      const metric = `${rows / 1e6}M rows, CPU of the ${run}`
      report({ peer: `cursorCheck ${cursorCheck}`, metric, value: (user + system) / 1000, unit: 'ms' })
    }
  }
}
