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

test('a write passes the reads of other connections, but no request of its own', async () => {
  const queue = new RequestQueue()
  const [reader, writer, order] = [{}, {}, [] as string[]]
  const request = async (name: string, connection: object, mayWrite: boolean) => {
    await queue.admit(true, connection, mayWrite)
    nowMs += 1
    order.push(name)
  }
  const reads = Array.from({ length: 50 }, () => request('read', reader, false))
  await nextLoopTurn()
  await Promise.all([...reads, request('own', reader, true), request('other', writer, true)])
  expect(order.indexOf('other')).toBeLessThan(10)
  expect(order.at(-1)).toBe('own')
})
