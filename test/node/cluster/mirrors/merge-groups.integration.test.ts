// When no copy is verified, as after the restore of a whole cluster, long logs are merged in groups of shards.
import { expect, test, vi } from 'vitest'
import { Cluster } from '../../../../node/cluster/cluster.ts'
import { DiskJournal } from '../../../../node/journal/disk-journal.ts'
import { entityAt, StockedCluster } from './in-sync/stocked-cluster.ts'

test('a failed merge repeats only the groups that were not finished, and loses nothing', async () => {
  await using cluster = new StockedCluster({ journal: 'disk' })
  await cluster.open('abc', 500)
  for (let round = 0; round < 17; round++) await cluster.fill(500)
  for (const name of 'abc') cluster.kill(name)
  using _ = vi.spyOn(DiskJournal.prototype, 'mayLack', 'get').mockReturnValue(true)
  using warn = vi.spyOn(Cluster.prototype, 'warn')
  const unverified = () =>
    cluster.facts.shards().filter(({ shard }) => cluster.facts.replicas(`#${shard}`).inSync.length === 0)
  await cluster.through(Promise.all([...'abc'].map((name) => cluster.boot(name))))
  await cluster.until(() =>
    warn.mock.calls.some(([message]) => /^Comparing the unverified .* s left$/.test(message)),
  )
  const left = unverified().length
  expect(left).toBeGreaterThan(0)
  expect(left).toBeLessThan(cluster.facts.shards().length)

  cluster.kill('c')
  await cluster.advance(3_000)
  expect(unverified().length).toBeLessThanOrEqual(left)
  await cluster.through(cluster.boot('c'))
  await cluster.settle()
  await cluster.checkCopies()
  const reads = Array.from(cluster.acknowledged, async ([path, notes]) =>
    expect(await entityAt(cluster.running[0].node, path).ask('get')).toEqual(notes),
  )
  await cluster.through(Promise.all(reads))
  expect(cluster.thrown).toEqual([])
})
