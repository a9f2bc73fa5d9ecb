// The suite `sql`: the CPU time of statements, loads and catch-ups, with the engine's process, beside PostgreSQL.
// It uses the built package, and needs Linux. `CLINICS=10` gives ten times the data.
import { deepEqual } from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import { cpuMsOf, serve } from '../e2e/service.ts'
import { Servers } from '../e2e/servers.ts'
import { median } from '../quantile.ts'
import { clinicOf, statementsOf } from './clinic.ts'
import { holds } from './holds.ts'
import type { Client } from '../e2e/service.ts'
import type { Report, Workloads } from '../standalone.ts'

const app = join(import.meta.dirname, 'app.ts')
const clinics = Array.from({ length: Number(process.env['CLINICS'] ?? 1) }, (_, at) => at)
const withoutColumns = { env: { WITHOUT_COLUMNS: '1' } }

const run = (client: Client, name: string, turn = 0): Promise<unknown> =>
  client.call('statement', { name, turn })

/** A load and a failover can outlast a read's limit. */
async function loaded(client: Client): Promise<void> {
  for (let tries = 0; ; tries++)
    try {
      return void (await run(client, 'trivial'))
    } catch (error) {
      if (tries === 200) throw error
    }
}

async function onceMs(servers: Servers, work: () => Promise<unknown>): Promise<number> {
  const fromMs = servers.cpuMs
  await work()
  return servers.cpuMs - fromMs
}

/** Two peers take turns. Reports their medians, and that of the first's time divided by the second's. */
async function inRounds(
  report: Report,
  metric: string,
  runs: number,
  peers: Record<string, () => Promise<number>>,
): Promise<void> {
  const all = Object.entries(peers).map(([peer, measure]) => ({ peer, measure, values: [] as number[] }))
  for (let round = 0; round < runs; round++) for (const one of all) one.values.push(await one.measure())
  const ratios = all[0]?.values.map((value, round) => value / (all[1]?.values[round] ?? NaN)) ?? []
  for (const { peer, values } of [...all, { peer: 'ratio', values: ratios }]) {
    const range = [Math.min(...values), Math.max(...values)] as const
    report({ peer, metric, value: median(values), unit: peer === 'ratio' ? '×' : 'ms', runs, range })
  }
}

/** Waits until the failover and the new copies, which SQL does not cause, have ended. */
async function untilQuiet(servers: Servers): Promise<void> {
  await sleep(10_000)
  while ((await onceMs(servers, () => sleep(2_000))) > 200);
}

async function openPostgres(servers: Servers): Promise<pg.Client> {
  const settings = {
    shared_buffers: '512MB',
    work_mem: '64MB',
    jit: 'off',
    max_parallel_workers_per_gather: '0',
  }
  const peer = new pg.Client(await servers.postgres(settings))
  await peer.on('error', () => {}).connect()
  await peer.query(`create extension unaccent; create table customer (_key text primary key, org text, name text, phone text);
    create table visit (id text primary key, org text, doctor text, customer text, service text, start timestamptz, price int, status text)`)
  const insert = (table: string, rows: object[]): Promise<unknown> =>
    peer.query(`insert into ${table} select * from json_populate_recordset(null::${table}, $1)`, [
      JSON.stringify(rows),
    ])
  for (const number of clinics) {
    const { customers, calendars } = clinicOf(number)
    await insert(
      'customer',
      Array.from(customers, ([_key, state]) => ({ _key, ...state })),
    )
    await insert(
      'visit',
      [...calendars].flatMap(([key, { org, doctor, visits }]) =>
        visits.map((visit, at) => Object.assign({ id: `${key}-${at}`, org, doctor }, visit)),
      ),
    )
  }
  await peer.query(
    'create index on customer (org); create index on visit (org, start); create index on visit (customer)',
  )
  await peer.query('vacuum analyze')
  return peer
}

/** PostgreSQL's driver returns counts and sums as text. */
function cellsOf(rows: unknown): string[][] {
  return (JSON.parse(JSON.stringify(rows)) as object[]).map((row) => Object.values(row).map(String))
}

