// The command `trace` in a cluster.
import { defineActor, defineApp } from 'troupe'
import { expect, test } from 'vitest'
import { openCluster } from './cluster.ts'
import { rover } from './rover.ts'

async function trace({ cluster, nodes }, input, caller?) {
  const { runner } = nodes.a.apps
  const steps = Array.fromAsync(
    await runner.open(await runner.find('trace'), { count: 1_000, for: 60_000, ...input }, { caller }),
  )
  await cluster.advance(100)
  return () => cluster.through(steps)
}

const brief = (steps) =>
  steps
    .filter(({ kind }) => kind !== 'sent')
    .map(({ kind, message, node }) => `${kind} ${message} ${node}`.replace('  ', ' '))

test('follows an actor that starts later through a move, a crash and a failover', async () => {
  await using opened = await openCluster()
  const { cluster, nodes, call } = opened
  const steps = await trace(opened, { actor: 'yard/**', payloads: true, state: true })
  const ref = await cluster.through(nodes.a.spawn(rover, { name: 'yard/north/crane', place: { node: 'b' } }))
  await cluster.through((await cluster.through(nodes.a.spawn(rover, 'other'))).ask('ping'))
  await cluster.through(ref.ask('step', { tons: 3 }))
  await call('move', { actor: ref.path, to: 'c' })
  ref.tell('crash')
  await cluster.through(ref.ask('ping'))
  await cluster.advance(500)
  cluster.kill('c')
  await cluster.through(ref.ask('step', 7, { retry: true }))
  const all = await steps()
  const [, host] = /(\w)$/.exec(brief(all).at(-1))
  expect([...new Set(brief(all))].toSorted()).toEqual(
    expect.arrayContaining([
      'created b',
      'handled step b',
      'moved c',
      'failed c',
      'restarted c',
      'handled ping c',
      'missed c',
      `created ${host}`,
      `handled step ${host}`,
    ]),
  )
  expect(all.map(({ at }) => at)).toEqual(all.map(({ at }) => at).toSorted())
  expect(all.filter(({ path }) => path === 'other')).toEqual([])
  expect(all.find(({ kind }) => kind === 'handled')).toMatchObject({
    payload: { tons: 3 },
    reply: 1,
    tookMs: expect.any(Number),
    changes: [{ path: 'steps.0', to: { tons: 3 } }],
  })
})

test.each([0, 2])('shows each move as one step before the next message, with %i threads', async (threads) => {
  await using opened = await openCluster(undefined, { threads })
  const { cluster, nodes, call } = opened
  const ref = await cluster.through(nodes.a.spawn(rover, 'crane'))
  const steps = await trace(opened, { actor: 'crane', for: 5_000 })
  const expected = []
  for (const to of threads === 0 ? ['b', 'c', 'a'] : ['b', '0', 'c', '2', '1', 'a']) {
    const before = await call('info', { actor: 'crane' })
    await call('move', { actor: 'crane', to })
    await cluster.through(ref.ask('ping'))
    const { node, thread } = await call('info', { actor: 'crane' })
    const from = node === before.node ? `from thread ${before.thread}` : `from node ${before.node}`
    expected.push(['moved', from, node, thread], ['handled', 'handled', node, thread])
    await cluster.advance(5)
  }
  const all = (await steps()).filter(({ kind }) => kind !== 'sent')
  expect(all.map(({ kind, outcome, node, thread }) => [kind, outcome, node, thread])).toEqual(expected)
})

test('selects a message, shows no values unless asked, and ends above its rate in all threads', async () => {
  await using opened = await openCluster()
  const { cluster, nodes } = opened
  const ref = await cluster.through(nodes.a.spawn(rover, { name: 'crane', place: { node: 'b' } }))
  const steps = await trace(opened, { actor: 'crane', message: 'step', rate: 5 })
  await cluster.through(ref.ask('ping'))
  for (let number = 0; number < 100; number++) ref.tell('step', number)
  const all = await steps()
  expect(all.map(({ message, kind }) => (message === '' ? kind : message))).toEqual([
    ...Array(10).fill('step'),
    'ended',
  ])
  expect(all.filter((step) => 'payload' in step || 'changes' in step)).toEqual([])
  await cluster.advance(100)
  expect(Object.values(nodes).map(({ runtime }) => runtime.traces.count)).toEqual([0, 0, 0])
})

test('authorizes each actor, hides the values of a confidential app, and is audited', async () => {
  const audited = []
  const safe = defineActor('safe', { state: () => ({ code: 1 }), on: { step: ({ state }) => ++state.code } })
  const app = defineApp({
    name: 'guard',
    isConfidential: true,
    actors: [safe],
    audit: ({ action, outcome, resource }) => void audited.push(`${action} ${outcome} ${resource}`),
    auth: () => ({
      authenticate: () => undefined,
      authorize: (_, { action, resource }) =>
        resource !== 'vault' && `${action} ${resource}` !== 'state diary',
    }),
  })
  await using opened = await openCluster({ a: 'trusted' }, { apps: [app], threads: 0 })
  const { cluster, nodes } = opened
  const caller = { id: 'eve', kind: 'user', roles: ['trace'] }
  const steps = await trace(opened, { actor: '*', payloads: true, state: true, for: 1_000 }, caller)
  for (const [name, definition] of Object.entries({ vault: rover, diary: rover, safe }))
    await cluster.through((await cluster.through(nodes.a.spawn(definition, name))).ask('step', `of ${name}`))
  const all = await steps()
  expect(
    all
      .filter(({ kind }) => kind === 'handled')
      .map(({ path, payload, reply, changes, isHidden }) => [path, payload, reply, changes, isHidden]),
  ).toEqual([
    ['diary', 'of diary', 1, undefined, true],
    ['safe', undefined, undefined, undefined, true],
  ])
  expect(JSON.stringify(all)).not.toMatch(/vault|of safe/)
  expect(audited).toEqual(['trace ok *', 'trace denied vault', 'state denied diary'])
})
