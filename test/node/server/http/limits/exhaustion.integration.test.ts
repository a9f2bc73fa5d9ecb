// One node with a heap of 192 MiB and 400 descriptors.
import { get } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { connectionsMaxFor } from '../../../../../node/server/http/limits/connection-cap.ts'
import {
  askWithoutReading,
  canLimitDescriptors,
  codeOf,
  openSockets,
  smallNodes,
  storeNotes,
} from './exhaustion.ts'

describe.skipIf(!canLimitDescriptors)('a small node', () => {
  let service, node, client
  beforeAll(async () => {
    service = await smallNodes(1, 0)
    node = service.nodes[0]
    client = node.client()
  })
  afterAll(() => service.stop())
  const statusOf = (path: string) =>
    new Promise((resolve, reject) =>
      get(node.url + path, { agent: false }, (response) => resolve(response.resume().statusCode)).on(
        'error',
        reject,
      ),
    )

  test('drops the clients that have stopped reading, and serves one that reads', async () => {
    const [key] = await storeNotes(client, 1, 1_000_008)
    using stalled = await openSockets(node.url, 30)
    for (let id = 1; id <= 12; id++) {
      askWithoutReading(stalled, id)
      // This read waits behind the round. A slow machine would otherwise fall behind, and refuse everybody as overloaded.
      expect(await client.call('lengths', { keys: [] })).toEqual([])
      await sleep(300)
      expect(await client.entity('counter', 'quiet').ask('add')).toBe(id)
    }
    await expect.poll(node.output).toContain('Dropped a slow client')
    expect(await client.entity('note', key).ask('text')).toHaveLength(1_000_008)
  })

  test('refuses a read that can never fit, and answers smaller ones that compete for memory', async () => {
    const keys = await storeNotes(client, 30, 3_000_024)
    expect(await codeOf(client.call('lengths', { keys }))).toBe('query-too-large')
    const reads = Array.from({ length: 6 }, (_, index) =>
      client.call('lengths', { keys: keys.slice(5 * index, 5 * index + 5) }, { retry: true }),
    )
    expect((await Promise.all(reads)).flat()).toEqual(keys.map(() => 3_000_024))
  })

  test('turns away clients beyond its descriptors, and answers probes meanwhile', async () => {
    {
      using crowd = await openSockets(node.url, 450)
      using rest = await openSockets(node.url, 20)
      expect(crowd.length + rest.length).toBeLessThan(connectionsMaxFor(400))
      expect(crowd.length).toBeGreaterThan(connectionsMaxFor(400) / 2)
      expect([await statusOf('/livez'), await statusOf('/api/v1/openapi.json')]).toEqual([200, 429])
      expect(await client.entity('counter', 'crowded').ask('add')).toBe(1)
    }
    await expect.poll(() => statusOf('/api/v1/openapi.json')).not.toBe(429)
  })
})
