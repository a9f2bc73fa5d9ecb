// Canary monitoring and interruption of `cluster upgrade`.
import { expect, test } from 'vitest'
import { castFiles } from '../../../../console/fixtures/test-console.ts'
import { openDesks } from '../../../../console/fixtures/cluster-console.ts'
import { twoVersions } from '../../../../console/two-versions.ts'
import type { ClusterDesks } from '../../../../console/fixtures/cluster-console.ts'

/** Two nodes with the same code, the second one green. */
async function openGreen(): Promise<ClusterDesks> {
  const consoles = await openDesks(['a'])
  const { cluster } = consoles
  const load = castFiles.map((file) => new URL(file).pathname)
  await cluster.start('b', { load, labels: ['green'] })
  await cluster.until(() => cluster.running.every(({ cluster: own }) => own.mayAct))
  return consoles
}

test.each(['transient', 'temporary'])(
  'detects a %s root that fails while others are still moving',
  async (restart) => {
    await using consoles = await openGreen()
    const { cluster } = consoles
    const a = consoles.desk('a')
    await a.run(`spawn counter early --restart ${restart}`, 'spawn sleeper late')
    const asked = a.begin('ask late forever --timeout 60s')
    await cluster.advance(10)
    a.console.cancel()
    await asked
    const upgrading = a.begin('cluster upgrade --label green --watch 20s')
    await cluster.advance(1_000)
    expect(cluster.node('a').cluster.facts.home('early')?.node).toBe('b')
    a.node.find('early')?.tell('crash')
    expect(await cluster.through(upgrading)).toEqual({ code: 1 })
    expect(a.out.at(-1)).toMatch(/✖ watched for 0\S*: early failed\n/)
  },
)

test('a root that is stopped while it is watched has not failed', async () => {
  await using consoles = await openGreen()
  const { cluster } = consoles
  const a = consoles.desk('a')
  await a.run('spawn counter p', 'spawn counter q')
  const upgrading = a.begin('cluster upgrade --label green --watch 2s')
  await cluster.advance(1_000)
  a.node.find('p')?.stop()
  a.node.find('q')?.tell('increment')
  expect(await cluster.through(upgrading)).toEqual({ code: 0 })
  expect(a.out.at(-1)).toMatch(/✔ watched for 2s: no regression$/)
})

test.each([
  ['add', 'that refuses what it did before'],
  ['put', 'whose children fail'],
])('rolls back newer code %s, %s', async (message) => {
  await using consoles = await twoVersions('unwilling')
  const { cluster } = consoles
  const a = consoles.desk('a')
  await a.run('spawn basket one', 'spawn basket two', 'ask one add', 'ask two add')
  const upgrading = a.begin('cluster upgrade --watch 2s')
  await cluster.advance(1_000)
  for (const name of ['one', 'two', 'one', 'two', 'one', 'two'])
    a.node
      .find(name)
      ?.ask(message)
      .catch(() => undefined)
  expect(await cluster.through(upgrading)).toEqual({ code: 1 })
  expect(a.out.at(-1)).toMatch(
    /✖ watched for 1s: failure rate of \w+ rose to 100 % from 0 %\n.*\none +b +a +moved .*\ntwo +b +a +moved /,
  )
  expect(a.out.at(-1)).toContain(message === 'add' ? 'rate of basket' : 'rate of hand')
  expect(await a.run('ask one add')).toMatch(/^\d+$/)
})

test('an interrupt leaves roots in place and explains how to continue or undo', async () => {
  await using consoles = await twoVersions('new')
  const { cluster } = consoles
  const a = consoles.desk('a')
  await a.run('spawn basket one', 'spawn basket two')
  const upgrading = a.begin('cluster upgrade --watch 1m')
  await cluster.advance(2_000)
  a.console.cancel()
  expect(await cluster.through(upgrading)).toEqual({ code: 1 })
  expect(a.out.at(-1)).toMatch(
    /\none +a +b +moved .*\ntwo +a +b +moved .*\n. interrupted after \S+: 2 have moved and stay; rerun the command to continue, or undo with "cluster rollback"/,
  )
  expect(await a.run('cluster rollback')).toMatch(/\none +b +a +moved .*\ntwo +b +a +moved /)
})

test('upgrades and rolls back unnamed roots', async () => {
  await using consoles = await twoVersions('new')
  const [a, b] = [consoles.desk('a'), consoles.desk('b')]
  await a.run('spawn basket', 'spawn basket named')
  expect(await b.run('cluster upgrade --percent 50 --dry-run')).toMatch(/\na\/basket\$\w+ +a +b +planned /)
  expect(await b.run('cluster upgrade --watch 1s')).toMatch(
    /\na\/basket\$\w+ +a +b +moved .*\nnamed +a +b +moved /,
  )
  await b.run('spawn basket')
  expect(await a.run('cluster rollback')).toMatch(
    /\na\/basket\$\w+ +b +a +moved .*\nb\/basket\$\w+ +b +a +moved .*\nnamed +b +a +moved /,
  )
})
