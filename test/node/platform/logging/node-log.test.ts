// Log levels, sinks and the default output.
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { startTestNode } from '../../../../scenarios/testing/index.ts'
import { worker } from '../../features/patterns/actors.ts'

test.each([0, 1])('the sink receives messages and crashes from thread %s', async (thread) => {
  const records = []
  const load = [`${import.meta.dirname}/../../features/patterns/actors.ts`]
  await using node = await startTestNode({
    threads: 1,
    load,
    log: { sink: (record) => records.push(record) },
  })
  const ref = await node.spawn(worker, { name: 'w', place: { thread } })
  ref.tell('say', 'debug')
  ref.tell('say', 'warn')
  ref.tell('crash')
  await node.advance(1_000)
  expect(records).toMatchObject([
    { level: 'warn', path: 'w', message: 'hello', details: { big: { $bigint: '1' } } },
    { level: 'error', event: 'failed', stack: expect.stringContaining('actors.ts') },
  ])
})

test('an unknown level is refused', async () => {
  await expect(startTestNode({ log: { level: 'loud' } })).rejects.toMatchObject({ code: 'log-invalid' })
})

test('stderr receives JSON by default, and the records of a failing sink', async () => {
  const program = `
    import { defineActor, startNode } from '${new URL('../../../../index.ts', import.meta.url).href}'
    for (const log of [undefined, false, { sink() { throw new Error('full') } }]) {
      await using node = await startNode({ log })
      await node.spawn(defineActor('a', { started: (self) => self.log.error('two\\nlines'), on: {} }))
    }`
  const { stderr } = await promisify(execFile)(
    process.execPath,
    ['--no-warnings', '--input-type=module', '-e', program],
    { env: { ...process.env, TROUPE_LOG: '' } },
  )
  expect(
    stderr
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line).message),
  ).toEqual(['two\nlines', 'two\nlines (the log sink failed: full)'])
})
