// A council member whose disk was restored from an older copy, or lost.
import { expect, test } from 'vitest'
import { CouncilSimulation } from './council-simulation.ts'

async function threeVoters(compactBytes = 1_048_576) {
  const world = new CouncilSimulation('restored', { compactBytes })
  const { council } = await world.start(1, { found: true })
  for (const member of [2, 3]) await world.start(member, { contacts: [1] })
  await world.run(500)
  for (const add of [2, 3]) await Promise.all([council.changeVoters({ add }), world.run(100)])
  return world
}

async function write(world: CouncilSimulation, member: number, command: string) {
  const [isCommitted] = await Promise.all([world.write(member, command), world.run(2_100)])
  return isCommitted
}

test.each([1_048_576, 100])(
  'a voter that lost its log catches up and proposes (compacting at %d bytes)',
  async (bytes) => {
    const world = await threeVoters(bytes)
    for (const command of ['a', 'b', 'c']) await write(world, 3, command)
    world.crash(3)
    world.disks.delete(3)
    await world.start(3, { contacts: [1] })
    // This proposal reuses the counter of "a", and must not be reported as committed.
    expect(await write(world, 3, 'reused')).toBe(false)
    expect(await write(world, 3, 'd')).toBe(true)
    expect(world.lives.get(1)!.machine.seen).toEqual(['a', 'b', 'c', 'd'])
    expect(world.lives.get(3)!.council.applied).toBe(world.lives.get(1)!.council.applied)
  },
)

test('a voter that lost its log does not elect a node that lacks a committed entry', async () => {
  const world = await threeVoters()
  world.crash(2)
  expect(await write(world, 1, 'a')).toBe(true)
  world.crash(1)
  world.crash(3)
  world.disks.delete(3)
  await world.start(2)
  await world.start(3, { contacts: [2] })
  await world.run(5_000)
  expect(world.leader).toBeUndefined()
  await world.start(1)
  await world.run(5_000)
  expect(world.lives.get(3)!.machine.seen).toEqual(['a'])
})
