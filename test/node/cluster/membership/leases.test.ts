// Leases bridge pauses and a slow database, and no successor starts while one may be valid.
import { expect, test } from 'vitest'
import { Bank, paths, stores } from './bank.ts'

test.each([
  ['configured', { leaseMs: 10_000 }, 0],
  ['grown', {}, 3_000],
])('the successor of a revoked member waits for its %s lease in the store', async (_, settings, commitMs) => {
  await using bank = new Bank('postgres')
  Object.assign(bank.database, settings)
  const [a, , c] = await bank.open()
  bank.database.commitMs = commitMs
  await bank.advance(7_000)
  bank.database.commitMs = 0
  await bank.advance(4_000)
  const path = paths.find((one) => a.cluster.facts.shardOf(one).owner === c.cluster.member)
  bank.database.cutOff.add('c')
  bank.cutOff(['c'])
  const decision = { why: 'test', atMs: 0, by: 1, facts: [] }
  await bank.through(a.cluster.councilClient.proposals.order({ type: 'revoke', peer: 'c', decision }))
  await bank.advance(500)
  await bank.through(bank.ask('a', path, 'deposit', 15_000))
  const mayAct = c.cluster.mayAct
  bank.kill('c')
  expect(mayAct).toBe(false)
})

test('nodes keep serving while commits are slow, and the lease shrinks afterwards', async () => {
  await using bank = new Bank('postgres')
  const [a] = await bank.open()
  const { view } = a.cluster.facts
  bank.database.commitMs = 2_400
  await bank.advance(6_000)
  for (let round = 0; round < 8; round++) {
    expect(await bank.wrongAccounts('a')).toEqual([])
    expect(await bank.deposit('b', 8_000)).toBe(1)
  }
  expect(bank.running.map(({ cluster }) => cluster.leaseStatistics.pauses)).toEqual([1, 1, 1])
  expect(a.cluster.facts.view).toBe(view)
  bank.database.commitMs = 0
  await bank.advance(75_000)
  bank.kill('c')
  await bank.until(() => a.cluster.facts.memberCount === 2, 2_600)
})

test('a member with a grown lease is removed only after that lease has expired', async () => {
  await using bank = new Bank('postgres')
  const [a, , c] = await bank.open()
  bank.database.commitMs = 2_400
  await bank.advance(8_000)
  bank.database.commitMs = 0
  bank.database.cutOff.add('c')
  await bank.until(() => a.cluster.facts.memberCount === 2, 15_000)
  expect(c.cluster.mayAct).toBe(false)
  bank.kill('c')
})

test.each(stores)('%s: a pause of 3.2 s removes no node', async (store) => {
  await using bank = new Bank(store)
  await bank.open()
  for (const name of bank.names) {
    await bank.pause(name, 3_200)
    await bank.advance(3_070)
  }
  expect(bank.running.map(({ cluster }) => cluster.member)).toEqual([1, 2, 3])
  expect(await bank.deposit('a')).toBe(1)
})
