// The planner of the gate, and the lists that the CI scripts must keep in step.
import { existsSync, globSync } from 'node:fs'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { libraryTests } from '../../scripts/ci/libraries.ts'
import {
  changedSecondsMax,
  core,
  costOf,
  lastStartOf,
  optionalSeconds,
  planGate,
  planLong,
} from '../../scripts/ci/plan.ts'
import { readText } from '../../scripts/source-tree.ts'

const folders = ['node/journal', 'node/journal/log', 'node/features/sql', 'actors/graph', 'runtime/durable']
const tiers = ['slow', 'integration', 'alone.integration', 'long']
const filesOf = (folder) =>
  tiers.flatMap((tier) => [1, 2, 3].map((number) => `test/${folder}/f${number}.${tier}.test.ts`))
const checks = [...core, ...folders.flatMap(filesOf), 'scenario bank', 'scenario vote']
const durations = new Map(
  checks.map((check, index) => [check, { seconds: 5 + (index % 7) * 7, commit: 'a' }]),
)
const source = (changed, id = 'a') => ({ checks, changed, id, durations })
const seconds = (part) => part.reduce((sum, check) => sum + costOf(check, durations), 0)
const notLong = (list) => list.filter((check) => !check.includes('.long.'))

test.each([
  ['node/features/sql/read.ts', notLong(filesOf('node/features/sql'))],
  ['node/features/sql/engine/values.ts', notLong(filesOf('node/features/sql'))],
  ['node/journal/log/segment.ts', notLong(filesOf('node/journal/log'))],
  ['scenarios/stories/vote/play.ts', ['scenario vote']],
  ['test/actors/graph/f2.long.test.ts', ['test/actors/graph/f2.long.test.ts']],
  ['test/support/programs.ts', []],
  ['package-lock.json', []],
])('a change of %s selects its own tests', (path, expected) => {
  expect(planGate(source([path])).changed.toSorted()).toEqual(expected.toSorted())
})

test('a change of every folder selects tests of each', () => {
  const { changed } = planGate(source(folders.map((folder) => `${folder}/a.ts`)))
  for (const folder of folders)
    expect(changed.some((check) => check.startsWith(`test/${folder}/`))).toBe(true)
})

test('a plan keeps its budget, has no check twice, and depends only on the source', () => {
  const paths = fc.subarray([...folders.map((folder) => `${folder}/a.ts`), ...checks])
  const property = fc.property(paths, fc.string(), (changed, id) => {
    const plan = planGate(source(changed, id))
    const all = [...plan.core, ...plan.changed, ...plan.rotating]
    expect(new Set(all).size).toBe(all.length)
    expect(seconds(plan.changed)).toBeLessThanOrEqual(changedSecondsMax)
    expect(seconds(plan.changed) + seconds(plan.rotating)).toBeLessThanOrEqual(optionalSeconds)
    expect(plan.rotating).not.toEqual([])
    expect(planGate({ ...source(changed.toReversed(), id), checks: checks.toReversed() })).toEqual(plan)
  })
  fc.assert(property, { numRuns: 50 })
})

test('the rotation reaches every check, even while one folder keeps changing', () => {
  const seen = new Set()
  for (let commit = 0; commit < 100; commit++)
    for (const check of Object.values(planGate(source(['node/journal/a.ts'], `${commit}`))).flat())
      seen.add(check)
  expect(checks.filter((check) => !seen.has(check))).toEqual([])
})

test('a release runs the long files of changed folders, and then those with the oldest pass', () => {
  const oldest = 'test/runtime/durable/f2.long.test.ts'
  expect(planLong(source(['actors/graph/a.ts']), 1, (check) => (check === oldest ? 9 : 1))).toEqual([
    ...filesOf('actors/graph').filter((check) => check.includes('.long.')),
    oldest,
  ])
})

test('the core and the libraries name files that exist, and every optional library has tests', () => {
  expect([...core, ...Object.values(libraryTests).flat()].filter((path) => !existsSync(path))).toEqual([])
  const { peerDependencies } = JSON.parse(readText('package.json'))
  expect(Object.keys(libraryTests).toSorted()).toEqual(Object.keys(peerDependencies).toSorted())
})

test('the hosted workflow runs exactly the parts of .ci/long, and only tests that exist', () => {
  const [script, workflow] = [readText('.ci/long'), readText('.github/workflows/checks.yml')]
  const defined = Array.from(script.matchAll(/^part_(\w+)\(\)/gm), ([, part]) => part)
  expect(/^parts=\((.*)\)/m.exec(script)![1].split(' ')).toEqual(defined)
  expect(Array.from(workflow.matchAll(/"long (\w+)"/g), ([, part]) => part)).toEqual(defined)
  expect(workflow.match(/(?<= )test\/[\w/-]+/g)!.filter((path) => globSync(`${path}*`).length === 0)).toEqual(
    [],
  )
})

test('optional files start until minute 22, and for some minutes after a core that ends later', () => {
  const parts = ['core', 'changed', 'rotating'] as const
  expect(parts.map((part) => lastStartOf(part, 600))).toEqual([Infinity, 1_320, 1_320])
  expect(parts.map((part) => lastStartOf(part, 2_000))).toEqual([Infinity, 2_180, 2_060])
})
