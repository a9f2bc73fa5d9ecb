// Members that the first release exposed stay reachable under their old names.
import { expect, test } from 'vitest'
import { TestCluster } from '../../scenarios/testing/test-cluster.ts'

const read = (from: object, path: string): unknown =>
  path.split('.').reduce<any>((value, key) => value[key], from)

test('old member names return the renamed members', async () => {
  await using cluster = new TestCluster()
  const { node } = await cluster.start('a')
  for (const [old, current] of [
    ['entityKeeper.residents', 'entityManager.activations'],
    ['fleet.crew', 'coordinator.workerPool'],
    ['fleet.office', 'coordinator.directory'],
    ['fleet.journeys', 'coordinator.threadMoves'],
    ['fleet.resident.station', 'coordinator.rootHost.endpoint'],
    ['fleet.resident.residents', 'coordinator.rootHost.activations'],
    ['cluster.agreement', 'cluster.councilClient'],
    ['cluster.company', 'cluster.peerNetwork'],
    ['cluster.errands', 'cluster.peerRpc'],
    ['cluster.vigil.sentinel', 'cluster.monitorDriver.failureMonitor'],
  ] as const) {
    expect(read(node, current), current).toBeDefined()
    expect(read(node, old), old).toBe(read(node, current))
  }
})
