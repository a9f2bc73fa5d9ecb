// Backpressure scenario: on a full mailbox, `tell` drops the message and `offer` waits.
import { defineActor } from 'troupe'
import { defineScenario } from 'troupe/testing'

const room = 10

export const slow = defineActor('slow', {
  mailbox: { messagesMax: room },
  state: () => ({ handled: 0 }),
  on: {
    work: (self) => void self.state.handled++,
    handled: (self) => self.state.handled,
  },
})

export const pressure = defineScenario({
  summary: 'On a full mailbox, tell produces a dead letter and offer waits for space.',
  promise: 'told 10 of 50, offered 50 of 50',

  async play(stage) {
    const ref = await stage.node.spawn(slow, 'slow')
    for (let message = 1; message <= 50; message++) ref.tell('work')
    await stage.until('the mailbox is empty', async () => (await ref.ask('handled')) > 0)
    const told = await ref.ask('handled')
    stage.say(`${told} of 50 were handled: its mailbox holds ${room}, the others are dead letters`)
    await Promise.all(Array.from({ length: 50 }, () => ref.offer('work')))
    return `told ${told} of 50, offered ${(await ref.ask('handled')) - told} of 50`
  },
})
