// The order of a shutdown's stages, as actors, apps and clients see it.
import { expect, test } from 'vitest'
import { pause } from '../../../../runtime/time/pause.ts'
import { simulatedServices } from '../../../../scenarios/testing/simulated-service.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import { load, usersOf } from './rollout.ts'
import { clerk, shop } from './shop.ts'

test.each([
  [25_000, ['work ends while draining', 'app stops while draining', 'actor stops while draining']],
  [undefined, ['app stops while up', 'work ends while draining', 'actor stops while draining']],
])('with a stop timeout of %s ms: %j', async (timeoutMs, expected) => {
  await using cluster = new TestCluster()
  const [a, , c] = await cluster.startAll(['a', 'b', 'c'], { load })
  const seen = []
  shop.wait = (ms) => pause(cluster.clock, ms)
  shop.note = (what) => void seen.push(`${what} while ${a.cluster.facts.memberByName('c')?.status}`)
  const ref = await cluster.through(c.node.spawn(clerk, { name: 'clerk', onNodeLoss: 'wait' }))
  ref.tell('work', 3_000)
  await cluster.advance(10)
  c.node.stopTimeoutMs = timeoutMs
  await cluster.through(cluster.stop('c'))
  expect(seen).toEqual(expected)
  expect(a.cluster.facts.home('clerk')).toMatchObject({ member: 0, node: 'c' })
})

test.each([25_000, undefined])(
  'a lone node with a stop timeout of %s ms finishes requests, and refuses new ones',
  async (timeoutMs) => {
    await using cluster = new TestCluster()
    using users = usersOf(cluster)
    Object.assign(shop, { wait: (ms) => pause(cluster.clock, ms).then(() => 'baked'), note() {} })
    const { node } = await cluster.start('a', { load })
    node.stopTimeoutMs = timeoutMs
    const bake = (key) =>
      users.logins
        .clientOf('ada')
        .entity('oven', key)
        .ask('bake', 3_000)
        .catch(({ code }) => code)
    const early = bake('early')
    await cluster.advance(500)
    const stopped = cluster.stop('a')
    expect(await cluster.through(Promise.all([early, bake('late')]))).toEqual([
      'baked',
      'service-unavailable',
    ])
    await cluster.through(stopped)
  },
)

test('a service closes its port after its clients have moved, and before it refuses any request', async () => {
  await using cluster = new TestCluster()
  using users = usersOf(cluster)
  await cluster.startAll(['a', 'b', 'c'], { load })
  await cluster.through(users.logins.clientOf('ada').entity('till', 'k').ask('add'))
  const [{ node }, seen] = [users.sockets[0], []]
  const service = simulatedServices.get(node)
  service.closePort = async () => void seen.push(service.gate.phase, service.clients.sessions.size)
  node.stopTimeoutMs = 25_000
  await cluster.through(cluster.stop(node.name))
  expect(seen).toEqual(['leaving', 0])
})
