// Simulated TCP services, services for starting actors, and the guard of simulated scenarios.
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import * as tls from 'node:tls'
import { expect, onTestFinished, test } from 'vitest'
import { defineActor, defineApp, defineEntity } from 'troupe'
import { playScenario, simulateApp } from 'troupe/testing'
import { valve } from './valve-drill.ts'

const calm = { seeds: 1, only: [], troubleMs: 100, workload: () => undefined }

/** Runs `dial` in a handler, and returns its result. */
async function simulated(dial, accept) {
  let result
  const dialer = defineEntity('dialer', { state: () => ({}), on: { dial: () => dial(7000) } })
  await simulateApp(defineApp({ name: 'dialers', entities: [dialer] }), {
    ...calm,
    setup: ({ service }) => service('tcp://localhost:7000', accept),
    check: async ({ node }) =>
      void (result = await node.entity(dialer, 'a').ask('dial', undefined, { timeoutMs: 60_000 })),
  })
  return result
}

async function real(dial, accept) {
  const server = createServer((socket) => accept(socket.on('error', () => {}))).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  return await dial((server.address() as any).port)
}

/** The events of a client in order, with its data joined. */
const observing = (act) => async (port) => {
  const socket = connect(port, '127.0.0.1')
  const [events, chunks]: [string[], Buffer[]] = [[], []]
  for (const name of ['connect', 'end', 'timeout']) socket.on(name, () => events.push(name))
  socket.on('data', (chunk: Buffer) => chunks.push(chunk)).on('error', ({ code }: any) => events.push(code))
  act(socket)
  const hadError = await new Promise((resolve) => socket.on('close', resolve))
  return {
    events,
    hadError,
    isWhole: Buffer.concat(chunks).equals(bytes),
    bytes: Buffer.concat(chunks).length,
  }
}
const bytes = Buffer.from(Array.from({ length: 700_000 }, (_, index) => index % 251))

test.each([
  ['an echo', (socket) => socket.end(bytes), (socket) => socket.pipe(socket)],
  ['a reset', (socket) => socket.write('a'), (socket) => socket.once('data', () => socket.resetAndDestroy())],
  ['a timeout', (socket) => socket.setTimeout(200, () => socket.destroy()), (socket) => socket.resume()],
  ['a server that ends', () => undefined, (socket) => socket.end('bye')],
])('%s is the same as with real sockets', async (_, act, accept) => {
  expect(await simulated(observing(act), accept)).toEqual(await real(observing(act), accept))
})

test('faults split, refuse, reset and abandon connections, and none outlives its node', async () => {
  const seen = new Set<string>()
  const link = defineActor('link', {
    child: { backoff: { minMs: 100, maxMs: 200 } },
    resources: {
      async socket(self) {
        const socket = connect({ port: 7000, host: 'site', timeout: 9_000 })
        socket.on('error', ({ code }: any) => seen.add(code))
        await once(socket, 'connect')
        socket.on('timeout', () => (seen.add('half open'), socket.destroy()))
        socket.on('data', ({ length }) => length < 4 && seen.add('split'))
        return socket.on('close', () => self.ref.tell('closed'))
      },
    },
    on: {
      closed() {
        throw new Error('closed')
      },
    },
  })
  await simulateApp(defineApp({ name: 'links', perNode: { link } }), {
    seeds: 4,
    setup({ service }) {
      const open = new Set()
      service('tcp://site:7000', (socket) => {
        const timer = setInterval(() => socket.write('beat'), 1_000)
        open.add(socket.resume().on('close', () => (clearInterval(timer), open.delete(socket))))
      })
      return open
    },
    workload: () => undefined,
    check: ({ state, sleep }) => sleep(15_000).then(() => expect(state.size).toBe(3)),
  })
  expect([...seen].toSorted()).toEqual(['ECONNREFUSED', 'ECONNRESET', 'half open', 'split'])
})

test.each([
  ['TLS is not simulated', () => void tls.connect(7000, 'localhost')],
  ['A listening socket is not simulated', () => void createServer().listen(0, '127.0.0.1')],
  ["service('tcp://127.0.0.1:7001'", () => void connect(7001, '127.0.0.1')],
])('a refused socket says: %s', async (text, dial) => {
  await expect(simulated(dial, () => undefined)).rejects.toThrow(text)
})

test('the services of setup answer a singleton that starts', async () => {
  const tariffs = defineActor('tariffs', {
    state: () => ({ price: '' }),
    resources: {
      socket: () => ((socket) => once(socket, 'connect').then(() => socket))(connect(7000, 'site')),
    },
    async started({ state }) {
      state.price = await (
        await fetch('https://tariffs.example', { signal: AbortSignal.timeout(1_000) })
      ).text()
    },
    on: { price: ({ state }) => state.price },
  })
  await simulateApp(defineApp({ name: 'prices', singletons: { tariffs } }), {
    ...calm,
    async setup({ service, node }) {
      service('tcp://site:7000', (socket) => socket.resume())
      service('https://tariffs.example', () => new Response('3'))
      expect(await node.lookup(tariffs, 'tariffs').ask('price')).toBe('3')
    },
  })
})

test('a simulated scenario opens no real connection', async () => {
  let connections = 0
  const server = createServer((socket) => void (connections++, socket.destroy())).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  valve.port = (server.address() as any).port
  const drill = new URL('valve-drill.ts', import.meta.url).pathname
  await expect(playScenario(drill)).rejects.toMatchObject({ code: 'simulation-left' })
  expect(connections).toBe(0)
})
