// Once a restarted node's copies are complete, the cluster can lose any node.
import { fastify } from 'fastify'
import { expect, test } from 'vitest'
import { pendingCopiesOf } from '../../../../../node/cluster/mirrors/catch-up/initial-copies.ts'
import { addHealthRoutes } from '../../../../../node/server/http/routes/health-routes.ts'
import { Bank } from '../../membership/bank.ts'

const load = [new URL('../../releases/v1.ts', import.meta.url).pathname]

test('a rolling restart without any drain strands no shard if it waits for the copies', async () => {
  await using bank = new Bank('embedded', 1, { latencyMs: 20 })
  await bank.open()
  await bank.until(() => bank.running.every(({ cluster }) => pendingCopiesOf(cluster) === undefined))
  for (const name of bank.names) {
    bank.kill(name)
    await bank.until(() => bank.running.every(({ cluster }) => cluster.facts.memberCount === 2))
    expect(bank.running.map(({ cluster }) => pendingCopiesOf(cluster))).toEqual([undefined, undefined])
    expect(await bank.deposit(bank.running[0].name, 5_000)).toBe(1)
    const { cluster } = await bank.start(name, { load })
    const { done, all } = pendingCopiesOf(cluster)
    expect(done).toBeLessThan(all)
    await bank.until(() => pendingCopiesOf(cluster) === undefined)
  }
  expect(await bank.wrongAccounts('b')).toEqual([])
})

test('/readyz fails while a restarted node lacks its copies', async () => {
  await using bank = new Bank('embedded', 1, { latencyMs: 20 })
  await bank.open(['a', 'b', 'c'])
  bank.kill('c')
  await bank.until(() => bank.running.every(({ cluster }) => cluster.facts.memberCount === 2))
  await bank.deposit('a', 5_000)
  const { node, cluster } = await bank.start('c', { load })
  await using http = fastify()
  addHealthRoutes(http, { node })
  await bank.until(() => cluster.health.status === 'ok')
  expect(pendingCopiesOf(cluster)).toBeDefined()
  expect((await http.inject('/readyz')).statusCode).toBe(503)
  await bank.until(() => pendingCopiesOf(cluster) === undefined)
  expect((await http.inject('/readyz')).statusCode).toBe(200)
})
