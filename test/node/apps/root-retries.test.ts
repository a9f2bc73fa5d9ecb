// A declared root whose dependency is down when its node starts.
import { defineActor, defineApp, defineSupervisor, Fault } from 'troupe'
import { expect, test } from 'vitest'
import { diagnose } from '../../../node/service/doctor/cluster-checks.ts'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'

const backoff = { minMs: 100, maxMs: 500 }

function appWith(shape: string, site: { error?: Error | undefined }) {
  const link = defineActor('link', {
    ...(shape !== 'no backoff' && { child: { backoff } }),
    started() {
      if (site.error !== undefined) throw site.error
    },
    on: { ping: () => 'pong' },
  })
  const parent = defineActor('parent', { started: (self) => void self.spawn(link, 'link'), on: {} })
  const tree = defineSupervisor('tree', { children: [{ name: 'link', actor: link, backoff }] })
  const north = shape === 'listed' ? tree : shape === 'spawned' ? parent : link
  const path = north === link ? 'north' : 'north/link'
  return { path, apps: [defineApp({ name: 'fleet', actors: [link], singletons: { north } })] }
}

function startOne({ apps }) {
  return new TestCluster().start('a', { apps })
}

test.each(['root', 'listed', 'spawned'])(
  'a %s actor retries, and doctor names it meanwhile',
  async (shape) => {
    const site: { error?: Error | undefined } = { error: new Error('ECONNREFUSED') }
    const { path, apps } = appWith(shape, site)
    await using cluster = new TestCluster()
    const [{ node }] = (await cluster.startAll(['a', 'b', 'c'], { apps })).slice(-1) as any
    const findings = async () =>
      diagnose({
        atMs: 0,
        nodes: await cluster.through(node.admin.nodes()),
        mostRestarted: [],
        mostWaiting: [],
        unplacedRoots: 0,
      }).filter(({ check }) => check === 'restarts')
    expect(await findings()).toMatchObject([{ message: expect.stringMatching(`^${path} .*ECONNREFUSED`) }])
    site.error = undefined
    await cluster.advance(16_000)
    expect(await cluster.through(node.lookup(path).ask('ping'))).toBe('pong')
    expect(await findings()).toEqual([])
  },
)

test.each([
  ['root', new TypeError('url is undefined')],
  ['listed', new TypeError('url is undefined')],
  ['spawned', new TypeError('url is undefined')],
  ['listed', new Fault('port-invalid', 'No such port')],
  ['no backoff', new Error('ECONNREFUSED')],
] as const)('the start still fails for a %s actor with %s', async (shape, error) => {
  await expect(startOne(appWith(shape, { error }))).rejects.toThrow(error.message)
})

test.each([
  [new Error('ECONNREFUSED'), 'started'],
  [new TypeError('url is undefined'), 'start-failed'],
])('with %s in a child on another node, the node has %s', async (thrown, expected) => {
  const link = defineActor('link', { started: () => Promise.reject(thrown), on: {} })
  const north = defineSupervisor('tree', {
    children: [{ name: 'link', actor: link, backoff, place: { node: 'a' } }],
  })
  await using cluster = new TestCluster()
  await cluster.start('a', { apps: [defineApp({ name: 'fleet', actors: [link] })] })
  const starting = cluster.start('b', {
    apps: [defineApp({ name: 'fleet', actors: [link], singletons: { north } })],
  })
  expect(
    await starting.then(
      () => 'started',
      ({ code }) => code,
    ),
  ).toBe(expected)
})
