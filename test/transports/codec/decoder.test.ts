// Tests that both codecs preserve values and types and return unshared memory.
import { inspect, isDeepStrictEqual } from 'node:util'
import { describe, expect, test } from 'vitest'
import { Fault } from '../../../runtime/faults/fault.ts'
import { LocalRef } from '../../../runtime/messaging/ref.ts'
import { BodyReader } from '../../../transports/codec/body-reader.ts'
import { Decoder } from '../../../transports/codec/decoder.ts'
import { admit, LaneCodec, send, StorageCodec } from './round-trip.ts'
import type { Host } from '../../../runtime/cell/cell.ts'

const kinds = [
  { kind: 'lane', Trip: LaneCodec },
  { kind: 'shelf', Trip: StorageCodec },
]
const mark = '\uFEFF'
const manyKeys = Object.fromEntries(Array.from({ length: 5_000 }, (_, index) => [`k${index}`, index]))
const values: unknown[] = [
  undefined,
  null,
  true,
  0,
  -0,
  [-0, { zero: -0 }],
  63,
  64,
  127,
  -32,
  2 ** 53,
  1.5,
  Number.NaN,
  -Infinity,
  '',
  'text 🙂',
  'é'.repeat(40),
  'x'.repeat(70_000),
  `${mark}short`,
  `${mark}${'long'.repeat(50)}`,
  { [`${mark}${'key'.repeat(50)}`]: `${mark}${'long'.repeat(50)}` },
  7n,
  -(2n ** 63n),
  2n ** 63n,
  2n ** 64n - 1n,
  2n ** 64n,
  -(2n ** 63n) - 1n,
  1n << 5_000n,
  {},
  { a: undefined, b: [undefined] },
  { 'a key': 1, '': 2, 3: 4, "'quoted'": 5, '"]: x': 6 },
  { x: 1 },
  { x: 1, __keys__: 2 },
  { __keys__: 1 },
  { toJSON: 1, hasOwnProperty: 2, valueOf: null, then: 'data', length: 3 },
  manyKeys,
  [],
  [[[]]],
  new Date(0),
  new Date(-1.5e12),
  new Date(Number.NaN),
  new Map([[{ k: 1 }, new Set(['m', new Map()])]]),
  new Map<unknown, unknown>([[Number.NaN, [1, 2]]]),
  new Set([[1], -0]),
  new ArrayBuffer(8),
  new Uint8Array([1, 2, 3]).subarray(1),
  Buffer.from('bytes'),
  new Uint8ClampedArray([300]),
  new Float16Array([1.5]),
  new Float64Array([0.1, -0]).subarray(1),
  new BigUint64Array([2n ** 64n - 1n]),
  new DataView(new ArrayBuffer(4), 1, 2),
  new Uint8Array(100_000).fill(7),
  new Int32Array(5_000).fill(-7).subarray(100),
  new ArrayBuffer(16_384),
  Buffer.alloc(16_384, 1),
  new DataView(new ArrayBuffer(20_000), 10, 19_000),
  new Uint8Array(0),
  { twice: [values0(), values0()] },
]

function values0(): object {
  return { at: new Date(1), bytes: new Uint8Array(20_000).fill(3) }
}

describe.each(kinds)('a $kind', ({ Trip }) => {
  test.each(
    values.map((value, index) => [
      `${index} ${inspect(value, { depth: 1, breakLength: Infinity }).slice(0, 40)}`,
      value,
    ]),
  )('round-trips %s', (_, value) => {
    const lane = new Trip()
    for (let frame = 0; frame < 4; frame++) {
      const [arrived] = send(lane, value)
      // Node.js 24.7 finds no two invalid dates equal.
      if (value instanceof Date) expect(arrived).toStrictEqual(value)
      else expect(isDeepStrictEqual(arrived, value)).toBe(true)
      expect(Object.is(arrived, value) && typeof value === 'object' && value !== null).toBe(false)
    }
  })

  test('round-trips a fault, including the name of its cause', () => {
    const cause = new TypeError('q')
    const fault = new Fault('a-b', 'm', { hint: 'h', details: { n: [1] }, outcome: 'unknown', cause })
    const [arrived, bare] = send(new Trip(), fault, new Fault('c-d', 'm', { hint: 'h' }))
    expect(Fault.is(arrived) && arrived.toJSON()).toEqual(fault.toJSON())
    expect(Fault.is(bare) && 'cause' in bare).toBe(false)
  })

  test('encodes a ref as its path', () => {
    // A ref that is only asked for its path needs no host.
    const ref = new LocalRef({} as Host, undefined, 'bank/ada')
    expect(send(new Trip(), { to: [ref] })).toEqual([{ to: [{ found: 'bank/ada' }] }])
  })

  test('decodes a null-prototype object as a plain object', () => {
    const record: object = Object.assign(Object.create(null), { toJSON: 1 })
    const [arrived] = send(new Trip(), record)
    expect(isDeepStrictEqual(arrived, { toJSON: 1 })).toBe(true)
  })

  test('round-trips consecutive frames with different shapes', () => {
    const lane = new Trip()
    for (let frame = 0; frame < 1_000; frame++) {
      const payloads = [
        { id: frame },
        { [`k${frame}`]: { [`n${frame % 70}`]: frame } },
        [frame, -frame],
        'text',
      ]
      expect(send(lane, ...payloads)).toEqual(payloads)
    }
  })

  test('round-trips a frame with hundreds of shapes', () => {
    const lane = new Trip()
    const payloads = Array.from({ length: 300 }, (_, index) => ({
      [`k${index}`]: { inner: index, [`n${index}`]: 1 },
    }))
    for (let frame = 0; frame < 5; frame++) expect(send(lane, ...payloads)).toEqual(payloads)
  })

  test('returns bytes that share no memory with the sender or the body', () => {
    const trip = new Trip()
    const sent = new Uint8Array([1, 2, 3])
    const admitted = admit([sent, sent.buffer])
    sent.fill(9)
    const { bytes, attachments } = trip.pack([admitted])
    const [arrived] = trip.unpack(bytes, attachments, 1)
    bytes.fill(0)
    expect(arrived).toEqual([new Uint8Array([1, 2, 3]), new Uint8Array([1, 2, 3]).buffer])
  })

  test('reads a body that lies in shared memory', () => {
    const trip = new Trip()
    const payload = { text: 'x'.repeat(200), list: ['short', 'texts'], bytes: new Uint8Array([1]) }
    const { bytes } = trip.pack([admit(payload)])
    const shared = new Uint8Array(new SharedArrayBuffer(bytes.length + 5), 5)
    shared.set(bytes)
    expect(trip.unpack(shared, [], 1)).toEqual([payload])
  })
})

