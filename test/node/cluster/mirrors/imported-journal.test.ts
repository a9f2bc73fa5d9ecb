// A node that ran alone brings its entities into a cluster, unless the cluster already has entities of that type.
import { expect, test } from 'vitest'
import { account } from './account.ts'
import { MemoryJournal } from '../../../../node/journal/memory-journal.ts'
import { Node } from '../../../../node/node.ts'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'

const load = [new URL('account.ts', import.meta.url).pathname]
const keys = Array.from({ length: 12 }, (_, index) => `k${index}`)

async function clusterWithJournalOf(owner) {
  const cluster = new TestCluster({ recorded: (name, empty) => (name === owner ? journal : empty) })
  const journal = new MemoryJournal(cluster.clock)
  const alone = new Node({ name: owner }, { clock: cluster.clock, random: seededRandom(1), journal })
  for (const key of keys) await cluster.through(alone.entity(account, key).ask('deposit', 7))
  await cluster.through(alone.stop())
  journal.reboot(cluster.clock)
  return cluster
}

test.each(['a', 'c'])('the entities that %s had before it joined keep their state', async (owner) => {
  await using cluster = await clusterWithJournalOf(owner)
  const [, b] = await cluster.startAll(['a', 'b', 'c'], { load })
  await cluster.advance(3_000)
  for (const key of keys) expect(await cluster.through(b.node.entity(account, key).ask('balance'))).toBe(7)
})

test('a journal with entities of a type that the cluster uses is refused', async () => {
  await using cluster = await clusterWithJournalOf('c')
  const [a] = await cluster.startAll(['a', 'b'], { load })
  await cluster.through(a.node.entity(account, 'k0').ask('deposit', 1))
  await expect(cluster.start('c', { load })).rejects.toMatchObject({ code: 'journal-foreign' })
})
