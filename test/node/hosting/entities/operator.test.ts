// Tests the console commands for entities.
import { expect, test } from 'vitest'
import { startTestNode } from 'troupe/testing'
import { entities } from '../../../../node/commands/built-in/entities/entities.ts'
import { info } from '../../../../node/commands/built-in/actors/inspect/info.ts'
import { tell } from '../../../../node/commands/built-in/actors/tell.ts'
import { execute } from '../../../../node/commands/framework/dispatch/execute.ts'
import { clerk } from './clerk.ts'

const context = { signal: new AbortController().signal }
const load = ['test/node/hosting/entities/clerk.ts']

test.each([0, 2])('lists counts and passivation blockers with %i worker threads', async (threads) => {
  await using node = await startTestNode({ threads, load })
  node.entities(clerk, { idleMs: 1_000, residentMax: 50, place: threads === 0 ? 'auto' : { thread: 1 } })
  await node.entity(clerk, 'ada').ask('note', 1)
  node.entity(clerk, 'bob').tell('hire')
  await node.advance(5_000)
  const { entities: lines, ...sums } = await execute(node, entities, { node: undefined }, context)
  expect(sums).toEqual({ resident: 1, residentMax: 1_000_000, waiting: 0 })
  expect(lines).toEqual([
    {
      definition: 'clerk',
      resident: 1,
      residentMax: 50,
      idleMs: 1_000,
      activated: 2,
      passivated: 1,
      evicted: 0,
      failed: 0,
      refusedFull: 0,
      refusedCooling: 0,
      keptAwake: { children: expect.any(Number) },
    },
  ])
})

test.each([0, 2])(
  'a console message activates an entity and info identifies it, with %i worker threads',
  async (threads) => {
    await using node = await startTestNode({ threads, load })
    node.entities(clerk, { idleMs: 1_000 })
    await execute(node, tell, { actor: 'clerk/ada', message: 'hire', payload: undefined }, context)
    await node.settle()
    expect(await execute(node, info, { actor: 'clerk/ada' }, context)).toMatchObject({
      entity: { idleMs: 1_000, keptAwakeBy: 'children' },
    })
    expect(await execute(node, info, { actor: 'clerk/ada/assistant' }, context)).toMatchObject({
      entity: null,
    })
    await expect(
      execute(node, tell, { actor: 'clerk/ada/x', message: 'note', payload: 1 }, context),
    ).rejects.toMatchObject({
      code: 'actor-unknown',
    })
  },
)

test.each([0, 2])('reports why activation failed with %i worker threads', async (threads) => {
  await using node = await startTestNode({ threads, load })
  node.entities(clerk, { residentMax: 1 })
  node.entity(clerk, 'ada').watch(() => undefined)
  await node.settle()
  const told = async (): Promise<unknown> =>
    await execute(node, tell, { actor: 'clerk/bob', message: 'note', payload: 1 }, context)
  await expect(told()).rejects.toMatchObject({ code: 'entities-full' })
})
