// Commands that need a running actor say that an entity is passivated, and suggest no other entity.
import { expect, test } from 'vitest'
import { account } from '../../../scenarios/stories/hello/account.ts'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'

const load = [new URL('../../../scenarios/stories/hello/account.ts', import.meta.url).href]

test('kill, restart and tree recognize a passivated entity from every node', async () => {
  await using cluster = new TestCluster()
  await cluster.startAll(['a', 'b'], { load })
  const nodes = ['a', 'b'].map((name) => cluster.node(name).node)
  await cluster.until(() => nodes.every((node) => node.cluster?.mayAct))
  const entity = cluster.node('a').node.entity(account, 'k1')
  await cluster.through(entity.ask('deposit', 1))
  await cluster.through(cluster.node('a').node.admin.stop(entity.path))
  for (const { apps } of nodes)
    for (const command of ['kill', 'restart', 'tree']) {
      const input = { [command === 'tree' ? 'path' : 'actor']: entity.path }
      await expect(cluster.through(apps.call(command, input))).rejects.toThrow('is passivated')
    }
})
