// Declared indexes and idempotency keys on a disk journal: what they cost as the stored data grows.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { defineActor, defineEntity, startNode } from '../../index.ts'
import { isQueried } from '../../node/features/queries/indexes/index-table.ts'
import { heapBytes } from '../heap.ts'
import { median } from '../quantile.ts'
import { besideBuild } from './beside-build.ts'
import type { Node } from '../../index.ts'
import type { Report, Workloads } from '../standalone.ts'

setFlagsFromString('--expose-gc')
globalThis.gc = runInNewContext('gc') as typeof globalThis.gc

interface Order {
  customer: string
  status: string
  total: number
}

const state = (): Order => ({ customer: '', status: '', total: 0 })
const events = { placed: (_: Order, placed: Order): Order => placed }
const plain = defineActor('order', {
  state,
  events,
  on: { place: (self, placed: Order) => self.persist('placed', placed) },
})
const indexed = defineActor('order', {
  state,
  events,
  index: ({ customer, status, total }) => ({ customer, status, total }),
  on: { place: (self, placed: Order) => self.persist('placed', placed) },
})
const writers = 256
const ordersEach = 50
const patiently = { timeoutMs: 3_600_000 }

export const workloads: Workloads = {
  query: (report) => inFolder((journal) => query(journal, report)),
  page: (report) => inFolder((journal) => page(journal, report)),
  build: (report) => besideBuild('lone', report),
  'build-postgres': (report) => besideBuild('postgres', report),
  async write(report) {
    const rates: Record<'plain' | 'indexed', number[]> = { plain: [], indexed: [] }
    for (let run = 0; run < 3; run++)
      for (const peer of ['plain', 'indexed'] as const)
        await inFolder(async (journal) => void rates[peer].push(await writeRate(journal, peer === 'indexed')))
    for (const [peer, values] of Object.entries(rates))
      report({ peer, metric: 'writes', value: median(values), unit: '/s', runs: values.length })
  },
  keys: (report) => inFolder((journal) => keys(journal, report)),
}

async function inFolder(run: (folder: string) => Promise<void>): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'troupe-bench-'))
  try {
    await run(folder)
  } finally {
    rmSync(folder, { recursive: true })
  }
}

async function place(
  node: Node,
  type: typeof plain,
  from: number,
  to: number,
  entities = Infinity,
): Promise<void> {
  let next = from
  const writer = async (): Promise<void> => {
    for (let at = next++; at < to; at = next++) {
      const placed = {
        customer: `c${Math.floor((at % entities) / ordersEach)}`,
        status: `s${at % 4}`,
        total: (at * 7_919) % 10_007,
      }
      await node.entity(type, `o${at % entities}`).ask('place', placed, patiently)
    }
  }
  await Promise.all(Array.from({ length: writers }, writer))
}

/** Includes the time until the index has caught up. */
async function writeRate(journal: string, isIndexed: boolean): Promise<number> {
  const [writes, entities] = [200_000, 10_000]
  const type = isIndexed ? indexed : plain
  await using node = await startNode({ journal })
  await place(node, type, 0, entities)
  const startMs = performance.now()
  await place(node, type, 0, writes, entities)
  if (isIndexed) await node.query(indexed, { limit: 0, ...patiently })
  return (writes / (performance.now() - startMs)) * 1_000
}

