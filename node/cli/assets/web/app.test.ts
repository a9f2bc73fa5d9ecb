import assert from 'node:assert/strict'
import { test } from 'node:test'
import { simulateApp, startTestNode } from 'troupe/testing'
import { app, list } from './app.ts'

await test('clears only the orders that are done', async () => {
  await using node = await startTestNode({ apps: [app] })
  const orders = node.entity(list, 'main')
  await orders.ask('order', 'tea')
  await orders.ask('order', 'milk')
  await orders.ask('mark', { id: 1, isDone: true })
  await orders.ask('clear')
  assert.deepEqual(await orders.ask('items'), ['milk'])
})

await test('keeps each order once while nodes fail', () =>
  simulateApp(app, {
    seeds: 2,
    badRelease: true,
    async workload({ as, sleep }) {
      const orders = as({ id: 'ada', roles: ['shopper'] }).entity('list', 'main')
      orders.watch()
      for (let count = 0; count < 20; count++) {
        await sleep(700)
        await orders.ask('order', 'tea', { retry: true })
      }
    },
    async check({ node }) {
      assert.equal((await node.entity(list, 'main').ask('items')).length, 20)
    },
  }))
