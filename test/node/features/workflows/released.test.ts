// Runs that an earlier release recorded replay unchanged, and repeat no finished step.
import { mkdirSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { brotliDecompressSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { startNode, workflowResult } from 'troupe'
import { calls, order } from './released/order.ts'

test('runs of an earlier release continue', { timeout: 60_000 }, async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-'))
  const packed = readFileSync(new URL('released/journal.json.br', import.meta.url))
  for (const [path, text] of Object.entries<string>(JSON.parse(String(brotliDecompressSync(packed))))) {
    mkdirSync(dirname(join(folder.path, path)), { recursive: true })
    writeFileSync(join(folder.path, path), text, 'latin1')
  }
  await using node = await startNode({ journal: folder.path })
  const run = (key: string) => node.entity(order, key)
  const resultOf = (key: string) => workflowResult(run(key)).catch(({ code }) => code)
  const expected = (...items: string[]) => [
    new Date(0),
    new Map([[1, 2n]]),
    'fast',
    'signal-timeout',
    ...items,
    'parcel',
  ]

  // The release gave the checkout of "rejected" to a wait that had lost its race.
  for (const key of ['waiting', 'long', 'rejected']) await run(key).ask('signal', { name: 'checkout' })
  await run('undoing').ask('cancel')
  expect(
    await Promise.all(['waiting', 'long', 'shipping', 'done', 'rejected', 'undoing'].map(resultOf)),
  ).toEqual([
    expected('tea'),
    expected('tea', 'milk'),
    expected(),
    expected(),
    'order-rejected',
    'workflow-cancelled',
  ])
  expect(calls.toSorted()).toEqual([
    'long ship',
    'rejected undo charge',
    'rejected undo flaky',
    'shipping ship',
    'undoing undo charge',
    'undoing undo flaky',
    'waiting ship',
  ])

  await run('early').ask('start', { rounds: 0 })
  await run('early').ask('signal', { name: 'checkout' })
  expect(await resultOf('early')).toEqual(expected('tea'))
})
