import { expect, test } from 'vitest'
import { openingProgress } from '../../../../../node/commands/framework/format/opening-progress.ts'
import { ManualClock } from '../../../../../scenarios/testing/manual-clock.ts'

test.each([
  [undefined, ['Reading the journal   25 %, 5.0 MiB of 20 MiB, 1.0 MiB/s, 15s left']],
  ['warn', []],
])('with the level %s, a slow start logs %j', async (level, expected) => {
  const [clock, messages] = [new ManualClock(), []]
  const progress = openingProgress('a', clock, { level, sink: ({ message }) => messages.push(message) })
  progress?.report(5 * 2 ** 20, 20 * 2 ** 20)
  await clock.advance(5_000)
  progress?.end()
  await clock.advance(60_000)
  expect(messages).toEqual(expected)
})
