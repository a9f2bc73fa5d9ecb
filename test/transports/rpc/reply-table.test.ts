// Tests the table of pending requests.
import { expect, test } from 'vitest'
import { repliesOpenMax, ReplyTable } from '../../../transports/rpc/reply-table.ts'
import type { PendingRequest } from '../../../transports/rpc/reply-table.ts'

function waiting(): PendingRequest {
  return { settle: () => undefined, refuse: () => undefined }
}

test('a request can be taken only once', () => {
  const table = new ReplyTable()
  const [one, two] = [waiting(), waiting()]
  const ids = [table.open(one, 1), table.open(two, 1)]
  expect(new Set(ids).size).toBe(2)
  expect(table.peek(ids[1]!)).toBe(two)
  expect(table.take(ids[1]!)).toBe(two)
  expect(table.take(ids[1]!)).toBeUndefined()
  expect(table.take(ids[0]!)).toBe(one)
  expect(table.count).toBe(0)
})

test('does not reuse an id while requests are pending', () => {
  const table = new ReplyTable()
  const first = table.open(waiting(), 1)
  table.delete(first)
  expect(table.open(waiting(), 1)).not.toBe(first)
})

test('wraps ids at 31 bits and skips pending ones', () => {
  const table = new ReplyTable(0x7fff_fffe)
  const last = table.open(waiting(), 1)
  expect(last).toBe(0x7fff_ffff)
  expect([table.open(waiting(), 1), table.open(waiting(), 1)]).toEqual([1, 2])
})

test('takes the requests sent to a lost thread', () => {
  const table = new ReplyTable()
  const [lost, kept, other, forwarded] = [waiting(), waiting(), waiting(), waiting()]
  table.open(lost, 1)
  const keptId = table.open(kept, 1)
  table.sentTo(keptId, 0)
  const otherId = table.open(other, 2)
  table.sentTo(table.open(forwarded, 2), 1)
  expect(table.takeAll(1)).toEqual([lost, forwarded])
  expect([table.peek(keptId), table.peek(otherId), table.count]).toEqual([kept, other, 2])
})

test('is full exactly at its limit', () => {
  const table = new ReplyTable()
  const one = waiting()
  for (let open = 1; open < repliesOpenMax; open++) table.open(one, 1)
  expect(table.isFull).toBe(false)
  const last = table.open(one, 1)
  expect(table.isFull).toBe(true)
  table.delete(last)
  expect(table.isFull).toBe(false)
})
