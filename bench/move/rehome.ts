// The `rehome` workload: kills a node with 1,000 durable actors and times their recovery with all acknowledged events.
import { durableActor } from './durable-actor.ts'
import { mirroredTrio } from './mirrored.ts'
import { quantile } from '../quantile.ts'
import type { BenchCluster } from '../cluster/bench-cluster.ts'
import type { Ref } from 'troupe'
import type { Repetition, Workload } from '../workload.ts'

const actors = 1_000
const notesEach = 3
/** Per repetition. */
const rounds = 3
/** Ask timeout before a retry. */
const answerMsMax = 500

export const rehome: Workload = { troupe }

async function troupe(): Promise<Repetition> {
  const bench = await mirroredTrio()
  let round = 0
  return async () => {
    const tookMs: number[] = []
    for (let count = 0; count < rounds; count++) tookMs.push(await lose(bench, `round-${round++}`))
    return { 'rehome/p95': quantile(tookMs, 0.95) }
  }
}

async function lose(bench: BenchCluster, name: string): Promise<number> {
  const subprocess = await bench.join('d')
  const lost = bench.numberOf('d')
  await bench.until(() => (bench.cluster.facts.member(lost)?.mirrors.length ?? 0) > 0)
  const books = await Promise.all(
    Array.from({ length: actors }, (_, index) =>
      bench.node.spawn(durableActor, { name: `${name}-${index}`, place: { node: 'd' } }),
    ),
  )
  for (let note = 0; note < notesEach; note++)
    await Promise.all(books.map((one) => one.ask('note', 'a line')))
  const startMs = performance.now()
  await subprocess.kill()
  const counts = await Promise.all(books.map(notesOf))
  const tookMs = performance.now() - startMs
  if (counts.some((count) => count !== notesEach)) throw new Error('an actor lost acknowledged events')
  for (const one of books) one.stop()
  return tookMs
}

/** Retries until the new incarnation replies. */
async function notesOf(one: Pick<Ref, 'ask'>): Promise<unknown> {
  for (;;) {
    try {
      return await one.ask('notes', undefined, { timeoutMs: answerMsMax })
    } catch {
      // The ask was lost, or the actor has not restarted yet.
      await new Promise((resolve) => setImmediate(resolve))
    }
  }
}
