// How long a room's seats, sockets, transient state and resources live, on simulated clusters of both kinds.
import { describe, expect, test, vi } from 'vitest'
import { RoomEdge } from '../../../../node/features/rooms/room-edge.ts'
import { tickets, waits } from './club-app.ts'
import { Venue } from './venue.ts'

const staff = { id: 'staff', roles: ['staff'], attributes: { team: 7 } }

describe.each(['embedded', 'database'])('on the %s store', (store) => {
  async function open() {
    const venue = await Venue.open(['a', 'b', 'c'], { store, app: 'club-app.ts' })
    waits.sleep = (ms) => new Promise((resolve) => void venue.clock.alarm(venue.clock.now() + ms, resolve))
    const ask = (name, payload) => venue.ask(name, payload, 'club/main')
    await ask('create', ['ada', 'bob'])
    const [owner, edge] = venue.around('club/main')
    return Object.assign(venue, { club: ask, owner, edge: [edge] })
  }

  test.for(['forget', 'erase'])('%s leaves nothing for the next owner', async (how) => {
    await using venue = await open()
    const [ada, bob] = [
      await venue.join('ada', venue.edge, 'club'),
      await venue.dial('bob', venue.edge, '/clubs/main'),
    ]
    await venue.through(ada.entity.ask('say', 'old'))
    await (how === 'forget'
      ? venue.club('remove')
      : venue.through(venue.running[0].node.apps.call('erase', { actor: 'club/main' })))
    await venue.club('create', ['ada'])
    expect(await venue.club('read')).toEqual({ lines: [], draft: '', sessions: [], connections: [] })
    await venue.advance(5_000)
    expect([ada.seat.state.error?.details?.code, bob.closed.code]).toEqual([4410, 4410])
    await expect(venue.through(ada.entity.ask('say', 'new'))).rejects.toThrow('no seat')
  })

  test.for([
    ['kick', 4001],
    ['remove', 4410],
  ])('a seat that is offline during %s learns of it', async ([message, code]) => {
    await using venue = await open()
    const bob = await venue.join('bob', [...venue.edge], 'club')
    bob.nodes.length = 0
    await venue.advance(3_000)
    expect(bob.seat.isConnected).toBe(false)
    await venue.club(message, 'bob')
    await venue.advance(5_000)
    bob.nodes.push(...venue.edge)
    await venue.advance(60_000)
    expect([bob.seat.state.error?.details?.code, venue.isActive('club/main')]).toEqual([code, false])
  })

  test('a slow handler drops no seat, and hides nothing', async () => {
    await using venue = await open()
    const [ada, bob] = [
      await venue.join('ada', venue.edge, 'club'),
      await venue.join('bob', venue.edge, 'club'),
    ]
    const statuses = new Set()
    ada.seat.subscribe(({ status }) => statuses.add(status))
    ada.seat.send('say', 'question')
    ada.seat.send('think')
    await venue.advance(500)
    const watch = ada.entity.watch()
    bob.seat.close()
    await venue.advance(500)
    expect(watch.state.value.lines).toEqual(['question'])
    await venue.advance(45_000)
    expect([ada.heard, [...statuses]]).toEqual([['question', 'answer'], ['live']])
  })

  test('a socket lasts exactly as long as its session', async () => {
    await using venue = await open()
    const [ada, bob] = [
      await venue.dial('ada', venue.edge, '/clubs/main'),
      await venue.dial('bob', venue.edge, '/clubs/main'),
    ]
    bob.socket.send('close later')
    await venue.advance(15_000)
    expect([ada.closed, bob.closed.code, (await venue.club('read')).sessions]).toEqual([
      undefined,
      4408,
      ['ada', 'bob'],
    ])
    await venue.through(venue.stop(venue.owner))
    await venue.advance(25_000)
    expect([ada.closed.code, (await venue.club('read')).connections]).toEqual([1012, []])
  })

  test('a join code reaches only connected, and a ticket opens only its own door', async () => {
    await using venue = await open()
    const seat = venue
      .user(staff, venue.edge)
      .client.entity('club', 'main')
      .presence('hello', { secret: 'sesame' })
    await venue.through(seat.caughtUp())
    expect(seat.state.value).toEqual([{ id: seat.id, caller: 'staff', data: 'hello' }])
    expect((await venue.club('read')).connections).toEqual([
      { caller: 'staff', roles: expect.arrayContaining(['staff']), attributes: { team: 7 } },
    ])
    tickets.add('main')
    const sockets = [
      await venue.dial('x', venue.edge, '/devices/main'),
      await venue.dial('x', venue.edge, '/devices/main'),
    ]
    const users = [
      await venue.join(staff, venue.edge, 'device'),
      await venue.join('ada', venue.edge, 'device'),
    ]
    await venue.advance(8_000)
    expect(sockets.map(({ closed }) => closed === undefined)).toEqual([true, false])
    expect(users.map((user) => user.seat.isConnected)).toEqual([true, false])
  })
})

