// The paged identity store against a plain map, and expiry, in a simulated cluster.
import { hash } from 'node:crypto'
import { expect, test, vi } from 'vitest'
import { services } from '../../../actors/identity/services.ts'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'
import { serveInProcess } from '../../support/serve.ts'
import { temporaryFolder } from '../ledger/support.ts'
import type { Change } from '../../../actors/identity/records.ts'

vi.setConfig({ testTimeout: 120_000 })
const options = { load: ['troupe/identity'], config: { identity: { key: 'k'.repeat(32) } } }
const secret = (name: string, updatedAt: number): Change => [
  'secrets',
  name,
  { value: 'x'.repeat(6_000), updatedAt },
]

test('every node reads what was written, through moves to pages, a crash and a shutdown', async () => {
  await using cluster = new TestCluster()
  await cluster.startAll(['n1', 'n2', 'n3'], options)
  const model = new Map<string, number>()
  let step = 0
  const draw = (bound: number) => hash('sha256', String(step++), 'buffer').readUInt32BE() % bound
  for (const [writes, end] of [[140], [10, 'kill'], [140, 'stop'], [140]] as const) {
    const host = cluster.running.find(({ node }) => node.find('identity/store'))
    for (let count = 0; count < writes; count++) {
      const changes = Array.from({ length: 3 }, (): Change => {
        const name = `s${draw(400)}`
        if (draw(4) > 0) return secret(name, model.set(name, step).get(name))
        model.delete(name)
        return ['secrets', name]
      })
      await cluster.through(services(host.node).replica.update(() => changes))
    }
    if (end !== undefined) {
      await cluster.through(Promise.resolve(cluster[end](host.name)))
      await cluster.advance(20_000)
      await cluster.start(host.name, options)
    }
    for (const { node } of cluster.running) {
      const listed = await cluster.through(services(node).vault.list())
      expect(new Map(listed.map(({ name, updatedAt }) => [name, updatedAt]))).toEqual(model)
    }
  }
  const { pages } = await cluster.through<any>(
    cluster.node('n1').node.lookup('identity/store').ask('since', 0),
  )
  expect(pages.size).toBeGreaterThan(32)
})

test("a ban ends on the node's clock", async () => {
  await using cluster = new TestCluster()
  const { users, replica } = services((await cluster.start('n1', options)).node)
  await cluster.through(replica.update(() => [['users', 'ada', { name: 'ada', roles: [], createdAt: 0 }]]))
  await cluster.through(users.ban('ada', 'spam', 60_000))
  for (const count of [1, 0]) {
    await cluster.advance(40_000)
    expect(await cluster.through(users.users({ isBanned: true }))).toHaveLength(count)
  }
})

test('outgrows one snapshot', async () => {
  const data = temporaryFolder()
  await using service = await serveInProcess({ data })
  const { replica } = services(service.node)
  const write = (batch: number) =>
    replica.update(() => Array.from({ length: 800 }, (_, index) => secret(`${batch} ${index}`, 0)))
  for (const batch of [0, 1, 2]) await write(batch)
  await service.stop()
  await using restarted = await serveInProcess({ data })
  expect(await services(restarted.node).vault.list()).toHaveLength(2_400)
})
