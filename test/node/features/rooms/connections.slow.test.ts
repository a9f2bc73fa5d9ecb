import { startTestNode } from 'troupe/testing'
import { describe, expect, test } from 'vitest'
import { defineApp, defineEntity } from 'troupe'
import { hall } from './hall-app.ts'
import { Venue } from './venue.ts'

describe.each([0, 1])('with %i worker threads', (threads) => {
  test('tells the entity who joins and leaves, and sends only what has committed', async () => {
    await using venue = await Venue.open(['a'], { threads })
    const [ada, bob, banned] = [await venue.join('ada'), await venue.join('bob'), await venue.join('banned')]
    expect([banned.seat.state.error.code, banned.heard, banned.seat.send('say', 'x')]).toEqual([
      'hall-denied',
      [],
      false,
    ])
    expect(bob.seat.state.value.map(({ caller }) => caller)).toEqual(['ada', 'bob'])
    for (const text of ['one', 'bug', 7, 'two']) ada.seat.send('say', text)
    ada.seat.close()
    await venue.advance(500)
    bob.client.close()
    await venue.advance(500)
    expect([ada.heard, bob.heard]).toEqual([['welcome'], ['welcome', 'one', 'two']])
    expect(await venue.hooks()).toEqual(['ada connected', 'bob connected', 'ada left', 'bob left'])
    expect((await venue.ask('read')).mirror).toEqual(['one', 'two'])
  })

  test('passivates with open sockets, and a frame wakes it', async () => {
    await using venue = await Venue.open(['a'], { threads })
    const [ada, raw] = [await venue.join('ada'), await venue.dial('raw')]
    await venue.advance(10_000)
    ada.seat.update(new Date(5))
    await venue.advance(1_000)
    expect(venue.isActive()).toBe(false)
    ada.seat.send('whoAmI')
    await venue.advance(320_000)
    expect(venue.isActive()).toBe(false)
    raw.socket.send(Uint8Array.of(1, 2))
    await venue.advance(500)
    expect(ada.heard).toEqual(['welcome', ['ada', new Date(5)], Uint8Array.of(1, 2)])
    expect(await venue.hooks()).toEqual(['ada connected', 'raw connected'])
  })

  test('shows each player their own view of transient state, and stores no tick', async () => {
    await using venue = await Venue.open(['a'], { threads })
    const ada = await venue.join('ada', ['a'], 'race')
    const [own, other, refused] = [ada, venue.user('bob'), venue.user('banned')].map(({ client }) =>
      client.entity('race', 'main').watch(),
    )
    ada.seat.send('draw', 'ace')
    await venue.advance(500)
    const [{ version }, ticks] = [own.state, []]
    own.subscribe(({ value }) => ticks.push(value?.tick))
    await venue.advance(5_000)
    expect(ticks).toEqual(Array.from({ length: 100 }, (_, n) => ticks[0] + n))
    expect([own.state.value.hand, other.state.value.hand, refused.state.error.code]).toEqual([
      'ace',
      null,
      'race-denied',
    ])
    expect(own.state.version).toBe(version)

    ada.troubles.push('client-stalled')
    ticks.length = 0
    await venue.advance(10_000)
    await venue.ask('pause', undefined, 'race/main')
    ada.troubles.pop()
    await venue.advance(1_000)
    expect(ticks.length).toBeLessThan(35)
    expect(own.state.value.tick).toBe(other.state.value.tick)
  })
})

test('a client that returns within the grace period keeps its connection', async () => {
  await using venue = await Venue.open()
  const ada = await venue.join('ada')
  // The late close of the half-open socket must not affect its successor.
  ada.sockets[0].halfOpen()
  await venue.advance(20_000)
  expect(await venue.ask('members')).toEqual([['ada', true]])
  ada.nodes.pop()
  ada.sockets.at(-1).halfOpen()
  await venue.advance(8_500)
  expect(await venue.ask('members')).toEqual([['ada', false]])
  await venue.advance(10_000)
  ada.nodes.push('a')
  await venue.advance(3_000)
  expect(await venue.hooks()).toEqual(['ada connected', 'ada lost', 'ada connected'])
})

