// The short ways of a seat's inputs and a room's views give the results of the long ones.
import fc from 'fast-check'
import { beforeEach, describe, expect, test, vi } from 'vitest'
import { changingViews } from '../live-views/changing-views.ts'
import { refused } from './board-room.ts'
import { Venue } from './venue.ts'

const app = 'board-room.ts'
const seed = Number(process.env['TEST_SEED'] ?? 1)

beforeEach(() => refused.clear())

test.each(['embedded', 'postgres'])(
  'a watcher has each view through reconnections and a failover, on %s',
  async (store) => {
    await using venue = await Venue.open(['a', 'b', 'c'], { store, app })
    const [owner, edge] = venue.around('board/main')
    const ada = await venue.join('ada', [edge], 'board')
    const watch = ada.entity.watch()
    const views = fc.sample(changingViews, { seed, numRuns: 12 }).flat()
    for (const [at, view] of views.entries()) {
      const isFault = at % 21 === 20 || at === 50
      if (at === 50) venue.kill(owner)
      else if (isFault) ada.sockets.at(-1).reset()
      await venue.ask('show', view, 'board/main')
      await venue.advance(isFault ? 10_000 : 200)
      expect([at, watch.state.status, watch.state.value.shown]).toEqual([at, 'live', view])
    }
  },
)

describe.each([
  ['board', false],
  ['board', true],
  ['guarded', false],
])('the inputs of a seat at a %s, with a slow login: %s', (type, isLoginSlow) => {
  const path = `${type}/main`
  async function seated() {
    const venue = await Venue.open(['a'], { app })
    const { seat, logins } = await venue.join('ada', ['a'], type)
    const login = { isRevoked: false }
    const authenticate = logins.authenticate.bind(logins)
    logins.authenticate = (token) => {
      const caller = login.isRevoked ? undefined : authenticate(token)
      return isLoginSlow ? Promise.resolve(caller) : caller
    }
    for (const [name, payload] of [['note', 0], ['bare']]) seat.send(name, payload)
    await venue.advance(100)
    return Object.assign(venue, {
      seat,
      login,
      got: async () => (await venue.advance(100), (await venue.ask('got', undefined, path)).slice(2)),
    })
  }

  test('keep their order, also among messages that are checked for the first time', async () => {
    await using venue = await seated()
    const numbers = Array.from({ length: 40 }, (_, n) => n + 1)
    for (const n of numbers) {
      if (n === 20) venue.seat.send('steer', 1)
      venue.seat.send('note', n)
    }
    expect(await venue.got()).toEqual(numbers)
  })

  test('end with the login, at the next frame', async () => {
    await using venue = await seated()
    venue.login.isRevoked = true
    venue.seat.send('note', 1)
    expect([await venue.got(), venue.seat.state.error?.code]).toEqual([[], 'auth-required'])
  })

  test('need a schema for a payload, also after the message has passed without one', async () => {
    await using venue = await seated()
    venue.seat.send('bare', 'smuggled')
    venue.seat.send('note', 1)
    expect([await venue.got(), venue.seat.state.error?.code]).toEqual([[], 'payload-refused'])
  })

  test("end when the rule's code or a later policy refuses", async () => {
    await using venue = await seated()
    if (type === 'guarded') refused.add('ada')
    else venue.running[0].node.apps.access.provider = { authenticate() {}, authorize: () => false }
    venue.seat.send('note', 1)
    expect([await venue.got(), venue.seat.state.error?.code]).toEqual([[], 'access-denied'])
  })
})

test.each([10, 16, 50, 70, 100, 330])(
  'a room that ticks every %i ms sends at most 20 views a second',
  async (ms) => {
    await using venue = await Venue.open(['a'], { app })
    const ada = await venue.join('ada', ['a'], 'board')
    const views = []
    ada.entity.watch().subscribe(({ value }) => views.push(value))
    await venue.ask('pace', ms, 'board/main')
    for (let n = 0; n < 1_000; n++) {
      if (n === 200) views.length = 0
      ada.seat.send('steer', n)
      await venue.advance(5)
    }
    expect(views.length).toBeGreaterThanOrEqual(78)
    expect(views.length).toBeLessThanOrEqual(82)
    // No tick is skipped, unless ticks are faster than views.
    if (ms >= 50)
      expect(new Set(views.map(({ shown }) => shown)).size).toBe(views.at(-1).shown - views[0].shown + 1)
  },
)

test('with a seat and a watch open, no commit is read back to find out what has changed', async () => {
  await using venue = await Venue.open(['a'])
  const ada = await venue.join('ada', ['a'])
  const watch = ada.entity.watch()
  await venue.advance(1_000)
  const { journal } = venue.running[0].node.runtime.host.durability
  const reads = ['feed', 'read'].map((name) => vi.spyOn(journal, name))
  for (let n = 0; n < 20; n++) await venue.ask('say', 'elsewhere', 'hall/other')
  await venue.advance(500)
  expect(reads.map(({ mock }) => mock.calls.length)).toEqual([0, 0])
  await venue.ask('say', 'here')
  await venue.advance(500)
  expect(watch.state.value).toBe('here')
})
