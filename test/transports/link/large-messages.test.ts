// Tests ordering between large messages and other messages to the same target.
import { expect, test } from 'vitest'
import fc from 'fast-check'
import { ManualClock } from '../../../scenarios/testing/manual-clock.ts'
import { memoryWires } from '../../../transports/memory/memory-wire.ts'
import { Envelope } from '../../../runtime/protocol/envelope.ts'
import { RemoteAddress } from '../../../runtime/contracts/remote-address.ts'
import { Link } from '../../../transports/link/link.ts'
import { largeMessageBytesMin, LargeMessageSequencer } from '../../../transports/link/large-messages.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import * as record from '../../../transports/link/record.ts'
import type { InboundRecord } from '../../../transports/link/lane-reader.ts'

interface To {
  readonly path: string
}

function arrival(kind: number, path: string, id: number, parcel?: number): InboundRecord<To> {
  const beside = parcel === undefined ? undefined : { parcel }
  return { kind, flags: 0, to: { path }, name: 'm', from: undefined, id, timeoutMs: 0, payload: id, beside }
}

test('a placeholder blocks only messages to the same target', () => {
  const got: number[] = []
  const parcels = new LargeMessageSequencer<To>(({ id }) => got.push(id))
  parcels.take(arrival(record.parcel, 'a', 1))
  parcels.take(arrival(record.tell, 'a', 11))
  parcels.take(arrival(record.tell, 'b', 12))
  expect(got).toEqual([12])
  parcels.takeLarge(arrival(record.tell, 'a', 10, 1))
  expect(got).toEqual([12, 10, 11])
})

test('a large message waits for its placeholder, and a missing one unblocks the queue', () => {
  const got: number[] = []
  const parcels = new LargeMessageSequencer<To>(({ id }) => got.push(id))
  parcels.takeLarge(arrival(record.tell, 'a', 10, 1))
  expect(got).toEqual([])
  parcels.take(arrival(record.parcel, 'a', 1))
  parcels.take(arrival(record.parcel, 'a', 2))
  parcels.take(arrival(record.tell, 'a', 11))
  parcels.missing(2)
  expect(got).toEqual([10, 11])
})

test('a fence waits for the earlier large messages of its path', () => {
  const got: number[] = []
  const parcels = new LargeMessageSequencer<To>(({ id }) => got.push(id))
  parcels.take(arrival(record.parcel, 'a', 1))
  parcels.take(arrival(record.fence, 'a', 99))
  expect(got).toEqual([])
  parcels.takeLarge(arrival(record.tell, 'a', 10, 1))
  expect(got).toEqual([10, 99])
})

test('delivers once and in order for any interleaving of the two wires', async () => {
  const message = fc.record({ to: fc.constantFrom('a', 'b', 'c'), isLarge: fc.boolean() })
  const programs = fc.tuple(fc.array(message, { maxLength: 40 }), fc.integer({ min: 0, max: 1_000_000 }))
  await fc.assert(
    fc.asyncProperty(programs, async ([messages, seed]) => {
      const clock = new ManualClock()
      const random = seededRandom(seed)
      const delayMs = (): number => random.integer(20)
      const main = memoryWires(clock, { delayMs })
      const bulk = memoryWires(clock, { delayMs })
      const got: Record<string, number[]> = { a: [], b: [], c: [] }
      const listener = { closed: () => undefined, encodeFailed: () => undefined }
      const deps = (end: 0 | 1): ConstructorParameters<typeof Link>[0] => ({
        thread: -1,
        wire: main[end],
        bulk: bulk[end],
        clock,
        refAt: () => undefined,
      })
      const sender = new Link(deps(0), { ...listener, arrived: () => undefined })
      const arrived = (_link: Link, { to, payload }: InboundRecord<RemoteAddress>): void => {
        got[to?.path ?? '']?.push((payload as { readonly id: number }).id)
      }
      void new Link(deps(1), { ...listener, arrived })
      const sent: Record<string, number[]> = { a: [], b: [], c: [] }
      for (const [id, { to, isLarge }] of messages.entries()) {
        sent[to]?.push(id)
        const envelope = new Envelope(new RemoteAddress(to), 'm', undefined, undefined, undefined)
        // The link uses only the declared size.
        sender.tell(envelope, { id }, 20, isLarge ? largeMessageBytesMin : 0)
        if (random.integer(3) === 0) await clock.advance(random.integer(10))
      }
      await clock.advance(1_000)
      expect(got).toEqual(sent)
    }),
    { numRuns: 150 },
  )
})
