// Matching read index responses to reads.
import { expect, test } from 'vitest'
import { PendingReads } from '../../../../runtime/cluster/council/pending-reads.ts'

test.each([0, 1])('a retried read completes with the response to attempt %d', async (attempt) => {
  const reads = new PendingReads(100)
  const read = reads.add(0, 5_000)
  const ids = [reads.due(1, 0), reads.due(1, 500), reads.due(1, 1_000)]
  reads.onReadIndex(ids[attempt]!, 7, 7)
  expect(await read).toBe(7)
})

test('ignores the response to a request that was sent before the read began', () => {
  const reads = new PendingReads(100)
  void reads.add(0, 5_000)
  const first = reads.due(1, 0)!
  void reads.add(10, 5_000)
  reads.due(1, 10)
  void reads.add(20, 5_000)
  reads.onReadIndex(first, 7, 7)
  expect(reads.count).toBe(2)
})
