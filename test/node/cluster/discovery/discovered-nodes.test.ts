// Tests the cache of discovered nodes.
import { expect, test } from 'vitest'
import { DiscoveredNodes, discoveredNodesMax } from '../../../../node/cluster/discovery/discovered-nodes.ts'

const at = (peer: string, address: string): { peer: string; addresses: string[] } => ({
  peer,
  addresses: [address],
})

test('replaces the address of a rediscovered node', () => {
  const found = new DiscoveredNodes()
  found.add(at('berlin', '/ip4/10.0.0.2/tcp/1'))
  found.add(at('paris', '/ip4/10.0.0.3/tcp/1'))
  found.add(at('berlin', '/ip4/10.0.0.9/tcp/1'))
  expect([...found]).toEqual([at('paris', '/ip4/10.0.0.3/tcp/1'), at('berlin', '/ip4/10.0.0.9/tcp/1')])
})

test('evicts the least recently seen node', () => {
  const found = new DiscoveredNodes()
  found.add(at('paris', '/ip4/10.0.0.3/tcp/1'))
  for (let index = 0; index < discoveredNodesMax; index++)
    found.add(at(`fake-${index}`, '/ip4/10.0.0.4/tcp/1'))
  expect([...found].some(({ peer }) => peer === 'paris')).toBe(false)
  found.add(at('berlin', '/ip4/10.0.0.2/tcp/1'))
  expect([...found].at(-1)?.peer).toBe('berlin')
  expect([...found]).toHaveLength(discoveredNodesMax)
})
