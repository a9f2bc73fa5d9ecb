// Tests mDNS discovery.
import { expect, test } from 'vitest'
import { never, TestAuthority, TestCredentials, LoopbackNetwork } from './loopback-network.ts'

interface Found {
  readonly peer: string
  readonly addresses: readonly string[]
}

test('discovers reachable addresses of nodes in the same cluster only', async () => {
  await using network = new LoopbackNetwork()
  const heard: Found[] = []
  const first = Promise.withResolvers<Found>()
  const other = new TestAuthority('other')
  const found = (): void => {}
  await network.node({ found, credentials: new TestCredentials(other, { cluster: 'ponmlkjihgfedcba' }) })
  const remote = await network.node({ found })
  const near = await network.node({
    found: (peer, addresses) => {
      heard.push({ peer, addresses })
      if (peer === remote.transport.peer) first.resolve({ peer, addresses })
    },
  })
  const stream = await near.transport.dial(await first.promise, 'main', never())
  expect(stream.peer).toBe(remote.transport.peer)
  expect(new Set(heard.map(({ peer }) => peer))).toEqual(new Set([remote.transport.peer]))
})
