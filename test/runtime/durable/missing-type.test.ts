// A reliable message to a type that the running release lacks is stuck work until that type is back.
import { defineEntity } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { expect, test } from 'vitest'

test('lists a message to a missing type, and delivers it once the type is registered', async () => {
  const visit = defineEntity('visit', {
    state: () => ({ count: 0 }),
    on: { add: ({ state }) => ++state.count },
  })
  const calendar = defineEntity('calendar', {
    state: () => ({}),
    on: { book: (self) => self.lookup('visit/v1').tell('add', undefined, { reliable: true }) },
  })
  await using node = await startTestNode()
  await node.entity(calendar, 'north').ask('book')
  await node.advance(10_000)
  const { stuck } = node.entityManager
  expect(stuck.itemsOf('calendar/north')).toMatchObject([
    {
      kind: 'message',
      key: 'visit/v1',
      fault: { message: expect.stringContaining('lacks the entity type "visit"') },
    },
  ])
  await node.advance(600_000)
  expect(stuck.count).toBe(1)
  node.entities(visit)
  await node.advance(45_000)
  expect([stuck.count, await node.entity(visit, 'v1').ask('add')]).toEqual([0, 2])
})
