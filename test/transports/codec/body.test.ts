// Tests frame bodies: shape caching and rejection of malformed or mutated input.
import { isDeepStrictEqual } from 'node:util'
import { describe, expect, test } from 'vitest'
import {
  bodyDepthMax,
  resetFlag,
  shapesMax,
  shortShape,
  shortText,
  tokens,
} from '../../../transports/codec/tokens.ts'
import { shapeCacheFramesMin } from '../../../transports/codec/shape-cache.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { payloadDepthMax } from '../../../runtime/protocol/payload.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { admit, LaneCodec, rawBody, send } from './round-trip.ts'
import type { Random } from '../../../runtime/contracts/random.ts'

const malformed = expect.objectContaining({ code: 'frame-malformed' })
const endless = [0xff, 0xff, 0xff, 0xff]
const { list, longList, longText, float, int16, shape, newShape, loose, tagged, bytes } = tokens

describe('rejects a body with', () => {
  test.each<[what: string, body: Uint8Array]>([
    ['no head', Uint8Array.of(0, 5, 0)],
    ['unknown flags', rawBody([0], '', 4)],
    ['its text before its values', Uint8Array.of(0, 4, 0, 0, 0, 1)],
    ['its text behind its end', Uint8Array.of(0, 7, 0, 0, 0, 1)],
    ['no value', rawBody([])],
    ['a value too many', rawBody([0, 0])],
    ['a text too many', rawBody([0], 'x')],
    ['an unused token', rawBody([0xf1])],
    ['bytes without a kind', rawBody([bytes, 0, 0, 0, 0])],
    ['bytes beside the tag of something else', rawBody([tagged, 1, bytes, 0, 0, 0, 0])],
    ['an unknown tag', rawBody([tagged, 15, 0])],
    ['half a number', rawBody([float, 0])],
    ['half a small number', rawBody([int16, 0])],
    ['a text that is not there', rawBody([shortText + 2], 'x')],
    ['half a character', rawBody([shortText + 1], 'x', 2)],
    ['a long text that is not there', rawBody([longText, ...endless], 'x')],
    ['a list longer than itself', rawBody([longList, ...endless])],
    ['a record longer than itself', rawBody([loose, ...endless])],
    ['an unknown shape', rawBody([shortShape])],
    ['an unknown two-byte shape', rawBody([shape, 0xff, 0xff])],
    ['a shape with too many keys', rawBody([newShape, 65, ...Array.from({ length: 130 }, () => shortText)])],
    ['a key that is no text', rawBody([newShape, 1, 7, 7])],
    ['the key __proto__ in a shape', rawBody([newShape, 1, shortText + 9, 7], '__proto__')],
    ['the key constructor in a record', rawBody([loose, 1, 0, 0, 0, shortText + 11, 7], 'constructor')],
    ['too many levels', rawBody([...Array.from({ length: bodyDepthMax + 1 }, () => [list, 1]).flat(), 0])],
    ['more values than any', rawBody([longList, 1, 0, 0x40, 0, ...new Uint8Array(0x40_0001)])],
  ])('%s', (_, body) => {
    expect(() => new LaneCodec().reader.decode(body, [], 1)).toThrow(malformed)
  })

  test('more shapes than a lane remembers', () => {
    const told = Array.from({ length: shapesMax + 1 }, () => [newShape, 0]).flat()
    const { reader } = new LaneCodec()
    expect(reader.decode(rawBody(told.slice(2)), [], shapesMax)).toHaveLength(shapesMax)
    expect(() => new LaneCodec().reader.decode(rawBody(told), [], shapesMax + 1)).toThrow(malformed)
  })
})

test('accepts the deepest valid payload', () => {
  let value: unknown = new Fault('a-b', 'm', { hint: 'h', details: { a: [[[[1]]]] } })
  for (let level = 0; level < payloadDepthMax; level++) value = new Map([[1, value]])
  expect(send(new LaneCodec(), value)).toEqual([value])
})

test('sends keys once, including those of nested records', () => {
  const lane = new LaneCodec()
  const sizes = [1, 2, 3].map((amount) => lane.pack([{ user: 'ada', by: { desk: amount } }]).bytes.length)
  expect(sizes).toEqual([27, 12, 12])
})

test('preserves string boundaries for any length and alphabet', () => {
  const lane = new LaneCodec()
  for (const letter of ['x', 'é', 'ж', '🙂']) {
    const texts = [0, 1, 31, 32, 255, 256, 1_023, 1_024, 1_025, 3_000, 5_000, 2, 4_096, 70_000, 3].map(
      (length) => letter.repeat(length),
    )
    expect(isDeepStrictEqual(send(lane, ...texts, texts), [...texts, texts])).toBe(true)
  }
})

