// The WebSocket transport on loopback: its addresses, fallback, authentication and relaying.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { connect, createServer as createTcpServer } from 'node:net'
import { pipeline } from 'node:stream'
import { expect, onTestFinished, test, vi } from 'vitest'
import { Listener } from '../../../node/server/http/listener.ts'
import { announceAddress, relayAddress } from '../../../transports/libp2p/node-address.ts'
import { freePort } from '../../support/programs.ts'
import { LoopbackNetwork, TestAuthority, TestCredentials, never } from './loopback-network.ts'
import { countMessages, sendMessages } from './numbered-messages.ts'

vi.setConfig({ testTimeout: 60_000 })

async function served(announce: string[] = []) {
  const tunnels = await Listener.open({ listen: '127.0.0.1:0' })
  onTestFinished(() => tunnels.close())
  return { tunnels, announce: [...announce, tunnels.url] }
}

test.each([
  ['https://example.com/', '/dns/example.com/tcp/443/tls/ws'],
  ['wss://localhost:8443/a/b/', '/dns/localhost/tcp/8443/tls/ws/http-path/a%2Fb'],
  ['http://[::1]', '/ip6/::1/tcp/80/ws'],
])('reads %s', (url, address) => {
  expect(String(announceAddress(url))).toBe(address)
})

test('prefers TCP, and falls back to a WebSocket that carries messages intact', async () => {
  await using network = new LoopbackNetwork()
  const near = await network.node()
  const [direct] = await network.pair(near, await network.node(await served()))
  expect(direct.address).not.toContain('/ws')
  const [dialled, taken] = await network.pair(
    near,
    await network.node(await served([`127.0.0.1:${await freePort()}`])),
  )
  expect([dialled.address, taken.address]).toEqual(
    Array(2).fill(expect.stringMatching(/^\/ip4\/127.0.0.1\/tcp\/\d+\/ws/)),
  )
  const heard = countMessages(taken)
  await sendMessages(dialled, 20_000)
  expect(await heard.until(20_000)).toEqual({ count: 20_000, bad: 0 })
})

test('dials a failed WebSocket again while the TCP address stays silent', async () => {
  const options = await served()
  let attempts = 0
  await using silent = createTcpServer((socket) => socket.on('error', () => {}).resume())
  await using restarting = createTcpServer((socket) => {
    if (++attempts === 1) socket.destroy()
    else pipeline(socket, connect(Number(new URL(options.tunnels.url).port), '127.0.0.1'), socket, () => {})
  })
  const ports = [await freePort(), await freePort()]
  await once(silent.listen(ports[0], '127.0.0.1'), 'listening')
  await once(restarting.listen(ports[1], '127.0.0.1'), 'listening')
  await using network = new LoopbackNetwork()
  const [near, far] = [await network.node(), await network.node(options)]
  const addresses = [`127.0.0.1:${ports[0]}`, `http://127.0.0.1:${ports[1]}`]
  const stream = await near.transport.dial({ peer: far.transport.peer, addresses }, 'main', never())
  expect([stream.address, attempts]).toEqual([expect.stringContaining('/ws'), 2])
})

test("refuses another cluster's node, and everyone unless a URL is announced", async () => {
  await using network = new LoopbackNetwork()
  const server = await network.node({ ...(await served()), listen: [] })
  const stranger = await network.node({
    credentials: new TestCredentials(new TestAuthority(), { roots: [network.authority.root] }),
  })
  await expect(stranger.dial(server)).rejects.toMatchObject({ code: 'peer-refused' })
  const { tunnels } = await served()
  const member = await network.node({ tunnels })
  await expect(
    server.transport.dial({ peer: member.transport.peer, addresses: [tunnels.url] }, 'main', never()),
  ).rejects.toMatchObject({ code: 'peer-unreachable', details: { isRefused: false } })
  await expect(network.node({ announce: [tunnels.url] })).rejects.toThrow('troupe serve')
})

test('never bypasses HTTPS_PROXY unless NO_PROXY says so', async () => {
  const proxy = createServer().on('connect', (_, socket) => socket.end('HTTP/1.1 403 Seen by proxy\r\n\r\n'))
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void (proxy.close(), vi.unstubAllEnvs()))
  const address = `127.0.0.1:${(proxy.address() as { port: number }).port}`
  await using network = new LoopbackNetwork()
  const [near, far] = [await network.node(), await network.node()]
  const target = { peer: far.transport.peer, addresses: [`https://127.0.0.1:${await freePort()}`] }
  for (const [url, exempt, outcome] of [
    [`user:password@${address}`, 'other.test', 'Seen by proxy'],
    [`socks5://${address}`, 'other.test', 'not the URL of an HTTP proxy'],
    [`socks5://${address}`, 'other.test, 127.0.0.1', 'ECONNREFUSED'],
  ]) {
    vi.stubEnv('https_proxy', url).stubEnv('no_proxy', exempt)
    await expect(near.transport.dial(target, 'main', never())).rejects.toThrow(outcome)
  }
})

test('reaches a node through a relay that it reserved over a WebSocket', async () => {
  await using network = new LoopbackNetwork()
  const options = await served()
  const { transport } = await network.node({ ...options, isRelay: true })
  const local = await network.node({ listen: [], relays: [`${options.tunnels.url}/p2p/${transport.peer}`] })
  const [dialled] = await network.pair(await network.node(), local)
  expect(dialled.way).toBe('relayed')
  expect(() => relayAddress(`${options.tunnels.url}/path/p2p/${transport.peer}`)).toThrow('without a path')
})
