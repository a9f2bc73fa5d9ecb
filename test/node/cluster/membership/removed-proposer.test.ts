// What a node answers between its removal and its return.
import { expect, test } from 'vitest'
import { defineActor } from 'troupe'
import { statusOf } from '../../../../node/server/http/fault-status.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'

const idle = defineActor('idle', { on: {} })

test.each([
  ['a spawn', (node) => node.spawn(idle, { name: 'one' })],
  ['a spawn that stops with its node', (node) => node.spawn(idle, { name: 'one', onNodeLoss: 'stop' })],
  ['a setting', (node) => node.cluster.settings.set('key', 'value')],
  ['a lease', (node) => node.cluster.leases.acquire('job')],
])('%s names the removal, and succeeds after the rejoin', async (_, request) => {
  await using cluster = new TestCluster()
  const [a, , c] = await cluster.startAll(['a', 'b', 'c'])
  await cluster.until(() => a.cluster.councilClient.council.voters.length === 3 && c.cluster.mayAct)
  cluster.freeze('c')
  await cluster.until(() => a.cluster.facts.memberByPeer('c') === undefined)
  cluster.thaw('c')
  const fault = await cluster.through(request(c.node).catch((error) => error))
  expect([fault?.code, fault && statusOf(fault)]).toEqual(['node-expelled', 503])
  await cluster.until(() => c.cluster.health.status === 'ok')
  await cluster.through(request(c.node))
})
