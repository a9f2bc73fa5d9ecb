// During a rollout that raises a version, an old node passes the reads that meet converted entities to a new one.
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { connect } from 'troupe/client'
import { MixedCluster } from '../../../compatibility/mixed-cluster.ts'

test('reads through an old node see what the new release has written', async () => {
  await using cluster = new MixedCluster(undefined, join(import.meta.dirname, 'newer-data-app.ts'))
  for (const name of ['a', 'b']) await cluster.start(name, 'current')
  vi.stubEnv('WALLET_RELEASE', '2')
  await cluster.start('c', 'current')
  using old: any = cluster.connect('a')
  using visitor: any = connect(cluster.url('a'))
  for (const key of ['ada', 'bo']) await old.entity('wallet', key).ask('add', 5)
  expect(await old.call('total')).toEqual([{ total: 10 }])

  await old.call('cluster upgrade', { watch: 0, yes: true })
  await old.entity('wallet', 'ada').ask('add', 2)
  expect(await old.call('total')).toEqual([{ total: 12 }])
  expect(await cluster.post('commands/total', {}, 'a')).toEqual([{ total: 12 }])
  expect(await visitor.call('balance', { key: 'ada' })).toBe(7)
  expect(await (await fetch(`${cluster.url('a')}/api/v1/wallets/ada`)).json()).toBe(7)
  await expect(visitor.call('total')).rejects.toMatchObject({ code: 'auth-required' })

  await cluster.stop('c')
  await expect(old.call('total')).rejects.toMatchObject({ code: 'definition-differs' })
})
