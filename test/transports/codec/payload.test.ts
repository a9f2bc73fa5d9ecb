// Property tests: the codec accepts exactly the payloads that strict mode accepts.
import { isDeepStrictEqual } from 'node:util'
import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { Fault } from '../../../runtime/faults/fault.ts'
import { findPayloadProblem } from '../../../runtime/protocol/payload.ts'
import { attempt, LaneCodec, send, StorageCodec } from './round-trip.ts'

const noRefs = (): boolean => false
const key = fc
  .oneof(fc.string({ unit: 'binary' }), fc.constantFrom('toJSON', '__keys__', 'length', 'then', '\uFEFFmark'))
  .filter((name) => !['__proto__', 'constructor', 'prototype'].includes(name))
const text = fc.oneof(fc.string({ unit: 'binary' }), fc.string({ minLength: 60, maxLength: 300 }), key)
const bytes = fc.oneof(
  fc.uint8Array({ size: 'medium' }),
  fc.uint8ClampedArray(),
  fc.int16Array(),
  fc.float32Array(),
  fc.float64Array(),
  fc.bigInt64Array(),
  fc.uint8Array().map((array) => Buffer.from(array)),
  fc.uint8Array().map((array) => array.slice().buffer),
  fc.uint8Array().map((array) => new DataView(array.slice().buffer)),
  fc.integer({ min: 16_000, max: 17_000 }).map((size) => new Uint8Array(size).fill(5)),
)
const { sound } = fc.letrec((tie) => ({
  sound: fc.oneof(
    { depthSize: 'medium' },
    fc.constantFrom(undefined, null, -0, true),
    fc.double(),
    fc.integer(),
    fc.bigInt(),
    text,
    fc.date({ noInvalidDate: false }),
    bytes,
    fc.array(tie('sound')),
    fc.dictionary(key, tie('sound'), { noNullPrototype: true }),
    fc.array(fc.tuple(tie('sound'), tie('sound'))).map((entries) => new Map(entries)),
    fc.array(tie('sound')).map((members) => new Set(members)),
  ),
}))
const anything = fc.anything({
  withBigInt: true,
  withBoxedValues: true,
  withDate: true,
  withMap: true,
  withSet: true,
  withNullPrototype: true,
  withSparseArray: true,
  withTypedArray: true,
  withObjectString: true,
  stringUnit: 'binary',
  key: fc.oneof(fc.string(), fc.constantFrom('__proto__', 'constructor', 'prototype', '__keys__', 'toJSON')),
})

describe.each([
  { kind: 'a lane', trip: new LaneCodec() },
  { kind: 'a shelf', trip: new StorageCodec() },
])('over $kind', ({ trip }) => {
  test('round-trips valid data, preserving types, signs and order', () => {
    fc.assert(
      fc.property(fc.array(sound, { maxLength: 5 }), (payloads) => {
        expect(isDeepStrictEqual(send(trip, ...payloads), payloads)).toBe(true)
      }),
      { numRuns: 500 },
    )
  })

  test('round-trips any value or rejects it at the same path as strict mode', () => {
    fc.assert(
      fc.property(anything, (payload) => {
        const problem = findPayloadProblem(payload, noRefs)
        try {
          expect(send(trip, payload)).toEqual([payload])
          expect(problem).toBeUndefined()
        } catch (fault) {
          if (!Fault.is(fault)) throw fault
          expect(fault.message).toBe(`Cannot ${attempt}: ${problem?.path} is ${problem?.what}`)
        }
      }),
      { numRuns: 2_000 },
    )
  })
})
