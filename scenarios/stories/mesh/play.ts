// Mesh scenario: five nodes in a ring keep exchanging messages while one link of the ring is cut.
import { defineActor } from 'troupe'
import { defineScenario } from 'troupe/testing'
import { tally } from '../moving/tally.ts'
import type { RefOf } from 'troupe'
import type { Stage } from 'troupe/testing'

/** Longer than the ten seconds after which a node behind a broken link would be removed. */
const cutMs = 11_000

/** Sends numbered messages to the tally on every node. */
export const broadcaster = defineActor('broadcaster', {
  state: (to: RefOf<typeof tally>[]) => ({ to, sent: 0 }),
  started: (self) => self.every(50, 'send'),
  on: {
    send({ state, path }) {
      state.sent++
      for (const ref of state.to) ref.tell('count', { from: path, number: state.sent })
    },
    async reachesAll({ state }) {
      const results = await Promise.allSettled(state.to.map((ref) => ref.ask('sum')))
      return results.every(({ status }) => status === 'fulfilled')
    },
    finish(self) {
      self.cancel('send')
      return self.state.sent * self.state.to.length
    },
  },
})

export const mesh = defineScenario({
  summary: 'Five nodes form a ring. One link is cut, and its traffic goes the long way round without loss.',
  nodes: 4,
  acts: ['cut'],
  load: ['../moving/tally.ts'],
  promise: 'no node was removed, … sent, 0 missing, 0 twice or out of order',

  async play(stage) {
    const { node } = stage
    const ring = [node.name, ...stage.nodes]
    const before = membersOf(stage)
    const tallies = await Promise.all(ring.map((name) => node.spawn(tally, { place: { node: name } })))
    const senders = await Promise.all(
      ring.map((name) => node.spawn(broadcaster, { place: { node: name } }, tallies)),
    )

    for (const [at, one] of ring.entries())
      for (const other of ring.slice(at + 2, at === 0 ? -1 : undefined)) await stage.cutLink(one, other)
    await awaitRoute(stage, 'n2', ['n1'])
    // The ring is complete only when all five of its detours are open.
    await awaitAllPairs(stage, senders)

    await stage.cutLink(node.name, 'n1')
    await awaitRoute(stage, 'n1', stage.nodes.slice(1).toReversed())
    await stage.wait(cutMs)
    await awaitAllPairs(stage, senders)
    stage.say('every node still responds')

    await stage.heal()
    await awaitRoute(stage, 'n1', [])

    const sent = total(await Promise.all(senders.map((ref) => ref.ask('finish'))))
    const read = () => Promise.all(tallies.map((ref) => ref.ask('sum')))
    await stage.until(
      'all are counted',
      async () => total((await read()).map(({ counted }) => counted)) >= sent,
    )
    const sums = await read()
    const missing = sent - total(sums.map(({ counted }) => counted))
    const removed = membersOf(stage) === before ? 'no node was removed' : 'a node was removed'
    return `${removed}, ${sent} sent, ${missing} missing, ${total(sums.map(({ flaws }) => flaws))} twice or out of order`
  },
})

/** Waits until the script's node reaches another through these relays. */
async function awaitRoute(stage: Stage, to: string, via: readonly string[]): Promise<void> {
  const text = `${stage.node.name} reaches ${to} ${via.length === 0 ? 'directly' : `through ${via.join(', ')}`}`
  const isReached = async (): Promise<boolean> => {
    const route = (await stage.node.admin.routes()).find((line) => line.to === to)
    return route?.state !== 'down' && route?.via.join() === via.join()
  }
  await stage.until(text, isReached, 90_000)
  stage.say(text)
}

/** Waits until every node gets a response from every other. */
function awaitAllPairs(stage: Stage, senders: readonly RefOf<typeof broadcaster>[]): Promise<void> {
  const isReached = async (): Promise<boolean> =>
    (await Promise.all(senders.map((ref) => ref.ask('reachesAll')))).every(Boolean)
  return stage.until('every node reaches every other', isReached)
}

/** A node that is removed and joins again gets a new member number. */
function membersOf({ node }: Stage): string {
  return Array.from(node.cluster?.facts.members() ?? [], ({ number }) => number).join()
}

function total(counts: readonly number[]): number {
  return counts.reduce((sum, count) => sum + count, 0)
}
