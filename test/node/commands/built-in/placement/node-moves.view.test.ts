// Tests of moves between nodes by a plan: spreading, and upgrading a share at a time.
import { expect, test } from 'vitest'
import { openDesks } from '../../../console/fixtures/cluster-console.ts'
import { castFiles } from '../../../console/fixtures/test-console.ts'
import { twoVersions } from '../../../console/two-versions.ts'

test('roots of a full node are spread over the others, each with its reason', async () => {
  await using consoles = await openDesks(['a', 'b'])
  const a = consoles.desk('a')
  await a.run(...['p', 'q', 'r', 's'].map((name) => `spawn counter ${name} --node b`), 'tell p increment 3')
  expect(await a.run('cluster spread --dry-run')).toMatch(/^PATH .*\np +b +a +planned +"b" has 4 roots/)
  expect(await a.run('cluster spread')).toMatch(/\np +b +a +moved +\S+ +"b" has 4 roots.*\nq +b +a +moved/)
  expect(await a.run('ask p value')).toBe('3')
  expect(await a.run('cluster spread')).toBe('nothing to move: the nodes are balanced')
})

test.each([0, 1])(
  'with %i threads a root goes to the node that talks to it, with the reason',
  async (threads) => {
    await using consoles = await openDesks(['a', 'b', 'c'], { threads })
    const { cluster } = consoles
    const a = consoles.desk('a')
    await a.run('spawn counter clicks --node c', 'spawn counter quiet --node c')
    const clicks = consoles.desk('b').node.find('clicks')!
    const talk = (): void => {
      clicks.tell('increment')
      cluster.clock.alarm(cluster.clock.now() + 10, talk)
    }
    talk()
    expect(await a.run('cluster rebalance --dry-run')).toMatch(
      /\nclicks +c +b +planned +"b" sends it (?:99|100|101) messages\/s, "c" \d$/,
    )
    expect(await a.run('cluster rebalance')).toMatch(/\nclicks +c +b +moved /)
    expect(await a.run('cluster rebalance')).toBe(
      'nothing to move: no root receives more messages from another node',
    )
  },
)

test('upgrades a percentage of roots and rolls all back when one fails', async () => {
  await using consoles = await twoVersions('new')
  const { cluster } = consoles
  const a = consoles.desk('a')
  await a.run('spawn basket one', 'spawn basket two', 'ask one add', 'ask one add')
  expect(await a.run('cluster upgrade --percent 50 --dry-run')).toMatch(
    /\none +a +b +planned +basket@1 runs on "a", basket@2 runs on "b"$/,
  )
  expect(await a.run('cluster upgrade --percent 50 --watch 1s')).toMatch(
    /\none +a +b +moved .*\n. watched for 1s: untried: no request has succeeded for basket/,
  )
  expect(await a.run('ask one add')).toBe('3')
  expect(await a.run('cluster upgrade --percent 50')).toMatch(/^nothing to move: 50 % already run the newest/)
  const upgrading = a.begin('cluster upgrade --watch 2s')
  await cluster.advance(1_000)
  a.node.find('two')?.tell('fail')
  expect(await cluster.through(upgrading)).toEqual({ code: 1 })
  expect(a.out.at(-1)).toMatch(/✖ watched for 1s: two failed\n.*\ntwo +b +a +moved /)
  expect(await a.run('cluster rollback --dry-run')).toMatch(/\none +b +a +planned /)
  expect(await a.run('cluster rollback')).toMatch(/\none +b +a +moved /)
  expect(await a.run('ask one add')).toBe('4')
  expect(await a.run('cluster rollback')).toMatch(/^nothing to move: all roots already run the oldest/)
})

test('confirms irreversible upgrades, and rollback explains why they stay', async () => {
  await using consoles = await twoVersions('one-way')
  const a = consoles.desk('a')
  const reason = 'version 1 of "basket" is there, and version 2 has no downgrade'
  await a.run('spawn basket one')
  expect(await a.run('cluster upgrade --dry-run')).toMatch(
    `1 cannot be rolled back:\n  one  Cannot move it back: ${reason}`,
  )
  a.reply = false
  expect(await a.run('cluster upgrade')).toMatch(/^command-cancelled/)
  expect(a.questions).toEqual([expect.stringContaining(reason)])
  expect(await a.run('move one b')).toMatch(/^command-cancelled/)
  expect(await a.run('cluster upgrade --yes --watch 0s')).toMatch(/\none +a +b +moved /)
  for (const line of ['cluster rollback --dry-run', 'cluster rollback']) {
    expect(await a.run(line)).toMatch(new RegExp(`\\none +b +a +refused +definition-unhosted: .*${reason}`))
  }
})

test('rolls back an upgrade by label when a root fails', async () => {
  await using consoles = await openDesks(['a'])
  const { cluster } = consoles
  const load = castFiles.map((file) => new URL(file).pathname)
  await cluster.start('b', { load, labels: ['green'] })
  await cluster.until(() => cluster.running.every(({ cluster: own }) => own.mayAct))
  const a = consoles.desk('a')
  await a.run('spawn counter p', 'spawn counter q', 'tell q increment 3')
  const upgrading = a.begin('cluster upgrade --label green --watch 2s')
  await cluster.advance(1_000)
  a.node.find('p')?.tell('crash')
  expect(await cluster.through(upgrading)).toEqual({ code: 1 })
  expect(a.out.at(-1)).toMatch(/✖ watched for 1s: p failed\n.*\np +b +a +moved .*\nq +b +a +moved/)
  expect(await a.run('ask q value')).toBe('3')
})
