// A service replaces its keys on PostgreSQL, leaves it for a folder, and returns.
import { migrateFromStore } from '../../../../node/stores/postgres/store-transfer/leave-store.ts'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { defineEntity } from 'troupe'
import { clusterKey, vault } from 'troupe/identity'
import { expect, test } from 'vitest'
import { postgresBin, startPostgres } from '../../../support/postgres.ts'
import { eventually } from '../../../support/readiness.ts'
import { runCli, serveInProcess } from '../../../support/serve.ts'
import { account, app, tally } from '../backup/bank-app.ts'

const meter = defineEntity('meter', {
  state: () => ({ count: 0 }),
  events: { counted: (state) => void state.count++ },
  snapshots: { every: 5, deletesEvents: true },
  on: {
    count: (self) => self.persist('counted'),
    get: ({ state }) => state.count,
    later: (self) => void self.after(3_600_000, 'count', undefined, { durable: true }),
  },
})

test.skipIf(postgresBin() === undefined)('keeps states, events, keys, timers and logins', async () => {
  await using database = await startPostgres()
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-leave-'))
  const [data, secretFile] = [join(folder.path, 'data'), join(folder.path, 'secret')]
  const store = { url: database.url, secret: 'the first cluster secret of this test' }
  const cli = (...words: string[]) =>
    runCli(['store', ...words], { env: { TROUPE_STORE: store.url, TROUPE_CLUSTER_SECRET: store.secret } })
  const user = { name: 'ada', password: 'a long password for ada' }
  const amounts = Array.from({ length: 1_200 }, (_, index) => index)

  await using first = await serveInProcess({ apps: [app], store })
  first.node.entities(meter)
  await first.call('user create', user)
  await vault(first.node).set('bank', 'a stored secret')
  await eventually(() => first.node.entity(tally, 'one').ask('sum'))
  for (const amount of amounts)
    await first.node.entity(tally, 'one').ask('add', amount, { idempotencyKey: `${amount}` })
  for (const key of ['ada', 'ada', 'ada', 'gone']) await first.node.entity(account, key).ask('deposit', 1)
  for (let count = 0; count < 23; count++)
    await first.node.entity(meter, 'm').ask('count', undefined, { retry: true })
  await first.node.entity(meter, 'm').ask('later')
  await first.call('erase', { actor: 'account/gone' })
  const wakes = await first.node.runtime.host.durability.journal.wakes(Date.now() + 3_600_000, 10)
  expect(wakes).toMatchObject([{ id: 'meter/m' }])
  const { id } = clusterKey(first.node)
  expect((await cli('migrate', '--to', data)).stderr).toContain('a node is running')
  await first.stop()
  const interrupted = { ...store, folder: data, name: 'local', signal: AbortSignal.abort() }
  await expect(migrateFromStore(interrupted)).rejects.toMatchObject({ code: 'command-cancelled' })
  await expect(serveInProcess({ apps: [app], data })).rejects.toThrow('a migration into it has not finished')

  async function expectSameData(options: object) {
    await using service = await serveInProcess({ apps: [app], ...options })
    const { node, call } = service
    expect(await call('login', user)).toHaveProperty('token')
    expect(await vault(node).get('bank')).toBe('a stored secret')
    expect(clusterKey(node).previous?.id).toBe(id)
    await node.entity(tally, 'one').ask('add', 7, { idempotencyKey: '7', retry: true })
    expect(await Array.fromAsync(node.events({ actor: 'tally/one' }), ({ payload }) => payload)).toEqual(
      amounts,
    )
    expect(await node.entity(account, 'ada').ask('get')).toMatchObject({ balance: 103 })
    expect(await node.entity(account, 'gone').ask('get')).toMatchObject({ balance: 100 })
    expect(await node.runtime.host.durability.journal.head('meter/m')).toMatchObject(wakes[0]!)
    node.entities(meter)
    expect(await node.entity(meter, 'm').ask('get')).toBe(23)
  }

  writeFileSync(secretFile, 'the second cluster secret of this test')
  expect(await cli('rotate-secret', secretFile, '--identity-key')).toMatchObject({ code: 0 })
  store.secret = 'the second cluster secret of this test'
  await expectSameData({ store })
  expect(await cli('migrate', '--to', data)).toMatchObject({ code: 0 })
  expect(await runCli(['journal', 'verify', join(data, 'journal')])).toMatchObject({ code: 0 })
  await expectSameData({ data })
  // As in a large store, each page has to claim its actors again.
  const paged = join(folder.path, 'paged')
  await migrateFromStore({ ...store, folder: paged, name: 'local', claimsMax: 0 })
  await expectSameData({ data: paged })
  store.url = `${database.url}?schema=again`
  expect(await cli('migrate', '--from', data)).toMatchObject({ code: 0 })
  await expectSameData({ store })
})
