// Ordering, closing and overflow of a feed.
import { expect, test } from 'vitest'
import { Feed, feedRecordsMax } from '../../../../../node/commands/framework/dispatch/feed.ts'

async function all<T>(feed: Feed<T>): Promise<T[]> {
  const records: T[] = []
  for await (const record of feed) records.push(record)
  return records
}

test('delivers records in order before ending', async () => {
  const feed = new Feed<number>()
  feed.push(1)
  const reading = all(feed)
  feed.push(2)
  await Promise.resolve()
  feed.push(3)
  feed.end()
  feed.push(4)
  expect(await reading).toEqual([1, 2, 3])
})

test('closes and calls back once when the reader stops', async () => {
  let left = 0
  const feed = new Feed<number>(() => left++)
  feed.push(1)
  feed.push(2)
  for await (const record of feed) if (record === 1) break
  expect(left).toBe(1)
  feed.push(3)
  expect(await all(feed)).toEqual([])
})

test('drops and counts overflow', async () => {
  const feed = new Feed<number>()
  for (let n = 0; n < feedRecordsMax + 5; n++) feed.push(n)
  feed.end()
  expect(feed.dropped).toBe(5)
  expect((await all(feed)).length).toBe(feedRecordsMax)
})
