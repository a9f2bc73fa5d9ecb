// In a cluster, `down` arrives once with the true cause while its watcher moves, and the name is then free.
import { expect, test } from 'vitest'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'
import { counter, keeper, load, remoteTill } from './actors.ts'

const runs = [undefined, {}, { isSingleton: true }].flatMap((successor) =>
  ['a', 'b', 'c'].flatMap((home) => [0, 1].map((threads) => ({ successor, home, threads }))),
)

test.each(runs)('%j', async ({ successor, home, threads }) => {
  await using cluster = new TestCluster({
    seed: process.env['TEST_SEED'] ?? 1,
    shape: { latencyMs: 1, jitterMs: 3 },
  })
  const [{ node }] = await cluster.startAll(['a', 'b', 'c'], { load, threads })
  await cluster.advance(1_000)
  const spawns = Array.from({ length: 60 }, (_, index) =>
    node.spawn(counter, { name: `job${index}`, place: { node: home }, ...successor }),
  )
  const jobs = await cluster.through(Promise.all(spawns))
  const watcher = await cluster.through(
    node.spawn(keeper, { name: 'keeper', place: { node: 'b' } }, successor),
  )
  await cluster.through(watcher.ask('watch', jobs))
  await cluster.advance(100)
  const moves = (async () => {
    for (const name of 'cabc') await node.move(watcher, { node: name })
  })()
  for (const job of jobs) {
    job.stop()
    await cluster.advance(2)
  }
  await cluster.through(moves)
  await cluster.advance(8_000)
  expect((await cluster.through(watcher.ask('heard'))).toSorted()).toEqual(
    jobs.map(({ path }) => `${path} stopped`).toSorted(),
  )
  const replies = await cluster.through(Promise.allSettled(jobs.map((job) => job.ask('job'))))
  expect(replies.filter(({ status }) => status === 'fulfilled')).toHaveLength(
    successor === undefined ? 0 : 60,
  )
})

test("a placed child's failure during its parent's move costs one restart", async () => {
  await using cluster = new TestCluster()
  const nodes = await cluster.startAll(['a', 'b', 'c'], { load })
  const [{ node }] = nodes
  const failures = []
  for (const one of nodes)
    one.node.runtime.host.events.follow(
      ({ kind, subject }) => kind === 'failed' && failures.push(subject.path),
    )
  const parent = await cluster.through(node.spawn(remoteTill, { name: 'shop', place: { node: 'b' } }))
  for (let round = 0; round < 12; round++) {
    const name = round % 2 === 0 ? 'a' : 'b'
    // A route from the target makes the tree wait there for messages in flight.
    await cluster.through(cluster.node(name).node.lookup('shop').ask('children'))
    const move = node.move(parent, { node: name })
    await cluster.advance(round / 2)
    node.lookup('till').tell('crash')
    await cluster.through(move)
    await cluster.advance(2_000)
    expect(failures.splice(0)).toEqual(['till', 'shop/till'])
  }
})

test("an exit that waited for its watcher's move does not end the watch on a successor", async () => {
  await using cluster = new TestCluster({
    shape: { latencyMs: 1 },
    shapeOf: (from) => (from === 'c' ? { latencyMs: 20 } : undefined),
  })
  const [{ node }] = await cluster.startAll(['a', 'b', 'c'], { load })
  const job = await cluster.through(node.spawn(counter, { name: 'job', place: { node: 'c' } }))
  const watcher = await cluster.through(node.spawn(keeper, 'keeper'))
  await cluster.through(watcher.ask('watch', [job]))
  await cluster.through(Promise.all([watcher.ask('replace', job), node.move(watcher, { node: 'b' })]))
  await cluster.advance(1_000)
  expect(await cluster.through(watcher.ask('heard'))).toEqual([])
})
