// All that is edited in a release's tests: the names of internal fields, stubs of internal objects, and scripted
// steps that miss their purpose. No edit changes an assertion.
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../../scripts/source-tree.ts'

type Edit = readonly [former: RegExp | string, replacement: string]

const importOf = (name: string, path: string) => `import { ${name} } from ${JSON.stringify(join(root, path))}`

const editsByFiles: Readonly<Record<string, readonly Edit[]>> = {
  'test/{node,runtime,properties}/**/*.ts': [
    [/\bduties\b/g, 'deliveryState'],
    [/\bspeaks\b(?! \w)/g, 'supportedLevel'],
    [/(?<=(state|facts|mixed\)*)\.)language\b/g, 'formatLevel'],
    // A stub of the internal `Host`, which has gained this method.
    [/host: \{ registry: new Map\(\)(?= \})/g, "$&, compatibility: () => 'current'"],
    // The same for the owner of a `ReplicationServer`.
    [/(?<=^ +keyOf: \(\) => 'ada',)$/g, ' unitOf: () => ({}),'],
  ],
  // A stub of healing's internal `Loop`, which now also calls `cluster upgrade`.
  'test/actors/healing/resumed-actions.*': [
    [
      'node: { apps: { specs: [] },',
      'call: async () => ({ moves: [], shards: [], failing: [], worse: [], slower: [], tried: [], untried: [] }), $& behaviour: {},',
    ],
  ],
  // In 0.2.0, the internal `KeyClient` and the stubs of an app had no clock.
  'test/actors/gateway/settlement.integration.*': [['{ warn() {} }, app.signal', '$&, app.clock']],
  'test/actors/healing/resumed-actions.integration.*': [
    [
      'const { signal } = new AbortController()',
      [
        importOf('AppClock', 'node/platform/app-clock.ts'),
        importOf('SystemClock', 'node/platform/system/system-clock.ts'),
        'const clock = new AppClock(new SystemClock())',
        '$&',
      ].join('; '),
    ],
    [/^ +(signal|nodeName: 'a'),$/g, '$& clock,'],
  ],
  // Reusing a name and deleting the renamed file between two scans is an edit in every release, but not in this model.
  'test/actors/graph/three-folders.ts': [
    [
      'const files = Object.keys(filesIn(root))',
      "if (kind === 'delete' && script.slice(index - (index % 20), index).some((step) => step[0] === 'reuse' && step[1] === side)) await scan(device); $&",
    ],
  ],
  // The test requires an interrupted observer. A stopping node moves its clients, so an observer's node must be killed.
  'test/node/live/web.*': [
    ['restart(third, () => third!.kill())', '$&, () => restart(nodes[0], () => nodes[0]!.kill())'],
  ],
}

export function editTests(folder: string): void {
  for (const [pattern, edits] of Object.entries(editsByFiles)) {
    const edit = (line: string) =>
      line.includes(" from '")
        ? line
        : edits.reduce((edited, [former, replacement]) => edited.replaceAll(former, replacement), line)
    for (const path of globSync(pattern, { cwd: folder })) {
      const file = join(folder, path)
      writeFileSync(file, readFileSync(file, 'utf8').split('\n').map(edit).join('\n'))
    }
  }
}
