// Name suggestions for typos.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { suggestName } from '../../../runtime/faults/suggest-name.ts'

const known = [
  'strategy',
  'intensity',
  'periodMs',
  'budget',
  'autoShutdown',
  'directives',
  'one-for-one',
  'one-for-all',
]

test('letter case and punctuation do not count', () => {
  expect(suggestName('one_for_all', known)).toBe('one-for-all')
  expect(suggestName('oneForOne', known)).toBe('one-for-one')
  expect(suggestName('auto_shutdown', known)).toBe('autoShutdown')
})

test('corrects a missing unit or a mistyped letter', () => {
  expect(suggestName('period', known)).toBe('periodMs')
  expect(suggestName('stratgey', known)).toBe('strategy')
  expect(suggestName('directive', known)).toBe('directives')
})

test('a long name may differ in up to a third of its letters', () => {
  expect(suggestName('outoShotdawn', known)).toBe('autoShutdown')
  expect(suggestName('outaShotdawnen', known)).toBeUndefined()
})

test('breaks ties by list order', () => {
  expect(suggestName('one-for', ['one-for-a', 'one-for-b'])).toBe('one-for-a')
})

test('suggests nothing for an unrelated word', () => {
  expect(suggestName('colour', known)).toBeUndefined()
  expect(suggestName('', known)).toBeUndefined()
  expect(suggestName('x', ['y'])).toBeUndefined()
  expect(suggestName('strategy'.repeat(1_000), known)).toBeUndefined()
})

test('matches at an edit distance of zero or one', () => {
  fc.assert(
    fc.property(fc.constantFrom(...known), fc.nat(), (name, at) => {
      const cut = at % name.length
      expect(suggestName(name, known)).toBe(name)
      expect(suggestName(name.slice(0, cut) + name.slice(cut + 1), ['zzzz', name])).toBe(name)
    }),
  )
})
