// Tests the purse actor of the bank scenario.
import { expect, test } from 'vitest'
import { startTestNode } from 'troupe/testing'
import { purse } from '../../scenarios/stories/bank/purse.ts'

test('a purse rejects overdrafts and delivers transfers', async () => {
  await using node = await startTestNode()
  const [from, to] = [node.entity(purse, 'a'), node.entity(purse, 'b')]
  expect(await from.ask('give', { to, amount: 700 })).toBe(true)
  expect(await from.ask('give', { to, amount: 700 })).toBe(false)
  await node.settle()
  expect([await from.ask('balance'), await to.ask('balance')]).toEqual([300, 1_700])
})
