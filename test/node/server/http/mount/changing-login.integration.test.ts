// Open operations of a client whose user changes, or whose login cannot be checked for a while.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { afterAll, expect, test } from 'vitest'
import { defineApp, defineEntity, startService } from '../../../../../index.ts'
import { connect } from '../../../../../node/client/index.ts'
import { anything } from '../../../../support/schemas.ts'
import type { AddressInfo } from 'node:net'

const diary = defineEntity('diary', {
  state: () => ({ count: 0 }),
  events: { wrote: (state, _text: string) => void state.count++ },
  view: ({ count }) => count,
  accepts: { write: anything },
  on: { write: (self, text: string) => self.persist('wrote', text) },
})
const app = defineApp({
  name: 'diaries',
  entities: [diary],
  access: {
    diary: {
      role: 'user',
      messages: ['write'],
      watch: true,
      events: ['wrote'],
      topic: true,
      allows: ({ caller }) => caller.id === 'ada',
    },
  },
})
const service = await startService({
  apps: [app],
  temporary: true,
  threads: 0,
  http: { listen: '127.0.0.1:0' },
})
const server = createServer()
let isDown = false
service.mount(server, {
  path: '/t',
  authenticate({ token }) {
    if (isDown) throw new Error('the session store is down')
    return token === undefined ? undefined : { id: token.slice(0, 3) }
  },
})
await once(server.listen(0, '127.0.0.1'), 'listening')
const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/t`
afterAll(async () => {
  await service.stop()
  server.close()
})

test.each([
  ['eve', 'caller-changed', 'access-denied'],
  [undefined, 'auth-required', 'auth-required'],
])(
  'a feed and a topic survive a renewed token, and end with the token %s',
  async (token, feedCode, topicCode) => {
    using client = connect<typeof app>(url, { token: 'ada-1' })
    const own = client.entity('diary', feedCode)
    const refusal = Promise.withResolvers<unknown>()
    await own.subscribe(() => undefined, refusal.resolve).ready
    const feed = own.events()
    for (const renewed of ['ada-2', 'ada-3']) {
      client.setToken(renewed)
      await own.ask('write', renewed)
      expect((await feed.next()).value).toMatchObject({ payload: renewed })
    }
    client.setToken(token)
    await expect(feed.next()).rejects.toMatchObject({ code: feedCode })
    expect(await refusal.promise).toMatchObject({ code: topicCode })
  },
)

test('a watch recovers after authenticate has thrown', async () => {
  using client = connect<typeof app>(url, { token: 'ada' })
  using watch = client.entity('diary', 'quiet').watch()
  const becomes = (status: string) =>
    new Promise<void>((resolve) => {
      watch.subscribe(() => {
        if (watch.state.status === status) resolve()
      })
    })
  await becomes('live')
  isDown = true
  await becomes('failed')
  expect(watch.state.value).toBeUndefined()
  isDown = false
  await becomes('live')
  expect(watch.state.value).toBe(0)
})

test('a visitor does not see what authenticate has thrown', async () => {
  isDown = true
  const response = await fetch(`${url}/api/v1/actors/ask`, { method: 'POST', body: '{}' }).finally(
    () => (isDown = false),
  )
  expect([response.status, await response.text()]).toEqual([
    500,
    expect.not.stringContaining('session store'),
  ])
})

test('a request between two changes of cookies fails with caller-changed', async () => {
  await using own = await startService({
    apps: [app],
    temporary: true,
    threads: 0,
    http: { listen: '127.0.0.1:0' },
  })
  await using host = createServer()
  own.mount(host, { path: '/t', authenticate: () => ({ id: 'ada' }) })
  await once(host.listen(0, '127.0.0.1'), 'listening')
  using client = connect(`http://127.0.0.1:${host.address().port}/t`)
  const write = (retry) =>
    client
      .entity('diary', 'a')
      .ask('write', '', { retry })
      .then(
        () => 'done',
        ({ code }) => code,
      )
  client.reconnect()
  const between = [write(true), write(false)]
  client.reconnect()
  expect(await Promise.all([...between, write(true)])).toEqual(['caller-changed', 'caller-changed', 'done'])
})
