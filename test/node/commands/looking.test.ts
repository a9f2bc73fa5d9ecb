// Operators look at entities and runs by their plain keys, without activating them.
import { expect, test } from 'vitest'
import { defineEntity, defineWorkflow } from 'troupe'
import { startTestNode } from 'troupe/testing'

test('a run is shown without being activated, and so is the lack of one', async () => {
  await using node = await startTestNode()
  const order = defineWorkflow('order', (flow) => flow.step('pay', () => 5))
  await node.entity(order, 'a').ask('start')
  await node.advance(60_000)
  const shown = await node.apps.call('workflow show', { run: 'order/a' })
  await expect(node.apps.call('workflow show', { run: 'order/typo' })).rejects.toThrow('never started')
  expect(node.entityManager.activations.count).toBe(0)
  expect(shown).toEqual({ path: 'order/a', ...(await node.entity(order, 'a').ask('details')) })
})

test('commands take a key that needs encoding', async () => {
  await using node = await startTestNode()
  const cart = defineEntity('cart', {
    state: () => ({ items: 0 }),
    on: { add: ({ state }) => ++state.items },
  })
  await node.entity(cart, 'josé m').ask('add')
  const actor = 'cart/josé m'
  expect(await node.apps.call('ask', { actor, message: 'add' })).toMatchObject({ reply: 2 })
  expect(await node.apps.call('state', { actor })).toMatchObject({ state: { items: 2 } })
})
