// Affinity planning.
import { expect, test } from 'vitest'
import { planAffinity } from '../../../../runtime/cluster/placement/affinity-plan.ts'
import { StateFixture } from '../state/state-fixture.ts'
import type { Rates, TrafficSample } from '../../../../runtime/cluster/placement/affinity-plan.ts'

const [a, b, c] = [1, 2, 3]

/** By member: what it sends elsewhere, and what its own roots handle. */
function talksOf(
  talks: Readonly<Record<number, { sent?: Rates; handled?: Rates }>>,
): Map<number, TrafficSample> {
  return new Map(
    Object.entries(talks).map(([member, { sent = [], handled = [] }]) => [Number(member), { sent, handled }]),
  )
}

test('moves a root to a node that sends it more than its own, and gives the reason', () => {
  const fixture = new StateFixture('a', 'b', 'c')
  for (const top of ['p', 'q', 'r']) fixture.claim(a, top)
  const talks = talksOf({
    [a]: {
      handled: [
        ['p', 1_000],
        ['q', 1_000],
        ['r', 45],
      ],
    },
    [b]: {
      sent: [
        ['p', 700],
        ['q', 400],
        ['r', 30],
      ],
    },
    [c]: { sent: [['p', 200]] },
  })
  expect(planAffinity(fixture.state, talks, 9)).toEqual([
    { path: 'p', from: 'a', to: 'b', why: '"b" sends it 700 messages/s, "a" 100' },
  ])
  expect(planAffinity(fixture.state, talks, 0)).toEqual([])
})

test('moves only one of two communicating roots', () => {
  const fixture = new StateFixture('a', 'b')
  fixture.claim(a, 'p')
  fixture.claim(b, 'q')
  const talks = talksOf({
    [a]: { sent: [['q', 500]], handled: [['p', 500]] },
    [b]: { sent: [['p', 500]], handled: [['q', 500]] },
  })
  expect(planAffinity(fixture.state, talks, 9).map(({ path, to }) => `${path} ${to}`)).toEqual(['p b'])
})

test('skips busy or non-hosting targets, and waiting, colocated or unsampled roots', () => {
  const talks = talksOf({
    [a]: { handled: [['p', 500]] },
    [b]: {
      sent: [
        ['p', 500],
        ['x/p', 500],
      ],
    },
  })
  const planOf = (change: (fixture: StateFixture) => void): number => {
    const town = new StateFixture('a', 'b')
    change(town)
    return planAffinity(town.state, talks, 9).length
  }
  expect(planOf((fixture) => fixture.claim(a, 'p'))).toBe(1)
  const reasons: ((fixture: StateFixture) => void)[] = [
    (fixture) => {
      fixture.claim(a, 'p')
      fixture.do({ type: 'update', number: b, load: 0.5 })
    },
    (fixture) => fixture.claim(a, 'p', { definition: 'else@1' }),
    (fixture) => fixture.claim(a, 'p', { onLoss: 'wait' }),
    (fixture) => {
      fixture.claim(a, 'p')
      fixture.claim(a, 'p/1')
    },
    (fixture) => fixture.claim(a, 'x/p'),
    (fixture) => fixture.claim(b, 'p'),
  ]
  expect(reasons.map(planOf)).toEqual(reasons.map(() => 0))
})
