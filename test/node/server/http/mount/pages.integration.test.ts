// A host's own pages: rendered on the server as their user, and signing in without a reload.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { createElement } from 'react'
import { renderToString } from 'react-dom/server'
import { afterAll, expect, test } from 'vitest'
import { WebSocket } from 'ws'
import { defineApp, defineEntity, startService } from 'troupe'
import { connect } from 'troupe/client'
import { useEntity, useQuery } from 'troupe/react'
import { systemPlatform } from '../../../../../node/client/platform.ts'
import type { AddressInfo } from 'node:net'

const wallet = defineEntity('wallet', {
  state: () => ({ coins: 0, pin: 1234 }),
  view: ({ coins }, viewer) => ({ text: `${viewer.id} sees ${coins}`, at: new Date(5) }),
  index: ({ coins }) => ({ coins }),
  on: { add: ({ state }) => ++state.coins },
})
const app = defineApp({
  name: 'wallets',
  entities: [wallet],
  access: {
    wallet: {
      role: 'user',
      messages: ['add'],
      watch: true,
      query: () => ({}),
      allows: ({ caller, key }) => key.includes(caller.id),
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
const mount = service.mount<typeof app>(server, {
  path: '/t',
  authenticate: ({ cookies: { id } }) => (id ? { id } : undefined),
})
await once(server.listen(0, '127.0.0.1'), 'listening')
const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/t`
for (const key of ['ada', 'bob']) await service.node.entity(wallet, key).ask('add')
afterAll(async () => {
  await service.stop()
  server.close()
})

test('reads through the view and the rules, also after a link from another site', async () => {
  const ada = mount.readerFor(new Headers({ cookie: 'id=ada', 'sec-fetch-site': 'cross-site' }))
  expect((await ada.view('wallet', 'ada')).value).toEqual({ text: 'ada sees 1', at: new Date(5) })
  expect((await ada.query('wallet')).value.rows.map(({ key }) => key)).toEqual(['ada'])
  await expect(ada.view('wallet', 'bob')).rejects.toMatchObject({ code: 'access-denied' })
  await expect(mount.readerFor({}).view('wallet', 'ada')).rejects.toMatchObject({ code: 'auth-required' })
})

test('takes a promise of headers, null for no roles and false for a visitor', async () => {
  const other = service.mount<typeof app>(createServer(), {
    path: '/t',
    authenticate: ({ cookies: { id } }) => id !== undefined && { id, roles: null },
  })
  const ada = other.readerFor(Promise.resolve({ Cookie: 'id=ada' }))
  expect((await ada.view('wallet', 'ada')).value.text).toBe('ada sees 1')
  await expect(other.readerFor({}).view('wallet', 'ada')).rejects.toMatchObject({ code: 'auth-required' })
})

test('hooks render an initial value only for its own entity or query, and its own login', async () => {
  const ada = mount.readerFor({ cookie: 'id=ada' })
  const [view, list] = [
    await ada.view('wallet', 'ada'),
    await ada.query('wallet', { limit: 5, orderBy: 'coins' }),
  ]
  using client = connect<typeof app>('/t')
  function Page({ id, limit }: { id: string; limit: number }) {
    const one = useEntity(client, 'wallet', id, { initial: view })
    const all = useQuery(client, 'wallet', { orderBy: 'coins', limit }, { initial: list })
    return [one.status, one.value?.text, all.value?.rows.length].join()
  }
  const render = (id: string, limit: number) => renderToString(createElement(Page, { id, limit }))
  expect(render('ada', 5)).toBe('stale,ada sees 1,1')
  expect(render('bob', 6)).toBe('loading,,')
  client.setToken('bob')
  expect(render('ada', 5)).toBe('loading,,')
})

/** A client that sends `headers` as a browser sends its cookies. */
function pageClient(headers: { cookie: string }) {
  const openSocket = (to: string) => new WebSocket(to, { headers: { ...headers } }) as never
  const isSignedIn = () => Promise.resolve(headers.cookie !== '')
  return connect<typeof app>(url, { platform: { ...systemPlatform, openSocket, isSignedIn } })
}

test('a watch recovers after a sign-in, and follows a change of user after reconnect()', async () => {
  const headers = { cookie: '' }
  using client = pageClient(headers)
  using watch = client.entity('wallet', 'cy+di').watch()
  const shows = async (text: string) =>
    await expect
      .poll(() => watch.state.value?.text ?? watch.state.error?.code, { timeout: 30_000 })
      .toBe(text)
  await shows('auth-required')
  headers.cookie = 'id=cy'
  await shows('cy sees 0')
  headers.cookie = 'id=di'
  client.reconnect()
  expect(watch.state.value).toBeUndefined()
  await shows('di sees 0')
})

test('requests after a sign-in take effect once each', async () => {
  const headers = { cookie: '' }
  using client = pageClient(headers)
  const add = () => client.entity('wallet', 'eve').ask('add')
  await expect(add()).rejects.toMatchObject({ code: 'auth-required' })
  headers.cookie = 'id=eve'
  expect(await add()).toBe(1)
  expect(await add()).toBe(2)
})
