// The count of a JSON text's values does not depend on its strings, or on how it is split.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { ValueCounter } from '../../../../node/server/http/limits/request-memory.ts'

test('counts the commas and opening brackets outside strings', () => {
  const text = fc.string({ unit: fc.constantFrom(...'"\\,[{я') })
  fc.assert(
    fc.property(fc.array(text, { minLength: 1 }), fc.integer({ min: 1, max: 20 }), (texts, size) => {
      const bytes = Buffer.from(JSON.stringify(texts))
      const counter = new ValueCounter()
      for (let start = 0; start < bytes.length; start += size)
        counter.add(bytes.subarray(start, start + size))
      expect(counter.count).toBe(texts.length)
    }),
  )
})
