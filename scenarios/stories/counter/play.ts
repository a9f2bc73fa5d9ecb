// Counter scenario: location-transparent messaging to an actor on another node.
import { counter } from '../hello/counter.ts'
import { defineScenario } from 'troupe/testing'

export const elsewhere = defineScenario({
  summary: 'A counter on a remote node is incremented and read.',
  nodes: 1,
  load: ['../hello/counter.ts'],
  promise: 'clicks counts 100 on …',

  async play(stage) {
    const { node, nodes } = stage
    const [there = ''] = nodes
    const clicks = await node.spawn(counter, { name: 'clicks', place: { node: there } })
    stage.say(`clicks lives on ${there}`)
    for (let click = 1; click <= 100; click++) clicks.tell('increment')
    return `clicks counts ${await clicks.ask('value')} on ${there}`
  },
})
