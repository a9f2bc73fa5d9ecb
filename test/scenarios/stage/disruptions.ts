// Measures a stall and a slowdown from outside. Every mode runs this file.
import { defineScenario } from 'troupe/testing'
import { counter } from '../../../scenarios/stories/hello/counter.ts'

export const disruptions = defineScenario({
  summary: 'Times asks to n2 while it is stalled, while it is slowed, and afterwards.',
  nodes: 2,
  threads: 1,
  acts: ['stall', 'slow'],
  load: ['../../../scenarios/stories/hello/counter.ts'],
  promise: 'stalled true, slowed true, recovered true',

  async play(stage) {
    const clicks = await stage.node.spawn(counter, { name: 'clicks', place: { node: 'n2' } })
    const timeAsks = async (during: Promise<void>): Promise<number[]> => {
      const timesMs: number[] = []
      const over = new AbortController()
      const ask = async (): Promise<void> => {
        while (!over.signal.aborted) {
          const startMs = stage.nowMs
          await clicks.ask('value')
          timesMs.push(stage.nowMs - startMs)
          await stage.wait(20)
        }
      }
      await Promise.all([ask(), during.finally(() => over.abort())])
      stage.say(timesMs.map(Math.round).join(' '))
      return timesMs
    }
    const delayedMs = (timesMs: number[]): number => timesMs.reduce((sum, ms) => sum + (ms > 40 ? ms : 0), 0)
    const stalled = Math.max(...(await timeAsks(stage.stall('n2', 600)))) > 400
    const slowed = delayedMs(await timeAsks(stage.slow('n2', 2_000))) > 1_000
    const recovered = delayedMs(await timeAsks(stage.wait(2_000))) < 1_000
    return `stalled ${stalled}, slowed ${slowed}, recovered ${recovered}`
  },
})
