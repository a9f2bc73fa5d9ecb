// Line tokenization.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { Fault } from 'troupe'
import { tokensFrom, tokensOf } from '../../../../node/console/parser/tokens.ts'

const cut = (line: string): string[] => tokensOf(line).map(({ text }) => text)

test('splits at spaces and keeps literals together', () => {
  expect(cut('tell  a\tb   {x: 1, y: [2, "} \\" ("]} ')).toEqual([
    'tell',
    'a',
    'b',
    '{x: 1, y: [2, "} \\" ("]}',
  ])
  expect(cut(`load "my file.ts" --path='a b'`)).toEqual(['load', '"my file.ts"', `--path='a b'`])
  expect(cut(`greet it's 5" [1,(2)]`)).toEqual(['greet', `it's`, '5"', '[1,(2)]'])
  expect(cut('a) b]')).toEqual(['a)', 'b]'])
})

test('an empty line and a comment have no words', () => {
  for (const line of ['', '  \t', '# tell a b', '   #']) expect(cut(line)).toEqual([])
  expect(cut('tell a #1')).toEqual(['tell', 'a', '#1'])
})

test('any line yields substrings or an error with a position', () => {
  fc.assert(
    fc.property(fc.string({ unit: fc.constantFrom(...`ab "'\\{[()]}=#\t`), maxLength: 40 }), (line) => {
      try {
        const tokens = tokensOf(line)
        for (const { text, start, end } of tokens) {
          expect(line.slice(start, end)).toBe(text)
          expect(text.trim()).not.toBe('')
        }
        const left = tokens.reduceRight(
          (rest, { start, end }) => rest.slice(0, start) + rest.slice(end),
          line,
        )
        if (!/^\s*#/.test(line)) expect(left.trim()).toBe('')
      } catch (error) {
        if (!Fault.is(error)) throw error
        expect(error.code).toBe('line-invalid')
        const place = Number(/character (\d+)/.exec(error.message)?.[1])
        expect(place).toBeGreaterThan(0)
        expect(place).toBeLessThanOrEqual(line.length)
      }
    }),
  )
})

test('a quoted string of any text is one word', () => {
  fc.assert(
    fc.property(fc.string({ unit: 'binary' }), (text) => {
      const quoted = JSON.stringify(text)
      expect(cut(`tell a ${quoted} --x`)).toEqual(['tell', 'a', quoted, '--x'])
    }),
  )
})

test('keeps shell arguments unchanged', () => {
  expect(tokensFrom(['run', 'my file', '{a: 1']).map(({ text }) => text)).toEqual(['run', 'my file', '{a: 1'])
})
