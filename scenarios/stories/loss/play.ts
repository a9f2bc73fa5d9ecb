// Loss scenario: a node is killed and its actor restarts on another node.
import { counter } from '../hello/counter.ts'
import { defineScenario } from 'troupe/testing'

export const loss = defineScenario({
  summary: 'One of three nodes is killed, and its counter restarts on another.',
  nodes: 3,
  acts: ['kill'],
  load: ['../hello/counter.ts'],
  promise: 'clicks answers again, and n2 is back',

  async play(stage) {
    const clicks = await stage.node.spawn(counter, { name: 'clicks', place: { node: 'n2' } })
    clicks.tell('increment', 3)
    stage.say(`clicks counts ${await clicks.ask('value')} on n2`)
    await stage.kill('n2')
    const killedMs = stage.nowMs
    await stage.until(
      'clicks answers',
      async () => (await clicks.ask('value', undefined, { timeoutMs: 500 })) === 0,
    )
    stage.say(`it answers after ${Math.round(stage.nowMs - killedMs)} ms, with a new state`)
    await stage.start('n2')
    return 'clicks answers again, and n2 is back'
  },
})