test('after a close, nothing returns that needs a seat', async () => {
  await using venue = await Venue.open(['a', 'b', 'c'])
  const [owner, edge] = venue.around()
  const [tom, raw] = [await venue.join('tom', [edge]), await venue.dial('tom', [edge])]
  const watch = tom.entity.watch()
  watch.subscribe(() => {})
  tom.entity.subscribe(
    (text) => tom.heard.push(text),
    () => {},
  )
  const feed = Array.fromAsync(tom.entity.events(), ({ payload }) => tom.heard.push(payload)).catch(
    ({ code }) => code,
  )
  await venue.advance(2_000)
  await venue.ask('publish', 'public')
  await venue.advance(500)
  expect(tom.heard.filter((text) => text === 'public')).toHaveLength(3)
  expect(watch.state.value).toBe('public')
  const ref = venue.node(owner).node.entity(hall, 'main')
  ref.tell('kick', 'tom')
  ref.tell('publish', 'private')
  await venue.advance(3_000)
  tom.sockets[0].reset()
  await venue.advance(3_000)
  expect([...tom.heard, ...raw.heard]).not.toContain('private')
  expect(watch.state).toMatchObject({ value: undefined, error: { code: 'access-denied' } })
  expect([await feed, tom.seat.state.error.details, raw.closed]).toEqual([
    'connection-closed',
    { code: 4001, reason: 'kicked' },
    { code: 4001, reason: 'kicked' },
  ])
  expect(await venue.hooks()).toEqual(['tom connected', 'tom connected', 'tom closed', 'tom closed'])
})

test.for([
  { names: ['a'], threads: 0, users: 1 },
  { names: ['a', 'b', 'c'], threads: 1, users: 1 },
  { names: ['a', 'b', 'c'], store: 'postgres', users: 1 },
  { names: ['a', 'b', 'c'], threads: 1, users: 1, hasMoved: true },
  { names: ['a', 'b', 'c'], store: 'postgres', users: 100, hasMoved: true },
])(
  'a close spares a seat that the room admits after it: %o',
  async ({ names, users, hasMoved, ...options }) => {
    await using venue = await Venue.open(names, options)
    const [first, edge = first, spare] = venue.around()
    const ids = Array.from({ length: users }, (_, n) => `user-${n}`)
    const guests = []
    for (const id of ids) guests.push(await venue.join(id, [edge]))
    const { node, cluster } = venue.node(hasMoved ? spare : first)
    if (hasMoved) {
      const { shard, epoch } = cluster.facts.shardOf('hall/main')
      const pin = { type: 'pin', shards: [{ shard, epoch }], to: cluster.member, pin: 'operator' }
      await venue.through(cluster.councilClient.proposals.propose(pin))
      await venue.advance(3_000)
      expect(venue.around()[0]).toBe(spare)
    }

    // The close is still on its way when the new seat reaches the client's node.
    venue.network.clog(venue.peerOf(edge), 100)
    await venue.through(Promise.all(ids.map((id) => node.entity(hall, 'main').ask('kick', id))))
    const seats = guests.map(({ entity }) => entity.presence())
    await venue.advance(3_000)

    const hooks = await venue.hooks()
    for (const [n, id] of ids.entries()) {
      expect([guests[n].seat.state.error.code, seats[n].state.status]).toEqual(['connection-closed', 'live'])
      expect(hooks.filter((line) => line.startsWith(`${id} `))).toEqual([
        `${id} connected`,
        `${id} closed`,
        `${id} connected`,
      ])
    }
    expect((await venue.ask('members')).toSorted()).toEqual(ids.map((id) => [id, true]).toSorted())
  },
)

test.each([
  ['kick', 'ada', 'access-denied'],
  ['connected', {}, 'message-forbidden'],
  ['$room', {}, 'message-unknown'],
  ['say', 'x'.repeat(2_000), 'request-too-large'],
])('a refused "%s" ends the seat with the reason', async (name, payload, code) => {
  await using venue = await Venue.open()
  const { seat } = await venue.join('ada')
  seat.send(name, payload)
  seat.send('say', 'later')
  await venue.advance(200)
  expect([seat.state.error.code, (await venue.ask('read')).lines]).toEqual([code, []])
})

test('a bug in disconnected is stuck work', async () => {
  await using venue = await Venue.open()
  const [buggy, ada] = [await venue.join('buggy'), await venue.join('ada')]
  buggy.seat.close()
  await venue.advance(500)
  expect(venue.node('a').node.entityManager.stuck.itemsOf('hall/main')).toMatchObject([
    { name: 'disconnected' },
  ])
  await venue.ask('say', 'fixed')
  await venue.advance(130_000)
  expect([await venue.hooks(), ada.heard]).toEqual([
    ['buggy connected', 'ada connected', 'buggy left'],
    ['welcome', 'fixed'],
  ])
})