async function oneNode(report: Report): Promise<void> {
  const note = (metric: string, value: number, peer = 'troupe', unit = 'ms'): void =>
    report({ peer, metric, value, unit })
  await using database = new Servers()
  const { folder } = database
  {
    await using writer = new Servers()
    const { client } = await serve(writer, app, { folder, ...withoutColumns })
    const fill = async (): Promise<void> => {
      for (const clinic of clinics) await client.call('fill', { clinic })
    }
    note('write-entities', await onceMs(writer, fill))
  }
  await using servers = new Servers()
  const { client } = await serve(servers, app, { folder })
  note('first-load', await onceMs(servers, () => loaded(client)))

  const peer = await openPostgres(database)
  let lastTurn = 0
  for (const [name, text] of Object.entries(statementsOf('postgres'))) {
    deepEqual(cellsOf(await run(client, name)), cellsOf((await peer.query(text)).rows))
    await inRounds(report, name, 5, {
      troupe: () => cpuMsOf(servers, () => run(client, name, ++lastTurn)),
      postgres: () => cpuMsOf(database, () => peer.query(text)),
    })
  }
  const { rows } = await peer.query<{ bytes: string }>(
    "select pg_total_relation_size('customer') + pg_total_relation_size('visit') as bytes",
  )
  await peer.end()
  note('files', Number(rows[0]?.bytes) / 2 ** 20, 'postgres', 'MiB')
  note('engine', servers.childrenMiB, 'troupe', 'MiB')
  note('repeated', await cpuMsOf(servers, () => run(client, 'quarter')))

  const trivialMs = await cpuMsOf(servers, (turn) => run(client, 'trivial', turn + 1))
  for (const [count, rounds] of [
    [1, 200],
    [1_000, 8],
  ] as const) {
    let [writeMs, statementMs] = [0, 0]
    for (let round = 0; round < rounds; round++) {
      writeMs += await onceMs(servers, () => client.call('raise', { count }))
      statementMs += await onceMs(servers, () => run(client, 'trivial'))
    }
    note(`write-${count}`, writeMs / rounds)
    note(`catch-up-${count}`, statementMs / rounds - trivialMs)
  }
}

/** Only the asked node has an engine. The CPU time is that of all nodes. */
async function threeNodes(report: Report): Promise<void> {
  await using servers = new Servers()
  const { client } = await serve(servers, app, { nodes: 3, ...withoutColumns })
  const note = (metric: string, value: number): void => report({ peer: 'troupe', metric, value, unit: 'ms' })
  await client.call('fill', { clinic: 0 })
  for (let at = 0; at < 25; at++) await client.entity('note', `n${at}`).ask('set', 'A short note')
  note('first-load', await onceMs(servers, () => loaded(client)))
  note('repeated', await cpuMsOf(servers, () => run(client, 'search')))
  note('cached-query', await cpuMsOf(servers, () => client.call('notes', {})))

  servers.killLast()
  await untilQuiet(servers)
  note('after-failover', await onceMs(servers, () => loaded(client)))
}

/** 100,000 customers, by `troupe import` and by asks within the process. */
async function imports(report: Report): Promise<void> {
  const five = [0, 1, 2, 3, 4]
  const measure = async (metric: string): Promise<number> => {
    await using servers = new Servers()
    const { client } = await serve(servers, app, withoutColumns)
    const file = join(servers.folder, 'customers.jsonl')
    const customers = five.flatMap((clinic) => Array.from(clinicOf(clinic).customers))
    writeFileSync(file, customers.map(([key, state]) => JSON.stringify({ key, state })).join('\n'))
    const value = await onceMs(servers, async () => {
      if (metric === 'import') await client.call('import', { type: 'customer', file })
      else for (const clinic of five) await client.call('add customers', { clinic })
    })
    report({ peer: metric, metric: 'memory', value: servers.memoryMiB, unit: 'MiB' })
    return value
  }
  await inRounds(report, 'customers', 3, { import: () => measure('import'), asks: () => measure('asks') })
}

export const workloads: Workloads = { 'one-node': oneNode, 'three-nodes': threeNodes, holds, imports }
