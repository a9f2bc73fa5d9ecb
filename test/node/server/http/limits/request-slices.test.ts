import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { defineApp, defineCommand, startService } from '../../../../../index.ts'
import { connect } from '../../../../../node/client/index.ts'

test('a burst starts in slices of 2 ms in each turn', async () => {
  let nowMs = 0
  let inTurn = 0
  const turns: number[] = []
  function run(): void {
    nowMs++
    if (inTurn++ === 0) setImmediate(() => (turns.push(inTurn), (inTurn = 0)))
  }
  const commands = [defineCommand({ name: 'render', summary: 'Take a millisecond.', role: 'public', run })]
  using data = mkdtempDisposableSync(join(tmpdir(), 'troupe-slices-'))
  await using service = await startService({
    apps: [defineApp({ name: 'sample', commands })],
    threads: 0,
    log: false,
    data: data.path,
    http: { listen: '127.0.0.1:0' },
  })
  using client = connect(service.url)
  await client.call('render')
  nowMs = Math.ceil(performance.now())
  using _ = vi.spyOn(performance, 'now').mockImplementation(() => nowMs)
  await Promise.all(Array.from({ length: 200 }, () => client.call('render')))
  // The first and the last turns are not full.
  expect(turns.toSorted((a, b) => a - b)[turns.length >> 1]).toBe(2)
})
