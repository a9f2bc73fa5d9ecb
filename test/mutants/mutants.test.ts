// Checks that every mutant applies to the current source.
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { appMutants } from './app-mutants.ts'
import { mutants } from './mutants.ts'
import { simMutants } from './sim-mutants.ts'

const all = [...new Set([...mutants, ...simMutants, ...appMutants])]
const secondEdits = appMutants.flatMap(({ name, also }) => (also === undefined ? [] : { name, ...also }))
const top = join(import.meta.dirname, '../..')

test('each search string occurs exactly once in its file', () => {
  const wrong = [...all, ...secondEdits].flatMap(({ name, file, find }) => {
    const places = readFileSync(join(top, file), 'utf8').split(find).length - 1
    return places === 1 ? [] : [`${name}: ${places} times in ${file}`]
  })
  expect(wrong).toEqual([])
})

test('each mutant has a unique name, changes the code and lists existing tests', () => {
  expect(new Set(all.map(({ name }) => name)).size).toBe(all.length)
  expect(all.filter(({ find, plant }) => find === plant)).toEqual([])
  const named = all.flatMap(({ tests = [] }) => tests)
  expect(named.filter((path) => !existsSync(join(top, path)))).toEqual([])
})
