// Formulas in a note, and a note at an earlier time.
import { expect, onTestFinished, test, vi } from 'vitest'
import { versionAt } from '../../../actors/graph/api/version-at.ts'
import { parseMarkdown } from '../../../actors/graph/markup.ts'
import { maths, styledLetters } from '../../../actors/graph/maths.ts'
import { fault, open } from './support.ts'

const formulasIn = (tokens: any[]): string[] =>
  tokens.flatMap((token) =>
    token.type === 'maths' ? token.text : formulasIn(token.tokens ?? token.items ?? []),
  )

test.each([
  ['($h$), the $n$th, **$a_1$** and 面积$S$是', ['h', 'n', 'a_1', 'S']],
  ['The `area` is:\n$$\na\n=\nb\n\n- c\n$$\nwhere $c$', ['a\n=\nb\n\n- c', 'c']],
  ['So $$ x $$ and $$y\nz$$.', ['x', 'y\nz']],
  ['- item\n  $$\n  a\n  $$\n\n> [!note]\n> $$\n> b\n> $$', ['a', 'b']],
  ['$5 or $6, $5-$6, \\$a\\$ and $x$', ['x']],
  ['`$a$`, $5 and `$b`\n```\n$$\nc\n$$\n```', []],
])('finds the formulas of %j', (text, expected) => {
  expect(formulasIn(parseMarkdown(text, [maths]))).toEqual(expected)
})

test('finds the version of a date or a time', async () => {
  const { graph, put } = await open()
  onTestFinished(() => void vi.useRealTimers())
  for (const time of ['2026-03-01T09:00', '2026-03-01T18:00', '2026-03-05T09:00']) {
    vi.setSystemTime(new Date(`${time}Z`))
    put('n', time)
  }
  expect(
    ['2026-03-01T19:00+02:00', '2026-03-01', '2026-04-01', '1'].map((at) => versionAt(graph, 'n', at)),
  ).toEqual([1, 2, 3, 1])
  expect(() => versionAt(graph, 'n', '2026-02-28')).toThrow(fault('graph-node-unknown'))
  for (const at of ['2026-02-30', '03/04/2026', '2026-03-01T12:00', '-1'])
    expect(() => versionAt(graph, 'n', at)).toThrow(fault('argument-invalid'))
})

test('mathematical alphabets keep every letter', () => {
  const text = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789'
  for (const variant of [
    'bold',
    'bold-italic',
    'script',
    'fraktur',
    'double-struck',
    'sans-serif',
    'monospace',
  ])
    expect(styledLetters(text, variant).normalize('NFKC')).toBe(text)
  expect(styledLetters('RE1', 'double-struck')).toBe('ℝ𝔼𝟙')
})
