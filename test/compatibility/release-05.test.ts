// Programs of 0.5.0 keep their results below '0.6', and those of 0.6.0 keep theirs with it.
import { expect, test } from 'vitest'
import { defineActor, defineEntity, startNode } from '../../index.ts'
import { TestCluster } from '../../scenarios/testing/test-cluster.ts'
import { temporaryFolder } from '../actors/ledger/support.ts'
import { gateway } from './release-05-actors.ts'

async function askOnce(options, definition, name) {
  await using node = await startNode(options)
  return await node.entity(definition, 'a').ask(name)
}

test.each([
  ['0.5', 800],
  ['0.6', 80_000],
])('with %s, an upcast of a repeated line gives %i', async (compatibility, total) => {
  const options = { compatibility, journal: temporaryFolder() }
  const spec = {
    state: () => ({ lines: [] }),
    events: { placed: (state, lines) => void (state.lines = lines) },
    on: {
      place: (self) =>
        self.persist(
          'placed',
          Array.of({ price: 4 }).flatMap((tea) => [tea, tea]),
        ),
      total: ({ state }) => state.lines[0].price + state.lines[1].price,
      isSame: ({ state }) => state.lines[0] === state.lines[1],
    },
  }
  const inCents = defineEntity('order', {
    ...spec,
    version: 2,
    eventVersions: { placed: 2 },
    upcast({ name, payload }) {
      for (const line of payload) line.price *= 100
      return { name, payload }
    },
  })
  await askOnce(options, defineEntity('order', spec), 'place')
  expect(await askOnce(options, defineEntity('order', spec), 'isSame')).toBe(true)
  expect(await askOnce(options, inCents, 'total')).toBe(total)
})

test('a state without a prototype gets new fields', async () => {
  const options = { journal: temporaryFolder() }
  const on = {
    load: (self) => void (self.state = Object.assign(Object.create(null), { name: 'x' })),
    earn: ({ state }) => (state.points += 5),
  }
  await askOnce(options, defineEntity('user', { state: () => ({ name: '' }), on }), 'load')
  expect(
    await askOnce(options, defineEntity('user', { state: () => ({ name: '', points: 0 }), on }), 'earn'),
  ).toBe(5)
})

test.each([
  ['0.5', ['user/both']],
  ['0.6', ['user/lost']],
])('with %s, the gateways leave %j online', async (compatibility, online) => {
  await using cluster = new TestCluster()
  const nodes = await cluster.startAll(['a', 'b', 'c'], {
    compatibility,
    load: [`${import.meta.dirname}/release-05-actors.ts`],
  })
  await cluster.advance(5_000)
  const [a, b, c] = await cluster.through(
    Promise.all(nodes.map(({ node, name }) => node.spawn(gateway, { name, place: { node: name } }))),
  )
  const steps = [
    [a, 'opened', 'both'],
    [c, 'opened', 'both'],
    [c, 'closed', 'both'],
    [c, 'opened', 'lost'],
    [a, 'opened', 'banned'],
    [b, 'closed', 'banned'],
  ]
  for (const [at, message, name] of steps) {
    await cluster.through(at.ask(message, name))
    await cluster.advance(2_000)
  }
  cluster.kill('c')
  await cluster.advance(20_000)
  const members = (group) => nodes[0].node.cluster.groups.members(group).map(({ path }) => path)
  expect(members('online')).toEqual(online)
  expect(members('news')).toHaveLength(3)
})

test.each([
  ['0.5', false],
  ['0.6', true],
])('with %s, two refs to one path are one object: %s', async (compatibility, isOne) => {
  await using node = await startNode({ compatibility, threads: 0 })
  expect(node.lookup('somebody') === node.lookup('somebody')).toBe(isOne)
})

test.each([
  ['0.5', 'changed'],
  ['0.6', 'stored'],
])('with %s, a change of an event after its persist leaves the state %s', async (compatibility, text) => {
  const notes = defineActor('notes', {
    state: () => ({ last: {} }),
    events: { noted: (state, note) => void (state.last = note) },
    on: {
      async note(self) {
        const note = { text: 'stored' }
        await self.persist('noted', note)
        note.text = 'changed'
        return self.state.last.text
      },
    },
  })
  await using node = await startNode({ compatibility, journal: temporaryFolder(), threads: 0 })
  expect(await (await node.spawn(notes, 'notes')).ask('note')).toBe(text)
})
