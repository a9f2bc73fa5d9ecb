// Heal scenario: two actors crash; one restarts with fresh state, the other recovers its persisted state.
import { account } from '../hello/account.ts'
import { counter } from '../hello/counter.ts'
import { defineScenario } from 'troupe/testing'

export const heal = defineScenario({
  summary: 'Actors crash and restart, with fresh state or with their persisted state.',
  isDurable: true,
  load: ['../hello/account.ts', '../hello/counter.ts'],
  promise: 'the counter begins at 0, the account at 5',

  async play(stage) {
    const { node } = stage
    const clicks = await node.spawn(counter, 'clicks')
    const ada = await node.spawn(account, 'bank/ada', 'Ada')
    clicks.tell('increment', 3)
    await ada.ask('deposit', 5)
    stage.say(`the counter has ${await clicks.ask('value')}, the account ${await ada.ask('balance')}`)
    clicks.tell('crash')
    ada.tell('crash')
    stage.say('both have crashed; their names and their mail stay')
    return `the counter begins at ${await clicks.ask('value')}, the account at ${await ada.ask('balance')}`
  },
})
