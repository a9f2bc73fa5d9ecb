// The workload `moves`: many small actors go from one thread to the other, a thousand of them at a time.
import { sampleState } from './sample-state.ts'
import { perSecond } from '../workload.ts'
import { startThreadedNode } from './troupe-node.ts'
import { movable } from './actors.ts'
import type { Repetition, Workload } from '../workload.ts'

/** A small actor's state. */
const stateBytes = 100
/** Concurrent moves. A node accepts several thousand. */
const placesMax = 1_000
const actors = 2_000

export const moves: Workload = { troupe }

async function troupe(): Promise<Repetition> {
  const node = await startThreadedNode(2)
  const state = sampleState(stateBytes)
  const refs = await Promise.all(
    Array.from({ length: actors }, (_, index) =>
      node.spawn(movable, { name: `traveller-${index}`, place: { thread: 1 } }, state),
    ),
  )
  let thread = 1
  return async () => {
    thread = 3 - thread
    const startMs = performance.now()
    const waiting = refs.values()
    const place = async (): Promise<void> => {
      for (const ref of waiting) await node.move(ref, { thread })
    }
    await Promise.all(Array.from({ length: placesMax }, place))
    return { 'moves/move': perSecond(actors, startMs) }
  }
}
