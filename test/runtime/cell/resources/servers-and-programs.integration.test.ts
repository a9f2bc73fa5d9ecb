import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync, readFileSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { createServer as createHttpServer } from 'node:http'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { WebSocket, WebSocketServer } from 'ws'
import { defineActor, startNode } from 'troupe'

async function holding(openResource: () => unknown, shutdownMs = 5_000) {
  const node = await startNode({ threads: 0 })
  let resource: any
  const holder = defineActor('holder', {
    resources: { held: async () => (resource = await openResource()) },
    on: { ping: () => 'pong' },
  })
  const ref = await node.spawn(holder, { shutdownMs })
  const stop = () => {
    const exit = new Promise<any>((resolve) => ref.watch(resolve))
    ref.stop()
    return exit
  }
  return { stop, resource, port: resource.address?.().port, [Symbol.asyncDispose]: () => node.stop() }
}

const listening = async (server) => (await once(server.listen(0, '127.0.0.1'), 'listening'), server)
const textOf = async (socket) => Buffer.concat(await socket.toArray()).toString()

test('flushes and ends the connections of a TCP server, also one accepted while it was opening', async () => {
  const accepted: any[] = []
  const devices: any[] = []
  const dial = async (server) => {
    devices.push(connect(server.address().port, '127.0.0.1'))
    await once(server, 'connection')
    return server
  }
  await using held = await holding(async () =>
    dial(await listening(createServer((socket) => accepted.push(socket)))),
  )
  await dial(held.resource)
  for (const socket of accepted) socket.write('x'.repeat(8_000_000))
  const [, ...texts] = await Promise.all([held.stop(), ...devices.map(textOf)])
  expect(texts.map(({ length }) => length)).toEqual([8_000_000, 8_000_000])
})

test('lets an HTTP request finish, and handles no further one on its connection', async () => {
  const responses: any[] = []
  await using held = await holding(() =>
    listening(createHttpServer((_, response) => responses.push(response))),
  )
  const request = 'GET / HTTP/1.1\r\nhost: a\r\n\r\n'
  const socket = connect(held.port, '127.0.0.1')
  socket.write(request)
  await once(held.resource, 'request')
  const stopped = held.stop()
  await expect.poll(() => held.resource.listening).toBe(false)
  socket.write(request)
  await sleep(50)
  responses[0].end('finished')
  expect(await textOf(socket)).toMatch(/finished$/)
  expect([(await stopped).cause, responses.length]).toEqual(['stopped', 1])
})

test('cuts an HTTP request that outlasts shutdownMs, without killing the actor', async () => {
  await using held = await holding(() => listening(createHttpServer(() => {})), 1_000)
  const response = fetch(`http://127.0.0.1:${held.port}`).catch(() => 'cut')
  await once(held.resource, 'request')
  expect([(await held.stop()).cause, await response]).toEqual(['stopped', 'cut'])
})

test('closes the clients of a ws server behind their last message, and ignores what they still send', async () => {
  const heard: unknown[] = []
  await using held = await holding(async () => {
    const server = new WebSocketServer({ port: 0, host: '127.0.0.1' })
    await once(server, 'listening')
    return server.on('connection', (socket) => socket.on('message', (data) => heard.push(data)))
  })
  const client = new WebSocket(`ws://127.0.0.1:${held.port}`)
  await once(client, 'open')
  client.pause()
  const [peer] = held.resource.clients
  peer.send('last')
  await held.stop()
  client.send('late')
  const events = Promise.all([once(client, 'message'), once(client, 'close'), once(peer, 'close')])
  client.resume()
  const [[message], [code]] = await events
  expect([String(message), code, heard]).toEqual(['last', 1001, []])
})

test.for([
  ['waits for a program to exit', 'setTimeout(() => process.exit(7), 200)', [7, null]],
  ['kills a program that ignores SIGTERM', '', [null, 'SIGKILL']],
] as const)('%s', async ([, onSignal, end]) => {
  await using held = await holding(async () => {
    const script = `process.on('SIGTERM', () => { ${onSignal} }); setTimeout(() => {}, 60_000); console.log('ready')`
    const program = spawn(process.execPath, ['-e', script])
    await once(program.stdout, 'data')
    return program
  }, 3_000)
  expect((await held.stop()).cause).toBe('stopped')
  expect([held.resource.exitCode, held.resource.signalCode]).toEqual(end)
})

test('flushes the write stream of a FileHandle', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-handle-'))
  const file = join(folder.path, 'lines')
  await using held = await holding(async () => (await open(file, 'a')).createWriteStream())
  for (let line = 0; line < 100; line++) held.resource.write('line\n')
  await held.stop()
  expect(readFileSync(file, 'utf8')).toBe('line\n'.repeat(100))
})

test('lets a program read all of its input', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-input-'))
  const file = join(folder.path, 'lines')
  const script = `process.stdin.pipe(require('node:fs').createWriteStream(${JSON.stringify(file)})); console.log('ready')`
  await using held = await holding(() => spawn(process.execPath, ['-e', script]), 60_000)
  await once(held.resource.stdout, 'data')
  for (let line = 0; line < 20_000; line++) held.resource.stdin.write(`${'x'.repeat(99)}\n`)
  await held.stop()
  expect([readFileSync(file).length, held.resource.exitCode]).toEqual([2_000_000, 0])
})

test('a request in progress can use the resources that were declared before its server', async () => {
  await using node = await startNode({ threads: 0 })
  const server = createHttpServer()
  const holder = defineActor('holder', {
    resources: {
      greeting: () => 'hello',
      http: (self: any) =>
        listening(
          server.on('request', async (_, response) => {
            self.ref.stop()
            await expect.poll(() => server.listening).toBe(false)
            response.end(self.resources.greeting)
          }),
        ),
    },
    on: {},
  })
  await node.spawn(holder)
  const response = await fetch(`http://127.0.0.1:${(server.address() as any).port}`)
  expect(await response.text()).toBe('hello')
})
