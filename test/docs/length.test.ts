// Keeps the manual short. To make room, delete history and repetition; never compress sentences.
import { expect, test } from 'vitest'
import { pathsUnder, readText } from '../../scripts/source-tree.ts'

const wordsMax = 140_000

test('the written pages have at most 140,000 words, counted as by "wc -w"', () => {
  const written = pathsUnder('docs')
    .filter((path) => path.endsWith('.md'))
    .map(readText)
    .filter((text) => !/^<!-- Generated /m.test(text))
  expect(written.length).toBeGreaterThan(100)
  expect(written.join('\n').match(/\S+/g)!.length).toBeLessThanOrEqual(wordsMax)
})
