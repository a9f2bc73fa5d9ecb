// Checks the source against the architecture rules, and that each rule detects a violation.
import { posix } from 'node:path'
import { expect, test } from 'vitest'
import { readSources, SourceFile } from '../scripts/source-tree.ts'
import { appBorders, cycles, determinism, layers } from './tidy/rules.ts'
import { isInLayer, kernel, namingHigherTypes, pictures } from './tidy/pictures.ts'

const sources = readSources()
const rules = { layers, appBorders, cycles, determinism }

test.each(Object.entries(rules))('the source keeps the rule: %s', (_, rule) => {
  expect(sources.length).toBeGreaterThan(500)
  expect(rule(sources)).toEqual([])
})

test('the pictures of the layers name only what exists', () => {
  const names = pictures.flatMap((picture) => picture.layers.flat())
  expect(names.filter((name) => !sources.some(({ path }) => isInLayer(path, name)))).toEqual([])
})

test('the list of the files that name higher types has no file that has stopped doing so', () => {
  const naming = sources.filter(({ path, imports }) => imports.some((one) => kernel.goesUp(path, one)))
  expect(naming.map(({ path }) => path)).toEqual(namingHigherTypes)
})

test('no source folder has more than 25 files', () => {
  const folders = Map.groupBy(sources, ({ path }) => posix.dirname(path))
  expect([...folders.keys()].filter((folder) => folders.get(folder)!.length > 25)).toEqual([])
})

test.each([
  ['layers', 'runtime/loose.ts', ''],
  ['layers', 'runtime/durable/a.ts', `import { Fault } from '../faults/fault-class.ts'`],
  ['layers', 'runtime/messaging/a.ts', `import '../durable/b.ts'`],
  ['layers', 'runtime/cell/a.ts', `import type { Turn } from '../turn/b.ts'`],
  ['layers', 'runtime/cell/cell.ts', `import { takeTurn } from '../turn/b.ts'`],
  ['layers', 'node/cluster/mirrors/a.ts', `import '../moves/b.ts'`],
  ['layers', 'node/cluster/unranked/a.ts', ''],
  ['layers', 'node/hosting/threads/a.ts', `import '../entities/b.ts'`],
  ['layers', 'runtime/base/a.ts', `import type { Node } from '../../node/node.ts'`],
  ['layers', 'runtime/runtime.ts', `await import('./cluster/b.ts')`],
  ['layers', 'supervisors/a.ts', `import '../transports/b.ts'`],
  ['layers', 'node/cli/a.ts', `import 'troupe'`],
  ['layers', 'node/cli/a.ts', `import '../../test/b.ts'`],
  ['layers', 'node/journal/a.ts', `import '../console/b.ts'`],
  ['layers', 'node/commands/a.ts', `import type { Node } from '../node.ts'`],
  ['layers', 'node/apps/a.ts', `type Node = import('../node.ts').Node`],
  ['layers', 'node/cluster/a.ts', `await import('../stores/b.ts')`],
  ['layers', 'node/commands/framework/a.ts', `import '../admin/b.ts'`],
  ['layers', 'node/commands/admin/a.ts', `import '../built-in/b.ts'`],
  ['layers', 'node/features/queries/indexes/a.ts', `import '../cache/b.ts'`],
  ['layers', 'node/features/queries/plan/a.ts', `import '../index.ts'`],
  ['layers', 'node/features/changes/a.ts', `import '../queries/plan/b.ts'`],
  ['layers', 'node/apps/a.ts', `import '../features/queries/backends/b.ts'`],
  ['layers', 'node/apps/a.ts', `import '../features/queries/plan/b.ts'`],
  ['layers', 'node/stores/a.ts', `import '../features/queries/indexes/b.ts'`],
  ['layers', 'node/features/a.ts', `import '../cluster/mirrors/commit-status/commit-status.ts'`],
  ['layers', 'node/unranked/a.ts', ''],
  ['layers', 'node/unranked.ts', ''],
  ['layers', 'actors/graph/a.ts', `import '../../runtime/fault.ts'`],
  ['layers', 'scenarios/stories/hello/a.ts', `import '../../../runtime/fault.ts'`],
  ['appBorders', 'actors/agents/a.ts', `import type { Row } from '../pipelines/data/columns.ts'`],
  ['appBorders', 'node/inspector/web/a.ts', `import.meta.glob('../../../actors/academy/web/locales/*.json')`],
  ['cycles', 'runtime/a.ts', `import './a.ts'`],
  ['cycles', 'node/node.ts', `import type { Node } from './node.ts'`],
  ['determinism', 'runtime/a.ts', `Date.now()`],
  ['determinism', 'runtime/a.ts', `new Date()`],
  ['determinism', 'runtime/a.ts', `const random = Math.random`],
  ['determinism', 'node/cluster/a.ts', `globalThis.setTimeout(run, 5)`],
  ['determinism', 'node/journal/a.ts', `import { readFile } from 'node:fs/promises'`],
] as const)('%s rejects %s with %s', (rule, path, text) => {
  expect(rules[rule]([new SourceFile(path, text)])).toEqual([expect.stringContaining(`${path}:1: `)])
})
