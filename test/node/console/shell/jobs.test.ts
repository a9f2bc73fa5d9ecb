// Background jobs.
import { expect, test } from 'vitest'
import { openConsole } from '../fixtures/test-console.ts'

test('a trailing & runs a stream in the background', async () => {
  await using harness = await openConsole()
  await harness.run(
    'spawn counter clicks',
    'trace clicks --count 2 &',
    'tell clicks increment 3',
    'ask clicks value',
  )
  expect(harness.out.slice(1).map((line) => line.slice(14))).toEqual([
    'sent     (outside) -> clicks  tell increment',
    'handled  clicks  tell increment  handled  0 ms',
    '',
  ])
})

test('a stream that cannot begin fails like any line', async () => {
  await using harness = await openConsole()
  expect(await harness.fail('trace nobody &')).toMatchObject({ code: 1, fault: { code: 'actor-unknown' } })
})

test('& has no special meaning for a single-result command', async () => {
  await using harness = await openConsole()
  await harness.run('spawn counter clicks')
  expect(await harness.fail('tell clicks increment 3 &')).toMatchObject({
    code: 2,
    fault: { code: 'payload-invalid' },
  })
  expect(await harness.fail('tree &')).toMatchObject({ code: 1, fault: { code: 'actor-unknown' } })
})

test('cancels background jobs only when no foreground command is running', async () => {
  await using harness = await openConsole()
  await harness.run('spawn sleeper bed', 'tail &')
  const { ended } = await harness.begin('ask bed forever')
  harness.console.cancel()
  expect(await ended).toMatchObject({ code: 130 })
  await harness.run('spawn counter clicks')
  expect(harness.out.at(-1)).toMatch(/clicks/)
  expect(harness.console.cancel()).toBe(true)
  await harness.node.settle()
  const count = harness.out.length
  harness.node.find('clicks')?.tell('crash')
  await harness.node.settle()
  expect(harness.out).toHaveLength(count)
  await harness.run('kill bed')
})

test('closing the console stops jobs and unsubscribes them', async () => {
  await using harness = await openConsole()
  await harness.run('tail &', 'tail --json &')
  await harness.console.close()
  expect(JSON.parse(harness.out.at(-1) ?? '')).toMatchObject({ end: { reason: 'cancelled' } })
  expect(harness.console.cancel()).toBe(false)
})
