// Properties of escaping, for all texts.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { escapeText } from '../../runtime/faults/escape.ts'

const texts = fc.oneof(
  fc.string({ unit: 'binary' }),
  fc.string({ unit: 'grapheme' }),
  fc.string({ unit: fc.constantFrom('\n', '\ud83d', '🙂', 'a') }),
)

test('output has no control characters, format characters or lone surrogates', () => {
  fc.assert(
    fc.property(texts, fc.integer({ min: 1, max: 50 }), (text, max) => {
      expect(escapeText(text, max)).not.toMatch(/[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/u)
    }),
  )
})

test('output never exceeds the length limit', () => {
  fc.assert(
    fc.property(texts, fc.integer({ min: 1, max: 50 }), (text, max) => {
      expect(escapeText(text, max).length).toBeLessThanOrEqual(max)
    }),
  )
})

test('truncated output is a prefix of the full output', () => {
  fc.assert(
    fc.property(texts, fc.integer({ min: 1, max: 50 }), (text, max) => {
      const whole = escapeText(text, 1_000)
      const shown = escapeText(text, max)
      if (whole.length <= max) expect(shown).toBe(whole)
      else expect(whole.startsWith(shown.slice(0, -1)) && shown.endsWith('…')).toBe(true)
    }),
  )
})
