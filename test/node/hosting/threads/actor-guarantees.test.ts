// Runs the actor guarantees contract on one thread and across real and simulated threads.
import { describe } from 'vitest'
import { startNode } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { promisesContract } from '../../../contracts/actor-guarantees.ts'
import type { World } from '../../../contracts/actor-guarantees.ts'

const load = [new URL('./fixtures/movable-actors.ts', import.meta.url).href]

describe('in one thread', () => {
  promisesContract(async (): Promise<World> => {
    const node = await startTestNode()
    return { node, places: ['main', 'main'], pass: (ms) => node.advance(ms) }
  })
})

describe('in two simulated threads', () => {
  promisesContract(async (): Promise<World> => {
    const node = await startTestNode({ threads: 2, load })
    return { node, places: [{ thread: 1 }, { thread: 2 }], pass: (ms) => node.advance(ms) }
  })
})

describe('in the main thread and a simulated one', () => {
  promisesContract(async (): Promise<World> => {
    const node = await startTestNode({ threads: 1, load })
    return { node, places: ['main', { thread: 1 }], pass: (ms) => node.advance(ms) }
  })
})

describe('in two real threads', () => {
  promisesContract(async (): Promise<World> => {
    const node = await startNode({ threads: 2, strict: true, load })
    return { node, places: [{ thread: 1 }, { thread: 2 }], pass: () => Promise.resolve() }
  })
})
