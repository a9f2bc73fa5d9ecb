// The records of a durable per-node actor follow the name of its node.
import { expect, onTestFinished, test, vi } from 'vitest'
import { acceptLoss } from '../../../../node/commands/built-in/mirrors/accept-loss.ts'
import { copyFindings } from '../../../../node/service/doctor/copy-checks.ts'
import { counting, countingUnmirrored, Machines } from './machines.ts'

function startsOf(cluster: Machines, name: string) {
  return cluster.through(cluster.node(name).node.find(`starts/${name}`).ask('get'))
}

test.each([
  [2, counting],
  [1, countingUnmirrored],
])('a per-node actor has %i copies', async (copies, app) => {
  await using cluster = await Machines.open('abc', [app])
  for (const name of 'abc') expect(cluster.facts.replicas(`starts/${name}`).inSync).toHaveLength(copies)
})

test('every machine is replaced, after a crash or a drain, and its per-node actor continues', async () => {
  await using cluster = await Machines.open('abc', [counting])
  for (const name of 'abc') {
    if (name === 'c') expect(await cluster.drain(name)).not.toHaveProperty('uncopiedRoots')
    await cluster.replace(name)
    expect(await startsOf(cluster, name)).toBe(2)
  }
  await cluster.expectAllServed()
})

test('the actor of a dead node runs nowhere, and its records outlast a shrink and a second loss', async () => {
  await using cluster = await Machines.open('abcd', [counting])
  cluster.kill('d')
  await cluster.advance(16_000)
  expect(cluster.facts.home('starts/d')).toBeUndefined()
  expect([...copyFindings(cluster.node('a').node)]).toEqual([])
  const result = { waitingFor: null, endingRoots: ['starts/d'], uncopiedRoots: [], endsFloor: false }
  expect(await cluster.shrink('d')).toMatchObject(result)
  expect(await cluster.shrink('d')).toMatchObject(result)
  await cluster.replace(cluster.facts.replicas('starts/d').inSync[0])
  cluster.reformat('d')
  await cluster.ready('d')
  expect(await startsOf(cluster, 'd')).toBe(2)
})

test.each(['ab', 'bc', 'ca'])('after a power cut, %s start with their per-node actors', async (names) => {
  await using cluster = await Machines.open('abc', [counting])
  await cluster.all('kill', 'abc')
  await cluster.all('boot', names)
  for (const name of names) expect(await startsOf(cluster, name)).toBe(2)
})

test('a drain names an unmirrored actor, and a start without its records gives the remedy at once', async () => {
  await using cluster = await Machines.open('abc', [countingUnmirrored])
  expect(await cluster.drain('c')).toMatchObject({ roots: 0, uncopiedRoots: ['starts/c'] })
  cluster.kill('c')
  await cluster.advance(4_000)
  cluster.reformat('c')
  const emit = vi.spyOn(Object.getPrototypeOf(cluster.node('a').node.runtime.host.events), 'emit')
  onTestFinished(() => emit.mockRestore())
  const started = cluster.boot('c')
  await cluster.advance(5_000)
  const warnings = emit.mock.calls.filter(([kind]) => kind === 'log').map((call) => call[2].message)
  expect(warnings.filter((message) => message.includes('cannot start yet'))).toEqual([
    expect.stringMatching(/"starts\/c".*backup.*"accept-loss c"/),
  ])
  await cluster.through(acceptLoss.run({ holder: 'c', confirm: true }, { node: cluster.node('a').node }))
  await cluster.through(started)
  expect(await startsOf(cluster, 'c')).toBe(1)
})
