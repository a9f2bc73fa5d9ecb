// Nodes come and go under new names, as pods do in years of daily releases.
import { expect, test } from 'vitest'
import { snapshotState } from '../../../../runtime/cluster/state/state-snapshot.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'
import { page } from '../../journal/large-page.ts'

const pods = Number(process.env['TEST_RUNS'] ?? 3_000)

test(
  `a cluster serves after ${pods} names, and each leaves only its journal's entry`,
  { timeout: 3_600_000 },
  async () => {
    await using cluster = new TestCluster()
    const load = [`${import.meta.dirname}/../../journal/large-page.ts`]
    const [first] = await cluster.startAll(['a', 'b', 'c'], { load })
    const sizes = []
    const replayed = []
    let edits = 0
    for (let pod = 1; pod <= pods; pod++) {
      // Moving the shards takes most of the time, so only some pods host entities.
      const isHost = pod % 100 === 0
      const {
        name,
        node,
        cluster: member,
      } = await cluster.start(`pod-${pod}`, {
        seeds: ['a'],
        load: isHost ? load : [],
      })
      replayed.push(member.councilClient.council.counts.applied)
      if (isHost)
        expect(await cluster.through(node.entity(page, 'a').ask('edit', 1, { retry: true }))).toBe(++edits)
      if (pod % 7 === 0) cluster.kill(name)
      else await cluster.through(cluster.stop(name))
      await cluster.until(() => first.cluster.facts.memberCount === 3)
      // The test would otherwise keep every pod's disk.
      cluster.reformat(name)
      if (pod % (pods / 2) === 0) sizes.push(snapshotState(first.cluster.facts).length)
    }
    expect((sizes[1] - sizes[0]) / (pods / 2)).toBeLessThan(64)
    expect(Math.max(...replayed)).toBeLessThan(4_096)
    expect(cluster.thrown).toEqual([])
  },
)
