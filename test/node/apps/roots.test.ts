// Declared roots and peer calls, in a cluster and on a standalone node.
import { defineActor } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { expect, test, vi } from 'vitest'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'
import { list } from './roots-app.ts'

const load = [new URL('./roots-app.ts', import.meta.url).pathname]

async function openCluster(): Promise<TestCluster> {
  const cluster = new TestCluster()
  await cluster.start('a', { load, labels: ['green'] })
  for (const name of ['b', 'c']) await cluster.start(name, { load })
  await cluster.advance(2_000)
  await cluster.node('a').node.apps.describe('drain')
  return cluster
}

test.each(['a', 'without-app'])('a drain from "%s" is complete without the per-node actor', async (name) => {
  await using cluster = await openCluster()
  const { node, cluster: own } = name === 'a' ? cluster.node(name) : await cluster.start(name)
  await cluster.through(cluster.node('c').node.spawn(list, 'other/c'))
  const result = await cluster.through(node.apps.call('drain', { node: 'c' }))
  expect(result).toMatchObject({ moved: 1, roots: 0, staying: [] })
  expect(own.facts.home('own/c')?.node).toBe('c')
})

test('an upgrade and a rollback skip per-node actors, and a move is refused', async () => {
  await using cluster = await openCluster()
  const { node, cluster: own } = cluster.node('a')
  for (const command of ['cluster upgrade', 'cluster rollback'])
    expect(await cluster.through(node.apps.call(command, { label: 'green' }))).toMatchObject({ moves: [] })
  await expect(cluster.through(own.moves.move('own/c', { node: 'b' }))).rejects.toThrow(/per-node/)
})

test.each(['restarts', 'keeps running'])('a node that %s gets its displaced actor back', async (how) => {
  await using cluster = await openCluster()
  const { node, cluster: own } = cluster.node('a')
  const ref = node.lookup(list, 'own/c')
  await cluster.through(ref.ask('add', 1))
  {
    // A node of an earlier release lets the actor leave.
    using _ = vi.spyOn(cluster.node('c').node.definitions.apps, 'values').mockReturnValue(new Map().values())
    await cluster.through(own.moves.move('own/c', { node: 'b' }))
  }
  await cluster.through(ref.ask('add', 2))
  expect(own.facts.home('own/c')?.node).toBe('b')
  if (how === 'restarts') {
    cluster.kill('c')
    await cluster.start('c', { load })
  } else await cluster.advance(6_000)
  expect(cluster.node('c').cluster.facts.home('own/c')?.node).toBe('c')
  expect(await cluster.through(ref.ask('get'))).toEqual([1, 2])
})

test.each([0, 1])('a standalone node with %i workers respawns roots that failed', async (threads) => {
  await using node = await startTestNode({ threads, load })
  const { ref } = node.apps.get('roots')
  for (const path of ['shared', 'own', 'shared']) {
    await ref(path).ask('add', 1)
    const ids = [...((await ref(path).ask('get')) as number[])]
    const exited = vi.fn<() => void>()
    ref(path).watch(exited)
    for (let count = 0; count < 4; count++) ref(path).tell('fail')
    await node.advance(20_000)
    expect(exited).toHaveBeenCalledOnce()
    expect(await ref(path).ask('get')).toEqual(ids)
  }
  ref('shared').stop()
  await node.advance(20_000)
  expect(node.find('shared')).toBeUndefined()
})

test.each([0, 1])('a standalone node with %i workers lists its named roots', async (threads) => {
  await using node = await startTestNode({ threads, load })
  await node.spawn(defineActor('anonymous', { on: {} }))
  await node.entity(list, 'key').ask('get')
  const { cluster } = node.apps.get('roots')
  expect([cluster.rootsOf('local'), cluster.rootsOf('other')]).toEqual([['shared', 'own/local'], []])
})

test.each(['a', 'b'])('a peer call from a to %s keeps the result and names a failure', async (name) => {
  await using cluster = await openCluster()
  const { peers } = cluster.node('a').node.apps.get('roots')
  for (const value of [undefined, null, 0, { value: 1 }])
    expect(await cluster.through(peers.call(name, 'echo', value))).toEqual(value)
  await expect(cluster.through(peers.call(name, 'fail'))).rejects.toMatchObject({
    code: 'call-failed',
    message: `Cannot run "roots.fail" on "${name}": it threw Error: no disk`,
  })
})

test('peer calls work to and from a node that knows only APP.METHOD', async () => {
  await using cluster = await openCluster()
  const { trustedPeers } = (await cluster.start('old')).cluster
  trustedPeers.provide('roots.echo', (value) => value)
  await cluster.advance(100)
  const { peers } = cluster.node('a').node.apps.get('roots')
  expect(await cluster.through(peers.call('old', 'echo', 1))).toBe(1)
  expect(await cluster.through(trustedPeers.call('a', 'roots.echo', 2))).toBe(2)
})
