// Drain planning.
import { planDrain } from '../../../../runtime/cluster/placement/drain-plan.ts'
import { expect, test } from 'vitest'
import { StateFixture } from '../state/state-fixture.ts'

test('sends durable roots to the mirror and others to the least loaded node, and leaves unhosted roots without a target', () => {
  const fixture = new StateFixture('a', 'b', 'c')
  fixture.do({ type: 'mirror', number: 1, mirrors: [3] })
  for (const top of ['one', 'two']) fixture.claim(1, top)
  for (const top of ['ada', 'bob']) fixture.claim(1, top, { onLoss: 'follow' })
  fixture.claim(1, 'rare', { definition: 'rare@1' })
  const places = (): unknown[] => planDrain(fixture.state, 1).map(({ top, to }) => `${top} ${to}`)
  expect(places().toSorted()).toEqual(['ada c', 'bob c', 'one b', 'rare undefined', 'two c'])
  fixture.do({ type: 'drain', number: 3 })
  expect(places().toSorted()).toEqual(['ada b', 'bob b', 'one b', 'rare undefined', 'two b'])
})
