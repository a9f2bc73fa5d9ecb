// The quick path for stored states against the slow path, which earlier releases used for the same values.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { checkStorable } from '../../../runtime/durable/state/storable.ts'
import { Encoder } from '../../../transports/codec/encoder.ts'
import { tagCollections } from '../../../transports/codec/tag-collections.ts'

const text = fc.oneof(
  { weight: 30, arbitrary: fc.string({ unit: 'grapheme' }) },
  fc.constantFrom('\uFEFFa', '\uD800', '__keys__', '__proto__', 'constructor', '7'),
)
const anything = fc.anything({
  key: text,
  values: [text, fc.double(), fc.constantFrom(-0, null, undefined, true)],
  withDate: true,
  withMap: true,
  withSet: true,
})
const rare = fc.anything({
  withBigInt: true,
  withTypedArray: true,
  withSparseArray: true,
  withNullPrototype: true,
  withBoxedValues: true,
})
const dictionary = fc.dictionary(fc.string(), fc.oneof(fc.integer(), fc.date()), {
  minKeys: 62,
  maxKeys: 67,
  noNullPrototype: true,
})

function outcome(method, value) {
  const encoder = new Encoder({ isWhole: true })
  try {
    // The journal checks a state before it takes the quick path.
    if (method === 'admitState') checkStorable(value, 'store', { name: '$' })
    return Buffer.from(encoder.encode([encoder[method](value, 'store')], 1).bytes).toString('hex')
  } catch (error) {
    return error.message
  }
}

test('gives the same bytes and the same refusals', () => {
  const states = fc.sample(fc.tuple(fc.date(), fc.oneof(anything, anything, rare, dictionary)), {
    seed: 1,
    numRuns: 1_500,
  })
  for (const state of states) expect(outcome('admitState', state)).toBe(outcome('admit', state))
  expect(states.filter((state) => tagCollections(state) !== undefined).length).toBeGreaterThan(750)
})

test('refuses at the same depth', () => {
  for (const wrap of [(inner) => [inner], (inner) => new Map([[1, inner]]), (inner) => ({ inner })])
    for (let [depth, state] = [0, new Date(0)]; depth < 130; depth++, state = wrap(state))
      expect(outcome('admitState', state)).toBe(outcome('admit', state))
})

test.each([
  ['a symbol key', { [Symbol('key')]: 1 }],
  ['a non-enumerable property', Object.defineProperty({}, 'hidden', { value: 1 })],
  ['a named property of a list', Object.assign([1], { total: 1 })],
])('refuses %s instead of dropping it', (_, value) => {
  const state = { at: new Date(0), value }
  expect(outcome('admitState', state)).toMatch(/^Cannot/)
  expect(outcome('admitState', state)).toBe(outcome('admit', state))
})
