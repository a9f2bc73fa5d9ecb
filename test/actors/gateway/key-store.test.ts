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

async function storeWithReservations(node) {
  const store = await node.spawn(keyStore, 'keys')
  await store.ask('create', { hash: 'h', policy: { name: 'k' }, limits: { budgetUsd: 1 } })
  // The last sender is of an earlier release, which does not name its node.
  for (const [sender, name] of [['a', 'n1'], ['b', 'n2'], ['c']])
    await store.ask('account', { ...batchOf(sender), node: name, reserve: [[1, 'k', 3e8, 1e7, 'm']] })
  return store
}

test("charges a restarted node's earlier reservations, and keeps those of other nodes", async () => {
  await using node = await startTestNode()
  const store = await storeWithReservations(node)
  await store.ask('account', { ...batchOf('a2'), node: 'n1', reserve: [] })
  await store.ask('account', { ...batchOf('a2'), node: 'n1', sequence: 2, reserve: [[2, 'k', 1e8]] })
  // A delayed batch of the earlier process neither charges twice nor ends the new one.
  await store.ask('account', { sender: 'a', node: 'n1', sequence: 2, reserve: [], settle: [[1, 5e6, 1]] })
  expect((await store.ask('list')).at(-1)).toMatchObject({ spentUsd: 0.01, reservedUsd: 0.7 })
})

test.each(['list', 'usage'])('charges expired reservations before it answers "%s"', async (first) => {
  await using node = await startTestNode()
  const store = await storeWithReservations(node)
  await node.advance(719_000)
  expect((await store.ask('list')).at(-1)).toMatchObject({ spentUsd: 0, reservedUsd: 0.9 })
  await node.advance(1_000)
  const answer = await store.ask(first)
  expect([await store.ask('list'), await store.ask('usage')]).toContainEqual(answer)
  expect((await store.ask('list')).at(-1)).toMatchObject({ spentUsd: 0.03, reservedUsd: 0 })
  expect((await store.ask('usage')).days).toMatchObject([[expect.any(String), [{ estimated: 3e7 }]]])
})

test('a tenant is the only one until another has reserved, however long ago', async () => {
  await using node = await startTestNode()
  const store = await node.spawn(keyStore, 'keys')
  const use = (name) => store.ask('account', { ...batchOf(name), reserve: [[1, name, 1]] })
  const areAlone = () => Promise.all(['a', 'b'].map((name) => store.ask('isOnlyTenant', name)))
  for (const name of ['a', 'b'])
    await store.ask('create', { hash: name, policy: { name, tenant: name }, limits: {} })
  await Promise.all([use('internal'), use('a')])
  expect(await areAlone()).toEqual([true, false])
  await use('b')
  await store.ask('update', { name: 'b', limits: { isRevoked: true } })
  await node.advance(40 * 86_400_000)
  expect(await areAlone()).toEqual([false, false])
})
