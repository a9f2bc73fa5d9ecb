// Tests the framing of join requests and responses.
import { expect, test } from 'vitest'
import {
  sendJoinRequest,
  joinFrameBytesMax,
  decodeJoinFrame,
  joinResponseMsMax,
  encodeJoinFrame,
} from '../../../../../node/cluster/trust/join/join-framing.ts'
import { FakeJoinStream } from '../../fixtures/fake-join-stream.ts'
import { ManualClock } from '../../../../../scenarios/testing/manual-clock.ts'

function headOf(length: number): Uint8Array {
  const head = new Uint8Array(4)
  new DataView(head.buffer).setUint32(0, length)
  return head
}

interface Asking {
  readonly clock: ManualClock
  readonly stream: FakeJoinStream
  readonly end: Promise<unknown>
}

function begin(): Asking {
  const clock = new ManualClock()
  const stream = new FakeJoinStream()
  const end = sendJoinRequest(stream, Uint8Array.of(7), clock).catch((fault: unknown) => fault)
  return { clock, stream, end }
}

test('decodes a frame only once it is complete', () => {
  const letter = encodeJoinFrame(Uint8Array.of(1, 2, 3))
  for (let end = 0; end < letter.byteLength; end++)
    expect(decodeJoinFrame(letter.subarray(0, end))).toBe(undefined)
  expect(decodeJoinFrame(letter)).toEqual(Uint8Array.of(1, 2, 3))
})

test('rejects empty and oversized frames, and trailing bytes', () => {
  expect(decodeJoinFrame(headOf(0))).toBe('malformed')
  expect(decodeJoinFrame(headOf(joinFrameBytesMax))).toBe(undefined)
  expect(decodeJoinFrame(headOf(joinFrameBytesMax + 1))).toBe('malformed')
  expect(decodeJoinFrame(Uint8Array.of(...encodeJoinFrame(Uint8Array.of(1)), 2))).toBe('malformed')
})

test('reassembles a response byte by byte and closes the stream', async () => {
  const { clock, stream, end } = begin()
  expect(stream.written).toEqual(encodeJoinFrame(Uint8Array.of(7)))
  stream.come(encodeJoinFrame(Uint8Array.of(8, 9)), 1)
  expect(await end).toEqual(Uint8Array.of(8, 9))
  expect([stream.end, clock.nextAlarmMs]).toEqual(['closed', Infinity])
})

test('rejects an oversized response by its header', async () => {
  const { stream, end } = begin()
  stream.come(headOf(joinFrameBytesMax + 1))
  expect(await end).toMatchObject({ code: 'peer-refused', outcome: 'unknown' })
  expect(stream.end).toBe('aborted')
})

test('reports an unknown outcome on timeout or disconnect', async () => {
  const silent = begin()
  await silent.clock.advance(joinResponseMsMax - 1)
  expect(silent.stream.end).toBe(undefined)
  await silent.clock.advance(1)
  expect(await silent.end).toMatchObject({ code: 'peer-unreachable', outcome: 'unknown' })
  const gone = begin()
  gone.stream.come(headOf(3))
  gone.stream.cut()
  expect(await gone.end).toMatchObject({ code: 'peer-unreachable', outcome: 'unknown' })
  expect(gone.clock.nextAlarmMs).toBe(Infinity)
})
