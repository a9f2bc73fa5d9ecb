// `ls` and `tree` show each actor once, at whatever point of its moves the threads answer.
import { expect, test } from 'vitest'
import { pause } from '../../../../runtime/time/pause.ts'
import { openCluster } from './cluster.ts'
import { convoy } from './rover.ts'

const flat = (branches) => branches.flatMap((branch) => [branch, ...flat(branch.below)])

test.each([
  ['all nodes', ['b', '0', 'c', '2', 'a', '1'], {}],
  ['one node', ['1', '0', '2'], { node: 'a' }],
])('the list of %s is the same while roots move', async (_, route, input) => {
  await using opened = await openCluster()
  const { cluster, nodes, call } = opened
  const paths = ['convoy-1', 'convoy-2', 'convoy-3']
  for (const path of paths) await cluster.through(nodes.a.spawn(convoy, path))
  const listed = async (on) => {
    const [ls, tree, narrowed] = [
      await call('ls', input, on),
      await call('tree', input, on),
      await call('ls', { ...input, definition: 'rover' }, on),
    ]
    return [ls, { ...tree, actors: flat(tree.branches) }, narrowed].map(({ actors, total }) => ({
      paths: actors.map(({ path, node }) => `${path} ${typeof node}`).toSorted(),
      total,
    }))
  }
  const expected = await listed('a')
  expect(expected[2].total).toBe(paths.length)
  let isOver = false
  const moving = paths.map(async (actor, first) => {
    for (let stop = first; !isOver; stop++) {
      await nodes.a.apps.call('move', { actor, to: route[stop % route.length] }).catch(() => undefined)
      await pause(cluster.clock, first * 0.3 + 0.1)
    }
  })
  for (let round = 0; round < 60; round++) expect(await listed('abc'[round % 3])).toEqual(expected)
  isOver = true
  await cluster.through(Promise.all(moving))
})
