import { expect, test } from 'vitest'
import { startTestNode } from 'troupe/testing'
import { app } from '../../examples/tickets/app.ts'
import { seat, wallet } from '../../examples/tickets/entities.ts'

test("the shop's report and search", async () => {
  await using node = await startTestNode({ apps: [app] })
  for (const [key, caller] of Object.entries({ 'opera/A1': 'Müller', 'opera/A2': 'Müller', 'zoo/A1': 'Äbi' }))
    await node.entity(seat, key).ask('hold', 'order', { metadata: { caller } })
  await node.entity(wallet, 'Äbi').ask('deposit', 5)
  expect(await node.apps.call('sales report', {})).toEqual([
    { org: 'opera', seats: 2, buyers: 1 },
    { org: 'zoo', seats: 1, buyers: 1 },
  ])
  expect(await node.apps.call('holder search', { text: 'ab' })).toEqual([
    { holder: 'Äbi', seat: 'zoo/A1', credit: 5 },
  ])
})
