// Hundred scenario: a 100-node cluster with an actor on each remote node.
import { counter } from '../hello/counter.ts'
import { defineScenario } from 'troupe/testing'

export const hundred = defineScenario({
  summary: 'A hundred nodes form a cluster, and one of them asks an actor on each of the others.',
  nodes: 99,
  load: ['../hello/counter.ts'],
  promise: '100 nodes, 99 counters, 99 answers',

  async play(stage) {
    const { node, nodes } = stage
    stage.say(`${nodes.length + 1} nodes are up`)
    const counters = await Promise.all(
      nodes.map((name) => node.spawn(counter, { name: `on-${name}`, place: { node: name } })),
    )
    for (const ref of counters) ref.tell('increment')
    const answers = await Promise.all(counters.map((ref) => ref.ask('value')))
    const right = answers.filter((value) => value === 1).length
    return `${nodes.length + 1} nodes, ${counters.length} counters, ${right} answers`
  },
})