test('replaces lone surrogates', () => {
  const { reader } = new LaneCodec()
  expect(reader.decode(rawBody([shortText + 1, shortText + 1], '=\u00D8B\u00DE', 2), [], 2)).toEqual([
    '\uFFFD',
    '\uFFFD',
  ])
  expect(reader.decode(rawBody([shortText + 2], '=\u00D8B\u00DE', 2), [], 1)).toEqual(['🙂'])
})

describe('the shapes of a lane', () => {
  test('are reset, with a flag, after an encoding failure', () => {
    const lane = new LaneCodec()
    send(lane, { a: 1 })
    const changed: Record<string, unknown> = {}
    changed['self'] = changed
    expect(() => lane.pack([{ b: 1 }, changed])).toThrow(
      expect.objectContaining({ code: 'payload-unencodable', details: { index: 1 } }),
    )
    const { bytes: body } = lane.pack([{ b: 1 }])
    expect(body[0]).toBe(resetFlag)
    expect(lane.unpack(body, [], 1)).toEqual([{ b: 1 }])
    expect(lane.pack([{ b: 1 }]).bytes[0]).toBe(0)
  })

  test('are unusable after a malformed frame until they are reset', () => {
    const lane = new LaneCodec()
    send(lane, { a: 1 })
    expect(() => lane.unpack(rawBody([float]), [], 1)).toThrow(malformed)
    expect(() => lane.unpack(lane.pack([{ a: 2 }]).bytes, [], 1)).toThrow('an earlier body was malformed')
    expect(lane.unpack(rawBody([7], '', resetFlag), [], 1)).toEqual([7])
  })

  test('are reset when the cache is full, at a limited rate', () => {
    const lane = new LaneCodec()
    let resets = 0
    for (let frame = 0; frame < shapesMax + shapeCacheFramesMin * 4; frame++) {
      const payload = { [`k${frame}`]: { [`n${frame}`]: frame } }
      const { bytes: body } = lane.pack([payload])
      resets += body[0] ?? 0
      expect(lane.unpack(body, [], 1)).toEqual([payload])
    }
    expect(resets).toBeGreaterThan(0)
    expect(resets).toBeLessThanOrEqual(6)
  })

  test('stay consistent over thousands of random frames', () => {
    for (let seed = 0; seed < 20; seed++) {
      const random = seededRandom(seed)
      const lane = new LaneCodec()
      for (let frame = 0; frame < 300; frame++) {
        const payloads = Array.from({ length: 1 + random.integer(8) }, () => valueOf(random, 3))
        const arrived = send(lane, ...payloads)
        if (!isDeepStrictEqual(arrived, payloads)) expect(arrived).toEqual(payloads)
      }
    }
  })
})

/** Records with shared key prefixes, some containing new nested shapes. */
function valueOf(random: Random, depth: number): unknown {
  if (depth === 0 || random.integer(4) === 0) return random.integer(2) === 0 ? random.integer(1_000) : 'text'
  if (random.integer(6) === 0) return [valueOf(random, depth - 1), valueOf(random, depth - 1)]
  const record: Record<string, unknown> = {}
  const from = random.integer(3)
  for (let key = from; key < from + random.integer(5); key++) record[`k${key}`] = valueOf(random, depth - 1)
  if (random.integer(10) === 0) record[`odd ${random.integer(50)}`] = valueOf(random, depth - 1)
  return record
}

test('decodes or rejects 30,000 mutated frames without side effects', () => {
  const random = seededRandom('changed frames')
  const lane = new LaneCodec()
  const payloads: unknown[] = [
    {
      user: 'ada',
      amount: 3.5,
      list: [1, -1, 300, 70_000, 2 ** 40, null, true, undefined],
      by: { desk: 7n },
    },
    new Map<unknown, unknown>([['a', new Set([1n, 2n ** 70n])]]),
    [new Date(0), new Uint8Array(20), new Float64Array(2), Buffer.from('bytes'), -0],
    [new Fault('a-b', 'm', { hint: 'h', details: { a: [1] }, cause: new Error('c') }), { __keys__: [{}] }],
    new Uint8Array(20_000),
  ]
  const { bytes: body, attachments } = lane.pack([...payloads, ...payloads].map((payload) => admit(payload)))
  const sound = Uint8Array.from(body)
  sound[0] = resetFlag
  let refused = 0
  for (let round = 0; round < 30_000; round++) {
    const mutant = sound.slice(0, random.integer(8) === 0 ? random.integer(sound.length) + 1 : sound.length)
    for (let change = random.integer(4); change >= 0; change--)
      mutant[5 + random.integer(Math.max(1, mutant.length - 5))] = random.integer(256)
    try {
      lane.unpack(mutant, attachments, 10)
    } catch (fault) {
      refused++
      if (!Fault.is(fault) || fault.code !== 'frame-malformed') throw fault
    }
  }
  expect(refused).toBeGreaterThan(3_000)
  expect(refused).toBeLessThan(30_000)
  expect(Object.keys(Object.prototype)).toEqual([])
  expect(lane.unpack(sound, attachments, 10)).toHaveLength(10)
}, 60_000)
