// `doctor` and `accept-loss` name the transactions whose decider is lost.
import { expect, test } from 'vitest'
import { recoveryFindings } from '../../../../node/service/doctor/cluster-checks.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import { ClusterDesks } from '../../console/fixtures/cluster-console.ts'
import { account } from './bank-app.ts'

test('an entity that waits for a lost decider is named until the loss is accepted', async () => {
  const cluster = new TestCluster()
  await using desks = new ClusterDesks(cluster)
  await cluster.startAll(['a', 'b', 'c'], {
    load: [new URL('bank-app.ts', import.meta.url).pathname],
    mirrors: 0,
  })
  await cluster.advance(3_000)
  const { node } = cluster.node('a')
  async function accountOn(name: string, prefix: string) {
    for (let index = 0; ; index++) {
      const ref = node.entity(account, `${prefix}${index}`)
      await cluster.through(ref.ask('note', 'open'))
      if (cluster.node(name).node.runtime.cellAt(ref.path) !== undefined) return ref
    }
  }
  const [decider, other] = [await accountOn('c', 'a'), await accountOn('b', 'z')]
  const transfer = node.transact([decider, other], async (from, to) => {
    await from.ask('withdraw', { id: 1 })
    await to.ask('deposit', 1)
    cluster.kill('c')
  })
  await cluster.through(Promise.allSettled([transfer]))
  await cluster.advance(10_000)
  const doctor = () => cluster.through(recoveryFindings({ node, backup: undefined, scrubber: undefined }))
  const message = `${other.path} waits for the decision of ${decider.path}`
  expect(await doctor()).toMatchObject([{ level: 'problem', message }])
  expect(await desks.desk('a').run('accept-loss c --confirm')).toContain(`may be split: ${message}`)
  await cluster.advance(30_000)
  expect(await doctor()).toEqual([])
})
