import { describe, expect, test } from 'vitest'
import { Venue } from './venue.ts'

const nodes = ['a', 'b', 'c']

describe.each(['embedded', 'postgres'])('on the %s store', (store) => {
  test('a node with seated clients drains completely', async () => {
    await using venue = await Venue.open(nodes, { store })
    const [, edge] = venue.around()
    const ada = await venue.join('ada', [edge])
    ada.entity.watch()
    await venue.advance(500)
    const { staying } = await venue.through(venue.node(edge).node.apps.call('drain', { node: edge }))
    expect([staying, ada.seat.isConnected]).toEqual([[], true])
  })

  test('a node with a topic listener drains completely', async () => {
    await using venue = await Venue.open(nodes, { store })
    const [, edge] = venue.around()
    await venue.through(venue.user('ada', [edge]).client.subscribe('club/main', () => undefined).ready)
    const { staying } = await venue.through(venue.node(edge).node.apps.call('drain', { node: edge }))
    expect(staying).toEqual([])
  })

  test('sockets stay open and miss nothing while their room moves', async () => {
    await using venue = await Venue.open(nodes, { store, threads: 1 })
    const [owner, edge] = venue.around()
    const [ada, raw] = [await venue.join('ada', [edge]), await venue.dial('raw', [edge])]
    const frames = Array.from({ length: 200 }, (_, n) => `frame ${n}`)
    let stopping
    for (const [n, frame] of frames.entries()) {
      if (n === 20) stopping = venue.stop(owner)
      raw.socket.send(frame)
      await venue.advance(10)
    }
    await venue.through(stopping)
    await venue.advance(8_000)
    expect([raw.closed, ada.heard]).toEqual([undefined, ['welcome', ...frames]])
    expect(await venue.hooks()).toEqual(['ada connected', 'raw connected'])
  })

  test.each(['stop', 'kill', 'freeze'])(
    'a ticking room resumes by itself after a %s of its node',
    async (how) => {
      await using venue = await Venue.open(nodes, { store })
      const [owner, edge] = venue.around('race/main')
      const ada = await venue.join('ada', [edge], 'race')
      const watch = ada.entity.watch()
      ada.seat.send('draw', 'ace')
      await venue.advance(10_000)
      const saved = await venue.ask('save', undefined, 'race/main')
      await venue.through(Promise.resolve(venue[how](owner)))
      await venue.advance(10_000)
      const { tick, hand } = watch.state.value
      await venue.advance(1_000)
      expect([watch.state.value.tick - tick, ada.seat.isConnected, hand]).toEqual([
        20,
        true,
        how === 'stop' ? 'ace' : null,
      ])
      expect(tick).toBeGreaterThan(saved)
    },
  )

  test('the loss of the owner closes other protocols with 1012, and seats return without hooks', async () => {
    await using venue = await Venue.open(nodes, { store })
    const [owner, edge] = venue.around()
    const raw = await venue.dial('raw', [edge])
    const seats = [await venue.join('ada', [edge]), await venue.join('bob', [owner, edge])]
    venue.kill(owner)
    await venue.advance(25_000)
    await venue.ask('say', 'again')
    await venue.advance(500)
    expect([raw.closed.code, ...seats.map(({ heard }) => heard.at(-1))]).toEqual([1012, 'again', 'again'])
    expect(await venue.hooks()).toEqual(['raw connected', 'ada connected', 'bob connected', 'raw lost'])
  })

  test('a passivated room learns that the node of its sockets is lost', async () => {
    await using venue = await Venue.open(nodes, { store })
    const [, edge] = venue.around()
    await venue.join('ada', [edge])
    await venue.until(() => !venue.isActive())
    venue.kill(edge)
    await venue.advance(18_000)
    expect(await venue.hooks()).toEqual(['ada connected', 'ada lost'])
  })

  test('the sockets of a passivated room outlast its owner', async () => {
    await using venue = await Venue.open(nodes, { store })
    const [owner, edge] = venue.around()
    const raw = await venue.dial('raw', [edge])
    await venue.advance(8_000)
    venue.kill(owner)
    await venue.advance(10_000)
    await venue.ask('say', 'again')
    await venue.advance(500)
    expect([raw.closed, raw.heard]).toEqual([undefined, ['welcome', 'again']])
  })
})

test('after a restart, a connection that does not return ends without any message to its room', async () => {
  await using venue = await Venue.open()
  await venue.dial('raw')
  venue.kill('a')
  await venue.start('a', venue.nodeOptions)
  await venue.advance(330_000)
  expect(await venue.hooks()).toEqual(['raw connected', 'raw lost'])
})

test('transient state and sockets follow a move to another thread', async () => {
  await using venue = await Venue.open(['a'], { threads: 2 })
  const ada = await venue.join('ada', ['a'], 'race')
  const [watch, statuses] = [ada.entity.watch(), new Set()]
  watch.subscribe(({ status }) => statuses.add(status))
  ada.seat.send('draw', 'ace')
  await venue.advance(1_000)
  const { node } = venue.node('a')
  await venue.through(
    node.move(node.entity(node.definitions.get('race'), 'main'), {
      thread: 3 - node.coordinator.directory.homes.get('race/main').thread,
    }),
  )
  await venue.advance(2_000)
  expect([watch.state.value.hand, [...statuses]]).toEqual(['ace', ['live']])
  expect(watch.state.value.tick).toBeGreaterThan(55)
})
