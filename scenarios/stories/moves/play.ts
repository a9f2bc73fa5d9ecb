// Migration reference workload: three nodes send 10,000 messages per second to an actor that moves 100 times.
import { defineActor } from 'troupe'
import { defineScenario } from 'troupe/testing'
import { tally } from '../moving/tally.ts'
import type { RefOf } from 'troupe'

const moves = 100
const everyMs = 10
/** Messages per sender and tick: about 10,000 per second in total. */
const burst = 33
/** Minimum messages per second for a valid reference run. */
const fullPace = 9_000

/** Sends numbered messages at a fixed rate, without backpressure. */
export const pacer = defineActor('pacer', {
  state: (to: RefOf<typeof tally>) => ({ to, sent: 0 }),
  started: (self) => self.every(everyMs, 'send'),
  on: {
    send({ state, path }) {
      for (let i = 0; i < burst; i++) state.to.tell('count', { from: path, number: ++state.sent })
    },
    finish(self) {
      self.cancel('send')
      return self.state.sent
    },
  },
})

export const reference = defineScenario({
  summary:
    'Three nodes send 10,000 messages a second to an actor that moves a hundred times; each counts once.',
  nodes: 3,
  load: ['../moving/tally.ts'],
  promise: '100 moves at full pace, … sent, 0 missing, 0 twice or out of order',

  async play(stage) {
    const { node, nodes } = stage
    const at = (turn: number): { node: string } => ({ node: nodes[turn % nodes.length] ?? '' })
    const to = await node.spawn(tally, { name: 'tally', place: at(0) })
    const pacers = await Promise.all(
      nodes.map((name, i) => node.spawn(pacer, { name: `pacer-${name}`, place: at(i) }, to)),
    )
    const startMs = stage.nowMs
    for (let move = 1; move <= moves; move++) {
      await node.move(to, at(move))
      await stage.wait(everyMs)
    }
    const seconds = (stage.nowMs - startMs) / 1_000
    const sent = (await Promise.all(pacers.map((ref) => ref.ask('finish')))).reduce(
      (sum, one) => sum + one,
      0,
    )
    const pace = Math.round(sent / seconds)
    stage.say(`${pace} messages a second for ${seconds.toFixed(1)} s`)
    await stage.until('all are counted', async () => (await to.ask('sum')).counted >= sent)
    const { counted, flaws } = await to.ask('sum')
    const how = pace >= fullPace ? 'full pace' : `${pace} messages a second`
    return `${moves} moves at ${how}, ${sent} sent, ${sent - counted} missing, ${flaws} twice or out of order`
  },
})
