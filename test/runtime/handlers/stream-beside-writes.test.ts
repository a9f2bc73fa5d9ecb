// A stream of an entity that handles writes meanwhile.
import { expect, test } from 'vitest'
import { defineEntity } from '../../../index.ts'
import { MemoryJournal } from '../../../node/journal/memory-journal.ts'
import { ManualClock, startTestNode } from '../../../scenarios/testing/index.ts'

test('a pull that arrives during a write waits for the next item', async () => {
  const later = Promise.withResolvers<string>()
  const counter = defineEntity('counter', {
    state: () => ({ count: 0 }),
    on: {
      add: (self) => ++self.state.count,
      async *follow() {
        yield 'first'
        yield await later.promise
      },
    },
  })
  const journal = new MemoryJournal(new ManualClock())
  await using node = await startTestNode({ journal })
  const one = node.entity(counter, 'one')
  const items = one.stream('follow')[Symbol.asyncIterator]()
  expect((await items.next()).value).toBe('first')
  journal.hold()
  const added = one.ask('add')
  const next = items.next()
  await node.settle()
  journal.letGo()
  await added
  await node.settle()
  later.resolve('second')
  expect((await next).value).toBe('second')
})
