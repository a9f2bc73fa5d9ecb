// Spread and upgrade planning.
import { expect, test } from 'vitest'
import { planSpread } from '../../../../runtime/cluster/placement/spread-plan.ts'
import { StateFixture } from '../state/state-fixture.ts'
import { planUpgrade } from '../../../../runtime/cluster/placement/upgrade-plan.ts'
import type { NodeMove } from '../../../../runtime/cluster/placement/spread-plan.ts'

const shown = (moves: readonly NodeMove[]): string[] =>
  moves.map(({ path, from, to }) => `${path} ${from}>${to}`)

function townOf(roots: number, more?: Parameters<StateFixture['claim']>[2]): StateFixture {
  const fixture = new StateFixture('a', 'b')
  for (let i = 0; i < roots; i++) fixture.claim(1, `r${i}`, more)
  return fixture
}

test('moves roots from a full node to an empty one until they are balanced', () => {
  const fixture = townOf(6)
  const moves = planSpread(fixture.state, 100)
  expect(shown(moves)).toEqual(['r0 a>b', 'r1 a>b', 'r2 a>b'])
  expect(moves[0]?.why).toBe('"a" has 6 roots and is 0 % busy, "b" 0 roots and is 0 % busy')
  expect(shown(planSpread(fixture.state, 2))).toEqual(['r0 a>b', 'r1 a>b'])
  for (let i = 0; i < 6; i++) fixture.claim(2, `s${i}`)
  expect(planSpread(fixture.state, 100)).toEqual([])
})

test('leaves a single root, and roots that cannot move, in place', () => {
  expect(planSpread(townOf(1).state, 100)).toEqual([])
  expect(planSpread(townOf(6, { onLoss: 'wait' }).state, 100)).toEqual([])
  expect(planSpread(townOf(6, { definition: 'else@1' }).state, 100)).toEqual([])
  const colocated = new StateFixture('a', 'b')
  for (const top of ['x', 'x/1', 'x/2', 'x/3']) colocated.claim(1, top)
  expect(planSpread(colocated.state, 100)).toEqual([])
})

test('a busy node gives roots to an idle one that has as many', () => {
  const fixture = townOf(4)
  for (let i = 0; i < 4; i++) fixture.claim(2, `s${i}`)
  fixture.do({ type: 'update', number: 1, load: 0.9 })
  expect(shown(planSpread(fixture.state, 100)).length).toBeGreaterThan(0)
})

test('moves a share of the roots to the newest version, in a stable order', () => {
  const fixture = townOf(20)
  fixture.join('c', { hosts: ['counter@2'] })
  fixture.do({ type: 'up', number: 3 })
  const plan = (share: number, definition?: string): string[] =>
    shown(planUpgrade(fixture.state, { definition, label: undefined, towards: 'newest', share }))
  expect(plan(0.05)).toEqual(['r0 a>c'])
  expect(plan(0.15)).toEqual(['r0 a>c', 'r1 a>c', 'r10 a>c'])
  expect(plan(1)).toHaveLength(20)
  expect(plan(1, 'else')).toEqual([])
  const labelled = { definition: undefined, label: 'green', towards: 'newest', share: 1 } as const
  expect(planUpgrade(fixture.state, labelled)).toEqual([])
  fixture.do({ type: 'update', number: 2, labels: ['green'] })
  expect(planUpgrade(fixture.state, labelled)).toHaveLength(20)
  fixture.claim(3, 'new')
  // One of 21 runs it already, and that is a twentieth.
  expect(plan(0.04)).toEqual([])
})

test('includes anonymous roots in the plan', () => {
  const fixture = townOf(1)
  fixture.join('c', { hosts: ['counter@2'] })
  fixture.do({ type: 'up', number: 3 })
  const onLoss = 'rehome' as const
  const nameless = new Map([
    [1, ['a/counter$1', 'a/counter$2'].map((top) => ({ top, definition: 'counter@1', onLoss }))],
  ])
  const request = { definition: undefined, label: undefined, towards: 'newest', nameless } as const
  expect(shown(planUpgrade(fixture.state, { ...request, share: 0.5 }))).toEqual([
    'a/counter$1 a>c',
    'a/counter$2 a>c',
  ])
  expect(shown(planUpgrade(fixture.state, { ...request, share: 1 }))).toHaveLength(3)
})
