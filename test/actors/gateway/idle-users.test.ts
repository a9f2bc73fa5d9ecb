// End users leave the key store's state when they are idle, and return with what they have spent.
import { expect, test } from 'vitest'
import { internalKey, keyStore } from '../../../actors/gateway/keys/key-store.ts'
import { archiveUsage } from '../../../actors/gateway/usage/usage-archive.ts'
import { startTestNode } from '../../../scenarios/testing/index.ts'

test('an idle user keeps the rest of a budget', async () => {
  await using node = await startTestNode()
  const store = node.entity(keyStore, 'one')
  await store.ask('create', {
    hash: 'h',
    policy: { ...internalKey, name: 'shop' },
    limits: { userBudgetUsd: 1 },
  })
  const users = Array.from({ length: 1_250 }, (_, user) => user)
  let sequence = 0
  const account = (batch) =>
    store.ask('account', { sender: 's', sequence: ++sequence, version: 2, reserve: [], settle: [], ...batch })
  const reserve = (amount) =>
    account({ reserve: users.map((user) => [user, 'shop', amount, 0, '', false, `u${user}`]) })
  for (const day of [1, 2]) {
    expect(new Set(await reserve(1e6))).toEqual(new Set(['budgeted']))
    await account({ settle: users.map((user) => [user, user + 1, 0]) })
    await node.advance(86_400_000)
    expect(await store.ask('idleUsers')).toHaveLength(100)
    await archiveUsage({ node, ref: () => store, signal: new AbortController().signal })
    expect(await store.ask('idleUsers')).toEqual([])
    expect(await reserve(1e9)).toEqual(users.map((user) => ({ unspent: 1e9 - day * (user + 1) })))
  }
})
