import { setImmediate as nextLoopTurn } from 'node:timers/promises'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { RequestQueue } from '../../../../../node/server/http/limits/request-queue.ts'

let nowMs = 0
beforeEach(() => void vi.spyOn(performance, 'now').mockImplementation(() => nowMs))
afterEach(() => void vi.restoreAllMocks())

/** Resolves with the time at which the command ended. */
async function command(queue: RequestQueue, takesMs: number): Promise<number> {
  await queue.admit(true)
  return (nowMs += takesMs)
}

test('a burst of ten seconds is served in order, and the event loop keeps turning', async () => {
  const queue = new RequestQueue()
  const endMs = nowMs + 10_000
  const burst = Promise.all(Array.from({ length: 2_000 }, () => command(queue, 5)))
  for (let beforeMs = nowMs; beforeMs < endMs; beforeMs = nowMs) {
    await nextLoopTurn()
    expect(nowMs - beforeMs).toBeLessThanOrEqual(30)
  }
  const ends = await burst
  expect(ends).toEqual(ends.toSorted((a, b) => a - b))
})

test('requests that keep arriving too fast are refused, until the queue is short again', async () => {
  const queue = new RequestQueue()
  const requests = []
  for (let turn = 0; turn < 1_000; turn++, await nextLoopTurn())
    for (const sentMs of Array.from({ length: turn === 0 ? 10 : 2 }).fill(nowMs))
      requests.push(
        command(queue, 10).then(
          (endMs) => ({ waitMs: endMs - sentMs }),
          (fault) => ({ fault }),
        ),
      )
  const results = await Promise.all(requests)
  expect(Math.max(...results.map(({ waitMs = 0 }) => waitMs))).toBeLessThan(3_100)
  expect(results.find(({ fault }) => fault)?.fault).toMatchObject({
    code: 'service-unavailable',
    details: { isOverload: true },
  })
  await command(queue, 1)
})
