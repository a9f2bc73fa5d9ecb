// Durable asks against bare inserts through `pg`, each with 64 requests in flight, in alternating rounds.
import { Pool } from 'pg'
import { defineActor, startNode } from 'troupe'
import { secret } from '../../test/node/stores/postgres/servers.ts'
import { startPostgres } from '../../test/support/postgres.ts'
import type { Report } from '../standalone.ts'

const inFlight = 64
const rounds = 7
const roundMs = 700
const payload = 'x'.repeat(100)

const counter = defineActor('counter', {
  state: () => ({ count: 0 }),
  events: { added: (state, _text: string) => void state.count++ },
  on: { add: (self, text: string) => self.persist('added', text) },
})

export async function throughput(report: Report): Promise<void> {
  await using server = await startPostgres({ wal_level: 'replica' })
  await server.query(
    'create table bare (position bigserial primary key, id text, seq bigint, body bytea, unique (id, seq))',
  )
  await using node = await startNode({ store: { url: `${server.url}?lease_ms=10000`, secret }, log: false })
  await using cleanup = new AsyncDisposableStack()
  const pool = cleanup.adopt(new Pool({ connectionString: server.url, max: 16 }), (open) => open.end())
  const ids = Array.from({ length: inFlight }, (_, index) => `k${index}`)
  const refs = ids.map((id) => node.entity(counter, id))
  const body = Buffer.from(payload)
  let seq = 0
  const insert = (batch: string[]) => {
    const tuples = batch.map((_, index) => `($${3 * index + 1}, $${3 * index + 2}, $${3 * index + 3})`)
    const sql = `insert into bare (id, seq, body) values ${tuples.join()}`
    return () =>
      pool.query(
        sql,
        batch.flatMap((id) => [id, ++seq, body]),
      )
  }
  const peers = [
    { peer: 'troupe', loops: refs.map((ref) => () => ref.ask('add', payload)) },
    { peer: 'pg batched', loops: [insert(ids)] },
    { peer: 'pg per request', loops: ids.map((id) => insert([id])) },
  ].map(({ peer, loops }) => ({ peer, loops, rates: [] as number[] }))
  for (const { loops } of [...peers, ...peers]) await writesPerSecond(loops)
  for (let round = 0; round < rounds; round++)
    for (const { loops, rates } of peers) rates.push(await writesPerSecond(loops))
  for (const { peer, rates } of peers) {
    const value = rates.toSorted((a, b) => a - b)[rounds >> 1] ?? 0
    report({ peer, metric: 'writes', value, unit: '/s', runs: rounds })
  }
}

async function writesPerSecond(loops: readonly (() => Promise<unknown>)[]): Promise<number> {
  const startMs = performance.now()
  let writes = 0
  await Promise.all(
    loops.map(async (write) => {
      for (; performance.now() - startMs < roundMs; writes += inFlight / loops.length) await write()
    }),
  )
  return (1_000 * writes) / (performance.now() - startMs)
}
