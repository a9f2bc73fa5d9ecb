// Entities in a cluster whose nodes run different releases, compared with a model of their sums.
import { expect, test } from 'vitest'
import { restoreState, snapshotState } from '../../../../runtime/cluster/state/state-snapshot.ts'
import { refAt } from '../../../../runtime/messaging/ref.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import { ClusterDesks } from '../../console/fixtures/cluster-console.ts'

const pathsOf = (type) => Array.from({ length: 60 }, (_, key) => `${type}/k${key}`)
const accounts = pathsOf('account')

async function openBank(releases, threads = 0) {
  const cluster = new TestCluster()
  const desks = new ClusterDesks(cluster)
  const sums = new Map()
  const settle = async () => {
    await cluster.advance(100)
    await cluster.until(() =>
      cluster.running.every(
        ({ cluster: own }) =>
          own.mayAct && own.facts.shards().every(({ from, target }) => from === 0 && !target),
      ),
    )
    await cluster.advance(2_000)
  }
  const start = async (name, release) => {
    const load = [new URL(`${release}.ts`, import.meta.url).pathname]
    const { node } = await cluster.start(name, { load, threads })
    for (const { definition } of node.definitions.list()) node.entities(definition)
    await settle()
  }
  const ask = (path, message, payload?) =>
    refAt(cluster.running.at(-1).node.runtime.host, path).ask(message, payload, { timeoutMs: 30_000 })
  const askAll = (paths, message, payload?) =>
    cluster.through(Promise.all(paths.map((path) => ask(path, message, payload))))
  for (const [name, release] of Object.entries(releases)) await start(name, release)
  return {
    cluster,
    desks,
    start,
    settle,
    ask,
    askAll,
    async deposit(amount, paths = accounts) {
      await askAll(paths, 'deposit', amount)
      for (const path of paths) sums.set(path, (sums.get(path) ?? 0) + amount)
    },
    check: async () => expect(await askAll([...sums.keys()], 'sum')).toEqual([...sums.values()]),
    async on(name, paths = accounts) {
      const homes = await askAll(paths, 'where')
      return paths.filter((_, index) => homes[index] === name)
    },
    [Symbol.asyncDispose]: () => desks[Symbol.asyncDispose](),
  }
}

test.each([0, 1])(
  'a new type moves no other entity, and spreads with the release, with %i threads',
  async (threads) => {
    await using bank = await openBank({ a: 'v1', b: 'v1' }, threads)
    await bank.deposit(1)
    await bank.start('c', 'with-card')
    const homes = await bank.askAll(accounts, 'where')
    await bank.deposit(2, pathsOf('card'))
    await bank.settle()
    expect(await bank.askAll(accounts, 'where')).toEqual(homes)
    expect(new Set(homes)).toEqual(new Set(['a', 'b', 'c']))
    expect(await bank.on('c', pathsOf('card'))).toHaveLength(60)

    await bank.cluster.through(bank.cluster.stop('b'))
    await bank.start('b', 'with-card')
    expect((await bank.on('b', pathsOf('card'))).length).toBeGreaterThan(15)
    bank.cluster.kill('c')
    await bank.cluster.advance(5_000)
    await bank.check()
    const { facts } = bank.cluster.node('b').cluster
    const restored = restoreState(snapshotState(facts))
    expect([restored.shardGroups, restored.shards()]).toEqual([facts.shardGroups, facts.shards()])
  },
)

test.each(['stop', 'kill'])('no entity returns to older code in a rolling upgrade by %s', async (how) => {
  await using bank = await openBank({ a: 'v1', b: 'v1', c: 'v1' })
  const restart = async (name) => {
    if (how === 'kill') bank.cluster.kill(name)
    else await bank.cluster.through(bank.cluster.stop(name))
    await bank.cluster.advance(5_000)
    await bank.deposit(1)
    await bank.start(name, 'v2')
    await bank.deposit(2)
    await bank.check()
  }
  await bank.deposit(1)
  await restart('c')
  await restart('b')
  expect((await bank.on('c')).length).toBeGreaterThan(0)
  await restart('c')
  await restart('a')
  for (const name of ['a', 'b', 'c']) expect((await bank.on(name)).length).toBeGreaterThan(8)
})

