// Imports a small and a large graph with hubs, and compares their costs. GRAPH_NODES sets the large size, and
// GRAPH_FOLDER keeps the graphs for further runs. The peer is hand-written SQL on plain, indexed SQLite tables.
import {
  createWriteStream,
  existsSync,
  mkdirSync,
  mkdtempDisposableSync,
  readdirSync,
  statSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { pipeline } from 'node:stream/promises'
import { openDevice } from 'troupe/graph'
import type { Graph, Query } from 'troupe/graph'
import type { Report } from '../standalone.ts'

const sizes = [20_000, Number(process.env['GRAPH_NODES'] ?? 200_000)]
const hubs = 10
const runs = 5
const scatter = (seed: number, size: number): number => (Math.imul(seed + 1, 2_654_435_761) >>> 0) % size

function* nodesOf(size: number): Generator<(string | number)[]> {
  for (let node = 0; node < size; node++) yield [`n${node}`, `Item ${node}`, `C${node}`, scatter(node, 1e9)]
}

/** Three edges for each node. Ten hubs start a thirtieth of them, and ten others end as many. */
function* edgesOf(size: number): Generator<string[]> {
  const ordinary = (seed: number): number => 2 * hubs + scatter(seed, size - 2 * hubs)
  for (let edge = 0; edge < 3 * size; edge++) {
    const hub = Math.floor(edge / 30) % hubs
    const from = edge % 30 === 0 ? hub : Math.floor(edge / 3)
    yield [`n${from}`, `n${edge % 30 === 15 ? hubs + hub : ordinary(edge)}`, 'cites']
  }
}

const lookups: Record<string, { query: (node: number) => Query; sql: string; prefix?: string }> = {
  'by title': {
    query: (node) => ({ match: [{ node: 'a' }], where: [['a.title', '=', `Item ${node}`]] }),
    sql: 'SELECT id FROM nodes WHERE title = ?',
    prefix: 'Item ',
  },
  'by property': {
    query: (node) => ({ match: [{ node: 'a' }], where: [['a.code', '=', `C${node}`]] }),
    sql: 'SELECT id FROM nodes WHERE code = ?',
    prefix: 'C',
  },
  'three hops': {
    query: (node) => ({
      match: [
        { node: 'a', id: `n${node}` },
        { from: 'a', type: 'cites', to: 'b', hops: [3, 3] },
      ],
      select: ['b.title'],
    }),
    sql: `SELECT DISTINCT title FROM edges a JOIN edges b ON b.source = a.target JOIN edges c ON c.source = b.target
      JOIN nodes ON id = c.target WHERE a.source = ? AND a.type = 'cites' AND b.type = 'cites' AND c.type = 'cites'`,
    prefix: 'n',
  },
  'top ten': {
    query: () => ({ match: [{ node: 'a' }], select: ['a', 'a.score'], order: ['-a.score'], limit: 10 }),
    sql: 'SELECT id, score FROM nodes ORDER BY score DESC LIMIT 10',
  },
}

/** The median run's CPU time for each call. */
function microseconds(count: number, size: number, work: (node: number) => unknown): number {
  const times = Array.from({ length: runs }, (_, run) => {
    const before = process.threadCpuUsage()
    for (let call = 0; call < count; call++) work(2 * hubs + scatter(run * count + call, size - 2 * hubs))
    const { user, system } = process.threadCpuUsage(before)
    return (user + system) / count
  })
  return times.toSorted((a, b) => a - b)[runs >> 1] ?? 0
}

async function load(folder: string, size: number, report: Report): Promise<void> {
  const write = (file: string, header: string, rows: Generator<unknown[]>): Promise<void> =>
    pipeline(
      rows.map((row, index) => `${index === 0 ? `${header}\n` : ''}${row.join()}\n`),
      createWriteStream(join(folder, 'tables', file)),
    )
  mkdirSync(join(folder, 'tables'), { recursive: true })
  await write('nodes.csv', 'id,title,code,score', nodesOf(size))
  await write('edges.csv', 'from,to,type', edgesOf(size))
  const before = process.cpuUsage()
  const device = await openDevice(join(folder, 'graph'))
  const { added, problems } = await device.import(join(folder, 'tables'))
  await device.close()
  if (added !== size || problems.length > 0)
    throw new Error(`The import added ${added} of ${size} nodes, with ${problems.length} problems`)
  const { user, system } = process.cpuUsage(before)
  const bytes = readdirSync(join(folder, 'graph')).reduce(
    (sum, file) => sum + statSync(join(folder, 'graph', file)).size,
    0,
  )
  report({ peer: 'troupe', metric: `${size}: import`, value: (user + system) / size, unit: 'µs/node' })
  report({
    peer: 'troupe',
    metric: `${size}: peak memory`,
    value: process.resourceUsage().maxRSS / 1_024,
    unit: 'MiB',
  })
  report({ peer: 'troupe', metric: `${size}: disk`, value: bytes / 2 ** 20, unit: 'MiB' })
}

function loadPlain(path: string, size: number): void {
  using plain = new DatabaseSync(path)
  plain.exec('BEGIN; CREATE TABLE nodes (id, title, code, score); CREATE TABLE edges (source, target, type)')
  const [node, edge] = [
    plain.prepare('INSERT INTO nodes VALUES (?, ?, ?, ?)'),
    plain.prepare('INSERT INTO edges VALUES (?, ?, ?)'),
  ]
  for (const row of nodesOf(size)) node.run(...row)
  for (const row of edgesOf(size)) edge.run(...row)
  for (const column of ['id', 'title', 'code', 'score'])
    plain.exec(`CREATE INDEX by_${column} ON nodes (${column})`)
  plain.exec('CREATE INDEX by_source ON edges (source, type, target); COMMIT; PRAGMA journal_mode = WAL')
}

function measure(graph: Graph, plain: DatabaseSync, size: number, report: Report): void {
  const time = (peer: string, name: string, count: number, work: (node: number) => unknown): void =>
    report({ peer, metric: `${size}: ${name}`, value: microseconds(count, size, work), unit: 'µs', runs })
  for (const [name, { query, sql, prefix }] of Object.entries(lookups)) {
    const statement = plain.prepare(sql)
    const byHand = (node: number): object[] => statement.all(...(prefix === undefined ? [] : [prefix + node]))
    const answers = [graph.query(query(99)).rows, byHand(99)].map((rows) =>
      rows
        .map((row) => Object.values(row).join())
        .toSorted()
        .join(),
    )
    if (answers[0] !== answers[1]) throw new Error(`The answers differ for "${name}"`)
    time('troupe', name, 3_000, (node) => graph.query(query(node)))
    time('sqlite', name, 3_000, byHand)
  }
  const properties = { atMs: Date.now() }
  const link = (from: number, to: number): unknown =>
    graph.update([{ op: 'link', from: `n${from}`, type: 'likes', to: `n${to}`, properties }])
  time('troupe', 'change a node', 200, (node) => graph.update([{ op: 'put', id: `n${node}`, properties }]))
  time('troupe', 'add an edge', 200, (node) => link(node, node - 1))
  time('troupe', 'add an edge to a hub', 200, (node) => link(0, node))
}

export async function scale(report: Report): Promise<void> {
  using temporary = mkdtempDisposableSync(join(tmpdir(), 'troupe-bench-'))
  for (const size of sizes) {
    const folder = join(process.env['GRAPH_FOLDER'] ?? temporary.path, String(size))
    if (!existsSync(folder)) {
      await load(folder, size, report)
      loadPlain(join(folder, 'plain.sqlite'), size)
    }
    await using device = await openDevice(join(folder, 'graph'))
    using plain = new DatabaseSync(join(folder, 'plain.sqlite'))
    plain.exec('PRAGMA cache_size = -65536')
    measure(device.graph, plain, size, report)
  }
}
