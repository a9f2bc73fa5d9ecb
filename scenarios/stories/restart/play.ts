// Restart scenario: all nodes are killed together under load, and every acknowledged write is read back.
import { defineScenario } from 'troupe/testing'
import { Fault } from 'troupe'
import { list } from './list.ts'
import type { Stage } from 'troupe/testing'

const restarts = 10
const entities = 60
const patienceMs = 120_000

/** Appends to one entity, and remembers what was acknowledged. */
class Writer {
  readonly acknowledged: number[] = []
  readonly #stage: Stage
  readonly #key: string

  constructor(stage: Stage, key: string) {
    this.#stage = stage
    this.#key = key
  }

  async run(signal: AbortSignal): Promise<void> {
    const entity = this.#stage.node.entity(list, this.#key)
    for (let value = 1; !signal.aborted; value++) {
      try {
        await entity.ask('append', value, { timeoutMs: 3_000 })
        this.acknowledged.push(value)
      } catch (error) {
        if (!Fault.is(error)) throw error
      }
      await this.#stage.wait(50)
    }
  }

  async countLost(): Promise<number> {
    const entity = this.#stage.node.entity(list, this.#key)
    const stored = new Set(await entity.ask('read', undefined, { timeoutMs: patienceMs }))
    return this.acknowledged.filter((value) => !stored.has(value)).length
  }
}

export const restart = defineScenario({
  summary: 'Three nodes are killed together ten times under load; no acknowledged write is lost.',
  nodes: 3,
  isDurable: true,
  acts: ['kill'],
  load: ['./list.ts'],
  promise: `${restarts} restarts, … writes acknowledged, 0 acknowledged writes lost`,

  async play(stage) {
    const writers = Array.from({ length: entities }, (_, index) => new Writer(stage, `k${index}`))
    const load = new AbortController()
    await stage.drainOwnNode()
    const writing = Promise.all(writers.map((writer) => writer.run(load.signal)))
    try {
      await awaitWrites(stage, writers)
      for (let round = 1; round <= restarts; round++) {
        await Promise.all(stage.nodes.map((name) => stage.kill(name)))
        await Promise.all(stage.nodes.map((name) => stage.start(name)))
        await stage.drainOwnNode()
        await awaitWrites(stage, writers)
        stage.say(`restart ${round}: all ${entities} entities accept writes again`)
      }
    } finally {
      load.abort()
      await writing
    }
    const lost = sum(await Promise.all(writers.map((writer) => writer.countLost())))
    const acknowledged = sum(writers.map((writer) => writer.acknowledged.length))
    return `${restarts} restarts, ${acknowledged} writes acknowledged, ${lost} acknowledged writes lost`
  },
})

async function awaitWrites(stage: Stage, writers: readonly Writer[]): Promise<void> {
  const goals = writers.map(({ acknowledged }) => ({ acknowledged, count: acknowledged.length + 3 }))
  const isReached = (): boolean => goals.every(({ acknowledged, count }) => acknowledged.length >= count)
  await stage.until('every entity accepts writes', isReached, patienceMs)
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0)
}
