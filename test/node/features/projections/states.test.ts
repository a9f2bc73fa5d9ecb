// Readers of entities that save their state instead of events.
import { defineEntity } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { expect, test } from 'vitest'

const definition = defineEntity('plain', {
  state: () => ({ total: 0 }),
  on: { place: (self, total: number) => void (self.state = { total }) },
})

test('follows states, and refuses to read events that cannot exist', async () => {
  await using node = await startTestNode()
  for (const total of [1, 2]) await node.entity(definition, 'a').ask('place', total)
  await expect(Array.fromAsync(node.events({ definition }))).rejects.toThrow('has no events')
  expect(await Array.fromAsync(node.events({ definition, from: 'start' }))).toEqual([])
  expect((await Array.fromAsync(node.events({ definition, states: true }))).at(-1)).toMatchObject({
    actor: 'plain/a',
    event: '$state',
    payload: { total: 2 },
  })
  const projection = await node.project({
    name: 'last',
    definition,
    states: true,
    state: () => ({ total: 0 }),
    on: { $state: (state, { payload }) => Object.assign(state, payload) },
  })
  await projection.reached()
  expect(projection.state).toEqual({ total: 2 })
})