describe('sockets of other protocols', () => {
  test('are routed by path, with their own login and subprotocol', async () => {
    await using venue = await Venue.open()
    const dial = (secret, protocols) =>
      venue.dial(undefined, ['a'], '/devices/main', { protocols, headers: { 'x-secret': secret } })
    expect((await dial('right', ['v1', 'v2'])).socket.protocol).toBe('v2')
    for (const refused of [
      await dial('wrong', ['v1']),
      await dial('right', ['v3']),
      await venue.dial(undefined),
    ])
      expect(refused.closed.code).toBe(1006)
    expect((await venue.dial('banned')).closed).toEqual({
      code: 1008,
      reason: 'hall-denied: You may not enter',
    })
    expect(await venue.hooks()).toEqual(['device main connected'])
    expect((await venue.dial(undefined, ['a'], '/echo/a%2Fb')).heard).toEqual(['a/b'])
    expect((await venue.dial(undefined, ['a'], '/echo/fixed')).heard).toEqual(['the fixed path'])
  })

  test('deliver all frames in order, also through a full mailbox and before a close', async () => {
    await using venue = await Venue.open()
    const frames = Array.from({ length: 100 }, (_, n) => `frame ${n}`)
    const narrow = [await venue.dial('ada', ['a'], '/narrow/x'), await venue.dial('bob', ['a'], '/narrow/x')]
    const raw = await venue.dial('raw')
    await venue.through(venue.node('a').node.admin.suspend('narrow/x'))
    for (const { socket } of [raw, ...narrow]) for (const frame of frames) socket.send(frame)
    raw.socket.close(1000)
    await venue.advance(1_000)
    await venue.through(venue.node('a').node.admin.resume('narrow/x'))
    await venue.advance(10_000)
    expect([(await venue.ask('read')).lines, ...narrow.map(({ heard }) => heard)]).toEqual([
      frames,
      frames,
      frames,
    ])
    expect(await venue.hooks()).toEqual(['raw connected', 'raw left'])
  })

  test.each([
    [1009, 'request-too-large', ['x'.repeat(2_001)]],
    [1013, 'rate-limited', Array(700).fill('x')],
    [1011, /^handler-failed$/, ['bug']],
  ])('close with %i for %s, and nobody else does', async (code, reason, frames) => {
    await using venue = await Venue.open()
    const [raw, other] = [await venue.dial('raw'), await venue.dial('other')]
    for (const frame of frames) raw.socket.send(frame)
    await venue.advance(2_000)
    expect([raw.closed, other.closed]).toEqual([{ code, reason: expect.stringMatching(reason) }, undefined])
  })

  test('close when their client does not read', async () => {
    await using venue = await Venue.open()
    const [slow, other] = [await venue.dial('slow'), await venue.dial('other')]
    slow.troubles.push('client-stalled')
    for (let n = 0; n < 10; n++, await venue.advance(50)) await venue.ask('say', 'x'.repeat(20_000))
    slow.troubles.pop()
    await venue.advance(500)
    expect([slow.closed.code, other.heard.length]).toEqual([1013, 11])
  })
})

test('names a mistake in a definition or an endpoint', () => {
  expect(() => defineEntity('a', { connections: { grace: 1 }, on: {} })).toThrow('no option "grace"')
  expect(() => defineEntity('a', { connections: { graceMs: -1 }, on: {} })).toThrow('graceMs is -1')
  expect(() => defineEntity('a', { reopensOnUndo: ['doc'], on: {} })).toThrow('no resource')
  expect(() => defineApp({ name: 'a', sockets: { '/x': { entity: hall } } })).toThrow('":key"')
  expect(() => defineApp({ name: 'a', sockets: { '/:key': { entity: hall, role: 'admin' } } })).toThrow(
    'no "role"',
  )
})

test('an except that is no connection and an async transient are refused', async () => {
  await using node = await startTestNode()
  const room = defineEntity('room', {
    connections: {},
    on: { say: (self, except) => self.broadcast('secret', { except }) },
  })
  for (const except of ['an id', [{ id: 'an id' }]])
    await expect(node.entity(room, 'a').ask('say', except)).rejects.toThrow('except takes one connection')
  expect(() => defineEntity('late', { transient: async () => ({}), on: {} })).toThrow('transient is async')
})
