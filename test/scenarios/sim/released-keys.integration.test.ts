import { expect, test } from 'vitest'
import { defineApp, defineEntity, defineWorkflow } from 'troupe'
import { simulateApp } from 'troupe/testing'

test('a key that a completed step has released does not count as applied twice', async () => {
  const wallet = defineEntity('wallet', {
    state: () => ({ cents: 0 }),
    on: { credit: ({ state }, cents: number) => (state.cents += cents), cents: ({ state }) => state.cents },
  })
  const refund = defineWorkflow('refund', (flow, key) => flow.ask(wallet, key, 'credit', 500))
  let cents
  await simulateApp(defineApp({ name: 'wallets', entities: [wallet, refund] }), {
    seeds: 1,
    troubleMs: 3_000,
    shrinkMs: 0,
    setup: ({ node }) => node.entity(refund, 'first').ask('start', 'w'),
    workload: ({ sleep }) => sleep(1_000),
    check: async ({ node }) => void (cents = await node.entity(wallet, 'w').ask('cents')),
  })
  expect(cents).toBe(500)
})
