// Two releases serve side by side, and the clients of a stopping node move without noticing.
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { shardOf } from '../../../../runtime/cluster/placement/shard-of.ts'
import { openFleet, request } from './fleet.ts'

let fleet, old, next
const keys = Array.from({ length: 12 }, (_, index) => `k${index}`)
const upTo = (length, first = 0) => Array.from({ length }, (_, index) => first + index)

beforeAll(async () => {
  fleet = await openFleet('replicas', 2)
  ;[old, next] = fleet.nodes.map(({ url }) => url)
  await fleet.start(0, 1)
  await fleet.start(1, 2)
}, 240_000)
afterAll(() => fleet[Symbol.asyncDispose]())

test('the old node passes on what only the new one knows, which decides about access', async () => {
  const visitor = fleet.client(old, { token: undefined })
  const stamps = keys.map((key) =>
    Promise.all(['stamp', 'stampGold', 'stamp'].map((name) => visitor.entity('card', key).ask(name))),
  )
  expect(await Promise.all(stamps)).toEqual(keys.map(() => [1, 2, 3]))
  expect(await visitor.call('greet', { key: 'Ada' })).toBe('Hello, Ada')
  expect(await request(`${old}/api/v1/commands/menu`, {})).toBe('["tea"]')
  await expect(visitor.entity('card', 'k0').ask('stampSecret')).rejects.toMatchObject({
    code: 'auth-required',
  })
  await expect(visitor.call('audit cafe', { key: 'k' })).rejects.toMatchObject({ code: 'auth-required' })
  await expect(visitor.call('nonsense')).rejects.toMatchObject({ code: 'command-unknown' })
  visitor.close()
})

test('a new message outlasts its default timeout behind a long handler of its shard', async () => {
  const [client, shard] = [fleet.client(old, { sendsToOwner: false }), shardOf('oven/slow')]
  const [first, second] = upTo(9_999)
    .map(String)
    .filter((key) => shardOf(`card/${key}`) === shard)
  await client.call('move', { actor: 'oven/slow', to: 'n0', yes: true })
  const baked = client.entity('oven', 'slow').ask('bake', 8_000, { timeoutMs: 60_000 })
  await sleep(500)
  const overSocket = client.entity('card', first).ask('stampGold')
  const overHttp = request(`${next}/api/v1/commands/visit`, { key: second })
  expect(await Promise.all([baked, overSocket, overHttp])).toEqual(['baked', 1, '1'])
})

test("a seat on the old node may send the new node's messages, if that node allows them", async () => {
  const visitor = fleet.client(old, { token: undefined, sendsToOwner: false })
  const [seats, heard] = [keys.map((key) => visitor.entity('table', key).presence()), keys.map(() => [])]
  for (const [index, seat] of seats.entries()) {
    seat.onMessage((value) => heard[index].push(value))
    await seat.caughtUp()
    for (const [count, name] of ['say', 'toast', 'say'].entries()) seat.send(name, new Date(count))
  }
  await expect.poll(() => heard).toEqual(keys.map(() => upTo(3).map((count) => new Date(count))))
  seats[0].send('whisper')
  await expect.poll(() => seats[0].state.error?.code).toBe('auth-required')
  visitor.close()
})

test('a watch of a new read moves its client to the new release', async () => {
  const menu = fleet.client([old, next]).watchRead('menu', {})
  await expect.poll(() => menu.state.value, { timeout: 20_000 }).toEqual(['tea'])
})

test('each node serves its own page, and the scripts of both releases', async () => {
  const urls = [old, next].flatMap((url) => ['/', '/app-1.js', '/app-2.js'].map((path) => url + path))
  expect((await Promise.all(urls.map((url) => request(url)))).join()).toBe(
    '/app-1.js,script 1,script 2,/app-2.js,script 1,script 2',
  )
})

test('a stopping node waits for the seats whose rooms are busy', async () => {
  const client = fleet.client([next, old], { sendsToOwner: false })
  const seats = keys.map((key) => client.entity('table', `busy-${key}`).presence())
  const heard = keys.map(() => [])
  await Promise.all(seats.map((seat) => seat.caughtUp()))
  // Rooms on the stopping node would delay its stop anyway.
  for (const key of keys) await client.call('move', { actor: `table/busy-${key}`, to: 'n0', yes: true })
  for (const [index, seat] of seats.entries()) {
    seat.onMessage((value) => heard[index].push(value))
    seat.send('ponder', 10_000)
  }
  const stopped = fleet.stop(1)
  for (const count of upTo(20)) {
    for (const seat of seats) expect(seat.send('say', count)).toBe(true)
    await sleep(200)
  }
  await stopped
  await expect.poll(() => heard, { timeout: 20_000 }).toEqual(keys.map(() => upTo(20)))
  client.close()
  await fleet.start(1, 2)
})

test('clients keep their order, streams, watches and subscriptions while their node stops', async () => {
  const [moving, routing] = [fleet.client([next, old], { sendsToOwner: false }), fleet.client([old, next])]
  const news = []
  await moving.subscribe('news', (item) => news.push(Number(item))).ready
  // The other node learns of the subscription a moment later. A publication returns its number of subscribers.
  await expect.poll(() => routing.call('announce', { key: '-1' })).toBe(1)
  const watched = moving.entity('card', 'mine').watch()
  const baked = keys.map((key) => moving.entity('oven', key).ask('bake', 3_000, { timeoutMs: 60_000 }))
  const told = Array.fromAsync(moving.entity('oven', 'story').stream('narrate', 150))
  const state = { isStopped: false }
  const stopped = sleep(500)
    .then(() => fleet.stop(1))
    .finally(() => (state.isStopped = true))
  const [mine, theirs] = [[], []]
  const outcome = (asked) => asked.catch(({ message }) => message)
  for (; !state.isStopped; await sleep(5)) {
    await routing.call('announce', { key: String(mine.length) })
    mine.push(outcome(moving.entity('card', 'mine').ask('stamp')))
    theirs.push(outcome(routing.entity('card', 'k1').ask('stamp')))
  }
  await stopped
  expect(await Promise.all(mine)).toEqual(upTo(mine.length, 1))
  expect(await Promise.all(theirs)).toEqual(upTo(theirs.length, 4))
  expect([await Promise.all(baked), await told]).toEqual([keys.map(() => 'baked'), upTo(150)])
  await expect.poll(() => [watched.state.value, news]).toEqual([mine.length, [-1, ...upTo(mine.length)]])
  expect([moving.url, await request(`${old}/app-2.js`)]).toEqual([old, 'script 2'])
  expect(fleet.nodes[1].log).not.toMatch(/interrupts|still in progress/)
})
