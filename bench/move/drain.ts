// The `drain` workload: throughput of other traffic while 10,000 actors move between two processes.
import { asker as askerDefinition, echo as echoDefinition } from '../threads/actors.ts'
import { pairOfNodes } from './pause.ts'
import { statefulActor } from './stateful-actor.ts'
import { stateBytes } from './moves.ts'
import type { Repetition, Workload } from '../workload.ts'

const actors = 10_000
/** Concurrency and size of one batch of background asks. */
const batch = { places: 64, asks: 64 * 40 }
const quietBatches = 20
const timeoutMs = 60_000

export const drain: Workload = { troupe }

async function troupe(): Promise<Repetition> {
  const { node, cluster } = await pairOfNodes()
  const names = Array.from({ length: actors }, (_, index) => `porter-${index}`)
  await Promise.all(
    names.map(async (name) => (await node.spawn(statefulActor, name)).ask('carry', stateBytes)),
  )
  const asker = await node.spawn(askerDefinition, 'asker')
  const echo = await node.spawn(echoDefinition, { name: 'echo', place: { node: 'b' } })
  /** Measures asks per second while the predicate holds. */
  const traffic = async (goesOn: (batches: number) => boolean): Promise<number> => {
    const startMs = performance.now()
    let batches = 0
    while (goesOn(batches)) {
      await asker.ask('run', { echo, ...batch }, { timeoutMs })
      batches++
    }
    return (batches * batch.asks * 1_000) / (performance.now() - startMs)
  }
  let to = 'a'
  return async () => {
    to = to === 'a' ? 'b' : 'a'
    const quiet = await traffic((batches) => batches < quietBatches)
    let isOver = false
    const during = traffic(() => !isOver)
    for await (const { fault } of cluster.moves.moveAll(names, { node: to }))
      if (fault !== undefined) throw fault
    isOver = true
    return { 'drain/throughput': (await during) / quiet }
  }
}
