// Values print as terminal-safe JSON5.
import fc from 'fast-check'
import json5 from 'json5'
import { expect, test } from 'vitest'
import { Style } from '../../../../../node/commands/framework/format/style.ts'
import { valueLine, valueText } from '../../../../../node/commands/framework/format/value.ts'
import type { Plain } from '../../../../../node/platform/json/plain.ts'

const style = new Style({ env: { LANG: 'C.UTF-8' }, isTerminal: false })
const ascii = new Style({ env: {}, isTerminal: false })

/** Keys that are not type tags. */
const key = fc
  .string({ unit: 'binary' })
  .filter((text) => !text.startsWith('$') && text !== '__proto__')
  .map((text) => text.toWellFormed())
const { plain } = fc.letrec<{ plain: Plain }>((tie) => ({
  plain: fc.oneof(
    { depthSize: 'small' },
    fc.string({ unit: 'binary' }).map((text) => text.toWellFormed()),
    fc.double({ noNaN: true, noDefaultInfinity: true }).filter((value) => !Object.is(value, -0)),
    fc.boolean(),
    fc.constant(null),
    fc.array(tie('plain')),
    fc.dictionary(key, tie('plain'), { noNullPrototype: true }),
  ),
}))

test('printed values round-trip through JSON5', () => {
  fc.assert(
    fc.property(plain, (value) => {
      expect(json5.parse(valueText(value, style))).toEqual(value)
      expect(json5.parse(valueText(value, ascii))).toEqual(value)
    }),
  )
})

test('nothing unprintable is shown, and without UTF-8 only ASCII', () => {
  fc.assert(
    fc.property(plain, (value) => {
      expect(valueText(value, style).replaceAll('\n', '')).not.toMatch(/[\p{C}\p{Zl}\p{Zp}]/u)
      expect(valueText(value, ascii).replaceAll('\n', '')).toMatch(/^[ -~]*$/)
    }),
  )
})

test('prints short values inline and wraps long ones', () => {
  expect(valueText({ a: 1, 'b c': [true, null] }, style)).toBe(`{ a: 1, 'b c': [true, null] }`)
  expect(valueText({ list: ['x'.repeat(40), 'y'.repeat(40)], n: 1 }, style)).toBe(
    ['{', '  list: [', `    '${'x'.repeat(40)}',`, `    '${'y'.repeat(40)}',`, '  ],', '  n: 1,', '}'].join(
      '\n',
    ),
  )
  expect(valueText(`it's`, style)).toBe(`"it's"`)
  expect(valueText(undefined, style)).toBe('undefined')
})

test('a line is cut where it gets too long', () => {
  expect(valueLine({ a: 'x'.repeat(100) }, style, 12)).toBe(`{ a: 'xxxxx…`)
  expect(valueLine(undefined, style)).toBe('')
})

test('formats non-JSON values', () => {
  const shown: readonly (readonly [Plain, string])[] = [
    [{ $ref: 'bank/ada' }, '<ref bank/ada>'],
    [{ $map: [['a', 1], { $cut: '3 more' }] }, `Map('a' => 1, <3 more>)`],
    [{ $set: [1, 2] }, 'Set(1, 2)'],
    [{ $date: '2026-01-01T00:00:00.000Z' }, '<date 2026-01-01T00:00:00.000Z>'],
    [{ $number: 'NaN' }, 'NaN'],
    [{ $bigint: '12' }, '12n'],
    [{ $bytes: 2, hex: '00ff' }, '<bytes 2>'],
    [{ $function: 'f' }, '<function f>'],
    [{ $class: 'Box', size: 1 }, `{ $class: 'Box', size: 1 }`],
    [{ $cut: 'deeper levels' }, '<deeper levels>'],
  ]
  for (const [value, text] of shown) expect(valueText(value, style)).toBe(text)
})