test.each([
  ['nothing', []],
  ['flags alone', [0]],
  ['unknown flags', [2, 0x90]],
  ['what is no list', [0, 1]],
  ['bytes after the end', [0, 0x90, 0x90]],
  ['an attachment that is not there', [0, 0x91, 0xd4, 0x54, 0, 0x92, 16, 0x93, 0, 0, 1]],
  ['an unknown tag', [0, 0x91, 0xd4, 0x54, 0, 0x92, 15, 0xc0]],
  ['a map with a key too many', [0, 0x91, 0xd4, 0x54, 0, 0x92, 1, 0x91, 0xc0]],
  ['a date that is no number', [0, 0x91, 0xd4, 0x54, 0, 0x92, 3, 0xc0]],
  ['a bigint that is no number', [0, 0x91, 0xd4, 0x54, 0, 0x92, 4, 0xa1, 0x78]],
  ['a ref whose path is none', [0, 0x91, 0xd4, 0x54, 0, 0x92, 9, 0xa1, 0x2f]],
  ['a fault without a code', [0, 0x91, 0xd4, 0x54, 0, 0x92, 8, 0x80]],
  ['numbers out of their rows', [0, 0x91, 0xd4, 0x54, 0, 0x92, 22, 0xc4, 1, 0]],
])('the storage codec rejects %s as frame-malformed', (_, body) => {
  expect(() => new StorageCodec().unpack(new Uint8Array(body), [])).toThrow(
    expect.objectContaining({ code: 'frame-malformed' }),
  )
})

test('two lanes in one thread are independent', () => {
  const [first, second] = [new LaneCodec(), new LaneCodec()]
  for (let frame = 0; frame < 50; frame++) {
    expect(send(first, { a: frame }, { b: { c: frame } })).toEqual([{ a: frame }, { b: { c: frame } }])
    expect(send(second, { b: { c: frame } }, { d: 1 })).toEqual([{ b: { c: frame } }, { d: 1 }])
  }
})

test('preserves shared attachments and the offsets of transferred views', () => {
  const lane = new LaneCodec()
  const buffer = new ArrayBuffer(16)
  new Uint8Array(buffer).set([1, 2, 3, 4])
  const payload = { whole: buffer, part: new Uint8Array(buffer, 1, 2), wide: new Uint16Array(buffer, 2, 1) }
  const { bytes, attachments } = lane.pack([admit(payload, [buffer])])
  expect(attachments).toHaveLength(1)
  const [arrived] = lane.unpack(bytes, attachments, 1) as [typeof payload]
  expect([...arrived.part]).toEqual([2, 3])
  expect([...arrived.wide]).toEqual([0x0403])
  expect(arrived.part.buffer).toBe(arrived.whole)
})

test('decoding is reentrant from a ref lookup', () => {
  const ref = new LocalRef({} as Host, undefined, 'bank/ada')
  const found = new Map([[1, new Date(0)]])
  const refAt = (): unknown => send(new StorageCodec(), found)[0]
  const row = [admit([ref, new Date(1), { a: 'text' }, ref])]
  const expected = [[found, new Date(1), { a: 'text' }, found]]
  expect(new Decoder({ refAt }).decode(new StorageCodec().pack(row).bytes, [])).toEqual(expected)
  expect(new BodyReader({ refAt }).decode(new LaneCodec().pack(row).bytes, [], 1)).toEqual(expected)
})
