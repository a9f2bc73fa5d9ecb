// Completion, banner and notifications in a cluster.
import { expect, test } from 'vitest'
import { banner } from '../../../node/console/shell/banner.ts'
import { Notifications } from '../../../node/console/shell/notifications.ts'
import { completion } from '../../../node/console/parser/completion.ts'
import { openDesks } from './fixtures/cluster-console.ts'
import type { ClusterDesks } from './fixtures/cluster-console.ts'

const three = ['a', 'b', 'c'] as const

async function openSet(): Promise<ClusterDesks> {
  const consoles = await openDesks(three)
  await consoles
    .desk('a')
    .run('spawn counter clicks --node b', 'spawn family f 2 --node c', 'spawn counter clocks')
  return consoles
}

const places: readonly (readonly [line: string, offers: readonly string[]])[] = [
  ['tell cl', ['clicks', 'clocks']],
  ['info f/', ['f/child-1', 'f/child-2']],
  ['tell clicks in', ['increment']],
  ['tell f/child-1 ke', ['keep', 'kept']],
  ['drain ', ['a', 'all', 'b', 'c']],
  ['ls --node b', ['b']],
  ['spawn counter x --on-node-loss re', ['rehome']],
  ['cluster si', ['simulate-partition']],
  ['cluster --j', ['--json']],
]

test.each(places)('"%s" is completed from all nodes', async (line, offers) => {
  await using consoles = await openSet()
  const { offers: made } = await consoles.cluster.through(completion(line, consoles.desk('a').console))
  expect(made.toSorted()).toEqual(offers)
})

test('completion times out on an unresponsive node', async () => {
  await using consoles = await openSet()
  const { cluster } = consoles
  cluster.freeze('c')
  const startMs = cluster.clock.now()
  const made = await cluster.through(completion('info f', consoles.desk('a').console))
  expect(made.offers).toEqual(['f'])
  expect(cluster.clock.now() - startMs).toBeLessThanOrEqual(250)
  cluster.thaw('c')
  await cluster.until(() =>
    cluster.running.every(({ cluster: own }) => own.facts.memberCount === 3 && own.mayAct),
  )
})

test('the banner shows the cluster id and size', async () => {
  await using consoles = await openDesks(['a', 'b'])
  const { node, style } = consoles.desk('b')
  expect(banner(node, '1.0', style)).toMatch(/^Troupe 1\.0, node b, one of 2 nodes of cluster test; /)
})

test('notifies once about joins, node losses and remote failures', async () => {
  await using consoles = await openSet()
  const { cluster } = consoles
  const told: string[] = []
  const { node, style } = consoles.desk('a')
  const notifications = new Notifications(node, style, (text) => void told.push(text))
  notifications.release()
  await cluster.advance(100)
  await consoles.desk('b').run('tell clicks crash')
  await cluster.advance(1_000)
  expect(told.join('\n')).toMatch(/✖ clicks failed \(b\): handler-failed.*\n✔ clicks restarted \(b\)/)
  consoles.drop('c')
  cluster.kill('c')
  await cluster.advance(5_000)
  expect(told.join('\n')).toMatch(/^✖ c node-lost$/m)
  await cluster.start('c')
  await cluster.advance(1_000)
  expect(told.join('\n')).toMatch(/^✔ c node-joined$/m)
  expect(told.join('\n').match(/node-lost/g)).toHaveLength(1)
  notifications.close()
})
