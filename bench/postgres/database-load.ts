// The load that each idle node puts on the database. It reads the server's CPU time from /proc, so it needs Linux.
import { readFile } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { startNode } from 'troupe'
import { app } from '../../test/node/stores/postgres/lists-app.ts'
import { secret } from '../../test/node/stores/postgres/servers.ts'
import { startPostgres } from '../../test/support/postgres.ts'
import type { PostgresServer } from '../../test/support/postgres.ts'
import type { Report } from '../standalone.ts'

const seconds = 10
/** Longer than the pools keep an unused connection. */
const settleMs = 12_000

export async function databaseLoad(report: Report): Promise<void> {
  await using server = await startPostgres({
    wal_level: 'replica',
    shared_preload_libraries: 'pg_stat_statements',
  })
  await server.query('create extension pg_stat_statements')
  await using nodes = new AsyncDisposableStack()
  let running = 0
  for (const count of [3, 12]) {
    for (; running < count; running++)
      nodes.use(
        await startNode({ store: { url: `${server.url}?lease_ms=10000`, secret }, apps: [app], log: false }),
      )
    await sleep(settleMs)
    const before = await sample(server)
    await sleep(seconds * 1_000)
    const after = await sample(server)
    const cpuMs = [...after.cpuMs].reduce((sum, [pid, ms]) => sum + ms - (before.cpuMs.get(pid) ?? 0), 0)
    const perNode = (metric: string, total: number, unit: string): void =>
      report({ peer: `${count} nodes`, metric: `${metric} per node`, value: total / count, unit })
    perNode('statements', (after.statements - before.statements) / seconds, '/s')
    perNode('WAL', (after.walBytes - before.walBytes) / seconds, 'B/s')
    perNode('CPU', cpuMs / seconds, 'ms/s')
    perNode('connections', after.cpuMs.size, '')
  }
}

async function sample(server: PostgresServer) {
  const [row = {}] = await server.query(`select
    (select sum(calls) from pg_stat_statements) as statements,
    pg_current_wal_lsn() - '0/0' as wal,
    array(select pid from pg_stat_activity where application_name like 'troupe %') as pids`)
  const cpuMs = new Map<number, number>()
  for (const pid of row['pids'] as number[])
    cpuMs.set(pid, Number.parseInt(await readFile(`/proc/${pid}/schedstat`, 'utf8')) / 1e6)
  return { statements: Number(row['statements']), walBytes: Number(row['wal']), cpuMs }
}
