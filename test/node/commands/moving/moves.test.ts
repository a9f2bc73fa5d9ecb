// A move changes nothing: no message is lost, and a root keeps its place. Each member has an actor.
import { expect, test } from 'vitest'
import { pause } from '../../../../runtime/time/pause.ts'
import { openCluster } from './cluster.ts'
import { rover } from './rover.ts'

test.each([0, 2])(
  'an actor that leaves a confined laptop loses no message, with %i threads',
  async (threads) => {
    await using opened = await openCluster({ a: 'trusted', laptop: 'local' }, { threads })
    const { cluster, nodes, call } = opened
    nodes.a.cluster.messageFilters.set('test', ({ kind }) => kind !== 'local')
    const ref = await cluster.through(nodes.a.spawn(rover, 'rover'))
    const asks = []
    let sent = 0
    let isOver = false
    const sending = (async () => {
      for (; !isOver; await pause(cluster.clock, 0.25)) {
        ref.tell('step', { number: sent++ })
        asks.push(ref.ask('ping').catch(({ code }) => code))
      }
    })()
    for (let trip = 0; trip < 6; trip++) {
      await call('move', { actor: 'rover', to: trip % 2 === 0 ? 'laptop' : 'a' })
      await cluster.advance(10)
    }
    isOver = true
    await cluster.through(sending)
    expect(new Set(await cluster.through(Promise.all(asks)))).toEqual(new Set(['pong']))
    expect(await cluster.through(ref.ask('steps'))).toEqual(
      Array.from({ length: sent }, (_, number) => ({ number })),
    )
  },
)

test('a long run of messages to a laptop is fenced, and keeps its order', async () => {
  await using opened = await openCluster({ a: 'trusted', laptop: 'local' }, { threads: 0 })
  const { cluster, nodes } = opened
  const ref = await cluster.through(nodes.a.spawn(rover, { name: 'rover', place: { node: 'laptop' } }))
  for (let number = 0; number < 20_000; number++) {
    ref.tell('step', number)
    if (number % 1_000 === 0) await cluster.advance(1)
  }
  expect(
    (await cluster.through(ref.ask('steps'))).every(
      (number, index, { length }) => number === index && length === 20_000,
    ),
  ).toBe(true)
})

test.each([
  ['main', 0],
  ['dedicated', 3],
])('the place %s holds after a move and a takeover', async (place, thread) => {
  await using opened = await openCluster()
  const { cluster, nodes, call } = opened
  const ref = await cluster.through(nodes.a.spawn(rover, { name: 'rover', place }))
  for (const to of ['b', 'a', 'b', 'c']) {
    await call('move', { actor: 'rover', to })
    expect(await call('info', { actor: 'rover' })).toMatchObject({ node: to, thread })
  }
  await cluster.advance(2_000)
  cluster.kill('c')
  await cluster.through(ref.ask('ping', undefined, { retry: true }))
  expect(await call('info', { actor: 'rover' })).toMatchObject({ thread })
})

test.each(['trusted', 'local', 'proxy'])(
  'a %s member has an actor, whose watchers hear of its loss',
  async (kind) => {
    await using opened = await openCluster({ a: 'trusted', b: 'trusted', c: kind })
    const { cluster, nodes, call } = opened
    const exits = []
    nodes.b.lookup('c/node$0').watch((exit) => exits.push(exit.cause))
    expect(await call('ask', { actor: 'c', message: 'status' })).toMatchObject({
      path: 'c/node$0',
      reply: { name: 'c', kind, status: 'up' },
    })
    expect(await cluster.through(nodes.c.lookup('a/node$0').ask('status'))).toMatchObject({ name: 'a' })
    expect(await call('kill', { actor: 'c' })).toMatchObject({ restarts: 1 })
    expect(await call('tree', { path: 'c' })).toMatchObject({ nodes: [{ node: 'c' }] })
    await expect(call('move', { actor: 'c', to: 'a' })).rejects.toMatchObject({ code: 'move-refused' })
    expect(exits).toEqual([])
    cluster.kill('c')
    await cluster.until(() => exits.length > 0)
    expect(exits).toEqual(['node-lost'])
  },
)
