// Timeout and cancellation helpers.
import { expect, test } from 'vitest'
import { ManualClock } from 'troupe/testing'
import { expired, unlessAborted, within } from '../../../runtime/time/timeout.ts'

test('returns the result in time, or expired', async () => {
  const clock = new ManualClock()
  const { signal } = new AbortController()
  expect(await within(clock, { ms: 10, signal }, Promise.resolve('done'))).toBe('done')
  const waiting = within(clock, { ms: 10, signal }, new Promise(() => {}))
  await clock.advance(10)
  expect(await waiting).toBe(expired)
  expect(clock.pendingAlarms).toBe(0)
})

test('rejects on abort, including an already aborted signal', async () => {
  const clock = new ManualClock()
  const controller = new AbortController()
  const waiting = within(clock, { ms: 10, signal: controller.signal }, new Promise(() => {}))
  controller.abort()
  await expect(waiting).rejects.toMatchObject({ code: 'command-cancelled', outcome: 'unknown' })
  await expect(unlessAborted(controller.signal, new Promise(() => {}))).rejects.toMatchObject({
    code: 'command-cancelled',
  })
  expect(clock.pendingAlarms).toBe(0)
})

test('propagates a rejection', async () => {
  const { signal } = new AbortController()
  await expect(
    within(new ManualClock(), { ms: 10, signal }, Promise.reject(new Error('no'))),
  ).rejects.toThrow('no')
})
