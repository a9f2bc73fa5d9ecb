// Tests of scripts: files of lines, run in order up to the first that fails.
import { expect, test } from 'vitest'
import { scriptDepthMax } from '../../../node/console/shell/console.ts'
import { scriptBytesMax } from '../../../node/console/shell/run.ts'
import { openConsole } from './fixtures/test-console.ts'

test.each(['\n', '\r\n', '\r'])('a script runs its lines in order, which may end in %j', async (end) => {
  await using harness = await openConsole()
  const lines = [
    '# a demo',
    'spawn counter clicks',
    '',
    '  # more',
    'tell clicks increment 3',
    'ask clicks value',
  ]
  harness.disk.files.set('demo', lines.join(end))
  expect(await harness.console.execute('run demo')).toEqual({ code: 0 })
  expect(harness.out).toEqual(['clicks', '3'])
})

test('a script stops at the first line that fails and names file and line', async () => {
  await using harness = await openConsole()
  harness.disk.files.set('demo', 'spawn counter clicks\n\nask clicks valve\nask clicks value')
  const { code, fault } = await harness.console.execute('run demo')
  expect(code).toBe(1)
  expect(fault).toMatchObject({
    code: 'message-unknown',
    message: expect.stringMatching(/^demo:3: Cannot send "valve"/),
    hint: expect.stringContaining('value'),
  })
  expect(harness.out).toEqual(['clicks'])
  expect(harness.notices).toHaveLength(1)
})

test('the exit code of a script is that of the line that failed', async () => {
  await using harness = await openConsole()
  harness.disk.files.set('inner', 'ls --limt')
  harness.disk.files.set('outer', 'ls\nrun inner')
  const { code, fault } = await harness.console.execute('run outer')
  expect(code).toBe(2)
  expect(fault?.message).toMatch(/^outer:2: inner:1: Cannot run "ls"/)
})

test('a negative result stops a script', async () => {
  await using harness = await openConsole()
  await harness.run('spawn counter clicks')
  const cell = harness.node.runtime.cellAt('clicks')
  if (cell === undefined) throw new Error('clicks lives')
  cell.accepted++
  harness.disk.files.set('demo', 'audit\ntree')
  expect(await harness.console.execute('run demo')).toMatchObject({
    code: 1,
    fault: { code: 'answer-no', message: expect.stringContaining('demo:1') },
  })
  expect(harness.out).toHaveLength(2)
  cell.accepted--
})

test('stops recursive scripts', async () => {
  await using harness = await openConsole()
  harness.disk.files.set('a', 'run b')
  harness.disk.files.set('b', 'run a')
  const { fault } = await harness.console.execute('run a')
  expect(fault).toMatchObject({
    code: 'script-too-deep',
    message: expect.stringContaining(`more than ${scriptDepthMax} deep`),
  })
  expect(await harness.console.execute('ls')).toEqual({ code: 0 })
})

test('a script that is too big is not read', async () => {
  await using harness = await openConsole()
  harness.disk.files.set('big', '#'.repeat(scriptBytesMax + 1))
  expect((await harness.fail('run big')).fault?.code).toBe('file-unreadable')
})

test('a cancelled script runs no further line', async () => {
  await using harness = await openConsole()
  await harness.run('spawn sleeper bed')
  harness.disk.files.set('demo', 'ask bed forever\ntree')
  const { ended } = await harness.begin('run demo')
  harness.console.cancel()
  expect(await ended).toMatchObject({ code: 130 })
  expect(harness.out).toEqual(['bed'])
  await harness.run('kill bed')
})

test('exit in a script ends the script and the console', async () => {
  await using harness = await openConsole()
  harness.disk.files.set('demo', 'exit\ntree')
  expect(await harness.console.execute('run demo')).toEqual({ code: 0 })
  expect(harness.console.isLeaving).toBe(true)
  expect(harness.out).toEqual([])
})

test('script lines inherit --json or set it themselves', async () => {
  await using harness = await openConsole()
  harness.disk.files.set('demo', 'spawn counter clicks --json\nask clicks value')
  await harness.run('run demo')
  expect(harness.out).toEqual([expect.stringContaining('"command":"spawn"'), '0'])
  harness.disk.files.set('demo', 'ask clicks value\ntree')
  await harness.run('run demo --json')
  expect(harness.out.slice(2).map((text) => (JSON.parse(text) as { command: string }).command)).toEqual([
    'ask',
    'tree',
    'run',
  ])
})
