// An app's names for actors do not get around a policy on their paths.
import { defineActor, defineApp, startNode } from 'troupe'
import { expect, test } from 'vitest'

test('a command is authorized for the path that a name leads to', async () => {
  const app = defineApp({
    name: 'names',
    pathOf: (name) => ({ front: 'lobby', back: 'vault' })[name],
    auth: () => ({
      authenticate: () => undefined,
      authorize: (_caller, { resource }) => resource !== 'vault',
    }),
  })
  await using node = await startNode({ apps: [app], threads: 1 })
  const room = defineActor('room', { on: {} })
  for (const name of ['lobby', 'vault']) await node.spawn(room, name)
  const caller = { id: 'guest', kind: 'user', roles: ['admin'] }
  expect(await node.apps.call('info', { actor: 'front' }, { caller })).toMatchObject({ path: 'lobby' })
  for (const [command, input] of [
    ['info', {}],
    ['move', { to: '0' }],
  ])
    await expect(node.apps.call(command, { actor: 'back', ...input }, { caller })).rejects.toMatchObject({
      code: 'access-denied',
    })
})
