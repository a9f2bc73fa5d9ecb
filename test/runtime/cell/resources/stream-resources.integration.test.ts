// Real sockets, files and clients as resources, through each way in which an incarnation ends.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createWriteStream, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { Writable } from 'node:stream'
import * as tls from 'node:tls'
import { createGzip } from 'node:zlib'
import { connectAsync } from 'mqtt'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { WebSocket, WebSocketServer } from 'ws'
import { startNode } from '../../../../index.ts'
import { holder, openers } from './holder.ts'

const load = [new URL('holder.ts', import.meta.url).href]
const psk = { ciphers: 'PSK+HIGH', maxVersion: 'TLSv1.2' } as const
const key = Buffer.alloc(16, 1)
const megabytes = Buffer.alloc(24 << 20, 'x')
const until = (check: () => unknown) => vi.waitFor(check, { timeout: 20_000, interval: 10 })

async function listening(server) {
  const sockets = new Set<any>()
  server.on('connection', (socket) => sockets.add(socket.on('error', () => {})))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void (sockets.forEach((socket) => socket.destroy()), server.close()))
  return server.address().port as number
}

async function connected(socket, event = 'connect') {
  await once(socket, event)
  return socket
}

/** Holds what `open` returns on the main thread, and counts the closes that reach the actor. */
async function holding(open, options = {}) {
  const opened: any[] = []
  const name = `resource-${openers.size}`
  openers.set(name, async (self) => {
    const resource = await open(self)
    opened.push(resource)
    for (const event of ['close', 'exit']) resource.on?.(event, () => self.ref.tell('closed'))
    return resource
  })
  const node = await startNode({ load, threads: 1, log: false })
  onTestFinished(() => node.stop())
  const events: any[] = []
  node.runtime.host.events.follow(({ kind, detail }) => void events.push({ kind, detail }))
  const ref = await node.spawn(holder, { name: 'holder', place: { thread: 0 }, ...options }, name)
  const ended = new Promise<any>((resolve) => void ref.watch(resolve))
  const ends = {
    stop: () => (ref.stop(), ended),
    restart: async () => (await node.admin.restart('holder'), until(() => expect(opened).toHaveLength(2))),
    kill: () => (ref.kill(), until(() => expect(opened).toHaveLength(2))),
    move: () => node.move(ref, { thread: 1 }),
  }
  const problems = () =>
    events.filter(({ kind, detail }) => detail?.level !== undefined || kind.includes('failed'))
  return { node, ref, opened, ends, problems }
}

const kinds = {
  async tcp() {
    const seen = { bytes: 0 }
    // It answers every chunk, and never closes its side.
    const serve = (socket) =>
      socket.on('data', ({ length }) => ((seen.bytes += length), socket.write('ok\n')))
    const port = await listening(createServer({ allowHalfOpen: true }, serve))
    return { open: () => connected(connect(port, '127.0.0.1')), bytes: () => seen.bytes }
  },
  async tls() {
    const seen = { bytes: 0 }
    const serve = (socket) => socket.on('error', () => {}).on('data', ({ length }) => (seen.bytes += length))
    const port = await listening(tls.createServer({ ...psk, pskCallback: () => key }, serve))
    const options = {
      ...psk,
      pskCallback: () => ({ psk: key, identity: 'a' }),
      checkServerIdentity: () => undefined,
    }
    return {
      open: () => connected(tls.connect(port, '127.0.0.1', options), 'secureConnect'),
      bytes: () => seen.bytes,
    }
  },
  async file() {
    const folder = mkdtempSync(join(tmpdir(), 'troupe-streams-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const file = join(folder, 'log')
    return {
      open: () => connected(createWriteStream(file, { flags: 'a' }), 'open'),
      bytes: () => readFileSync(file).length,
    }
  },
  gzip: async () => ({ open: createGzip.bind(undefined, {}) }),
  child: async () => ({ open: () => connected(spawn('cat'), 'spawn') }),
  async ws() {
    const server = new WebSocketServer({ host: '127.0.0.1', port: 0 })
    await once(server, 'listening')
    onTestFinished(() => server.close())
    return {
      open: () => connected(new WebSocket(`ws://127.0.0.1:${(server.address() as any).port}`), 'open'),
    }
  },
  async mqtt() {
    const connack = Buffer.from([0x20, 2, 0, 0])
    const port = await listening(createServer((socket) => socket.once('data', () => socket.write(connack))))
    return { open: () => connectAsync(`mqtt://127.0.0.1:${port}`) }
  },
}

describe.each(Object.keys(kinds))('%s', (kind) => {
  test.each(['stop', 'restart', 'kill', 'move'])(
    'a %s closes it without an error or a message',
    async (end) => {
      const { open, bytes } = await kinds[kind]()
      const { ref, opened, ends, problems } = await holding(open)
      const [first] = opened
      // It passes a stream's error on to an emitter without a listener.
      if (first.readable) createInterface({ input: first })
      const closed = new Promise((resolve) => first.once('close', resolve))
      if (bytes !== undefined && end !== 'kill') (first.write('first'), first.write(megabytes))
      await ends[end]()
      if (bytes !== undefined && end !== 'kill') await until(() => expect(bytes()).toBe(5 + megabytes.length))
      // This peer keeps its side open.
      if (kind === 'tcp') first.destroy()
      await closed
      if (end !== 'stop') expect(await ref.ask('closes')).toBe(0)
      expect(problems()).toEqual([])
    },
  )
})

test.each(['stop', 'move'])(
  'a peer that reads nothing does not fail a %s, and the loss is logged',
  async (end) => {
    const port = await listening(createServer((socket) => socket.pause()))
    const { opened, ends, problems } = await holding(() => connected(connect(port, '127.0.0.1')), {
      shutdownMs: 1_000,
    })
    opened[0].write(megabytes)
    const result = await ends[end]()
    if (end === 'stop') expect(result.cause).toBe('stopped')
    expect(opened[0].destroyed).toBe(true)
    expect(problems()).toMatchObject([
      { detail: { level: 'warn', message: expect.stringContaining('unwritten') } },
    ])
  },
)

test('an upload is aborted instead of ended, and a disposer of its own is kept', async () => {
  const calls: string[] = []
  const upload = () =>
    new Writable({
      write: (_chunk, _encoding, done) => done(),
      final: (done) => (calls.push('committed'), done()),
      destroy: (error, done) => (calls.push(String(error?.name)), done(error)),
    })
  await (await holding(upload)).ends.stop()
  const own = () => Object.assign(upload(), { [Symbol.asyncDispose]: async () => void calls.push('own') })
  await (await holding(own)).ends.stop()
  expect(calls).toEqual(['AbortError', 'own'])
})

test("the process's own output stays open", async () => {
  const { ends, problems } = await holding(() => process.stderr)
  await ends.stop()
  expect([process.stderr.writable, problems()]).toEqual([true, []])
})
