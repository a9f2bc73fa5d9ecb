// Visits on a shard's owner: each keyed ask takes effect once, through handoffs, pauses and lost nodes.
import { expect, test } from 'vitest'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { DatabaseConnection, DatabaseServer } from '../../../scenarios/sim/database/database-connection.ts'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'
import { seedsFor } from '../releases/stores.ts'
import { ledger, till } from './tills.ts'
import { countVisits, policies } from './watch-visits.ts'

const options = { load: [new URL('tills.ts', import.meta.url).href], threads: 1, visitPolicy: policies.on }
const keys = Array.from({ length: 40 }, (_, at) => ({ type: at % 2 === 0 ? till : ledger, key: `k${at}` }))

test.each(seedsFor(['mirrors', 'database']))('on $kind, with seed $seed', async ({ kind, seed }) => {
  const [server, random, visits] = [new DatabaseServer(), seededRandom(seed), countVisits()]
  await using cluster = new TestCluster({
    seed,
    ...(kind === 'database'
      ? { store: (process) => new DatabaseConnection(server, process) }
      : { journal: 'disk' }),
  })
  await cluster.startAll(['a', 'b', 'c'], options)
  const entry: any = cluster.node('a').node
  const sums = new Map<string, number>()
  const asks: Promise<unknown>[] = []
  let [isWriting, made] = [true, 0]
  const write = () => {
    if (!isWriting) return
    // Most asks go to new keys, since an entity with several keys stays active.
    const { type, key } =
      random.integer(3) === 0 ? keys[random.integer(keys.length)]! : { type: till, key: `new${made++}` }
    const ref = entry.entity(type, key)
    sums.set(ref.path, (sums.get(ref.path) ?? 0) + 1)
    asks.push(ref.ask('add', 1, { retry: { forMs: 120_000 } }).catch((fault) => fault))
    cluster.clock.alarm(cluster.clock.now() + 1 + random.integer(60), write)
  }
  write()
  const restart = async (name) => {
    if (kind === 'database') cluster.reformat(name)
    await cluster.start(name, options)
  }
  const faults = [
    (name) => cluster.through(cluster.stop(name)).then(() => restart(name)),
    (name) => (cluster.kill(name), cluster.advance(3_000).then(() => restart(name))),
    (name) => (cluster.freeze(name), cluster.advance(random.integer(2_500)).then(() => cluster.thaw(name))),
  ]
  for (const fault of faults) {
    await cluster.advance(2_000 + random.integer(500))
    await fault(random.integer(2) === 0 ? 'b' : 'c')
  }
  await cluster.advance(2_000)
  isWriting = false
  const replies = await cluster.through(Promise.all(asks), 600_000)
  expect(replies.filter((reply) => typeof reply !== 'number')).toEqual([])
  const read = (path) =>
    entry
      .entity(path.startsWith('till') ? till : ledger, path.split('/')[1])
      .ask('sum', undefined, { retry: true })
  expect(await cluster.through(Promise.all([...sums.keys()].map(read)), 600_000)).toEqual([...sums.values()])
  expect(visits()).toBeGreaterThan(made / 2)
  // The simulated database has no indexes.
  if (kind === 'database') return
  const { total } = await cluster.through<any>(entry.query(till, { count: true, limit: 0 }), 600_000)
  expect(total).toBe([...sums.keys()].filter((path) => path.startsWith('till')).length)
})
