// Hello scenario: spawn an actor, ask it, and read its state.
import { defineScenario } from 'troupe/testing'
import { greeter } from './greeter.ts'

export const hello = defineScenario({
  summary: 'A greeter replies to visitors and records their names.',
  load: ['greeter.ts', 'counter.ts'],
  promise: 'the door has met Ada and Grace',

  async play(stage) {
    const door = await stage.node.spawn(greeter, 'door', 'Good day')
    stage.say(await door.ask('greet', 'Ada'))
    stage.say(await door.ask('greet', 'Grace'))
    return `the door has met ${(await door.ask('met')).join(' and ')}`
  },
})
