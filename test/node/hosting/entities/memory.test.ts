// What a node does with its entities when memory is short, and what it keeps of those that are gone.
import { expect, test } from 'vitest'
import { defineWorkflow } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { clerk } from './clerk.ts'
import { purse } from './purse.ts'

const load = ['test/node/hosting/entities/clerk.ts', 'test/node/hosting/entities/purse.ts']

test('passivates unused durable entities and waiting runs, and loses no state', async () => {
  await using node = await startTestNode()
  const run = node.entity(
    defineWorkflow('wait', (flow) => flow.waitFor('go')),
    'one',
  )
  await run.ask('start')
  await node.entity(clerk, 'ada').ask('note', 1)
  for (const key of 'abcd') await node.entity(purse, key).ask('fill', 5)
  const shed = async (share: number) => {
    await node.advance(1)
    await node.entityManager.activations.passivateShare(share, () => node.advance(1))
    return [...node.entityManager.activations.lrus()].flatMap(({ list }) =>
      [...list].map(({ cell }) => cell.path),
    )
  }
  expect(await shed(0.5)).toEqual(['clerk/ada', 'purse/c', 'purse/d'])
  await node.entity(purse, 'c').ask('coins')
  expect(await shed(0.5)).toEqual(['clerk/ada', 'purse/c'])
  expect(await shed(1)).toEqual(['clerk/ada'])
  expect(await node.entity(purse, 'a').ask('fill', 1)).toBe(6)
  expect(await run.ask('status')).toMatchObject({ status: 'running' })
})

test.each([0, 2])('with full memory and %i threads, only activations are refused', async (threads) => {
  await using node = await startTestNode({ threads, load })
  const [ada, bob] = [node.entity(clerk, 'ada'), node.entity(clerk, 'bob')]
  await ada.ask('note', 1)
  node.entityManager.setMemoryFull(true, node.name)
  await expect(bob.ask('count')).rejects.toMatchObject({ code: 'entities-full' })
  const offered = bob.offer('note', 1)
  await node.advance(200)
  expect(await ada.ask('count')).toBe(1)
  node.entityManager.setMemoryFull(false, node.name)
  await node.advance(200)
  await offered
  expect(await bob.ask('count')).toBe(1)
})

test('a run leaves memory soon after its retention has passed', async () => {
  await using node = await startTestNode()
  await node
    .entity(
      defineWorkflow('short', async () => 1, { retainMs: 10_000 }),
      'one',
    )
    .ask('start')
  await node.advance(15_000)
  expect(node.entityManager.register.get('short')).toMatchObject({ resident: 0, tally: { activated: 2 } })
})

test('routes follow recent traffic, not all keys that were ever used', async () => {
  await using node = await startTestNode({ threads: 1, load })
  for (let round = 0; round < 10; round++) {
    for (let key = 0; key < 50; key++) await node.entity(clerk, `${round}-${key}`).ask('count')
    await node.advance(61_000)
  }
  expect(node.coordinator?.rootHost.endpoint.router.routes.size).toBeLessThanOrEqual(100)
  expect(await node.entity(clerk, '0-0').ask('count')).toBe(0)
})
