// An upgrade of an entity with events, whose last stored state is the initial one.
import { randomUUID } from 'node:crypto'
import { expect, test } from 'vitest'
import { defineEntity } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { initialStateProblem, upgradeProblem } from '../../../../node/apps/release-check/upgrade-checks.ts'

const earned = (state, points) => void (state.points += points)
const tierOf = (points) => (points >= 100 ? 'gold' : 'plain')
const withTier = (old) => ({ ...old, tier: tierOf(old.points) })
const member = (spec = {}): any =>
  defineEntity('member', {
    state: () => ({ points: 0 }),
    events: { earned },
    on: { earn: (self, points: number) => self.persist('earned', points) },
    ...spec,
  })

test.for([
  ['a derived field that no event updates', withTier, earned, expect.stringContaining('outdated "tier"')],
  [
    'a derived field that events update',
    withTier,
    (state, points) => withTier({ points: state.points + points }),
    undefined,
  ],
  ['a random field', (old) => ({ ...old, code: randomUUID() }), earned, undefined],
  [
    'another unit',
    (old) => ({ points: old.points * 100, isRich: old.points > 1_000 }),
    (state, points) => earned(state, points * 100),
    undefined,
  ],
])('%s', async ([, upgrade, event, claim]) => {
  await using node = await startTestNode()
  await (node.entity(member(), 'ada') as any).ask('earn', 150)
  const definition = member({ version: 2, upgrade, events: { earned: event } })
  expect(
    (await upgradeProblem(node.runtime.host.durability!, { definition, id: 'member/ada' }))?.claim,
  ).toEqual(claim)
})

test.for([
  [(old) => ({ points: old.pionts }), 2, /no value for "points"/],
  [(old) => old, 3, /still have version 1/],
  [(old) => old, 2, /^$/],
] as const)('without events: %s at version %i', async ([upgrade, version, claim]) => {
  await using node = await startTestNode()
  const plain = { events: undefined, on: { earn: ({ state }, points) => earned(state, points) } }
  await (node.entity(member(plain), 'ada') as any).ask('earn', 150)
  const entity = {
    definition: member({ ...plain, version, upgrade }),
    id: 'member/ada',
    fresh: () => ({ points: 0, tier: '' }),
  }
  expect((await upgradeProblem(node.runtime.host.durability!, entity))?.claim ?? '').toMatch(claim)
})

test.for([0, 50])('a new version without an upgrade, whose default is %i', async (points) => {
  await using node = await startTestNode()
  await (node.entity(member(), 'ada') as any).ask('earn', 150)
  const entity = { definition: member({ version: 2 }), id: 'member/ada', fresh: () => ({ points }) }
  expect((await initialStateProblem(node.runtime.host.durability!, entity))?.level).toBe(
    points === 0 ? undefined : 'warning',
  )
})
