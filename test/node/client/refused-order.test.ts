// One client's messages keep their order behind a refusal or a restart, and a read's reply is never stored.
import { expect, onTestFinished, test } from 'vitest'
import { Fault } from 'troupe'
import { Venue } from '../features/rooms/venue.ts'
import { pace } from './gates-app.ts'

const app = new URL('gates-app.ts', import.meta.url).href
const retry = { retry: true }

async function openGate() {
  const venue = await Venue.open(['a'], { app })
  onTestFinished(async () => {
    Object.assign(pace, { rule: async () => {}, handler: async () => {} })
    await venue[Symbol.asyncDispose]()
  })
  const entity = venue.user('ada').client.entity('gate', 'main')
  await venue.through(entity.ask('count'))
  return { venue, entity, node: venue.node('a').node }
}

test.for([
  ['a fault of the app', () => Fault.from({ code: 'plan-too-small', message: 'Refused' })],
  ['a bug', () => new TypeError('a bug')],
] as const)('no plain ask overtakes a retried ask behind %s in an access rule', async ([, error]) => {
  const { venue, entity } = await openGate()
  pace.rule = () => Promise.reject(error())
  const refused = entity.ask('slow', undefined, retry).catch(() => 'refused')
  const replies = [refused, entity.ask('count', undefined, retry), entity.ask('count')]
  expect(await venue.through(Promise.all(replies))).toEqual(['refused', 2, 3])
})

test('no plain ask overtakes a retried ask after a restart that has lost no write', async () => {
  const { venue, entity, node } = await openGate()
  const { host } = node.runtime
  pace.handler = async () => {
    await new Promise((resolve) => void venue.clock.alarm(venue.clock.now() + 100, resolve))
    void node.apps.call('restart', { actor: 'gate/main' })
    await new Promise((resolve) => void venue.clock.alarm(venue.clock.now() + 100, resolve))
  }
  // It has no effect, so no stored key shows that it has been handled.
  const replies = [
    entity.ask('idle', undefined, retry),
    entity.ask('count', undefined, retry),
    entity.ask('count'),
  ]
  const { incarnation } = host.cellAt('gate/main')
  expect(await venue.through(Promise.all(replies))).toEqual([undefined, 2, 3])
  expect(host.cellAt('gate/main').incarnation).toBeGreaterThan(incarnation)
})

test.for([
  ['a lost socket', 'The label is ""'],
  ['a move', 'The label is ""'],
  ['a failover', 'reply-lost'],
])(
  'after %s, the retry of an ask without effect gets %s, and does not run again',
  async ([event, expected]) => {
    await using venue = await Venue.open(['a', 'b', 'c'], { app })
    const [owner, edge] = venue.around('gate/main')
    const { client, troubles, sockets } = venue.user('ada', [edge])
    const entity = client.entity('gate', 'main')
    await venue.through(entity.ask('count'))
    troubles.push('client-stalled')
    const replies = ['', 'new'].map((label) => entity.ask('relabel', label, retry).catch(({ code }) => code))
    await venue.advance(300)
    const { journal } = venue.node(owner).node.runtime.host.durability
    const records = await venue.through(journal.read('gate/main', 1, 10))
    const has = (text: string) => records.some(({ body }) => Buffer.from(body).includes(text))
    expect([has('The label is "new"'), has('The label is ""')]).toEqual([true, false])

    if (event === 'a failover') venue.kill(owner)
    if (event === 'a move') await venue.through(venue.stop(owner))
    sockets.at(-1).reset()
    troubles.pop()
    expect(await venue.through(Promise.all(replies))).toEqual([expected, 'The label is "new"'])
    expect((await venue.ask('read', undefined, 'gate/main')).label).toBe('new')
  },
)
