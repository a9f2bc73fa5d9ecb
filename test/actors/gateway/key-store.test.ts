// The key store runs ahead of its journal, and grants nothing that the journal then lacks.
import { expect, test } from 'vitest'
import { keyStore } from '../../../actors/gateway/keys/key-store.ts'
import { Fault } from '../../../index.ts'
import { MemoryJournal } from '../../../node/journal/memory-journal.ts'
import { ManualClock, startTestNode } from '../../../scenarios/testing/index.ts'

const batchOf = (sender) => ({ sender, sequence: 1, version: 2, reserve: [[1, 'k', 4e8]], settle: [] })

test('holds its decisions until they are durable, and forgets those whose write failed', async () => {
  const journal = new MemoryJournal(new ManualClock())
  await using node = await startTestNode({ journal })
  const store = await node.spawn(keyStore, 'keys')
  await store.ask('create', { hash: 'h', policy: { name: 'k' }, limits: { budgetUsd: 1 } })
  const replies = []
  const reserveAll = () =>
    Promise.all(
      ['a', 'b', 'c'].map((sender) =>
        store.ask('account', batchOf(sender)).then(
          ([decision]) => replies.push(decision),
          ({ code }) => replies.push(code),
        ),
      ),
    )
  // More failures than a restart budget allows.
  for (let round = 0; round < 6; round++) {
    journal.hold()
    journal.failNext(new Fault('journal-full', 'Planted', { hint: 'None.' }))
    const failed = reserveAll()
    await node.settle()
    expect(replies).toEqual([])
    journal.letGo()
    await failed
    expect(replies.splice(0)).toEqual(['journal-full', 'journal-full', 'journal-full'])
    await node.advance(1_100)
  }
  expect((await store.ask('list')).at(-1)).toMatchObject({ reservedUsd: 0 })
  await reserveAll()
  expect(replies).toEqual(['budgeted', 'budgeted', { unspent: 1e9 }])
})
