// Checks the source against the architecture rules, and that each rule detects a violation.
import { expect, test } from 'vitest'
import { readSources, SourceFile } from '../scripts/source-tree.ts'
import { appBorders, cycles, determinism, isInLayer, layers, nodeLayers } from './tidy/rules.ts'

const sources = readSources()
const rules = { layers, appBorders, cycles, determinism }

test.each(Object.entries(rules))('the source keeps the rule: %s', (_, rule) => {
  expect(sources.length).toBeGreaterThan(500)
  expect(rule(sources)).toEqual([])
})

test('the picture of the layers names only what exists', () => {
  expect(nodeLayers.flat().filter((name) => !sources.some(({ path }) => isInLayer(path, name)))).toEqual([])
})

test.each([
  ['layers', 'runtime/a.ts', `import type { Node } from '../node/node.ts'`],
  ['layers', 'runtime/a.ts', `await import('./cluster/b.ts')`],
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
