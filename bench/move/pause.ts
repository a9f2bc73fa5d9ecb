// The `pause-1k` to `pause-16m` workloads: the pause a caller sees while an actor moves between two processes.
import { BenchCluster } from '../cluster/bench-cluster.ts'
import { Caller } from '../threads/caller.ts'
import { statefulActor } from './stateful-actor.ts'
import { quantile } from '../quantile.ts'
import type { Repetition, Workload } from '../workload.ts'

const sizes = {
  '1k': { bytes: 1_024, moves: 200 },
  '64k': { bytes: 65_536, moves: 100 },
  '1m': { bytes: 1_048_576, moves: 40 },
  '16m': { bytes: 16_777_216, moves: 10 },
} as const

export function pause(size: keyof typeof sizes): Workload {
  return { troupe: () => troupe(size) }
}

async function troupe(size: keyof typeof sizes): Promise<Repetition> {
  const { bytes, moves } = sizes[size]
  const { node } = await pairOfNodes()
  const ref = await node.spawn(statefulActor, 'porter')
  const entries = await ref.ask('carry', bytes)
  let name = 'a'
  return async () => {
    const pausesMs: number[] = []
    const caller = new Caller(ref)
    for (let i = 0; i < moves; i++) {
      name = name === 'a' ? 'b' : 'a'
      await caller.answered()
      caller.longestMs = 0
      await node.move(ref, { node: name })
      // The ask now in flight was sent before the move finished.
      await caller.answered()
      pausesMs.push(caller.longestMs)
    }
    await caller.stop()
    if ((await ref.ask('call')) !== entries) throw new Error('the actor lost state during a move')
    return {
      [`pause-${size}/p50`]: quantile(pausesMs, 0.5),
      [`pause-${size}/p99`]: quantile(pausesMs, 0.99),
    }
  }
}

/** Starts node `a` in this process and `b` in a subprocess. */
export async function pairOfNodes(): Promise<BenchCluster> {
  const cluster = await BenchCluster.found()
  await cluster.join('b')
  return cluster
}
