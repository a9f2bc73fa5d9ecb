// The entity source on a cluster and on PostgreSQL.
import { connect } from 'troupe/client'
import { expect, test } from 'vitest'
import { secret } from '../../node/postgres/servers.ts'
import { postgresBin, startPostgres } from '../../support/postgres.ts'
import { serveInProcess, serveProcesses } from '../../support/serve.ts'
import { project } from './fixtures.ts'

const apps = [new URL('order-app.ts', import.meta.url).pathname]

async function follow({ url, token }: any, disrupt?: () => Promise<unknown>) {
  using client = connect(url, { token })
  const local = project()
  const add = (key: number) => client.entity('order', `o${key}`).ask('add', { amount: 1 }, { retry: true })
  let checkpoint: unknown
  async function sync() {
    const read = await local.read({ connector: 'entities', url, token, type: 'order' }, { checkpoint })
    checkpoint = read.checkpoint
    await local.write({ path: 'w.db', table: 't', mode: 'upsert', key: ['_key'] }, read.rows)
    expect(local.sql('w.db', 'SELECT * FROM t ORDER BY 1')).toEqual(
      await Array.fromAsync(client.stream<any>('export', { type: 'order' }), ({ key, state }) => ({
        _key: key,
        ...state,
      })),
    )
    return read.rows.length
  }
  for (let key = 0; key < 20; key++) await add(key)
  expect(await sync()).toBe(21)
  await add(1)
  await client.call('erase', { actor: 'order/o2' })
  expect(await sync()).toBeLessThan(20)
  for (let key = 5; key < 12; key++) await add(key)
  await disrupt?.()
  await add(30)
  await sync()
}

test('follows writes and an erasure through a failover', async () => {
  await using cluster = await serveProcesses({ count: 3, apps, env: { TROUPE_THREADS: '0' } })
  await follow(cluster.nodes[0], () => cluster.nodes[2]!.kill())
})

test.skipIf(postgresBin() === undefined)('follows writes and an erasure on PostgreSQL', async () => {
  await using server = await startPostgres({ fsync: 'off' })
  await using service = await serveInProcess({ apps, store: { url: server.url, secret } })
  await follow(service)
})
