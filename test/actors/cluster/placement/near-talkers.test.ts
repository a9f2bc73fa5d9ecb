// Affinity planning.
import { expect, test } from 'vitest'
import { nearTalkers } from '../../../../actors/cluster/placement/near-talkers.ts'
import { Town } from '../state/town.ts'
import type { Rates, Talk } from '../../../../actors/cluster/placement/near-talkers.ts'

const [a, b, c] = [1, 2, 3]

/** By member: what it sends elsewhere, and what its own roots handle. */
function talksOf(talks: Readonly<Record<number, { sent?: Rates; handled?: Rates }>>): Map<number, Talk> {
  return new Map(
    Object.entries(talks).map(([member, { sent = [], handled = [] }]) => [Number(member), { sent, handled }]),
  )
}

test('moves a root to a node that sends it more than its own, and gives the reason', () => {
  const town = new Town('a', 'b', 'c')
  for (const top of ['p', 'q', 'r']) town.claim(a, top)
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
  expect(nearTalkers(town.state, talks, 9)).toEqual([
    { path: 'p', from: 'a', to: 'b', why: '"b" sends it 700 messages/s, "a" 100' },
  ])
  expect(nearTalkers(town.state, talks, 0)).toEqual([])
})

test('moves only one of two communicating roots', () => {
  const town = new Town('a', 'b')
  town.claim(a, 'p')
  town.claim(b, 'q')
  const talks = talksOf({
    [a]: { sent: [['q', 500]], handled: [['p', 500]] },
    [b]: { sent: [['p', 500]], handled: [['q', 500]] },
  })
  expect(nearTalkers(town.state, talks, 9).map(({ path, to }) => `${path} ${to}`)).toEqual(['p b'])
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
  const planOf = (change: (town: Town) => void): number => {
    const town = new Town('a', 'b')
    change(town)
    return nearTalkers(town.state, talks, 9).length
  }
  expect(planOf((town) => town.claim(a, 'p'))).toBe(1)
  const reasons: ((town: Town) => void)[] = [
    (town) => {
      town.claim(a, 'p')
      town.do({ type: 'update', number: b, load: 0.5 })
    },
    (town) => town.claim(a, 'p', { definition: 'else@1' }),
    (town) => town.claim(a, 'p', { onLoss: 'wait' }),
    (town) => {
      town.claim(a, 'p')
      town.claim(a, 'p/1')
    },
    (town) => town.claim(a, 'x/p'),
    (town) => town.claim(b, 'p'),
  ]
  expect(reasons.map(planOf)).toEqual(reasons.map(() => 0))
})
