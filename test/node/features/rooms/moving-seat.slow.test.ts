// A client that its node sends away keeps its seat, and loses no message in either direction.
import { expect, test } from 'vitest'
import { Venue } from './venue.ts'

const names = ['a', 'b', 'c']

/** Ada is on the room's own node, and Bob on another. */
async function seatTwo(venue) {
  const [owner, ...others] = venue.around()
  const [ada, bob] = [await venue.join('ada', [owner]), await venue.join('bob', [others[0]])]
  const statuses = new Set()
  ada.seat.subscribe(({ status }) => statuses.add(status))
  return { ada, bob, owner, others, statuses }
}

test.each(['embedded', 'postgres'].flatMap((store) => [0, 1].map((threads) => [store, threads])))(
  '%s, %d workers: a seat moves twice while its room moves too',
  async (store, threads) => {
    await using venue = await Venue.open(names, { store, threads })
    const { ada, bob, owner, others, statuses } = await seatTwo(venue)
    const [fromAda, fromBob, waits] = [[], [], []]
    for (let count = 0; count < 300; count++) {
      if (count === 20) {
        ada.moveTo(others[0])
        waits.push(venue.node(others[0]).cluster.drain(venue.node(owner).cluster.member))
      }
      if (count === 150) ada.moveTo(others[1])
      fromAda.push(`ada ${count}`)
      // Equal messages must not be taken for repeats.
      fromBob.push(`bob ${count >> 2}`)
      if (count % 10 === 5) waits.push(ada.entity.ask('say', fromAda.at(-1)))
      else expect(ada.seat.send('say', fromAda.at(-1))).toBe(true)
      bob.seat.send('say', fromBob.at(-1))
      await venue.advance(10)
    }
    await venue.through(Promise.all(waits))
    await venue.advance(1_000)
    expect(ada.heard.filter((text) => text.startsWith('bob'))).toEqual(fromBob)
    expect(bob.heard).toEqual(['welcome', ...fromAda])
    expect([...statuses]).toEqual(['live'])
    expect(ada.sockets.map(({ readyState }) => readyState)).toEqual([3, 3, 1])
    expect(ada.seat.state.value.map(({ caller }) => caller).toSorted()).toEqual(['ada', 'bob'])
    expect(await venue.hooks()).toEqual(['ada connected', 'bob connected'])
  },
)

test.each(['hall', 'club'])('the other clients of a %s list a moving client all the time', async (type) => {
  await using venue = await Venue.open(names)
  const [ada, bob] = [await venue.join('ada', ['a'], type), await venue.join('bob', ['b'], type)]
  await venue.advance(1_000)
  const counts = []
  bob.seat.subscribe(({ value }) => counts.push(value?.length))
  for (let move = 0; move < 30; move++) {
    ada.moveTo(names[(move + 1) % 3])
    await venue.advance(2_500)
  }
  expect(counts.filter((count) => count !== 2)).toEqual([])
  ada.seat.close()
  await venue.advance(1_000)
  expect(bob.seat.state.value.map(({ caller }) => caller)).toEqual(['bob'])
})

const momentsMs = [0, 40, 80, 120, 160]

test.each(['previous', 'next'].flatMap((which) => momentsMs.map((ms) => [which, ms])))(
  'if the %s socket breaks %d ms into a move, the seat returns, and its status shows any gap',
  async (which, ms) => {
    await using venue = await Venue.open(names)
    const { ada, bob, others, statuses } = await seatTwo(venue)
    const said = []
    ada.moveTo(others[1])
    for (let count = 0; count < 150; count++) {
      if (count * 10 === ms) ada.sockets.at(which === 'previous' ? 0 : -1).reset()
      said.push(`bob ${count}`)
      bob.seat.send('say', said.at(-1))
      await venue.advance(10)
    }
    await venue.advance(3_000)
    const heard = ada.heard.slice(1)
    expect(heard).toEqual(said.filter((text) => !statuses.has('stale') || heard.includes(text)))
    expect([ada.seat.isConnected, ada.seat.state.status]).toEqual([true, 'live'])
    expect(await venue.hooks()).toEqual(['ada connected', 'bob connected'])
  },
)

test.each(momentsMs)('a client that is kicked %d ms into a move stays away', async (ms) => {
  await using venue = await Venue.open(names)
  const { ada, others } = await seatTwo(venue)
  ada.moveTo(others[1])
  await venue.advance(ms)
  await venue.ask('kick', 'ada')
  await venue.advance(15_000)
  expect(ada.seat.state.error).toMatchObject({ code: 'connection-closed', details: { code: 4001 } })
  expect(await venue.ask('members')).toEqual([['bob', true]])
})
