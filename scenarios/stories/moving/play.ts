// Moving scenario: an actor moves between threads under load and handles each message exactly once.
import { defineScenario } from 'troupe/testing'
import { sender, tally } from './tally.ts'

const messagesEach = 5_000

export const moving = defineScenario({
  summary: 'An actor moves repeatedly under load; no message is lost, duplicated or reordered.',
  threads: 2,
  load: ['tally.ts'],
  promise: '15000 sent, 15000 counted, 0 twice, missing or out of order',

  async play(stage) {
    const { node } = stage
    const to = await node.spawn(tally, { name: 'tally', place: { thread: 1 } })
    const senders = await Promise.all(
      [0, 1, 2].map((thread) => node.spawn(sender, { name: `sender-${thread}`, place: { thread } }, to)),
    )
    let isSending = true
    const sending = Promise.all(senders.map((ref) => ref.ask('send', messagesEach, { timeoutMs: 60_000 })))
    const ended = sending.finally(() => (isSending = false))
    let moves = 0
    for (; isSending; moves++) await node.move(to, { thread: (moves + 2) % 3 })
    stage.say(`it has moved ${moves} times`)
    const sent = (await ended).reduce((sum, count) => sum + count, 0)
    const { counted, flaws } = await to.ask('sum')
    return `${sent} sent, ${counted} counted, ${flaws} twice, missing or out of order`
  },
})
