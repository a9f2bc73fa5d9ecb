// A failover drill that runs in the simulator, on local processes, and on real hosts that have opted in to chaos.
import { defineScenario } from 'troupe/testing'
import { plant, pump, pumpNames } from './plant.ts'

const timeoutMs = 60_000
/** Long enough to follow each step on the inspector's map. */
const stepMs = 5_000

export const drill = defineScenario({
  summary: 'A supervision tree moves, loses its node, and works through a stall and a slowdown.',
  nodes: 3,
  isDurable: true,
  acts: ['kill', 'stall', 'slow'],
  load: ['./plant.ts'],
  promise: 'the plant has moved and failed over, and its pumps have counted every stroke',

  async play(stage) {
    const { node } = stage
    const [, first = '', second = ''] = stage.nodes.toSorted()
    await stage.drainOwnNode()
    const tree = await node.spawn(plant, { name: 'plant', place: { node: first } })
    const askPumps = (message: 'stroke' | 'strokes'): Promise<number[]> =>
      Promise.all(
        pumpNames.map((name) => node.lookup(pump, `plant/${name}`).ask(message, undefined, { timeoutMs })),
      )
    const host = async (): Promise<string> => (await node.admin.actor(tree))?.node ?? ''
    // On an existing cluster, the pumps continue from the records of an earlier drill.
    let counts = await askPumps('strokes')
    const stroke = async (): Promise<void> => {
      const expected = counts.map((count) => count + 1).join()
      counts = await askPumps('stroke')
      if (counts.join() !== expected)
        throw new Error(`The pumps count ${counts.join()}, expected ${expected}`)
    }
    const step = async (what: string): Promise<void> => {
      await stroke()
      stage.say(`the plant ${what} ${await host()}`)
      await stage.wait(stepMs)
    }

    await step('runs on')
    await node.move(tree, { node: second })
    await step('has moved to')
    await stage.kill(second)
    await stage.until('the failover', () => askPumps('strokes').then(() => true), timeoutMs)
    await step('has failed over to')
    await stage.start(second)

    const current = await host()
    await Promise.all([stage.stall(current, 500), stage.wait(250).then(stroke)])
    await Promise.all([stage.slow(current, 3_000), stage.wait(1_000).then(stroke)])
    return 'the plant has moved and failed over, and its pumps have counted every stroke'
  },
})
