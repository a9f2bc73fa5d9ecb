// Counts the work of real nodes per operation. The figures include the nodes' background work.
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import { startBaseline, startConduit } from '../conduit/systems.ts'
import { Connection } from '../e2e/connection.ts'
import { closedLoop } from '../e2e/load.ts'
import { Servers } from '../e2e/servers.ts'
import type { Report } from '../standalone.ts'
import type { OperationName } from './app.ts'

const { ROWS, SECONDS_EACH = '10', WARM_UP = '20000' } = process.env
/** Requests in flight on each node. */
const width = 32
const limit = { ms: 1_000 * Number(SECONDS_EACH) }
const countingStatements = { shared_preload_libraries: 'pg_stat_statements' }
const names: readonly OperationName[] = [
  'ask',
  'indexed-ask',
  'query-by-key',
  'query-page',
  'transaction',
  'workflow',
]

interface Measured {
  readonly peer: string
  readonly nodes: Servers
  readonly database: Servers
  readonly store: string | undefined
  readonly ports: readonly number[]
}

export async function measureNodes(count: number, usesStore: boolean, report: Report): Promise<void> {
  await using database = new Servers()
  await using nodes = new Servers()
  const store = usesStore ? await database.postgres(countingStatements) : undefined
  const flags = [`--app=${join(import.meta.dirname, 'app.ts')}`]
  const { site, ports } = await startConduit(nodes, {
    nodes: count,
    store,
    flags,
    connections: width * count,
  })
  const measure = measurer({ peer: `troupe-${count}`, nodes, database, store, ports }, report)
  const mix = site.operation('mix')
  await measure(
    'idle node and second',
    () => sleep(10_000),
    () => sleep(limit.ms, (count * limit.ms) / 1_000),
  )
  // Each node fills its own caches, and compiles its own code.
  const warmUp = (): Promise<number> =>
    closedLoop(site, width * count, mix, { ms: Infinity, count: count * Number(WARM_UP) })
  await measure('conduit', warmUp, () => closedLoop(site, width * count, mix, limit))
  await measure(
    'conduit alone',
    () => sleep(0),
    () => closedLoop(site, 1, mix, limit),
  )
  const system = { open: (index: number) => new Connection(ports[index % count] ?? 0) }
  let serial = 0
  for (const name of names) {
    const operation = async (connection: Connection): Promise<void> =>
      void (await connection.post('/operation', { name, serial: serial++ }))
    const load = (): Promise<number> => closedLoop(system, width * count, operation, limit)
    await measure(name, load, load)
  }
}

export async function measureBaseline(report: Report): Promise<void> {
  await using database = new Servers()
  await using nodes = new Servers()
  const store = await database.postgres(countingStatements)
  const site = await startBaseline(nodes, store)
  const load = (): Promise<number> => closedLoop(site, width, site.operation('mix'), limit)
  await measurer({ peer: 'fastify-pg', nodes, database, store, ports: [] }, report)('conduit', load, load)
}

/** `work` returns its number of operations. */
function measurer(
  system: Measured,
  report: Report,
): (row: string, warmUp: () => Promise<unknown>, work: () => Promise<number>) => Promise<void> {
  return async (row, warmUp, work) => {
    if (ROWS?.split(',').includes(row) === false) return
    await warmUp()
    const before = await totalsOf(system)
    const count = await work()
    for (const [unit, total] of Object.entries(await totalsOf(system)))
      if (total > 0)
        report({ peer: system.peer, metric: row, unit, value: (total - (before[unit] ?? 0)) / count })
  }
}

async function totalsOf({ nodes, database, store, ports }: Measured): Promise<Record<string, number>> {
  let messages = 0
  for (const port of ports) {
    const connection = new Connection(port)
    messages += ((await connection.post('/messages', {})) as { count: number }).count
    connection.close()
  }
  return {
    messages,
    statements: store === undefined ? 0 : await statementsOf(store),
    'µs of node CPU': 1_000 * nodes.cpuMs,
    'µs of database CPU': 1_000 * database.cpuMs,
  }
}

async function statementsOf(store: string): Promise<number> {
  const pool = new pg.Pool({ connectionString: store })
  await pool.query('create extension if not exists pg_stat_statements')
  const { rows } = await pool.query<{ calls: string }>(
    `select sum(calls) as calls from pg_stat_statements where query not like '%pg_stat_statements%'`,
  )
  await pool.end()
  return Number(rows[0]?.calls)
}
