// One seeded run of writes, crashes during catch-up, erasures, compactions, and wiped or restored disks.
import { expect } from 'vitest'
import { seededRandom } from '../../../../../runtime/contracts/random.ts'
import { entityAt, StockedCluster } from '../in-sync/stocked-cluster.ts'

export async function runCatchUpStory(seed: number) {
  const random = seededRandom(`catch-up ${seed}`)
  const pick = (some) => some[random.integer(some.length)]
  const latencyMs = pick([1, 5, 20])
  await using cluster = new StockedCluster({
    seed,
    journal: pick(['disk', 'disk', 'memory']),
    shape: { latencyMs, jitterMs: latencyMs },
  })
  cluster.nodeOptions = { mirrors: pick([1, 1, 2]) }
  const names = pick(['abc', 'abc', 'abcd'])
  await cluster.open(names, 20)
  const erased = new Set()
  const backups = new Map([...names].map((name) => [name, cluster.diskOf(name).clone()]))

  /** Leaves writes and a renewal in flight. */
  async function traffic() {
    void pick(cluster.running).cluster.mirrors.baselines.renew()
    for (let count = 0; count < 10; count++) {
      const path = `${pick(['item', 'diary'])}/k${random.integer(60)}`
      if (!erased.has(path)) cluster.write(path, pick(cluster.running)).catch(() => undefined)
      await cluster.advance(random.integer(latencyMs + 1))
    }
  }

  function erase() {
    const path = `item/k${random.integer(20)}`
    erased.add(path)
    const { node } = pick(cluster.running)
    node.admin.erase(entityAt(node, path)).catch(() => undefined)
  }

  function check() {
    for (const path of erased) cluster.acknowledged.delete(path)
    return cluster.checkCopies()
  }

  function replaceJournal(name) {
    cluster.remainsOf(name).loseJournal()
    const backup = backups.get(name)
    if (random.integer(3) === 0) return
    for (const file of backup.files().filter((one) => one.startsWith('/journal/')))
      cluster.diskOf(name).put(file, backup.contents(file))
  }

  for (let round = 0; round < 4; round++) {
    const name = pick(names)
    const fault = pick(['kill', 'kill', 'kill', 'stop', 'disk'])
    if (fault === 'disk') {
      // A disk may be lost only while there is another copy. Its last position is reported within five seconds.
      await cluster.settle()
      await cluster.advance(6_000)
    } else await traffic()
    if (fault === 'stop') await cluster.through(cluster.stop(name))
    else cluster.kill(name)
    if (fault === 'disk') replaceJournal(name)
    await cluster.advance(pick([0, 2_500, 2_500]))
    if (random.integer(2) === 0) erase()
    await traffic()
    await cluster.advance(10 * latencyMs)
    for (const { node } of cluster.running)
      if (random.integer(2) === 0) node.runtime.host.durability.journal.own.purge?.([]).catch(() => undefined)
    await cluster.through(cluster.boot(name))
    // The next round's fault may interrupt this catch-up.
    await cluster.advance(pick([0, 0, 2_000]))
    await check()
  }
  await cluster.settle()
  await cluster.renew()
  expect(await check()).toBeGreaterThan(10)
  const reads = [...cluster.acknowledged].map(async ([path, notes]) =>
    expect(await entityAt(cluster.running[0].node, path).ask('get'), path).toEqual(
      expect.arrayContaining(notes),
    ),
  )
  await cluster.through(Promise.all(reads))
  expect(cluster.thrown).toEqual([])
}
