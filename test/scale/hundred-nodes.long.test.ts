// Entities, transactions, workflows, queries and a failover on 100 simulated nodes.
import { expect, test } from 'vitest'
import { workflowResult } from 'troupe'
import { job, keyCount, member, meter, operations } from '../../bench/scale/app.ts'
import { SimulatedCluster } from '../../bench/scale/simulated.ts'

const patient = { retry: true, timeoutMs: 60_000 }

test('100 nodes lose and repeat nothing when one of them fails under load', async () => {
  const cluster = new SimulatedCluster()
  await cluster.growTo(100)
  const { node: first } = cluster.node('n1')
  for (const name of ['ask', 'indexed-ask']) await cluster.run(operations[name], keyCount)
  for (const name of ['transaction', 'workflow', 'queued-run']) await cluster.run(operations[name], 200)
  expect(await cluster.messagesOf(operations['query-by-key'])).toBeLessThanOrEqual(3)

  const { facts } = first.cluster
  const victim = facts.member(facts.shardOf('meter/k0').owner).name
  const callers = cluster.running.filter(({ name }) => name !== victim)
  const work = callers.flatMap(({ node }, index) => [
    node.entity(member, `k${index}`).ask('visit', undefined, patient),
    node.transact(
      [node.entity(meter, `k${index}`), node.entity(meter, `k${index + 100}`)],
      async (from, to) => {
        await from.ask('add', -1)
        await to.ask('add', 1)
      },
      { retry: true },
    ),
    node
      .entity(job, `late${index}`)
      .ask('start', undefined, patient)
      .then(() => workflowResult(node.entity(job, `late${index}`))),
  ])
  const done = Promise.all(work)
  await cluster.advance(3)
  cluster.kill(victim)
  await cluster.through(done)

  const [{ node }] = callers
  const counts = Array.from({ length: keyCount }, (_, key) =>
    node.entity(meter, `k${key}`).ask('add', 0, patient),
  )
  expect((await cluster.through(Promise.all(counts))).reduce((sum, count) => sum + count)).toBe(keyCount)
  expect(await cluster.through(node.query(member, { sum: 'visits' }))).toMatchObject({
    sum: keyCount + callers.length,
  })
  expect([[...node.cluster.facts.members()].length, cluster.thrown]).toEqual([99, []])
})
