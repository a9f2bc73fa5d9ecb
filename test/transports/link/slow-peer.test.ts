import { expect, test } from 'vitest'
import { ManualClock } from '../../../scenarios/testing/index.ts'
import { Link } from '../../../transports/link/link.ts'
import * as record from '../../../transports/link/record.ts'

const large = 'x'.repeat(100_000)

/** A link whose peer reads nothing until `read` is called, which returns the kinds of the records. */
function stalledLink() {
  const kinds: number[] = []
  let listener
  let isReading = false
  const wire: any = {
    listen: (given) => (listener = given),
    write: (_lane, { words }) => isReading && kinds.push(record.kindOf(words[0])) > 0,
  }
  const link = new Link(
    { thread: -1, wire, clock: new ManualClock(), waitingBytesMax: 1_000_000, refAt() {} },
    {} as any,
  )
  function read(lane: string) {
    isReading = true
    listener.room(lane)
    return kinds
  }
  return { link, read }
}

test('a link is full once the bytes of its waiting messages reach the limit', () => {
  const { link, read } = stalledLink()
  let sent = 0
  for (; !link.isFull && sent < 100; sent++)
    link.tell({ to: { path: 'a' }, name: 'note' } as any, large, large.length, 0)
  // The first has been encoded for the wire.
  expect(sent).toBe(11)
  read('messages')
  expect(link.isFull).toBe(false)
})

test('a link sends a fault instead of a large reply beyond that limit', () => {
  const { link, read } = stalledLink()
  for (let id = 1; id <= 30; id++) {
    link.reply(id, large)
    link.flushSignals()
  }
  const kinds = read('signals')
  expect(kinds.filter((kind) => kind === record.reply).length).toBeLessThanOrEqual(11)
  expect([kinds.length, kinds.at(-1)]).toEqual([30, record.refusal])
})
