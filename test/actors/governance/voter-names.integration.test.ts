// Names in a cluster: a voter that has never voted, and a node, which `why` must still explain as a node.
import { defineApp } from 'troupe'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'
import { expect, test } from 'vitest'

test("commands take a voter's name on every node", async () => {
  await using cluster = new TestCluster({ seed: 1 })
  const app = defineApp({ name: 'desk', requires: ['governance', 'healing'] })
  const voters = [{ name: 'admin' }, { name: 'careful', policy: "function vote() { return 'yes' }" }]
  for (const name of ['a', 'b'])
    await cluster.start(name, { apps: [app], config: { governance: { voters } } })
  const path = 'governance-voter/careful'
  for (const { node } of cluster.running) {
    const call = (name, input) => cluster.through(node.apps.call(name, input))
    for (const command of ['info', 'restart', 'why', 'kill'])
      expect(await call(command, { actor: 'careful' })).toMatchObject({ path })
    expect(await call('tree', { path: 'careful' })).toMatchObject({ branches: [{ path }] })
    expect(await call('move', { actor: 'careful', to: node.name })).toMatchObject({ path, toNode: node.name })
    expect(await call('info', { actor: 'admin' })).toMatchObject({ path: 'governance-voter/admin' })
    await expect(call('info', { actor: 'nobody' })).rejects.toMatchObject({ code: 'actor-unknown' })
    expect(await call('info', { actor: 'a' })).toMatchObject({ path: 'a/node$0' })
    expect(await call('why', { actor: 'a' })).toMatchObject({ about: 'node' })
  }
})
