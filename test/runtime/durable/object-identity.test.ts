// Which objects stay shared, and which are copied, when they are stored.
import { expect, test } from 'vitest'
import { defineActor, defineEntity, startNode } from 'troupe'
import { temporaryFolder } from '../../actors/ledger/support.ts'

async function askOnce(options, definition, name) {
  await using node = await startNode(options)
  return await node.entity(definition, 'a').ask(name)
}

test('a repeated object of an event stays one object in the state', async () => {
  const options = { journal: temporaryFolder() }
  const spec = {
    state: () => ({ lines: [] }),
    events: { placed: (state, lines) => void (state.lines = lines) },
    on: {
      place: (self) =>
        self.persist(
          'placed',
          Array.of({ price: 4 }).flatMap((tea) => [tea, tea]),
        ),
      isSame: ({ state }) => state.lines[0] === state.lines[1],
    },
  }
  await askOnce(options, defineEntity('order', spec), 'place')
  expect(await askOnce(options, defineEntity('order', spec), 'isSame')).toBe(true)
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

test('two refs to one path are one object', async () => {
  await using node = await startNode({ threads: 0 })
  expect(node.lookup('somebody') === node.lookup('somebody')).toBe(true)
})

test('a change of an event after its persist does not reach the state', async () => {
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
  await using node = await startNode({ journal: temporaryFolder(), threads: 0 })
  expect(await (await node.spawn(notes, 'notes')).ask('note')).toBe('stored')
})
