// Tests copying payloads between lanes. The oracle is the decoder: a copy must arrive as the original would have.
import { isDeepStrictEqual } from 'node:util'
import { expect, test } from 'vitest'
import { Fault } from '../../../runtime/faults/fault.ts'
import { PackedPayload } from '../../../transports/codec/packed-payload.ts'
import { payloadDepthMax } from '../../../runtime/protocol/payload.ts'
import { plainBytes } from '../../../transports/codec/plain.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { resetFlag, shapesMax, shortShape, tokens } from '../../../transports/codec/tokens.ts'
import { admit, LaneCodec, rawBody, send } from './round-trip.ts'
import type { Random } from '../../../runtime/contracts/random.ts'

const seed = process.env['TEST_SEED'] ?? 1
const always = (): boolean => true

const plainLeaves = [0, 127, 128, -1, 70_000, 2.5, NaN, 7n, null, undefined, true, '', 'é', 'text']
const rareLeaves = [
  ...[32, 256, 1_025, 5_000].map((length) => 'x'.repeat(length)),
  'ж🙂',
  '\uFEFFa text with a byte order mark',
  -0,
  2n ** 70n,
  new Date(5),
  Uint8Array.of(1, shortShape, tokens.newShape),
  new Float64Array([1.5]),
  new Fault('a-b', 'm', { hint: 'h', details: { a: [1] } }),
  { constructor: 1 },
  Array.from({ length: 300 }, (_, index) => index),
]

function valueOf(random: Random, depth: number, keys: number): unknown {
  const inner = (): unknown => valueOf(random, depth - 1, keys)
  const kind = random.integer(depth === 0 ? 10 : 20)
  if (kind === 0) return rareLeaves[random.integer(rareLeaves.length)]
  if (kind < 10) return plainLeaves[random.integer(plainLeaves.length)]
  if (kind === 10) return new Map([['key', inner()]])
  if (kind < 13) return Array.from({ length: random.integer(4) }, inner)
  return Object.fromEntries(
    Array.from({ length: random.integer(3) }, () => [`k${random.integer(keys)}`, inner()]),
  )
}

function receive(
  lane: LaneCodec,
  payloads: readonly unknown[],
  isRelayed: (index: number) => boolean = always,
): unknown[] {
  const { bytes, attachments } = lane.pack(payloads.map((payload) => admit(payload)))
  const received = lane.reader.decode(bytes, attachments, payloads.length, isRelayed)
  // A frame is valid only during the call.
  bytes.fill(0xff)
  return received
}

test.each([
  ['few shapes', 3],
  ['more shapes than fit one byte', 12],
  ['more shapes than a lane holds', 45],
])('payloads of two lanes and of this thread share a third lane, with %s', (_, keys) => {
  const random = seededRandom(`${seed} ${keys}`)
  const sources = [new LaneCodec(), new LaneCodec()]
  const onward = new LaneCodec()
  let packed = 0
  for (let frame = 0; frame < 700; frame++) {
    const row = (): unknown[] => Array.from({ length: 1 + random.integer(8) }, () => valueOf(random, 3, keys))
    const [first, own, second] = [row(), row(), row()]
    const relayed = [
      ...receive(sources[0]!, first, () => random.integer(5) > 0),
      ...own,
      ...receive(sources[1]!, second),
    ]
    packed += relayed.filter((one) => one instanceof PackedPayload).length
    const [arrived, sent] = [send(onward, ...relayed), [...first, ...own, ...second]]
    if (!isDeepStrictEqual(arrived, sent)) expect(arrived).toEqual(sent)
  }
  expect(packed).toBeGreaterThan(3_000)
})

test('writes keys inline when the onward lane has no room for the shape', () => {
  const [source, onward] = [new LaneCodec(), new LaneCodec()]
  send(onward, ...Array.from({ length: shapesMax + 1 }, (_, index) => ({ [`k${index}`]: 0 })))
  const payload = { a: 'one', b: { c: 'two', d: ['three'] }, e: 'four' }
  const [, packed] = receive(source, [payload, payload])
  expect(packed).toBeInstanceOf(PackedPayload)
  expect(onward.pack([packed]).bytes[5]).toBe(tokens.loose)
  expect(send(onward, packed, 'after')).toEqual([payload, 'after'])
})

