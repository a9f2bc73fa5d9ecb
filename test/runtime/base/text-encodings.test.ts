import fc from 'fast-check'
import { expect, test } from 'vitest'
import { fromBase64, fromHex, toBase64, toHex } from '../../../runtime/base/bytes/text-encodings.ts'

test('hex and base64 agree with Buffer, across the length of a chunk', () => {
  const lengths = fc.oneof(fc.nat(40), fc.integer({ min: 8_190, max: 8_194 }), fc.constant(200_000))
  fc.assert(
    fc.property(fc.uint8Array({ minLength: 1 }), lengths, (pattern, length) => {
      const buffer = Buffer.alloc(length + 1, pattern).subarray(1)
      expect(toHex(buffer)).toBe(buffer.toString('hex'))
      expect(buffer.equals(fromHex(buffer.toString('hex').toUpperCase()))).toBe(true)
      for (const alphabet of ['base64', 'base64url'] as const) {
        expect(toBase64(buffer, alphabet)).toBe(buffer.toString(alphabet))
        expect(buffer.equals(fromBase64(buffer.toString(alphabet)))).toBe(true)
      }
    }),
    { numRuns: 30 },
  )
})

test.each(['a', 'ag', '0x', 'ab ', '-1'])('%j is not hexadecimal', (text) => {
  expect(() => fromHex(text)).toThrow(SyntaxError)
})
