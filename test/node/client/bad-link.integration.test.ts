// What a client promises on a bad network, and when its user changes.
import { connect } from 'troupe/client'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { systemPlatform } from '../../../node/client/platform.ts'
import { eventually } from '../../support/readiness.ts'
import { serveInProcess } from '../../support/serve.ts'
import { badLink } from './bad-link.ts'
import { app, card, room } from './cards-app.ts'

const retry = { retry: true }
let service
beforeAll(async () => void (service = await serveInProcess({ apps: [app] })))
afterAll(() => service.stop())

const titleOf = async (key) => (await service.node.entity(card, key).ask('read')).title
const until = (read, value) => eventually(async () => expect(await read()).toEqual(value))
const outcome = (reply) =>
  reply.then(
    () => 'ok',
    ({ code }) => code,
  )

async function openTab(options) {
  const link = await badLink(service.url)
  const client = connect(link.url, { token: 'ada', ...options })
  await until(() => client.status, 'open')
  return { link, client, [Symbol.dispose]: () => (client.close(), link[Symbol.dispose]()) }
}

test('asks leave before any reply, and those without an effect do not run again after a later change', async () => {
  using tab = await openTab()
  const { link, client } = tab
  const entity = client.entity('card', 'lost')
  await entity.ask('rename', 'draft')
  link.isDeaf = true
  const replies = [['rename', 'draft'], ['publish'], ['rename', 'ready']].map(([name, title]) =>
    outcome(entity.ask(name, title, retry)),
  )
  await until(() => titleOf('lost'), 'ready')
  expect(client.pendingWrites).toBe(3)
  link.cut()
  link.isDeaf = false
  expect(await Promise.all(replies)).toEqual(['ok', 'card-unready', 'ok'])
  expect([await titleOf('lost'), client.pendingWrites]).toEqual(['ready', 0])
})

test.each(['busy', 'wait', 'read', 'forbidden'])('an unanswered "%s" holds nothing back', async (name) => {
  using tab = await openTab()
  const entity = tab.client.entity('card', name)
  tab.link.isDeaf = true
  void outcome(entity.ask(name, undefined, retry))
  void outcome(entity.ask('rename', 'next', retry))
  await until(() => titleOf(name), 'next')
  expect(tab.link.connections).toBe(1)
})

test.each([
  ['bob', 'caller-changed'],
  [undefined, 'auth-required'],
  ['ada.2', 'ok'],
])('a first request whose token becomes %s ends with %s', async (token, expected) => {
  using tab = await openTab()
  const { link, client } = tab
  link.hold()
  const replies = [
    client.entity('card', 'login').ask('rename', 'x', retry),
    client.call('whole card', {}, retry),
  ].map(outcome)
  client.setToken(token)
  link.cut()
  expect(await Promise.all(replies)).toEqual([expected, expected])
})

test.each([
  ['view', (client) => client.entity('card', 'a').watch(), ({ title }) => title],
  ['read', (client) => client.watchRead('whole card'), ({ title }) => title],
  ['query', (client) => client.watchQuery('card', { keys: ['a'] }), ({ rows }) => rows[0].fields.title],
])('caughtUp of a %s has each write, without a snapshot', async (name, watchWith, titleIn) => {
  using tab = await openTab()
  await service.node.entity(card, 'a').ask('edit', { title: name, text: 'x'.repeat(50_000) })
  const watch = watchWith(tab.client)
  await watch.caughtUp()
  const before = tab.link.bytesDown
  for (const title of ['1', '2', '2', '3']) {
    void watch.caughtUp()
    await service.node.entity(card, 'a').ask('rename', title)
    await watch.caughtUp()
    expect(titleIn(watch.state.value)).toBe(title)
  }
  expect(tab.link.bytesDown - before).toBeLessThan(2_000)
})

test('caughtUp has each change of transient state, without a snapshot', async () => {
  using tab = await openTab()
  await service.node.entity(room, 'large').ask('write', 'x'.repeat(50_000))
  const watch = tab.client.entity('room', 'large').watch()
  for (let round = 0; round < 5; round++) {
    const count = await service.node.entity(room, 'large').ask('count')
    await watch.caughtUp()
    expect(watch.state.value.count).toBe(count)
  }
  expect(tab.link.bytesDown).toBeLessThan(55_000)
})

test('a view that takes longer than three heartbeats arrives whole on one connection', async () => {
  // The client's time is that of 10 kB a second.
  const alarms = new Set()
  let nowMs = 0
  const alarm = (atMs, run) => {
    const entry = { atMs, run, cancel: () => alarms.delete(entry) }
    return (alarms.add(entry), entry)
  }
  function openSocket(url) {
    const socket = new WebSocket(url)
    socket.addEventListener('message', ({ data }) => {
      nowMs += data.length / 10
      for (const entry of alarms) if (entry.atMs <= nowMs && entry.cancel()) entry.run()
    })
    return socket
  }
  using tab = await openTab({ platform: { ...systemPlatform, now: () => nowMs, alarm, openSocket } })
  const text = 'a😀'.repeat(100_000)
  await service.node.entity(card, 'slow').ask('edit', { title: 'slow', text })
  const watch = tab.client.entity('card', 'slow').watch()
  await watch.caughtUp()
  expect([watch.state.value.log[0].text === text, nowMs > 15_000, tab.link.connections]).toEqual([
    true,
    true,
    1,
  ])
})

test('a join code stays with a guest who signs in and with a renewed token, and reaches nobody else', async () => {
  using tab = await openTab({ token: undefined })
  const seat = tab.client.entity('room', 'coded').presence(undefined, { secret: 'sesame' })
  await seat.caughtUp()
  for (const token of ['ada', 'ada.2', undefined, 'bob']) {
    tab.client.setToken(token)
    await seat.caughtUp()
  }
  expect(await service.node.entity(room, 'coded').ask('joins')).toEqual([
    'anonymous sesame',
    'ada sesame',
    'ada sesame',
    'anonymous undefined',
    'bob undefined',
  ])
})

test('a member who is invited again gets the watches back', async () => {
  using tab = await openTab()
  const watches = ['card', 'room'].map((type) => tab.client.entity(type, 'club').watch())
  await Promise.all([...watches, tab.client.entity('room', 'club').presence()].map((one) => one.caughtUp()))
  for (const [title, banned, status] of [
    ['private', 'ada', 'failed'],
    ['open', '', 'live'],
  ]) {
    await service.node.entity(card, 'club').ask('rename', title)
    await service.node.entity(room, 'club').ask('ban', banned)
    await until(() => watches.map(({ state }) => state.status), [status, status])
  }
})

test('an ask whose expired token is replaced at once ends with caller-changed', async () => {
  await using own = await serveInProcess({ apps: [app] })
  using client = connect(own.url, { token: 'expired' })
  const reply = outcome(client.entity('card', 'renewed').ask('rename', 'x', retry))
  client.setToken('ada')
  expect(await reply).toBe('caller-changed')
})
