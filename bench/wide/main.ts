// The suite `wide`: the server's CPU time for each core feature, at a usual size and at a hundred times that.
// It uses the built package, and needs Linux. `ORDERS` sets the larger number of orders.
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import pg from 'pg'
import { cli } from '../e2e/deployment.ts'
import { cpuMsOf, serve } from '../e2e/service.ts'
import { Servers } from '../e2e/servers.ts'
import { orderOf } from './app.ts'
import type { Work } from '../e2e/service.ts'
import type { Report, Workloads } from '../standalone.ts'

const app = join(import.meta.dirname, 'app.ts')
const patiently = { timeoutMs: 60_000 }

async function states(report: Report): Promise<void> {
  await using servers = new Servers()
  const { client } = await serve(servers, app)
  const ask = (key: string, name: string, payload: number): Promise<unknown> =>
    client.entity('board', key).ask(name, payload)
  for (const size of [100, 10_000]) {
    const note = async (name: string, work: Work): Promise<void> =>
      report({ peer: 'troupe', metric: `${name}-${size}`, value: await cpuMsOf(servers, work), unit: 'ms' })
    for (const shape of ['list', 'map', 'text']) {
      await ask(shape, shape, size)
      await note(shape, (turn) => ask(shape, 'change', turn))
    }
    await note('transaction', () => client.call('pair', { key: 'list' }))
    await ask('watched', 'list', size)
    await note(
      'get',
      async (turn) => (await ask('watched', 'change', turn), await client.call('first card', {})),
    )
    const watch = client.entity('board', 'watched').watch()
    await note('watch', async (turn) => (await ask('watched', 'change', turn), await watch.caughtUp()))
    watch.close()
  }
}

const queries: Readonly<Record<string, readonly [query: object, sql: string]>> = {
  page: [
    { where: { customer: 'c7' }, orderBy: 'placed', limit: 20 },
    "select * from o where customer = 'c7' order by placed limit 20",
  ],
  offset: [
    { orderBy: 'placed', offset: 10_000, limit: 50 },
    'select * from o order by placed offset 10000 limit 50',
  ],
  count: [
    { where: { status: 'open' }, count: true, limit: 0 },
    "select count(*) from o where status = 'open'",
  ],
  sums: [{ groupBy: 'status', sum: 'total' }, 'select status, sum(total) from o group by 1'],
}

/** Each query follows a write, so that no cache has its result. The figure `write` is that part alone. */
async function ordersOf(size: number, report: Report): Promise<void> {
  await using servers = new Servers()
  await using database = new Servers()
  const { url, token, client } = await serve(servers, app)
  const peer = new pg.Client(await database.postgres({ max_parallel_workers_per_gather: '0' }))
  await peer.on('error', () => {}).connect()
  const note = (name: string, system: string, value: number): void =>
    report({ peer: system, metric: `${name}-${size}`, value, unit: 'ms' })
  const once = async (name: string, work: () => Promise<unknown>, on = servers): Promise<void> => {
    const fromMs = on.cpuMs
    await work()
    note(name, on === servers ? 'troupe' : 'postgres', on.cpuMs - fromMs)
  }
  const orders = Array.from({ length: size }, (_, at) => ({ key: `o${at}`, state: orderOf(at) }))
  const file = join(servers.folder, 'orders.jsonl')
  writeFileSync(file, orders.map((line) => JSON.stringify(line)).join('\n'))
  const run = (...words: string[]): Promise<unknown> =>
    promisify(execFile)(process.execPath, [cli, ...words, '--url', url, '--token', token], {
      maxBuffer: 2 ** 30,
    })
  await once('import', () => client.call('import', { type: 'order', file }))
  report({ peer: 'troupe', metric: `memory-${size}`, value: servers.memoryMiB, unit: 'MiB' })
  await peer.query(`create table o (key text primary key, customer text, status text, total int, placed int);
    ${['customer', 'status', 'total', 'placed'].map((field) => `create index on o (${field});`).join('')}`)
  const rows = JSON.stringify(orders.map(({ key, state }) => Object.assign({ key }, state)))
  await once(
    'import',
    () => peer.query('insert into o select * from json_populate_recordset(null::o, $1)', [rows]),
    database,
  )
  await peer.query('vacuum analyze')
  await client.query('order', { count: true, limit: 0, ...patiently })
  await once('export-cli', () => run('export', 'order'))
  await once('sql-load-cli', () => run('sql', 'select count(*) from "order"'))
  const keyOf = (turn: number): string => `o${(turn * 104_729) % size}`
  const compare = async (name: string, ours: () => unknown, sql?: string): Promise<void> => {
    note(
      name,
      'troupe',
      await cpuMsOf(
        servers,
        async (turn) => (await client.entity('order', keyOf(turn)).ask('raise'), await ours()),
      ),
    )
    const theirs: Work = async (turn) => {
      await peer.query('update o set total = total + 1 where key = $1', [keyOf(turn)])
      if (sql !== undefined) await peer.query(sql)
    }
    note(name, 'postgres', await cpuMsOf(database, theirs))
  }
  await compare('write', () => {})
  for (const [name, [query, sql]] of Object.entries(queries))
    await compare(name, () => client.query('order', query), sql)
  const overHttp = async (): Promise<void> => {
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
    const response = await fetch(`${url}/api/v1/commands/best/customers`, {
      method: 'POST',
      headers,
      body: '{}',
    })
    if (!response.ok) throw new Error(await response.text())
    await response.arrayBuffer()
  }
  await compare(
    'sql-http',
    overHttp,
    'select customer, sum(total) from o group by 1 order by 2 desc limit 10',
  )
  await peer.end()
}

export const workloads: Workloads = {
  states,
  async orders(report) {
    const size = Number(process.env['ORDERS'] ?? 200_000)
    for (const one of [size / 100, size]) await ordersOf(one, report)
  },
}
