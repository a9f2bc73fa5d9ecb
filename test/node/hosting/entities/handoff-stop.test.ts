// Tests shard handoff of entities that are never idle.
import { account } from '../../../../scenarios/stories/hello/account.ts'
import { expect, test } from 'vitest'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'

const load = [new URL('../../../../scenarios/stories/hello/account.ts', import.meta.url).pathname]
/** Concurrent askers that keep each mailbox non-empty. */
const askers = 10
const keys = ['e0', 'e1']

test.each([0, 1])(
  'a stopping node with %i threads hands off busy entities with their messages',
  async (threads) => {
    await using cluster = new TestCluster()
    await cluster.startAll(['a', 'b', 'c'], { load, threads })
    await cluster.until(() => cluster.running.every(({ cluster: own }) => own.mayAct))
    const { node } = cluster.node('a')
    const { clock } = cluster
    let isOver = false
    const deposit = async (key: string): Promise<number> => {
      for (let deposited = 1; ; deposited++) {
        await node.entity(account, key).ask('deposit', 1)
        if (isOver) return deposited
        await new Promise<void>((resolve) => void clock.alarm(clock.now() + 1, resolve))
      }
    }
    const deposits = keys.map((key) => Promise.all(Array.from({ length: askers }, () => deposit(key))))
    await cluster.advance(20)
    const leaving = cluster.node('c').node
    await cluster.through(leaving.stop())
    expect(leaving.audit().differences).toEqual([])
    isOver = true
    const sums = (await cluster.through(Promise.all(deposits))).map((all) =>
      all.reduce((sum, one) => sum + one, 0),
    )
    const balances = keys.map((key) => node.entity(account, key).ask('balance'))
    expect(await cluster.through(Promise.all(balances))).toEqual(sums)
  },
)