test.for(['embedded', 'database'])(
  'attributes that are not stored move with an idle room (%s)',
  async (store) => {
    await using venue = await Venue.open(['a', 'b', 'c'], { store, app: 'lobby-app.ts' })
    const [owner, edge] = venue.around('lobby/main')
    await venue.join({ id: 'ada', attributes: { team: 7 } }, [edge], 'lobby')
    await venue.advance(3_000)
    await venue.through(venue.stop(owner))
    expect(await venue.ask('attributes', undefined, 'lobby/main')).toEqual([{ team: 7 }])
  },
)

test("a room does not store a caller's attributes", async () => {
  await using venue = await Venue.open(['a'], { app: 'lobby-app.ts' })
  await venue.join({ id: 'ada', attributes: { team: 'night shift' } }, ['a'], 'lobby')
  const { journal } = venue.running[0].node.runtime.host.durability
  const records = await venue.through(journal.read('lobby/main', 1, 10))
  const has = (text: string) => records.some(({ body }) => Buffer.from(body).includes(text))
  expect([has('ada'), has('night shift')]).toEqual([true, false])
})

test.for(['embedded', 'database'])(
  'the first message after a failover sees the attributes (%s)',
  async (store) => {
    await using venue = await Venue.open(['a', 'b', 'c'], { store, app: 'lobby-app.ts' })
    const [owner, edge] = venue.around('lobby/main')
    await venue.join({ id: 'ada', attributes: { team: 7 } }, [edge], 'lobby')
    await venue.advance(3_000)
    venue.kill(owner)
    expect(await venue.ask('attributes', undefined, 'lobby/main')).toEqual([{ team: 7 }])
  },
)

test('a room that cannot get the attributes has their client join again', async () => {
  await using venue = await Venue.open(['a', 'b', 'c'], { app: 'lobby-app.ts' })
  const [owner, edge] = venue.around('lobby/main')
  const { seat } = await venue.join({ id: 'ada', attributes: { team: 7 } }, [edge], 'lobby')
  using refusal = vi.spyOn(RoomEdge.prototype, 'attributesOf').mockReturnValue(new Map())
  await venue.advance(3_000)
  await venue.through(venue.stop(owner))
  await venue.ask('attributes', undefined, 'lobby/main')
  await venue.advance(5_000)
  expect(refusal).toHaveBeenCalled()
  expect([seat.isConnected, await venue.ask('attributes', undefined, 'lobby/main')]).toEqual([
    true,
    [{ team: 7 }],
  ])
})

test('rooms with attributes make way for others, and keep those attributes', async () => {
  await using venue = await Venue.open(['a'], { app: 'lobby-app.ts' })
  const { client } = venue.user({ id: 'ada', attributes: { team: 7 } })
  const keys = ['a', 'b', 'c', 'd']
  for (const key of keys) await venue.through(client.entity('lobby', key).presence().caughtUp())
  for (const key of keys)
    expect(await venue.ask('attributes', undefined, `lobby/${key}`)).toEqual([{ team: 7 }])
})
