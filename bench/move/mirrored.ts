// The `mirrored` workload: the extra commit latency of replicating to another node's disk.
import { BenchCluster } from '../cluster/bench-cluster.ts'
import { durableActor } from './durable-actor.ts'
import { appendTimed } from '../journal/writers.ts'
import { Notes } from '../journal/note.ts'
import { quantile } from '../quantile.ts'
import type { Repetition, Workload } from '../workload.ts'

const writers = 64
const each = 100

export const mirrored: Workload = { troupe }

/** Three nodes with a journal each; all of it is on one machine and one disk. */
export async function mirroredTrio(): Promise<BenchCluster> {
  const bench = await BenchCluster.found(undefined, true)
  await bench.join('b')
  await bench.join('c')
  await bench.until(() => [...bench.cluster.facts.members()].every(({ mirrors }) => mirrors.length > 0))
  return bench
}

async function troupe(): Promise<Repetition> {
  const { node } = await mirroredTrio()
  const notes = new Notes('100')
  const p50Of = async (name: string, onNodeLoss: 'rehome' | 'wait'): Promise<number> => {
    const books = await Promise.all(
      Array.from({ length: writers }, (_, index) =>
        node.spawn(durableActor, { name: `${name}-${index}`, onNodeLoss }),
      ),
    )
    const keep = async (writer: number, seq: number): Promise<unknown> =>
      await books[writer]?.ask('note', notes.make(seq).text)
    await appendTimed(writers, 5, keep)
    const tookMs = await appendTimed(writers, each, keep)
    for (const one of books) one.stop()
    return quantile(tookMs, 0.5)
  }
  let round = 0
  return async () => {
    round++
    // Actors with `onNodeLoss: 'wait'` are not replicated.
    const localMs = await p50Of(`local-${round}`, 'wait')
    const mirroredMs = await p50Of(`mirrored-${round}`, 'rehome')
    return { 'mirrored/p50': mirroredMs, 'mirrored/ratio': mirroredMs / localMs }
  }
}
