// The workload `moves`: many small actors go from one process to the other, some hundreds of them at a time.
import { pairOfNodes } from './pause.ts'
import { perSecond } from '../workload.ts'
import { statefulActor } from './stateful-actor.ts'
import type { Repetition, Workload } from '../workload.ts'

const actors = 4_000
/** A small actor's state. */
export const stateBytes = 100

export const moves: Workload = { troupe }

async function troupe(): Promise<Repetition> {
  const { node, cluster } = await pairOfNodes()
  const names = Array.from({ length: actors }, (_, index) => `porter-${index}`)
  await Promise.all(
    names.map(async (name) => (await node.spawn(statefulActor, name)).ask('carry', stateBytes)),
  )
  let to = 'a'
  return async () => {
    to = to === 'a' ? 'b' : 'a'
    const startMs = performance.now()
    for await (const { fault } of cluster.moves.moveAll(names, { node: to }))
      if (fault !== undefined) throw fault
    return { 'moves/move': perSecond(actors, startMs) }
  }
}
