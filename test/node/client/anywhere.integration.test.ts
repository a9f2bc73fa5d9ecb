// The clients without a socket, and the client's bundle with only the built-ins of Safari 16.4.
import { createServer } from 'node:http'
import { runInNewContext } from 'node:vm'
import { startService } from 'troupe'
import { connect, fetchClient } from 'troupe/client'
import { build } from 'vite'
import { afterAll, expect, test, vi } from 'vitest'
import { shareWatch } from '../../../node/client/react/shared-watch.ts'
import { app } from './notes-app.ts'

const service = await startService({
  apps: [app],
  temporary: true,
  threads: 0,
  http: { listen: '127.0.0.1:0' },
})
const mount = service.mount(createServer(), { path: '/troupe' })
afterAll(() => service.stop())

test.for([
  ['fetch', (token) => fetchClient(service.url, { token })],
  ['mount', (token) => mount.readerFor({ authorization: `Bearer ${token}` })],
])('server code has the rights of its user, by %s', async ([name, clientOf]) => {
  const [user, other, due] = [clientOf(name), clientOf('other'), new Date(5)]
  const board = user.entity('board', name)
  for (const _ of [1, 2]) expect(await board.ask('add', 'tea', { idempotencyKey: 'k' })).toBe(1)
  expect(await board.ask('plan', { due }, { retry: true })).toEqual(due)
  expect((await user.view('board', name)).value).toEqual({ notes: ['tea'], due })
  expect([
    (await user.read('my notes')).value,
    await user.call('my notes'),
    await other.call('my notes'),
  ]).toEqual([['tea'], ['tea'], []])
  expect((await user.query('board')).value.rows.map(({ key }) => key)).toEqual([name])
  const refused = [
    board.ask('add', ''),
    other.view('board', name),
    other.entity('board', name).ask('add', 'x'),
    other.call('nodes'),
  ]
  expect((await Promise.allSettled(refused)).map(({ reason }) => reason?.code)).toEqual([
    'payload-refused',
    'access-denied',
    'access-denied',
    'access-denied',
  ])
})

test("another site's request changes nothing through a mount", async () => {
  const user = mount.readerFor({
    authorization: 'Bearer ada',
    host: 'localhost',
    origin: 'https://other.example',
  })
  await expect(user.entity('board', 'ada').ask('add', 'x')).rejects.toMatchObject({ code: 'auth-required' })
})

test('OpenAPI has dates, named schemas and the choices of a read', async () => {
  const text = await (await fetch(`${service.url}/api/v1/openapi.json?builtIn=false`)).text()
  for (const part of ['"format":"date-time"', '"enum":["oldest","newest"]', 'viewEntity'])
    expect(text).toContain(part)
})

test('hooks share one watch, which ends with the last of them', async () => {
  using client = connect(service.url, { token: 'ada' })
  const open = vi.fn<() => any>(() => client.entity('board', 'ada').watch())
  const [last, ...others] = Array.from({ length: 1_100 }, () => shareWatch(client, 'board', open))
  await last.caughtUp()
  for (const one of others) one.close()
  expect([open.mock.calls.length, last.state.status]).toEqual([1, 'live'])
  last.close()
  expect(last.state.status).toBe('stale')
})

const laterBuiltIns =
  /\b(Promise\.(withResolvers|try)|URL\.(canP|p)arse|(Map|Object)\.groupBy|RegExp\.escape|Error\.(isError|captureStackTrace)|AbortSignal\.any|Iterator\.from|\w*DisposableStack)\(|\.(values|keys|entries)\(\)\.(?!next)\w+|\.(toArray|getOrInsert\w*|union|intersection|difference|isSubsetOf)\(/g

async function bundle(entry) {
  const lib = { entry, name: 'troupe', formats: ['iife'] }
  const [{ output }] = await build({
    configFile: false,
    logLevel: 'error',
    build: { write: false, target: 'safari16.4', lib, rolldownOptions: { external: ['react'] } },
  })
  return output[0].code
}

test('the client and the hooks use no built-in that Safari 16.4 lacks', async () => {
  const [client, hooks] = [await bundle('node/client/index.ts'), await bundle('node/client/react/index.ts')]
  expect((client + hooks).match(laterBuiltIns)).toBeNull()
  const page = `
    for (const name of ['Hex', 'Base64']) delete Uint8Array['from' + name], delete Uint8Array.prototype['to' + name]
    delete Promise.withResolvers, delete Error.isError, delete Error.captureStackTrace, delete globalThis.Float16Array
    ${client}
    const client = troupe.connect(url, { token: 'ada' })
    const board = client.entity('board', 'ada é')
    Promise.all([board.path, board.ask('echo', Uint8Array.of(0, 255)), board.ask('add', '').catch(({ code }) => code)])
      .then(String).finally(() => client.close())`
  const globals = {
    WebSocket,
    URL,
    TextEncoder,
    TextDecoder,
    crypto,
    performance,
    setTimeout,
    clearTimeout,
    atob,
    btoa,
    url: service.url,
  }
  expect(await runInNewContext(page, globals)).toBe('board/ada%20%C3%A9,0,255,payload-refused')
})

test('fetchClient takes neither silence nor a redirection for an answer, and never prints a token', async () => {
  const server = createServer(({ url }, response) => {
    if (url.startsWith('/login')) response.end('{}')
    else if (url.startsWith('/moved')) response.writeHead(302, { location: '/login' }).end()
  })
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve))
  using _ = { [Symbol.dispose]: () => server.close().closeAllConnections() }
  for (const path of ['silent', 'moved', 'login']) {
    const board = fetchClient(`http://127.0.0.1:${server.address().port}/${path}`).entity('board', 'a')
    await expect(board.ask('add', 'tea', { timeoutMs: 1 })).rejects.toMatchObject({ code: 'connection-lost' })
  }
  expect(() => fetchClient(service.url, { token: 'a\nb' })).toThrow(/^Cannot send the token: .* header$/)
})
