// A node that cannot do its work recovers by itself, gives up its actors, or fails.
import { expect, test } from 'vitest'
import { yieldDelayMs } from '../../../../node/cluster/membership/connectivity.ts'
import { diskStallMsMax } from '../../../../node/journal/write-health.ts'
import { diagnose } from '../../../../node/service/doctor/cluster-checks.ts'
import { refAt } from '../../../../runtime/messaging/ref.ts'
import { diskHook } from '../../../../scenarios/sim/disk-faults.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'

const load = [new URL('../releases/v1.ts', import.meta.url).pathname]
const paths = Array.from({ length: 24 }, (_, key) => `account/k${key}`)

async function startBank(cluster, names, options = {}) {
  const nodes = await cluster.startAll(names, { load, ...options })
  for (const { node } of nodes) node.entities(node.definitions.get('account'))
  await cluster.advance(3_000)
  await deposit(cluster, nodes[0])
  await cluster.advance(1_000)
  return nodes
}

/** Returns the number of acknowledged deposits. */
async function deposit(cluster, { node }) {
  const asks = paths.map((path) => refAt(node.runtime.host, path).ask('deposit', 1, { timeoutMs: 2_000 }))
  return (await cluster.through(Promise.allSettled(asks))).filter(({ status }) => status === 'fulfilled')
    .length
}

const hung = Promise.withResolvers<undefined>()
const faults = {
  'a full disk': [diskHook('disk-full', undefined, 0), 10_000],
  'a full journal volume': [
    ({ op, path }) => (op === 'write' && path.includes('journal') ? { fail: 'full' } : undefined),
    10_000,
  ],
  'a hung journal volume': [
    ({ path }) => (path.includes('journal') ? { delay: hung.promise } : undefined),
    diskStallMsMax + 10_000,
  ],
}

test.each([
  ['a', 'a full disk'],
  ['c', 'a full disk'],
  ['a', 'a full journal volume'],
  ['c', 'a hung journal volume'],
])('the others take over from node %s with %s, and it returns by itself', async (name, fault) => {
  await using cluster = new TestCluster({ journal: 'disk' })
  const [, b] = await startBank(cluster, ['a', 'b', 'c'])
  const victim = cluster.node(name).cluster
  const [hook, boundMs] = faults[fault]
  cluster.diskOf(name).hook = hook
  await deposit(cluster, b)
  await cluster.advance(boundMs)
  expect(victim.health).toMatchObject({ status: 'impaired', fault: { code: 'disk-failed' } })
  expect(await deposit(cluster, b)).toBe(paths.length)

  cluster.diskOf(name).hook = undefined
  if (fault.includes('hung')) hung.resolve(undefined)
  await cluster.until(() => victim.health.status === 'ok', 10_000)
  await cluster.until(() => victim.facts.shards().filter(({ owner }) => owner === victim.member).length >= 85)
  expect(await deposit(cluster, cluster.node(name))).toBe(paths.length)
  const sums = await cluster.through(
    Promise.all(paths.map((path) => refAt(b.node.runtime.host, path).ask('sum'))),
  )
  expect(sums.filter((sum) => sum !== 3 && sum !== 4)).toEqual([])
})

test('a node without a replacement keeps its actors on a full disk, but is not ready', async () => {
  await using cluster = new TestCluster({ journal: 'disk' })
  const [a] = await startBank(cluster, ['a'])
  cluster.diskOf('a').hook = diskHook('disk-full', undefined, 0)
  expect(await deposit(cluster, a)).toBe(0)
  await cluster.advance(10_000)
  expect([a.cluster.health.status, a.cluster.member]).toEqual(['impaired', 1])
  cluster.diskOf('a').hook = undefined
  await cluster.until(() => a.cluster.health.status === 'ok', 2_000)
  await cluster.advance(10_000)
  expect(await deposit(cluster, a)).toBe(paths.length)
})

test('a leader whose syncs fail asks for a restart, and the others take over', async () => {
  await using cluster = new TestCluster({ journal: 'disk' })
  const [a, b] = await startBank(cluster, ['a', 'b', 'c'])
  cluster.diskOf('a').hook = diskHook('disk-failing', undefined, 0)
  await deposit(cluster, b)
  expect((await cluster.through(a.cluster.failed)).code).toMatch(/^(journal-failed|council-stopped)$/)
  expect(a.cluster.health.status).toBe('failed')
  await cluster.advance(10_000)
  expect(await deposit(cluster, b)).toBe(paths.length)
})

test('a node that reaches only the leader gets no shards, and its start names the cause', async () => {
  await using cluster = new TestCluster()
  const mesh = { isRouting: false }
  const [a] = await startBank(cluster, ['a', 'b', 'c'], { mesh })
  const owners = a.cluster.facts.shards().map(({ owner }) => owner)
  cluster.cutOff(['d'], 'reset', ['b'])
  await expect(cluster.start('d', { load, mesh })).rejects.toMatchObject({
    code: 'peers-unreachable',
    message: expect.stringContaining('"b" at memory/b'),
  })
  expect(a.cluster.facts.shards().map(({ owner }) => owner)).toEqual(owners)
})

test('the lease that the doctor recommends bridges the pauses, and is waited out before a removal', async () => {
  const starve = async (cluster) => {
    for (let round = 0; round < 4; round++) {
      for (const name of cluster.names) cluster.freeze(name)
      await cluster.advance(2_000)
      for (const name of cluster.names) cluster.thaw(name)
      await cluster.advance(3_000)
    }
  }
  await using first = new TestCluster()
  const [starved] = await startBank(first, ['a', 'b', 'c'])
  expect(starved.cluster.leaseStatistics).toMatchObject({ pauses: 0, recommendedMs: null })
  await starve(first)
  const nodes = await first.through(starved.node.admin.nodes())
  const { recommendedMs: leaseMs } = starved.cluster.leaseStatistics
  expect(diagnose({ atMs: 0, nodes, mostRestarted: [], mostWaiting: [] })).toContainEqual(
    expect.objectContaining({ check: 'lease', hint: expect.stringContaining(`--lease ${leaseMs}ms`) }),
  )

  await using second = new TestCluster()
  const [a, , c] = await startBank(second, ['a', 'b', 'c'], { leaseMs })
  await starve(second)
  expect(second.running.map(({ cluster }) => cluster.leaseStatistics.pauses)).toEqual([0, 0, 0])
  const d = await second.start('d', { load, leaseMs: 20_000 })
  await second.advance(1_000)
  second.cutOff(['d'])
  await second.until(() => a.cluster.facts.memberByName('d') === undefined)
  expect([d.cluster.mayAct, c.cluster.mayAct]).toEqual([false, true])
  await expect(second.start('e', { leaseMs: 5 })).rejects.toMatchObject({ code: 'lease-invalid' })
})

test('in every split of up to six nodes, the smaller side yields first', () => {
  for (let count = 2; count <= 6; count++) {
    const hosts = Array.from({ length: count }, (_, index) => ({ number: index + 1 }))
    for (let bits = 1; bits < 2 ** count - 1; bits += 2) {
      const [withOldest, rest] = [1, 0].map((bit) =>
        hosts.filter((_, index) => ((bits >> index) & 1) === bit),
      )
      const [stays, yields] = withOldest.length >= rest.length ? [withOldest, rest] : [rest, withOldest]
      const delays = (side, other) => side.map(({ number }) => yieldDelayMs(number, hosts, other))
      expect(Math.max(...delays(yields, stays)) + 2_000).toBeLessThanOrEqual(
        Math.min(...delays(stays, yields)),
      )
    }
  }
})
