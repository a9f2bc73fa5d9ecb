// Rooms in a cluster whose nodes are replaced, one at a time, with another release.
import { defineApp, defineEntity } from 'troupe'
import { expect, test } from 'vitest'
import { Venue } from './venue.ts'
import { anything } from '../../../support/schemas.ts'

function release({ on, ...options }) {
  const hall = defineEntity('hall', {
    state: () => ({ log: [] }),
    ...options,
    accepts: Object.fromEntries(Object.keys(on ?? {}).map((message) => [message, anything])),
    on: { read: ({ state }) => state, ...on },
  })
  const app = defineApp({
    name: 'halls',
    entities: [hall],
    auth: () => ({ authenticate: (id) => ({ id, kind: 'user', roles: [] }) }),
    access: { hall: { role: 'user', presence: true, watch: true, messages: Object.keys(on ?? {}) } },
  })
  return { apps: [app] }
}

const roomWith = (fields, on) =>
  release({
    connections: {},
    transient: () => ({ tick: 0, ...fields }),
    view: (_state, _viewer, transient) => transient,
    started: (self) => self.every(100, 'tick', undefined, { durable: false }),
    on: {
      connected: ({ state }, { id, caller }) => void state.log.push([id, caller, 'connected']),
      disconnected: ({ state }, { connection: { id, caller }, reason }) =>
        void state.log.push([id, caller, reason]),
      tick: ({ transient }) => void transient.tick++,
      echo: ({ connection }, text) => connection.send(text),
      ...on,
    },
  })

const plain = release({ view: () => 'no room' })
const first = roomWith({})
const second = roomWith({ round: 1 }, { shout: ({ connection }, text) => connection.send(`${text}!`) })

async function start(options) {
  const venue = new Venue({ journal: 'disk' })
  await venue.startAll(['a', 'b', 'c'], options)
  await venue.advance(3_000)
  await venue.ask('read')
  return venue
}

async function replace(venue, names, options) {
  for (const name of names) {
    await venue.through(venue.stop(name))
    await venue.start(name, options)
    await venue.advance(3_000)
  }
}

/** Afterwards one node has the release, and the room runs on another. */
async function addEdge(venue, options) {
  const [edge, others] = ['d', venue.around()]
  await venue.start(edge, options)
  await venue.advance(3_000)
  expect(venue.around()[0]).not.toBe(edge)
  return { edge, others }
}

test('if the room cannot move to the release with connections, a client waits for the rollout', async () => {
  await using venue = await start(release({ view: () => '', on: { retired() {} } }))
  const { edge, others } = await addEdge(venue, first)
  const seat = venue.user('ada', [edge]).client.entity('hall', 'main').presence()
  await venue.advance(3_000)
  expect(seat.isConnected).toBe(false)
  await replace(venue, others, first)
  await venue.advance(10_000)
  expect(seat.isConnected).toBe(true)
})

test('a client of a release that adds connections gets its seat', async () => {
  await using venue = await start(plain)
  const { edge, others } = await addEdge(venue, first)
  const hall = venue.user('ada', [edge]).client.entity('hall', 'main')
  const [seat, watch] = [hall.presence(), hall.watch()]
  await venue.advance(3_000)
  expect([seat.isConnected, watch.state.value?.tick > 0]).toEqual([true, true])
  await replace(venue, others, first)
  expect([seat.isConnected, await venue.hooks()]).toEqual([true, ['ada connected']])
})

test('a game continues in the next release, whose new message works at once', async () => {
  await using venue = await start(first)
  const { edge, others } = await addEdge(venue, second)
  const ada = await venue.join('ada', [edge])
  const ticks = []
  const watch = ada.entity.watch()
  watch.subscribe(({ value }) => ticks.push(value?.tick ?? 0))
  await venue.advance(1_000)
  for (const [n, name] of ['echo', 'shout', 'echo'].entries()) ada.seat.send(name, `${n}`)
  await venue.advance(3_000)
  expect(ada.heard).toEqual(['0', '1!', '2'])
  await replace(venue, others, second)
  expect(ticks).toEqual(ticks.toSorted((a, b) => a - b))
  expect([watch.state.value.round, await venue.hooks()]).toEqual([1, ['ada connected']])
})

test('the hooks still pair up after a rollback to a release without connections, and a new attempt', async () => {
  await using venue = await start(first)
  const names = venue.around()
  const ada = await venue.join('ada', names)
  const watch = ada.entity.watch()
  await replace(venue, names, plain)
  await venue.advance(320_000)
  expect(watch.state.value).toBe('no room')
  ada.client.close()
  await replace(venue, names, first)
  await venue.advance(400_000)
  expect(await venue.hooks()).toEqual(['ada connected', 'ada lost'])
})

test.each([
  ['room cannot move to the new release', roomWith({}, { retired() {} }), 'd', 'service-unavailable'],
  ["socket's node has the old release", first, 'a', 'access-denied'],
])(
  'if the %s, a new message ends the seat, and later ones do not overtake it',
  async (_, old, node, code) => {
    await using venue = await start(old)
    await addEdge(venue, second)
    const { seat, heard } = await venue.join('ada', [node])
    const errors = new Set()
    seat.subscribe(({ error }) => error && errors.add(error.code))
    for (const [n, name] of ['echo', 'shout', 'echo'].entries()) seat.send(name, `${n}`)
    await venue.advance(10_000)
    expect(heard).not.toContain('2')
    expect([[...errors], seat.isConnected, await venue.hooks()]).toEqual([[code], true, ['ada connected']])
  },
)

test.for([
  ['is rebuilt', { trail: [] }, 0],
  ['is listed if that does not help', {}, 1],
])('transient state on which the new tick fails %s', async ([, ball, listed]) => {
  await using venue = await start(roomWith({ ball: {} }))
  const next = roomWith(
    { ball },
    { tick: ({ transient }) => void (transient.tick = transient.ball.trail.push(0)) },
  )
  await replace(venue, venue.around().toReversed(), next)
  const watch = (await venue.join('ada')).entity.watch()
  await venue.advance(3_000)
  const { tick } = watch.state.value
  await venue.advance(1_000)
  const stuck = JSON.stringify(await venue.through(venue.running[0].node.apps.call('stuck ls')))
  expect([watch.state.value.tick === tick, stuck.includes('tick, which keeps failing')]).toEqual([
    listed > 0,
    listed > 0,
  ])
})
