// The `move-1k` to `move-1m` workloads: the pause a caller sees while an actor moves between two threads.
import { sampleState } from './sample-state.ts'
import { Caller } from './caller.ts'
import { quantile } from '../quantile.ts'
import { startThreadedNode } from './troupe-node.ts'
import { movable } from './actors.ts'
import type { Repetition, Workload } from '../workload.ts'

const sizes = {
  '1k': { bytes: 1_024, moves: 300 },
  '64k': { bytes: 65_536, moves: 200 },
  '1m': { bytes: 1_048_576, moves: 100 },
} as const

export function move(size: keyof typeof sizes): Workload {
  return { troupe: () => troupe(size) }
}

async function troupe(size: keyof typeof sizes): Promise<Repetition> {
  const { bytes, moves } = sizes[size]
  const node = await startThreadedNode(2)
  const ref = await node.spawn(movable, { name: 'traveller', place: { thread: 1 } }, sampleState(bytes))
  let thread = 1
  return async () => {
    const pausesMs: number[] = []
    const caller = new Caller(ref)
    for (let i = 0; i < moves; i++) {
      thread = 3 - thread
      await caller.answered()
      caller.longestMs = 0
      await node.move(ref, { thread })
      // The ask now in flight was sent before the move finished.
      await caller.answered()
      pausesMs.push(caller.longestMs)
    }
    await caller.stop()
    return {
      [`move-${size}/p50`]: quantile(pausesMs, 0.5),
      [`move-${size}/p99`]: quantile(pausesMs, 0.99),
    }
  }
}