test('a packed payload survives a reset of the shapes of either lane', () => {
  const [source, onward] = [new LaneCodec(), new LaneCodec()]
  const [, packed] = receive(source, [{ a: 1 }, { a: 2 }])
  expect(send(onward, packed)).toEqual([{ a: 2 }])
  for (const lane of [source, onward]) {
    expect(() => lane.pack([Symbol('mutated')])).toThrow('changed after it was sent')
    send(lane, { b: 1 })
  }
  expect(send(onward, packed)).toEqual([{ a: 2 }])
})

test('is charged the same size as its value', () => {
  const payload = { user: 'ada', by: { branch: 'ж', desks: [1, 2.5, null] } }
  const [, packed] = receive(new LaneCodec(), [payload, payload])
  expect(packed).toMatchObject({ bytes: plainBytes(payload) })
})

test('decodes a payload with an attachment, and one that may exceed a limit', () => {
  const large = new Uint8Array(20_000).fill(7)
  expect(receive(new LaneCodec(), [large])).toEqual([large])
  const nested = (depth: number): unknown => {
    const body = rawBody([...Array.from({ length: depth }, () => [tokens.list, 1]).flat(), 0])
    return new LaneCodec().reader.decode(body, [], 1, always)[0]
  }
  expect(nested(payloadDepthMax)).toBeInstanceOf(PackedPayload)
  expect(() => admit(nested(payloadDepthMax + 1))).toThrow(
    expect.objectContaining({ code: 'payload-unencodable' }),
  )
  const longKeys = Array.from({ length: 30 }, () => ({ ['k'.repeat(100_000)]: 0 }))
  expect(Array.isArray(receive(new LaneCodec(), [longKeys, longKeys])[1])).toBe(true)
})

test.each(['text', 'ж🙂'])(
  'accepts exactly the mutated frames that the decoder accepts, with "%s"',
  (text) => {
    const random = seededRandom(`${seed} ${text}`)
    const payloads = [
      { user: text, amount: 3.5, list: [1, -1, 70_000, null, text.repeat(11)], by: { desk: 7n } },
      [new Date(0), Uint8Array.of(1, 2), new Set([text]), { desk: 1 }],
      text,
    ]
    const sound = Uint8Array.from(
      new LaneCodec().pack([...payloads, ...payloads].map((one) => admit(one))).bytes,
    )
    sound[0]! |= resetFlag
    const [decoding, relaying, onward] = [new LaneCodec(), new LaneCodec(), new LaneCodec()]
    let accepted = 0
    for (let round = 0; round < 8_000; round++) {
      const mutant = sound.slice(0, sound.length - (random.integer(8) === 0 ? random.integer(20) : 0))
      for (let change = random.integer(2); change >= 0; change--)
        mutant[1 + random.integer(mutant.length - 1)] =
          random.integer(2) === 0 ? random.integer(256) : 0xd8 + random.integer(26)
      const decoded = unlessMalformed(() => decoding.unpack(mutant, [], 6))
      const relayed = unlessMalformed(() => relaying.reader.decode(mutant, [], 6, always))
      const arrived = relayed && send(onward, ...relayed)
      // Strict equality rejects two invalid dates, so a mismatch is compared again.
      if (!isDeepStrictEqual(arrived, decoded)) expect(arrived).toEqual(decoded)
      if (decoded !== undefined) accepted++
    }
    expect(accepted).toBeGreaterThan(1_000)
    expect(accepted).toBeLessThan(7_000)
  },
)

function unlessMalformed(decode: () => unknown[]): unknown[] | undefined {
  try {
    return decode()
  } catch (fault) {
    if (Fault.is(fault) && fault.code === 'frame-malformed') return undefined
    throw fault
  }
}
