// An app's names for actors do not get around a policy on their paths.
import { defineActor, defineApp, defineSupervisor, startNode } from 'troupe'
import { expect, test } from 'vitest'
import { startTestNode } from 'troupe/testing'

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

const room = defineActor('room', { on: {} })
const hotel = defineSupervisor('hotel', { children: [{ name: 'bar', actor: room }] })

test.each([
  ['info', 'actor', {}],
  ['move', 'actor', { to: '0' }],
  ['kill', 'actor', {}],
  ['restart', 'actor', {}],
  ['why', 'actor', {}],
  ['tree', 'path', {}],
])('%s resolves a name once, and the policy sees only the path', async (command, parameter, input) => {
  const seen = []
  const audited = new Set()
  const app = defineApp({
    name: 'names',
    pathOf(name) {
      seen.push(`resolve ${name}`)
      return { front: 'lobby', back: 'vault', hotel: 'lobby', 'hotel/bar': 'lobby' }[name]
    },
    audit: ({ resource }) => void audited.add(resource),
    auth: () => ({
      authenticate: () => undefined,
      authorize(_caller, { resource }) {
        seen.push(`authorize ${resource}`)
        return resource !== 'vault'
      },
    }),
  })
  await using node = await startNode({ apps: [app], threads: 1, log: false })
  for (const name of ['lobby', 'vault']) await node.spawn(room, name)
  await node.spawn(hotel, 'hotel')
  const call = (name, kind = 'user') =>
    node.apps.call(
      command,
      { [parameter]: name, ...input },
      { caller: { id: 'guest', kind, roles: ['admin'] } },
    )

  await expect(call('front', 'anonymous')).rejects.toMatchObject({ code: 'auth-required' })
  expect(await call('front')).toMatchObject({ path: 'lobby' })
  await expect(call('back')).rejects.toMatchObject({ code: 'access-denied' })
  await expect(call('side')).rejects.toMatchObject({ code: 'actor-unknown' })
  expect(seen).toEqual([
    'resolve front',
    'authorize lobby',
    'resolve back',
    'authorize vault',
    'resolve side',
    'authorize side',
  ])
  expect([audited.has('vault'), audited.has('front')]).toEqual([true, false])
  // An actor with that path comes first.
  for (const path of command === 'move' ? ['hotel'] : ['hotel/bar', 'hotel'])
    expect(await call(path)).toMatchObject({ path })
})

test('an ambiguous name is refused with its paths, and every command takes a name', async () => {
  const apps = ['lobby', 'vault'].map((path) =>
    defineApp({ name: `${path}-names`, pathOf: (name) => ({ twin: path, front: 'lobby' })[name] }),
  )
  await using node = await startNode({ apps, threads: 0 })
  for (const name of ['lobby', 'vault']) await node.spawn(room, name)
  await expect(node.apps.call('kill', { actor: 'twin' })).rejects.toMatchObject({
    hint: 'Use one of their paths: lobby, vault.',
  })
  const caller = { id: 'guest', kind: 'user', roles: [] }
  await expect(node.apps.call('kill', { actor: 'twin' }, { caller })).rejects.toMatchObject({
    code: 'access-denied',
  })
  expect(await node.apps.call('info', { actor: 'front' })).toMatchObject({ path: 'lobby' })
  for (const command of ['state', 'mailbox', 'suspend', 'resume', 'stop'])
    expect(await node.apps.call(command, { actor: 'front' })).toMatchObject({ path: 'lobby' })
})

test('a name does not take the place of an entity type or of a stopped actor with records', async () => {
  const cart = defineActor('cart', {
    durable: 'state',
    state: () => ({}),
    on: { save: (self) => self.save() },
  })
  const app = defineApp({ name: 'names', entities: [cart], pathOf: () => 'lobby' })
  await using node = await startTestNode({ apps: [app] })
  await node.spawn(room, 'lobby')
  const old = await node.spawn(cart, 'old')
  await old.ask('save')
  await node.apps.call('stop', { actor: 'old' })
  for (const actor of ['cart', 'old'])
    await expect(node.apps.call('kill', { actor })).rejects.toMatchObject({ code: 'actor-unknown' })
})
