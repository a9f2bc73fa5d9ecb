// Columns such as 1.10 and 2.5, which may be amounts or versions.
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { project } from './fixtures.ts'

const prices = ['1.10', '2.5', '19.99']

test.each([
  ['p', prices, '19.99,DECIMAL(18,2)', 'get 2 decimal places'],
  ['p', ['9.5', '10.50', '100'], '100.00,DECIMAL(18,2)', 'get 2 decimal places'],
  ['p', ['3.9', '3.10'], '3.9,VARCHAR', 'compare them as text'],
  ['python_version', ['2.7', '3.10'], '3.10,VARCHAR', 'compare them as text'],
  ['p', [...Array.from({ length: 700 }, () => prices).flat(), '1.1'], '2.5,VARCHAR', 'compare them as text'],
])('types column %s, case %#, with a warning', async (name, values, result, warning) => {
  const { run, path } = project({ 'a.csv': `${name}\n${values.join('\n')}\n` })
  const tasks = {
    a: { read: { path: 'a.csv' } },
    b: { inputs: ['a'], sql: `SELECT max(${name}), typeof(max(${name})) FROM a` },
    c: { inputs: ['b'], write: { path: 'out.csv', header: false } },
  }
  expect((await run({ tasks })).warnings).toEqual([expect.stringContaining(warning)])
  expect(readFileSync(path('out.csv'), 'utf8').replaceAll('"', '')).toBe(`${result}\n`)
})
