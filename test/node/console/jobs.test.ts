// Background jobs.
import { expect, test } from 'vitest'
import { openDesk } from './desk.ts'

test('a trailing & runs a stream in the background', async () => {
  await using desk = await openDesk()
  await desk.run(
    'spawn counter clicks',
    'trace clicks --count 2 &',
    'tell clicks increment 3',
    'ask clicks value',
  )
  expect(desk.out.slice(1).map((line) => line.slice(14))).toEqual([
    'sent     (outside) -> clicks  tell increment',
    'handled  clicks  tell increment  handled',
    '',
  ])
})

test('a stream that cannot begin fails like any line', async () => {
  await using desk = await openDesk()
  expect(await desk.fail('trace nobody &')).toMatchObject({ code: 1, fault: { code: 'actor-unknown' } })
})

test('& has no special meaning for a single-result command', async () => {
  await using desk = await openDesk()
  await desk.run('spawn counter clicks')
  expect(await desk.fail('tell clicks increment 3 &')).toMatchObject({
    code: 2,
    fault: { code: 'payload-invalid' },
  })
  expect(await desk.fail('tree &')).toMatchObject({ code: 1, fault: { code: 'actor-unknown' } })
})

test('cancels background jobs only when no foreground command is running', async () => {
  await using desk = await openDesk()
  await desk.run('spawn sleeper bed', 'tail &')
  const { ended } = await desk.begin('ask bed forever')
  desk.console.cancel()
  expect(await ended).toMatchObject({ code: 130 })
  await desk.run('spawn counter clicks')
  expect(desk.out.at(-1)).toMatch(/clicks/)
  expect(desk.console.cancel()).toBe(true)
  await desk.node.settle()
  const count = desk.out.length
  desk.node.find('clicks')?.tell('crash')
  await desk.node.settle()
  expect(desk.out).toHaveLength(count)
  await desk.run('kill bed')
})

test('closing the console stops jobs and unsubscribes them', async () => {
  await using desk = await openDesk()
  await desk.run('tail &', 'tail --json &')
  await desk.console.close()
  expect(JSON.parse(desk.out.at(-1) ?? '')).toMatchObject({ end: { reason: 'cancelled' } })
  expect(desk.console.cancel()).toBe(false)
})