async function query(journal: string, report: Report): Promise<void> {
  let stored = 0
  for (const size of [100_000, 1_000_000]) {
    {
      await using node = await startNode({ journal })
      node.entities(indexed, { residentMax: 10_000 })
      await place(node, indexed, stored, size)
      await node.query(indexed, { limit: 0, ...patiently })
      stored = size
    }
    const customerOf = (run: number): string => `c${(run * 613) % (size / ordersEach)}`
    {
      await using node = await startNode({ journal })
      const value = await medianMs(async (run) => {
        const where = { customer: customerOf(run) }
        return (await node.query(indexed, { where, orderBy: 'total', limit: ordersEach, ...patiently })).rows
      })
      report({ peer: 'troupe', metric: `${size}/p50`, value, unit: 'ms' })
      report({ peer: 'troupe', metric: `${size}/heap`, value: (await heapBytes()) / 1e6, unit: 'MB' })
    }
    using database = new DatabaseSync(join(journal, 'queries.sqlite'))
    const places = database.prepare('select table_name, place from query_fields where name = ?')
    const [customer, total] = [places.get('customer'), places.get('total')]
    const [table, equal, order] = [customer?.['table_name'], customer?.['place'], total?.['place']].map(
      String,
    )
    const select = database.prepare(
      `select id, data from ${table} where ${isQueried} and f${equal} = ? order by f${order}, id limit ${ordersEach}`,
    )
    const stringOf = database.prepare(`select f${equal} as value from ${table} where id = ?`)
    const values = Array.from(
      { length: 1_000 },
      (_, run) =>
        stringOf.get(`order/o${((run * 613) % (size / ordersEach)) * ordersEach}`)?.['value'] ?? null,
    )
    const value = await medianMs((run) => select.all(values[run] ?? null))
    report({ peer: 'node:sqlite', metric: `${size}/p50`, value, unit: 'ms' })
  }
}

async function medianMs(
  find: (run: number) => readonly unknown[] | Promise<readonly unknown[]>,
): Promise<number> {
  const times: number[] = []
  for (let run = 0; run < 1_000; run++) {
    const startMs = performance.now()
    const { length } = await find(run)
    times.push(performance.now() - startMs)
    if (length !== ordersEach) throw new Error(`a query returned ${length} rows`)
  }
  return median(times)
}

async function keys(journal: string, report: Report): Promise<void> {
  let stored = 0
  for (const size of [1_000, 20_000]) {
    {
      await using node = await startNode({ journal })
      const order = node.entity(plain, 'busy')
      for (; stored < size; stored++) await order.ask('place', state(), { idempotencyKey: `k${stored}` })
    }
    await using node = await startNode({ journal })
    const startMs = performance.now()
    await node.entity(plain, 'busy').ask('place', state(), { idempotencyKey: 'k0' })
    report({ peer: 'troupe', metric: `${size}/recover`, value: performance.now() - startMs, unit: 'ms' })
    report({ peer: 'troupe', metric: `${size}/heap`, value: (await heapBytes()) / 1e6, unit: 'MB' })
  }
}

/** The newest rows of one tenant or tag. Every query differs, so that none comes from the cache. */
async function page(journal: string, report: Report): Promise<void> {
  const post = defineEntity('post', {
    state: (key) => ({ tenant: Number(key) % 20, tags: [Number(key) % 20, 20], at: -1 }),
    index: (fields) => fields,
    orders: [
      ['tenant', 'at'],
      ['tags', 'at'],
    ],
    on: { write: (self, at: number) => void (self.state.at = at) },
  })
  await using node = await startNode({ journal })
  let [written, queries] = [0, 0]
  for (const size of [10_000, 100_000]) {
    while (written < size)
      await Promise.all(
        Array.from({ length: 250 }, () =>
          node.entity(post, String(written)).ask('write', written++, patiently),
        ),
      )
    for (const field of ['tenant', 'tags']) {
      const timesMs = await Array.fromAsync({ length: 3_000 }, async (_, turn) => {
        const where = {
          [field]: field === 'tags' ? { contains: turn % 20 } : turn % 20,
          at: { ne: --queries },
        }
        const startMs = performance.now()
        const { rows } = await node.query(post, {
          where,
          orderBy: 'at',
          descending: true,
          limit: 20,
          ...patiently,
        })
        if (rows[0]?.fields.at !== size - 20 + (turn % 20)) throw new Error('wrong page')
        return performance.now() - startMs
      })
      report({ peer: 'troupe', metric: `${field}, ${size} entities`, value: median(timesMs), unit: 'ms' })
    }
  }
}
