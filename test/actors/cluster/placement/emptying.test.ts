// Drain planning.
import { emptying } from '../../../../actors/cluster/placement/emptying.ts'
import { expect, test } from 'vitest'
import { Town } from '../state/town.ts'

test('sends durable roots to the mirror and others to the least loaded node, and leaves unhosted roots without a target', () => {
  const town = new Town('a', 'b', 'c')
  town.do({ type: 'mirror', number: 1, mirrors: [3] })
  for (const top of ['one', 'two']) town.claim(1, top)
  for (const top of ['ada', 'bob']) town.claim(1, top, { onLoss: 'follow' })
  town.claim(1, 'rare', { definition: 'rare@1' })
  const places = (): unknown[] => emptying(town.state, 1).map(({ top, to }) => `${top} ${to}`)
  expect(places().toSorted()).toEqual(['ada c', 'bob c', 'one b', 'rare undefined', 'two c'])
  town.do({ type: 'drain', number: 3 })
  expect(places().toSorted()).toEqual(['ada b', 'bob b', 'one b', 'rare undefined', 'two b'])
})
