// A real node serves several times more entity state than its heap holds.
import { execFileSync } from 'node:child_process'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'

test.each([0, 1])('400 MB of entities fit into a heap of 128 MiB, with %i threads', (threads) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-memory-'))
  const options = { threads, threadStallMs: 50_000, data: folder.path, load: ['sheet.ts', 'clerk.ts'] }
  const program = `import { startNode } from 'troupe'
    import { clerk } from './clerk.ts'
    import { sheet } from './sheet.ts'
    await using node = await startNode(${JSON.stringify(options)})
    const ada = node.entity(clerk, 'ada', { idleMs: 600000 })
    await ada.ask('note', 1)
    const keys = Array(4000).keys()
    await Promise.all(Array.from({ length: 16 }, async () => {
      for (const key of keys) await node.entity(sheet, 's' + key).ask('create', 12500, { timeoutMs: 60000 })
    }))
    console.log([await node.entity(sheet, 's0').ask('size'), await ada.ask('count')].join())`
  const args = ['--max-old-space-size=128', '--input-type=module', '-e', program]
  expect(execFileSync(process.execPath, args, { cwd: import.meta.dirname, encoding: 'utf8' })).toBe(
    '12500,1\n',
  )
})
