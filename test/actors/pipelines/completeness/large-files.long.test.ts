// The readers of large and of small files agree.
import { expect, test } from 'vitest'
import { project } from '../fixtures.ts'

test('reads large files as it reads small ones', async () => {
  const { read, put } = project()
  const texts = ['"é\\n\\"\\u0416"', '""', 'null', '"2024-01-01"', '"\uFEFF007"']
  const numbers = ['20.0', '1.50', '-0.0001', '123456789012345', 'null']
  // The size in bytes selects the reader, and long rows reach it more cheaply than many.
  const pad = 'x'.repeat(100)
  const lines = texts
    .map(
      (text, index) => `{"s": ${text},"n":${numbers[index]},"whole":${index}.0,"ok":true,"pad":"${pad}"}\n`,
    )
    .join('')
  const legacy = (text: string) => Buffer.from(text, 'latin1')
  for (const last of [
    '',
    '{"n":1}',
    '{"n":"x"}',
    '{"n":0.00001}',
    '{"new":1}',
    '{"n":0.1234567890123456789}',
    '{"n":1,}',
    '{"n":01}',
    '{"s":"\\ud800"}',
  ]) {
    put('small.jsonl', lines + last)
    put('large.jsonl', lines.repeat(420) + last)
    const [small, large] = [await read({ path: 'small.jsonl' }), await read({ path: 'large.jsonl' })]
    expect([large.types, large.rows.slice(-small.rows.length), large.rejected.length]).toEqual([
      small.types,
      small.rows,
      small.rejected.length,
    ])
  }
  put('large.csv', legacy(`name;price;pad\n${`Müller \x80;1,50;${pad}\n`.repeat(2500)}`))
  const { rows, logs } = await read({ path: 'large.csv', encoding: 'windows-1252' })
  expect([rows.length, rows.at(-1), logs]).toEqual([2500, { name: 'Müller €', price: 1.5, pad }, []])
})
