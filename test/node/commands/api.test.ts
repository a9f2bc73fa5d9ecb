// `node.admin`: statistics and actions across threads and nodes.
import { expect, test } from 'vitest'
import { counter } from '../../../scenarios/stories/hello/counter.ts'
import { nodes } from '../../../node/commands/built-in/cluster/nodes.ts'
import { startNode } from 'troupe'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'
import { execute } from '../../../node/commands/framework/dispatch/execute.ts'

const load = ['scenarios/stories/hello/counter.ts']

test('reads and controls actors on a standalone node', async () => {
  await using node = await startNode()
  const { admin } = node
  const clicks = await node.spawn(counter, 'web/clicks')
  await node.spawn(counter, 'website')
  await expect(clicks.ask('crash')).rejects.toThrow('told to crash')
  await clicks.ask('increment')
  await admin.suspend(clicks)
  clicks.tell('increment')
  expect(await admin.statistics()).toMatchObject({ actors: 2, waiting: 1, restarts: 1, handled: 1 })
  expect(await admin.actor(clicks)).toMatchObject({
    status: 'suspended',
    failed: 1,
    lastFault: { code: 'handler-failed' },
  })
  for (const query of [
    { under: 'web' },
    { search: 'CLI' },
    { status: 'suspended' },
    { sort: 'waiting', limit: 1 },
  ])
    expect((await admin.actors(query)).actors).toMatchObject([{ path: 'web/clicks' }])
  await admin.resume(clicks)
  expect(await clicks.ask('value')).toBe(2)
  await admin.restart(clicks)
  expect(await clicks.ask('value')).toBe(0)
  await admin.stop(clicks)
  expect(await admin.actor(clicks)).toBeUndefined()
  await expect(admin.restart('nobody')).rejects.toMatchObject({ code: 'actor-unknown' })
  await expect(admin.actors({ limit: -1 })).rejects.toMatchObject({ code: 'argument-invalid' })
})

test('counts, moves and drains actors in worker threads of other nodes', async () => {
  await using cluster = new TestCluster()
  const [a, b] = await cluster.startAll(['a', 'b', 'c'], { load, threads: 1 })
  const { admin } = a.node
  const clicks = await cluster.through(b.node.spawn(counter, 'clicks'))
  await cluster.through(clicks.ask('increment'))
  expect(await cluster.through(admin.actor('clicks'))).toMatchObject({ node: 'b', thread: 1 })
  const listed = await cluster.through(execute(a.node, nodes, {}, { signal: new AbortController().signal }))
  expect(listed.nodes.map(({ actors }) => actors)).toEqual([0, 1, 0])

  await cluster.through(admin.move('clicks', { node: 'c' }))
  const reports = await cluster.through(admin.nodes())
  expect(reports.map(({ statistics }) => statistics.actors)).toEqual([0, 0, 1])
  // A message counts where it was handled, also after a move.
  expect(reports.map(({ statistics }) => statistics.handled)).toEqual([0, 1, 0])
  expect(await cluster.through(admin.drain('c'))).toMatchObject({ moved: 1, roots: 0 })
  cluster.freeze('c')
  expect((await cluster.through(admin.nodes()))[2]).toMatchObject({
    name: 'c',
    status: 'draining',
    statistics: null,
  })
  cluster.kill('c')
}, 60_000)

test('pages through a long list with each actor exactly once', async () => {
  await using cluster = new TestCluster()
  const members = await cluster.startAll(['a', 'b'], { load, threads: 2 })
  const spawning = Array.from({ length: 600 }, (_, index) => members[index % 2].node.spawn(counter))
  const refs = await cluster.through(Promise.all(spawning))
  const { admin } = members[0].node
  const paths = []
  for (let offset = 0; offset < 600; offset += 70) {
    const page = await cluster.through(admin.actors({ offset, limit: 70 }))
    expect(page).toMatchObject({ total: 600, incomplete: [] })
    paths.push(...page.actors.map(({ path }) => path))
  }
  expect(paths.toSorted()).toEqual(refs.map(({ path }) => path).toSorted())
}, 60_000)
