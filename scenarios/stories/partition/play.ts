// Partition scenario: an actor on an isolated node stops before it restarts on the majority side.
import { counter } from '../hello/counter.ts'
import { defineScenario } from 'troupe/testing'

export const partition = defineScenario({
  summary: 'A node is partitioned; its actor fails over to the majority and never runs twice.',
  nodes: 3,
  acts: ['cut'],
  load: ['../hello/counter.ts'],
  promise: 'one clicks, which counts 1, and four nodes',

  async play(stage) {
    const { node } = stage
    const clicks = await node.spawn(counter, { name: 'clicks', place: { node: 'n2' } })
    await clicks.ask('value')
    await stage.cut('n2')
    await stage.until(
      'clicks answers',
      async () => (await clicks.ask('value', undefined, { timeoutMs: 500 })) === 0,
    )
    stage.say('clicks answers from where most nodes are')
    clicks.tell('increment')
    await stage.heal()
    await stage.until('n2 is back', () => node.cluster?.facts.memberByName('n2')?.status === 'up')
    const members = node.cluster?.facts.memberCount === 4 ? 'four nodes' : 'too few nodes'
    return `one clicks, which counts ${await clicks.ask('value')}, and ${members}`
  },
})
