// A queue's requests and slots while a node winds down or an attempt is interrupted.
import { expect, test } from 'vitest'
import { defineApp, defineQueue, defineWorkflow } from '../../../../index.ts'
import { queueLimits } from '../../../../node/features/patterns/queue.ts'
import { requestRepeatMs, ticketsIn } from '../../../../node/features/workflows/tickets.ts'
import { killPermanently } from '../../../../runtime/lifecycle/termination.ts'
import { pause } from '../../../../runtime/time/pause.ts'
import { requestWindDown } from '../../../../runtime/handlers/running-work.ts'
import { watchQueues } from '../../../../scenarios/sim/app/checks/run-checks.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'

/** One node with runs of one queued step, whose input is its duration. */
async function startJobs(cluster: TestCluster, concurrency = 1) {
  const queue = defineQueue('slots', { concurrency })
  const seen = { running: 0, peak: 0 }
  const job = defineWorkflow('job', async (flow, workMs: number) => {
    const work = async () => {
      seen.peak = Math.max(seen.peak, ++seen.running)
      await pause(cluster.clock, workMs)
      seen.running--
    }
    await flow.step('work', work, { queue })
  })
  const { node } = await cluster.start('a', { apps: [defineApp({ name: 'jobs', entities: [queue, job] })] })
  const { host } = node.runtime
  return {
    queue,
    seen,
    host,
    start: (key: string, workMs: number) => cluster.through(node.entity(job, key).ask('start', workMs)),
    statusOf: async (key: string) => (await cluster.through(node.entity(job, key).ask('status'))).status,
    ticketOf: (key: string) => ticketsIn(host.cellAt(`job/${key}`).state)[0][0],
    tell: (path: string, name: string, payload: unknown) => node.lookup(path).tell(name, payload),
    windDown: async (forMs: number) => {
      for (let ms = 0; ms < forMs; ms += 100) {
        requestWindDown(host, host.clock.now())
        await cluster.advance(100)
      }
    },
  }
}

test.each([1_000, 3 * requestRepeatMs])(
  'a step runs after it has declined its slot on a node that winds down for %i ms',
  async (forMs) => {
    await using cluster = new TestCluster({ seed: 1 })
    const jobs = await startJobs(cluster)
    await jobs.start('first', 500)
    await jobs.start('second', 500)
    await jobs.windDown(forMs)
    await cluster.advance(2 * requestRepeatMs)
    expect(await jobs.statusOf('second')).toBe('completed')
  },
)

test('a repeated offer of a declined slot starts no step', async () => {
  await using cluster = new TestCluster({ seed: 1 })
  const jobs = await startJobs(cluster)
  await jobs.start('first', 500)
  await jobs.start('second', 3_000)
  const { id, queue } = jobs.ticketOf('second')
  await jobs.windDown(1_000)
  await cluster.advance(1_100)
  await jobs.start('third', 3_000)
  jobs.tell('job/second', 'admitted', { id, queue })
  await cluster.advance(20_000)
  expect([jobs.seen.peak, await jobs.statusOf('second')]).toEqual([1, 'completed'])
})

test('a run whose request an earlier release has withdrawn repeats it when it is activated', async () => {
  await using cluster = new TestCluster({ seed: 1 })
  const jobs = await startJobs(cluster)
  await jobs.start('first', 2 * requestRepeatMs)
  await jobs.start('second', 500)
  await cluster.advance(requestRepeatMs + 1_000)
  jobs.tell('slots/all', 'release', jobs.ticketOf('second').id)
  await cluster.advance(20_000)
  killPermanently(jobs.host.cellAt('job/second'))
  await cluster.advance(100)
  expect(await jobs.statusOf('second')).toBe('running')
  await cluster.advance(1_000)
  expect(await jobs.statusOf('second')).toBe('completed')
})

/** Runs the simulator's check of concurrency limits, and returns the list of its findings. */
function findingsIn(cluster: TestCluster): string[] {
  const findings: string[] = []
  const sleep = (ms: number) => pause(cluster.clock, ms)
  void watchQueues({ able: cluster.running, sleep, flaw: (text) => findings.push(text) } as never)
  return findings
}

test('the simulator does not count an interrupted attempt whose function has ended', async () => {
  await using cluster = new TestCluster({ seed: 1 })
  const jobs = await startJobs(cluster)
  const findings = findingsIn(cluster)
  await jobs.start('first', 1_000)
  await jobs.start('second', 1_000)
  await cluster.advance(300)
  killPermanently(jobs.host.cellAt('job/first'))
  await cluster.advance(100)
  expect(await jobs.statusOf('first')).toBe('running')
  await cluster.advance(20_000)
  expect([findings, jobs.seen.peak, await jobs.statusOf('first')]).toEqual([[], 1, 'completed'])
})

test('the simulator reports steps that exceed the limit', async () => {
  await using cluster = new TestCluster({ seed: 1 })
  const jobs = await startJobs(cluster, 2)
  queueLimits.set(jobs.queue, { perKey: { concurrency: 1 } })
  const findings = findingsIn(cluster)
  await jobs.start('first', 1_000)
  await jobs.start('second', 1_000)
  await cluster.advance(500)
  expect(findings).toEqual(['slots/all exceeded its limit: 2 ran at once, 2 of them with one key'])
})
