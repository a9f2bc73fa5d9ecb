// A value in a `.env` file is read whole, or refused.
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { variablesIn } from '../../../node/service/env-file.ts'

test('JSON needs the other kind of quotation marks', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-env-'))
  const file = join(folder.path, '.env')
  writeFileSync(file, `RATES='{"a":1}' # a comment\r\nSHOP="tea"\r\n`)
  expect(variablesIn(file)).toEqual({ RATES: '{"a":1}', SHOP: 'tea' })
  writeFileSync(file, 'RATES="{"a":1}"')
  expect(() => variablesIn(file)).toThrow('the value of RATES contains')
})

test.each([
  ['# keys\nKEY="one\ntwo"\n\nSHOP: tea', 'line 5 is not NAME=VALUE'],
  ['SHOP="tea\nCITY="Oslo"', 'the value of SHOP has no closing'],
  ['export SHOP = "tea', 'the value of SHOP has no closing'],
  [' SHOP = "a\\"b"', 'the value of SHOP contains'],
])('refuses %j', (text, message) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-env-'))
  writeFileSync(join(folder.path, '.env'), text)
  expect(() => variablesIn(join(folder.path, '.env'))).toThrow(message)
})

test('an empty value does not take the next line', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-env-'))
  const file = join(folder.path, '.env')
  writeFileSync(file, 'TITLE= \nSECRET="a\n b "\n  # OLD=1\nexport CITY=\nSHOP= # none\nDRINK=tea')
  expect(variablesIn(file)).toEqual({ TITLE: '', SECRET: 'a\n b ', CITY: '', SHOP: '', DRINK: 'tea' })
})

test("the entries of another tool's file can be skipped", () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-env-'))
  const file = join(folder.path, '.env')
  writeFileSync(file, 'SHOP=tea\nBUILD_NUMBER\nRATES="{"a":1}"\nCITY=Oslo')
  const problems = []
  expect(variablesIn(file, (problem) => problems.push(problem))).toEqual({ SHOP: 'tea', CITY: 'Oslo' })
  expect(problems).toEqual(['line 2 is not NAME=VALUE', expect.stringContaining('RATES')])
})
