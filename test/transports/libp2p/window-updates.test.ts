// Tests coalescing of yamux window updates.
import { expect, test } from 'vitest'
import { unannouncedBytesMax, WindowUpdates } from '../../../transports/libp2p/window-updates.ts'
import { windowBytesDefault } from '../../../transports/libp2p/stack.ts'

/** As yamux writes one. */
function header(type: number, flags: number, stream: number, length: number): Uint8Array {
  const bytes = Buffer.alloc(12)
  bytes.writeUInt8(type, 1)
  bytes.writeUInt16BE(flags, 2)
  bytes.writeUInt32BE(stream, 4)
  bytes.writeUInt32BE(length, 8)
  return bytes
}

test('sums updates and sends them once', () => {
  const updates = new WindowUpdates()
  expect(updates.take()).toEqual([])
  expect([updates.keep([header(1, 0, 3, 100)]), updates.keep([header(1, 0, 3, 7)])]).toEqual([true, true])
  expect(updates.take().map((bytes) => Buffer.from(bytes))).toEqual([header(1, 0, 3, 107)])
  expect(updates.take()).toEqual([])
})

test('withholds only a small part of the window', () => {
  const updates = new WindowUpdates()
  expect(updates.keep([header(1, 0, 1, unannouncedBytesMax - 1)])).toBe(true)
  expect(updates.keep([header(1, 0, 1, 1)])).toBe(false)
  expect(unannouncedBytesMax * 4).toBeLessThanOrEqual(windowBytesDefault)
})

test.each([
  ['an update that opens a stream', [header(1, 2, 1, 5)]],
  ['one that ends it', [header(1, 4, 1, 0)]],
  ['data', [header(0, 0, 1, 5), new Uint8Array(5)]],
  ['a ping', [header(2, 1, 0, 5)]],
  ['two at a time', [header(1, 0, 1, 5), header(1, 0, 1, 5)]],
])('%s does not wait', (_, pieces) => {
  expect(new WindowUpdates().keep(pieces)).toBe(false)
})

test('an update for another stream flushes the pending one', () => {
  const updates = new WindowUpdates()
  updates.keep([header(1, 0, 1, 5)])
  expect(updates.keep([header(1, 0, 3, 5)])).toBe(false)
  expect(updates.take()).toHaveLength(1)
})
