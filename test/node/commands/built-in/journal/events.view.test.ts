// The `events` and `projections` commands.
import { expect, test } from 'vitest'
import { depositOn, sums } from '../../../features/projections/journal-fixture.ts'
import { openConsole } from '../../../console/fixtures/test-console.ts'

test('events prints one line per matching event', async () => {
  await using harness = await openConsole()
  await depositOn(harness.node, 'bank/ada', 5)
  await depositOn(harness.node, 'bank/bob', 7)
  expect(await harness.run('events')).toBe(
    '1  00:00:00.000  bank/ada  deposited  5  [money]\n2  00:00:00.000  bank/bob  deposited  7  [money]',
  )
  expect(await harness.run('events --actor bank/b* --tag money')).toMatch(/^2 .*bob.*$/)
  expect(await harness.run('events --from 2')).toMatch(/^2 .*bob.*$/)
  expect(await harness.run('events --tag none')).toBe('')
})

test('events --follow streams new events until cancelled', async () => {
  await using harness = await openConsole()
  await depositOn(harness.node, 'bank/ada', 5)
  const { ended } = await harness.begin('events --follow')
  await depositOn(harness.node, 'bank/bob', 7)
  await harness.node.settle()
  expect(harness.out).toEqual([expect.stringMatching(/^2 .*bob/)])
  harness.console.cancel()
  expect(await ended).toEqual({ code: 130 })
})

test('events rejects a future position and an invalid pattern', async () => {
  await using harness = await openConsole()
  expect(await harness.fail('events --from 9')).toMatchObject({ code: 1 })
  expect(harness.notices.join('\n')).toMatch(/position-invalid/)
  await harness.fail("events --actor '[a]'")
  expect(harness.notices.join('\n')).toMatch(/filter-invalid/)
})

test('projections shows progress, and the state of a named projection', async () => {
  await using harness = await openConsole()
  expect(await harness.run('projections')).toMatch(/^No projections/)
  await harness.node.project({ name: 'totals', ...sums })
  await harness.node.project({
    name: 'broken',
    state: () => 0,
    on: {
      deposited(): never {
        throw new Error('no')
      },
    },
  })
  await depositOn(harness.node, 'bank/ada', 5)
  await harness.node.settle()
  const lines = (await harness.run('projections')).split('\n')
  expect(lines[0]).toMatch(/^NAME +STATUS +POSITION +LAG +APPLIED +SKIPPED +FAULT$/)
  expect(lines[1]).toMatch(/^totals +running +4 +0 +1 +0$/)
  expect(lines[2]).toMatch(/^broken +failed +2 +2 +0 +0 +projection-failed: Cannot continue/)
  expect(await harness.run('projections totals')).toMatch(/\{ sum: 5, seen: \[5\] \}$/)
  await harness.fail('projections nobody')
  expect(harness.notices.join('\n')).toMatch(/projection-unknown/)
})
