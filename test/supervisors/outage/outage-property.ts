// The property: once an outage and the faults within it have ended, a tree serves again within its longest backoff.
import { fileURLToPath } from 'node:url'
import { expect } from 'vitest'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { TestCluster } from '../../../scenarios/testing/test-cluster.ts'
import { database, reset } from './actors.ts'
import { longestBackoffMs } from './generated-trees.ts'

const options = {
  load: [fileURLToPath(new URL('generated-trees.ts', import.meta.url))],
  threads: 1,
} as const
/** For the starts themselves, which cross the network for placed children. */
const startsMs = 1_000
/** A node's loss has ended when the cluster has removed the node. */
const failoverMs = 5_000

export async function expectHealing(
  { seed, definition, roots, parents, servers },
  outageMs: number,
): Promise<void> {
  const random = seededRandom(`outage ${seed}`)
  const pick = (list) => list[random.integer(list.length)]
  reset()
  await using cluster = new TestCluster({ seed, shape: { latencyMs: 1, jitterMs: 2 } })
  const [{ node }] = await cluster.startAll(['a', 'b', 'c'], options)
  await cluster.advance(1_000)
  await cluster.through(node.spawn(definition, { name: 'top', place: { node: 'b' } }))
  const sendJobs = () =>
    Promise.all(
      servers.flatMap((path) =>
        ['x', 'y', 'z'].map((key) =>
          node
            .lookup(path)
            .ask('job', key, { timeoutMs: 200 })
            .catch(({ code }) => `${path}: ${code}`),
        ),
      ),
    )
  const faults = {
    restart: () => node.lookup(pick(parents)).kill(),
    // A placed child may not exist at the moment.
    move: (name) =>
      cluster.through(
        node
          .move(node.lookup(pick(roots)), { node: name })
          .catch((fault) => expect(fault.code, fault.message).toBe('actor-unknown')),
      ),
    loseThread: (name) =>
      cluster.through(cluster.node(name).node.coordinator.workerPool.inSlot(1).thread.terminate()),
    async loseNode(name) {
      cluster.kill(name)
      await cluster.advance(failoverMs)
      await cluster.start(name, options)
    },
    async drain(name) {
      await cluster.through(cluster.stop(name))
      await cluster.start(name, options)
    },
  }

  database.isDown = true
  const { clock } = node.runtime.host
  const endMs = clock.now() + outageMs
  clock.alarm(endMs, () => (database.isDown = false))
  const history = Array.from({ length: 5 }, () => [pick(Object.keys(faults)), pick(['b', 'c'])])
  for (const [fault, name] of history) {
    void sendJobs()
    await cluster.advance(random.integer(outageMs / history.length))
    await faults[fault](name)
    await cluster.advance(2_000)
  }
  await cluster.advance(Math.max(0, endMs - clock.now()) + longestBackoffMs + startsMs)

  const failures = (await cluster.through(sendJobs())).filter((reply) => reply !== 'done')
  const threads = (await cluster.through(node.admin.nodes())).flatMap(({ statistics }) => statistics.threads)
  const givenUp = threads.flatMap((thread) => thread.givenUp.actors)
  const stillDown = threads.flatMap(({ definitions }) => definitions.filter(({ failed }) => failed > 0))
  expect([...givenUp, ...new Set(failures), ...stillDown], history.join(' ')).toEqual([])
}
