// The entity source on a cluster and on PostgreSQL.
import { readdirSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { defineApp, defineEntity } from 'troupe'
import { connect } from 'troupe/client'
import { expect, test } from 'vitest'
import { secret } from '../../node/stores/postgres/servers.ts'
import { postgresBin, startPostgres } from '../../support/postgres.ts'
import { serveInProcess, serveProcesses } from '../../support/serve.ts'
import { project } from './fixtures.ts'
import { servers } from './servers.ts'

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
  return await sync()
}

test('follows writes and an erasure through a failover', async () => {
  await using cluster = await serveProcesses({ count: 3, apps, env: { TROUPE_THREADS: '0' } })
  await follow(cluster.nodes[0], () => cluster.nodes[2]!.kill())
})

test('continues from its position after a node has restarted', async () => {
  await using cluster = await serveProcesses({ count: 3, apps, env: { TROUPE_THREADS: '0' } })
  expect(await follow(cluster.nodes[0], () => cluster.nodes[2]!.restart())).toBeLessThan(21)
})

test.skipIf(postgresBin() === undefined)('follows writes and an erasure on PostgreSQL', async () => {
  await using server = await startPostgres({ fsync: 'off' })
  await using service = await serveInProcess({ apps, store: { url: server.url, secret } })
  await follow(service)
  async function changes({ url, token }: any, since: string) {
    using client = connect(url, { token })
    return await Array.fromAsync(client.stream<any>('export', { type: 'order', since }))
  }
  const { position } = (await changes(service, 'start')).at(-1)
  await service.stop()
  await using restarted = await serveInProcess({ apps, store: { url: server.url, secret } })
  expect(await changes(restarted, position)).toEqual([{ position: expect.any(String) }])
})

test("the ticket shop's table equals its export after writes, erasures, a release and a failover", async () => {
  const local = project({ 'package.json': '{"type":"module"}' })
  const example = new URL('../../../examples/tickets/', import.meta.url)
  const { resolve } = createRequire(import.meta.url)
  const modules = { troupe: new URL('../../../index.ts', import.meta.url).href, zod: resolve('zod') }
  function release(edit = (code: string) => code) {
    for (const name of readdirSync(example).filter((each) => each.endsWith('.ts'))) {
      const code = edit(readFileSync(new URL(name, example), 'utf8'))
      local.put(
        name,
        code.replaceAll(/from '(troupe|zod)'/g, (_, id: 'troupe' | 'zod') => `from '${modules[id]}'`),
      )
    }
  }
  release()
  await using cluster = await serveProcesses({
    count: 3,
    apps: [local.path('app.ts')],
    env: { TROUPE_THREADS: '0' },
  })
  const { url, token } = cluster.nodes[0]!
  using client = connect(url, { token })
  const table = { path: 'w.duckdb', table: 'wallets' }
  async function deposit(users: string) {
    for (const user of users) await client.entity('wallet', user).ask('deposit', 20, { retry: true })
  }
  async function sync() {
    const run = await local.run({
      retry: { attemptsMax: 3 },
      tasks: {
        a: { read: { connector: 'entities', url, token, type: 'wallet' } },
        b: { inputs: ['a'], write: { ...table, mode: 'upsert', key: ['_key'] } },
      },
    })
    expect(run.tasks.flatMap(({ fault }) => fault ?? [])).toEqual([])
    const exported = await Array.fromAsync(
      client.stream<any>('export', { type: 'wallet' }),
      ({ key, state }) => ({ _key: key, ...state }),
    )
    expect(new Set((await local.read(table)).rows)).toEqual(new Set(exported))
    return exported
  }
  await deposit('abcdefgh')
  expect(await sync()).toHaveLength(8)
  await deposit('ai')
  for (const user of 'bc') await client.call('erase', { actor: `wallet/${user}` })
  expect(await sync()).toHaveLength(7)
  release((code) => code.replace('({ credit: 0 })', `({ credit: 0, currency: 'EUR' })`))
  for (const node of cluster.nodes) await node.restart()
  expect(await sync()).toContainEqual({ _key: 'd', credit: 20, currency: 'EUR' })
  await deposit('defg')
  await cluster.nodes[2]!.kill()
  await deposit('ahj')
  expect(await sync()).toHaveLength(8)
})

test.for(['postgres', 'clickhouse', 'mysql'] as const)(
  'follows a field through several types in %s',
  async (connector, { skip }) => {
    await using server = await servers[connector]()
    skip(server === undefined)
    const note = defineEntity('note', {
      state: () => ({ value: null as unknown }),
      on: { set: ({ state }, value: unknown) => void (state.value = value) },
    })
    await using service = await serveInProcess({ apps: [defineApp({ name: 'notes', entities: [note] })] })
    const local = project()
    const table = { connector, ...server!.connection, table: 't' }
    const tasks = {
      a: { read: { connector: 'entities', url: service.url, token: service.token, type: 'note' } },
      b: { inputs: ['a'], write: { ...table, mode: 'upsert', key: ['_key'] } },
    }
    for (const value of [1, 0.1 + 0.2, 'three', 4]) {
      await service.node.entity(note, 'a').ask('set', value)
      expect((await local.run({ tasks })).tasks.flatMap(({ fault }) => fault ?? [])).toEqual([])
      expect((await local.read(table)).rows).toMatchObject([{ value }])
    }
  },
)