test('a canary gets only its share, and a rollback keeps its writes and timers', async () => {
  await using bank = await openBank({ a: 'v1', b: 'v1' })
  await bank.deposit(1)
  await bank.start('c', 'v2')
  const a = bank.desks.desk('a')
  expect(await a.run('cluster upgrade --percent 25 --dry-run')).toContain(
    'would move 64 shards of account from a, b to c',
  )
  expect(await bank.on('c')).toEqual([])
  expect(await a.run('cluster upgrade --percent 25 --watch 1s')).toMatch(/moved 64 of 64[^]*untried/)
  const first = await bank.on('c')
  expect(first.length).toBeGreaterThan(5)
  expect(await a.run('cluster upgrade --percent 50 --watch 1s')).toContain('moved 64 of 64')
  expect(await bank.on('c')).toEqual(expect.arrayContaining(first))
  await bank.deposit(2)
  await bank.askAll(first, 'later', 60_000)

  expect(await a.run('cluster rollback')).toContain('moved 128 of 128 shards of account from c to a, b')
  await bank.settle()
  expect(await bank.on('c')).toEqual([])
  await bank.cluster.through(bank.cluster.stop('c'))
  await bank.check()
  await bank.cluster.advance(70_000)
  expect(new Set(await bank.askAll(first, 'sum'))).toEqual(new Set([1_003]))
})

test('rolls back a canary whose entities fail more often', async () => {
  await using bank = await openBank({ a: 'v1', b: 'v1' })
  await bank.deposit(1)
  await bank.start('c', 'broken')
  const a = bank.desks.desk('a')
  const upgrading = a.begin('cluster upgrade --percent 50 --watch 20s')
  await bank.cluster.advance(10_000)
  await bank.deposit(2)
  await bank.cluster.through(Promise.allSettled(accounts.map((path) => bank.ask(path, 'sum'))))
  expect(await bank.cluster.through(upgrading)).toEqual({ code: 1 })
  expect(a.out.at(-1)).toMatch(
    /failure rate of account rose to 100 % from 0 %\nmoved 128 of 128 shards of account from c/,
  )
  await bank.check()
})

test.each([
  ['v2', '5s', 0, /no regression/],
  ['broken', '5m', 1, /watched for \d(\.\d+)?m?s: failure rate of account rose/],
  ['hung', '2s', 1, /failure rate of account rose/],
])('judges the release %s under load, with a watch of %s', async (release, watch, code, verdict) => {
  await using bank = await openBank({ a: 'v1', b: 'v1' })
  await bank.deposit(1)
  await bank.start('c', release)
  const a = bank.desks.desk('a')
  let result
  void a.begin(`cluster upgrade --percent 50 --watch ${watch}`).then((ended) => (result = ended))
  for (let id = 0; result === undefined && id < 600; id++) {
    refAt(a.node.runtime.host, accounts[id % 60])
      .ask('sum')
      .catch(() => {})
    await bank.cluster.advance(100)
  }
  expect([result, a.out.at(-1)]).toEqual([{ code }, expect.stringMatching(verdict)])
  await bank.check()
  expect((await bank.on('c')).length > 0).toBe(code === 0)
})

test('rolls back a canary whose workflow runs fail', async () => {
  await using bank = await openBank({ a: 'order-v1', b: 'order-v1' })
  await bank.askAll(['order/first'], 'start')
  await bank.start('c', 'order-v2')
  const a = bank.desks.desk('a')
  const upgrading = a.begin('cluster upgrade --percent 50 --watch 10s')
  await bank.cluster.advance(5_000)
  await bank.askAll(pathsOf('order'), 'start')
  expect(await bank.cluster.through(upgrading)).toEqual({ code: 1 })
  expect(a.out.at(-1)).toMatch(/failure rate of order rose[^]*moved 128 of 128 shards of order from c/)
  await bank.cluster.advance(70_000)
  const runs = await bank.askAll(pathsOf('order'), 'status')
  expect(new Set(runs.map(({ status }) => status))).toEqual(new Set(['completed']))
})

test.each([
  ['one-way', 2, /moved 0 of 256 .*needs both an upgrade and a downgrade/],
  ['v2', 13, /see the log of c/],
])(
  'entities that cannot be downgraded keep running on the newer code: %s',
  async (release, amount, report) => {
    await using bank = await openBank({ a: 'v1', b: 'v1' })
    await bank.deposit(1)
    await bank.start('c', release)
    const a = bank.desks.desk('a')
    expect(/cannot be rolled back/.test(await a.run('cluster upgrade --watch 1s'))).toBe(
      release === 'one-way',
    )
    await bank.deposit(amount)
    expect(await bank.cluster.through(a.begin('cluster rollback'))).toEqual({ code: 1 })
    expect(a.out.at(-1)).toMatch(report)
    await bank.check()
  },
)

