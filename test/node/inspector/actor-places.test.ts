// The map selects few actors. Neither a large tree nor many roots may hide a root that has just arrived.
import { defineActor, defineSupervisor, startNode } from 'troupe'
import { expect, test } from 'vitest'
import { actorPlaces } from '../../../node/inspector/actor-places.ts'

const clerk = defineActor('clerk', { on: {} })
const office = defineSupervisor('office', {
  children: Array.from({ length: 300 }, (_, index) => ({ name: `c${index}`, actor: clerk })),
})

test.each([0, 500])('shows the newest named root beside a large tree and %i other roots', async (count) => {
  await using node = await startNode()
  await node.spawn(office, 'office')
  for (let index = 0; index < count; index++) await node.spawn(clerk, `desk-${index}`)
  await node.spawn(clerk, 'newcomer')
  for (let index = 0; index < count; index++) await node.spawn(clerk)
  const [{ actors, more }] = (await actorPlaces(node, []))[node.name]
  expect(actors.map(({ path }) => path)).toContain('newcomer')
  expect(actors.length).toBeLessThanOrEqual(180)
  expect(actors.length + more).toBe((await node.admin.actors()).total)
})
