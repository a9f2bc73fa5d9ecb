// Threads scenario: an actor moves across three threads and its ref stays valid.
import { counter } from '../hello/counter.ts'
import { defineScenario } from 'troupe/testing'

export const threads = defineScenario({
  summary: 'A counter moves between the threads of a node, keeping its state and name.',
  threads: 2,
  load: ['../hello/counter.ts'],
  promise: 'three threads, one count: 3',

  async play(stage) {
    const clicks = await stage.node.spawn(counter, { name: 'clicks', place: { thread: 1 } })
    for (const thread of [2, 0, 1]) {
      clicks.tell('increment')
      await stage.node.move(clicks, { thread })
      stage.say(`in thread ${thread} it counts ${await clicks.ask('value')}`)
    }
    return `three threads, one count: ${await clicks.ask('value')}`
  },
})