test('rolls back a canary whose upgrade throws', async () => {
  await using bank = await openBank({ a: 'saved-v1', b: 'saved-v1' })
  await bank.deposit(1)
  await bank.start('c', 'saved-broken')
  const a = bank.desks.desk('a')
  const upgrading = a.begin('cluster upgrade --percent 50 --watch 20s')
  await bank.cluster.advance(10_000)
  await bank.cluster.through(Promise.allSettled(accounts.map((path) => bank.ask(path, 'sum'))))
  expect(await bank.cluster.through(upgrading)).toEqual({ code: 1 })
  expect(a.out.at(-1)).toMatch(/moved 128 of 128 shards of account\S* (purse )?from c/)
  await bank.check()
  expect(await bank.on('c')).toEqual([])
})

test('refuses a rollback, also in a dry run, once newer code has written to a durable child', async () => {
  await using bank = await openBank({ a: 'parent-v1', b: 'parent-v1' })
  await bank.deposit(1)
  await bank.start('c', 'parent-v2')
  const a = bank.desks.desk('a')
  await a.run('cluster upgrade --percent 50 --watch 1s')
  expect(await a.run('cluster rollback --dry-run')).toContain('would move 128')
  expect(await a.run('cluster rollback')).toContain('moved 128 of 128')
  await a.run('cluster upgrade --percent 50 --watch 1s')
  await bank.deposit(2)
  for (const command of ['cluster rollback --dry-run', 'cluster rollback']) {
    expect(await bank.cluster.through(a.begin(command))).toEqual({ code: 1 })
    expect(a.out.at(-1)).toMatch(/"account\/k\d+\/purse": it is a durable child/)
    await bank.check()
  }
})

test('a rollback fails while the canary is down, and succeeds when it is back', async () => {
  await using bank = await openBank({ a: 'v1', b: 'v1' })
  await bank.deposit(1)
  await bank.start('c', 'v2')
  const a = bank.desks.desk('a')
  await a.run('cluster upgrade --percent 50 --watch 1s')
  await bank.deposit(2)
  bank.cluster.kill('c')
  await bank.cluster.advance(10_000)
  for (const command of ['cluster rollback --dry-run', 'cluster rollback']) {
    expect(await a.run(command)).toContain('128 shards need account@2')
  }
  await bank.start('c', 'v2')
  expect(await a.run('cluster rollback')).toContain('moved 128 of 128')
  await bank.cluster.through(bank.cluster.stop('c'))
  await bank.check()
  expect(await a.run('cluster rollback')).toContain('nothing to move')
})

test.each(['rolling', 'stopped'])(
  'a release that adds a type is rolled back after a %s rollout, although the type is first used later',
  async (rollout) => {
    await using bank = await openBank(
      rollout === 'rolling' ? { a: 'v1' } : { b: 'v2-with-card', c: 'v2-with-card' },
    )
    await bank.deposit(1)
    if (rollout === 'rolling') {
      for (const name of ['b', 'c']) await bank.start(name, 'v2-with-card')
      await bank.cluster.through(bank.cluster.stop('a'))
      await bank.settle()
    }
    await bank.deposit(2)
    await bank.askAll(pathsOf('card'), 'deposit', 5)
    const { facts } = bank.cluster.node('b').cluster
    expect(facts.shardGroups.get('card') === facts.shardGroups.get('account')).toBe(rollout === 'stopped')

    for (const name of ['d', 'e']) await bank.start(name, 'v1')
    const desk = bank.desks.desk('b')
    expect(await desk.run('cluster rollback --dry-run')).toContain('would move 256 shards of account')
    expect(await bank.cluster.through(desk.begin('cluster rollback'))).toEqual({ code: 0 })
    expect(desk.out.at(-1).includes('The older code lacks card')).toBe(rollout === 'stopped')
    await bank.settle()
    expect(new Set(await bank.askAll(accounts, 'where'))).toEqual(new Set(['d', 'e']))
    for (const name of ['b', 'c']) await bank.cluster.through(bank.cluster.stop(name))
    await bank.settle()
    await bank.check()

    await bank.start('f', 'v2-with-card')
    expect(new Set(await bank.askAll(pathsOf('card'), 'sum'))).toEqual(new Set([5]))
    await bank.check()
  },
)
