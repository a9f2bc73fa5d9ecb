// In a cluster, `down` arrives once with the true cause while its watcher moves, and the name is then free.
import { expect, test } from 'vitest'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'
import { counter, keeper, load } from './actors.ts'

const runs = [undefined, {}, { isSingleton: true }].flatMap((successor) =>
  ['a', 'b', 'c'].flatMap((home) => [0, 1].map((threads) => ({ successor, home, threads }))),
)

test.each(runs)('%j', async ({ successor, home, threads }) => {
  await using cluster = new TestCluster({ seed: process.env['TEST_SEED'] ?? 1, shape: { latencyMs: 1, jitterMs: 3 } })
  const [{ node }] = await cluster.startAll(['a', 'b', 'c'], { load, threads })
  await cluster.advance(1_000)
  const spawns = Array.from({ length: 60 }, (_, index) => node.spawn(counter, { name: `job${index}`, place: { node: home }, ...successor }))
  const jobs = await cluster.through(Promise.all(spawns))
  const watcher = await cluster.through(node.spawn(keeper, { name: 'keeper', place: { node: 'b' } }, successor))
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
  expect((await cluster.through(watcher.ask('heard'))).toSorted()).toEqual(jobs.map(({ path }) => `${path} stopped`).toSorted())
  const replies = await cluster.through(Promise.allSettled(jobs.map((job) => job.ask('job'))))
  expect(replies.filter(({ status }) => status === 'fulfilled')).toHaveLength(successor === undefined ? 0 : 60)
})
