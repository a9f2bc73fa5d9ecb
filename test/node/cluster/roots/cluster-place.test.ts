// Tests parsing of cluster placements.
import { expect, test } from 'vitest'
import { readClusterPlace } from '../../../../node/cluster/roots/cluster-place.ts'

test.each([
  ['anywhere', 'anywhere'],
  [{ node: 'a' }, { node: 'a' }],
  [{ kind: 'local' }, { kind: 'local' }],
  [{ label: 'gpu' }, { label: 'gpu' }],
  [{ near: { path: 'bank/till' } }, { near: 'bank/till' }],
  [{ node: 'a', label: undefined }, { node: 'a' }],
])('parses %j as %j', (place, wish) => {
  expect(readClusterPlace(place)).toEqual(wish)
})

test.each([[undefined], ['auto'], ['main'], [3], [null], [{}], [{ thread: 2 }]])(
  '%j is not a node placement',
  (place) => {
    expect(readClusterPlace(place)).toBe(undefined)
  },
)

test.each([
  [{ node: 'a', label: 'gpu' }],
  [{ node: 1 }],
  [{ kind: 'other' }],
  [{ label: null }],
  [{ near: 'bank' }],
  [{ near: { path: 3 } }],
])('rejects %j and shows it in the fault', (place) => {
  const shown = JSON.stringify(place).slice(1, 7)
  expect(() => readClusterPlace(place)).toThrow(
    expect.objectContaining({ code: 'place-invalid', message: expect.stringContaining(shown) }) as Error,
  )
})

test('truncates and escapes an invalid placement', () => {
  const place = { node: 'a', label: `\u001b[2J${'x'.repeat(10_000)}` }
  expect(() => readClusterPlace(place)).toThrow(
    // Terminal control characters are escaped.
    expect.objectContaining({ message: expect.stringMatching(/^[ -~…]{1,200}$/) }) as Error,
  )
})
