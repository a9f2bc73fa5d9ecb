// Line splitting.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { lineCharactersMax, linesOf } from '../../../../node/platform/lines.ts'

async function linesFrom(chunks: readonly Uint8Array[]): Promise<string[]> {
  async function* given(): AsyncGenerator<Uint8Array> {
    yield* chunks
  }
  const lines: string[] = []
  for await (const line of linesOf(given())) lines.push(line)
  return lines
}

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)

test('lines do not depend on where the chunks end', async () => {
  const line = fc
    .string({ unit: 'binary' })
    .map((text) => text.replaceAll(/[\r\n\uFEFF]/g, '').toWellFormed())
  await fc.assert(
    fc.asyncProperty(
      fc.array(line, { maxLength: 8 }),
      fc.constantFrom('\n', '\r\n'),
      fc.array(fc.nat(), { maxLength: 6 }),
      async (lines, end, cuts) => {
        const whole = bytes(lines.map((text) => text + end).join(''))
        const places = [
          0,
          ...cuts.map((cut) => cut % (whole.length + 1)).toSorted((a, b) => a - b),
          whole.length,
        ]
        const chunks = places.slice(1).map((place, at) => whole.slice(places[at], place))
        expect(await linesFrom(chunks)).toEqual(lines)
      },
    ),
  )
})

test('the final newline is optional', async () => {
  expect(await linesFrom([bytes('a\nb')])).toEqual(['a', 'b'])
  expect(await linesFrom([bytes('a\nb\n')])).toEqual(['a', 'b'])
  expect(await linesFrom([bytes('')])).toEqual([])
  expect(await linesFrom([bytes('\n\n')])).toEqual(['', ''])
})

test('strips a leading byte order mark', async () => {
  expect(await linesFrom([new Uint8Array([0xef, 0xbb]), new Uint8Array([0xbf, 0x61])])).toEqual(['a'])
})

test('truncates an overlong line detectably and preserves the next one', async () => {
  const chunk = bytes('x'.repeat(1_000_000))
  const [long = '', next] = await linesFrom([chunk, chunk, chunk, bytes('\nnext\n')])
  expect(long.length).toBeGreaterThan(lineCharactersMax)
  expect(long.length).toBeLessThan(lineCharactersMax + 10)
  expect(next).toBe('next')
})
