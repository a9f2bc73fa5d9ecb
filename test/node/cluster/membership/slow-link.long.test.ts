// Twenty seconds after one node's links become slow, at once or gradually, no request through the others fails.
import { expect, test } from 'vitest'
import { Bank } from './bank.ts'

const cases = [300, 450, 600, 740, 850, 950, 1_050, 1_200, 1_500, 2_000, 2_500, 3_000].flatMap(
  (roundTripMs) =>
    [1, 10].flatMap((steps) =>
      [
        ['embedded', 'a'],
        ['embedded', 'c'],
        ['postgres', 'c'],
      ].map(([store, name]) => ({ store, name, roundTripMs, steps })),
    ),
)

test.each(cases)(
  '$store: $name gets $roundTripMs ms away in $steps steps',
  async ({ store, name, roundTripMs, steps }) => {
    await using bank = new Bank(store, roundTripMs, { latencyMs: 1, jitterMs: 3 })
    await bank.open()
    const { failed, repair } = await bank.failuresWithSlowLinks(name, roundTripMs, steps, 1_000)
    repair()
    await bank.advance(65_000)
    expect([failed, bank.statuses, await bank.wrongAccounts('b')]).toEqual([0, ['ok', 'ok', 'ok'], []])
  },
)
