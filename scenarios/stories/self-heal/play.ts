// Self-healing scenario: a leak is repaired, the loop's node is killed, and a hung dependency is still found.
import { defineActor, defineApp } from 'troupe'
import { defineScenario } from 'troupe/testing'
import { follow, quickHealing, timeoutMs } from './incidents.ts'
import type { HealingStatus } from 'troupe/healing'

const sessions = defineActor('sessions', {
  isDisposable: true,
  state: () => ({ entries: [] as Uint8Array[] }),
  on: {
    leak: (self) => self.every(50, 'add'),
    add: (self) => self.state.entries.push(new Uint8Array(100_000)),
    count: (self) => self.state.entries.length,
  },
})

const prices = defineActor('prices', {
  isDisposable: true,
  state: () => ({ hangs: false }),
  on: {
    hang: (self) => void (self.state.hangs = true),
    price: (self) => (self.state.hangs ? new Promise<number>(() => {}) : 42),
  },
})

const checkout = defineActor('checkout', {
  on: { total: (self) => self.lookup(prices, 'prices').ask('price', undefined, { timeoutMs }) },
})

export const app = defineApp({
  name: 'web-shop',
  requires: ['healing'],
  actors: [sessions, prices, checkout],
})

export const selfHeal = defineScenario({
  summary: 'The healing loop repairs a leak, survives the loss of its node and restarts a hung dependency.',
  nodes: 3,
  isDurable: true,
  modes: ['local'],
  acts: ['kill'],
  config: { healing: { ...quickHealing, leakBytes: 4_000_000, stuckMs: 2_000 } },
  promise: '0 leaked entries remain, prices was the root cause, checkout answers 42 after 0 restarts',

  async play(stage) {
    const { node } = stage
    const { leader } = await node.apps.call<HealingStatus>('healing status')
    const place = { node: stage.nodes.find((name) => name !== leader) ?? '' }
    const cache = await node.spawn(sessions, { name: 'sessions', place })
    await cache.ask('leak')
    stage.say(`sessions starts to leak on ${place.node}; the loop runs on ${leader}`)
    const leak = await follow(stage, 'leak')
    stage.say(`the ledger records the repair as entries ${leak.ledger.join(', ')}`)

    const dependency = await node.spawn(prices, { name: 'prices', place })
    const front = await node.spawn(checkout, { name: 'checkout', place })
    await dependency.ask('hang')
    await stage.kill(leader)
    for (let order = 0; order < 3; order++) front.tell('total')
    const { cause, effects } = await follow(stage, 'stuck')
    for (const effect of effects) stage.say(`it explained: ${effect}`)

    const [entries, total] = [await cache.ask('count'), await front.ask('total')]
    const restarts = (await node.admin.actor(front))?.restarts
    return `${entries} leaked entries remain, ${cause.subject} was the root cause, checkout answers ${total} after ${restarts} restarts`
  },
})
