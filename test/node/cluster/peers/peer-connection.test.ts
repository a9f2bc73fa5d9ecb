// Tests when a peer connection dials.
import { expect, test } from 'vitest'
import { ManualClock } from '../../../../scenarios/testing/manual-clock.ts'
import { PeerConnection } from '../../../../node/cluster/peers/peer-connection.ts'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import { SlabPool } from '../../../../transports/session/slab-pool.ts'
import type { PeerConnectionEvents } from '../../../../node/cluster/peers/peer-connection.ts'
import type { Transport } from '../../../../runtime/contracts/transport.ts'

test('dials an inbound-only peer once its address is known', async () => {
  const clock = new ManualClock()
  const dialled: string[] = []
  const transport = {
    peer: 'a',
    dial: ({ addresses }: { readonly addresses: readonly string[] }, purpose: string) => {
      dialled.push(`${purpose} ${addresses.join()}`)
      return new Promise(() => undefined)
    },
  } as unknown as Transport
  const parts = { clock, random: seededRandom(1), transport, pool: new SlabPool(), session: 'a.1 b.2' }
  // No events occur in this test.
  const talk = new PeerConnection({ peer: 'b', uid: '2', addresses: [] }, parts, {} as PeerConnectionEvents)
  talk.line.start()
  talk.bulk.write('messages', {
    words: new Int32Array(0),
    count: 0,
    body: new Uint8Array(1),
    attachments: [],
  })
  await clock.advance(60_000)
  expect(dialled).toEqual([])
  talk.setAddresses(['memory/b'])
  await clock.advance(1_000)
  expect(dialled).toEqual(['main memory/b', 'bulk memory/b'])
})
